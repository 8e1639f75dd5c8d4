/* The coordinator and its workers over real sockets, on loopback. */
#include "console/testing/load/run/coordinator.h"

#include "common/clock.h"
#include "console/cli/running_load.h"
#include "console/testing/load/run/join.h"
#include "console/watch/model/load_watch.h"

#include <arpa/inet.h>
#include <netinet/in.h>
#include <pthread.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>
#include <cmocka.h>

#define PATIENCE_MS 20000
/* Below those that the system hands out, so that nobody else takes one while it is free for a
 * moment. */
#define PORT_FIRST 24000
#define PORTS 1000

static struct coordinator *start(uint32_t workers_n, const char *listen, uint32_t missing_after_ms)
{
	struct coordinator_options o = {
		.listen = listen, .workers_n = workers_n, .missing_after_ms = missing_after_ms};
	struct coordinator *c = NULL;
	struct err e = {0};
	char address[32];

	for (int i = 0; !listen && !c && i < PORTS; i++) {
		snprintf(address, sizeof address, "127.0.0.1:%d",
			 PORT_FIRST + (getpid() + i) % PORTS);
		o.listen = address;
		coordinator_new(&c, &o, &e);
	}
	if (!c && coordinator_new(&c, &o, &e))
		fail_msg("%s", e.text);
	return c;
}

static struct join *come(const struct coordinator *c, const char *worker)
{
	struct worker_join_options o = {.address = coordinator_address(c), .worker = worker};
	struct join *j = NULL;
	struct err e = {0};

	if (join_new(&j, &o, &e))
		fail_msg("%s", e.text);
	return j;
}

static void report(struct join *j, uint32_t at_ms, uint64_t rows)
{
	struct result_interval i = {.at_ms = at_ms, .counts = {.rows = rows, .ops = 1}};
	struct hist h;

	hist_clear(&h);
	hist_add(&h, 1234);
	join_interval(j, JOIN_POPULATE, &i, &h);
}

static void finish(struct join *j, const char *worker, uint64_t rows)
{
	struct result *r = calloc(1, sizeof *r);
	struct err e = {0};

	snprintf(r->worker, sizeof r->worker, "%s", worker);
	r->success = true;
	r->populate.present = true;
	r->populate.duration_ms = 1000;
	r->populate.counts.rows = rows;
	r->started_ms = r->completed_ms = clock_wall_us() / 1000;
	if (join_finish(j, r, PATIENCE_MS, &e))
		fail_msg("%s", e.text);
	result_free(r);
}

static uint64_t rows_so_far(struct coordinator *c)
{
	struct aggregate *a = coordinator_look(c);
	uint64_t rows = a->populate.counts.rows;

	aggregate_free(a);
	return rows;
}

static void wait_for_rows(struct coordinator *c, uint64_t rows)
{
	uint64_t until_ms = clock_mono_ms() + PATIENCE_MS;

	while (rows_so_far(c) != rows) {
		if (clock_mono_ms() > until_ms)
			fail_msg("%llu rows, not %llu", (unsigned long long)rows_so_far(c),
				 (unsigned long long)rows);
		usleep(5000);
	}
}

struct beginner {
	struct join *join;
	uint64_t begun_us;
	int rc;
};

static void *begin(void *arg)
{
	struct beginner *b = arg;

	b->rc = join_begin(b->join, JOIN_POPULATE, PATIENCE_MS, NULL);
	b->begun_us = clock_mono_us();
	return NULL;
}

static void workers_begin_together_and_report(void **state)
{
	struct coordinator *c = start(2, NULL, 60000);
	struct beginner early = {.join = come(c, "worker-1")}, late = {0};
	pthread_t thread;

	(void)state;
	pthread_create(&thread, NULL, begin, &early);
	usleep(100000);
	assert_int_equal(early.begun_us, 0);
	late.join = come(c, "worker-2");
	begin(&late);
	pthread_join(thread, NULL);
	assert_int_equal(early.rc, 0);
	assert_int_equal(late.rc, 0);
	uint64_t apart_us = early.begun_us > late.begun_us ? early.begun_us - late.begun_us
							   : late.begun_us - early.begun_us;
	assert_in_range(apart_us, 0, 150000);
	report(early.join, 1000, 10);
	report(early.join, 2000, 20);
	report(late.join, 1000, 5);
	wait_for_rows(c, 35);
	assert_false(coordinator_wait(c, 10));
	/* The results replace what was reported. */
	finish(early.join, "worker-1", 100);
	finish(late.join, "worker-2", 200);
	assert_true(coordinator_wait(c, PATIENCE_MS));
	assert_int_equal(rows_so_far(c), 300);
	join_free(early.join);
	join_free(late.join);
	coordinator_free(c);
}

static void a_restarted_worker_begins_at_once(void **state)
{
	struct coordinator *c = start(1, NULL, 60000);
	struct join *j = come(c, "worker-1");

	(void)state;
	assert_int_equal(join_begin(j, JOIN_POPULATE, PATIENCE_MS, NULL), 0);
	join_free(j);
	j = come(c, "worker-1");
	assert_int_equal(join_begin(j, JOIN_POPULATE, PATIENCE_MS, NULL), 0);
	finish(j, "worker-1", 7);
	assert_true(coordinator_wait(c, PATIENCE_MS));
	join_free(j);
	coordinator_free(c);
}

static void a_worker_outlives_its_coordinator(void **state)
{
	struct coordinator *c = start(1, NULL, 60000);
	struct join *j = come(c, "worker-1");
	char address[300];

	(void)state;
	snprintf(address, sizeof address, "%s", coordinator_address(c));
	assert_int_equal(join_begin(j, JOIN_POPULATE, PATIENCE_MS, NULL), 0);
	coordinator_free(c);
	report(j, 1000, 10); /* may be lost or kept, but does not wait */
	c = start(1, address, 60000);
	finish(j, "worker-1", 42);
	assert_int_equal(rows_so_far(c), 42);
	join_free(j);
	coordinator_free(c);
}

static void without_a_coordinator_a_worker_is_told(void **state)
{
	struct coordinator *c = start(1, NULL, 60000);
	struct join *j = come(c, "worker-1");
	struct err e = {0};

	(void)state;
	assert_int_equal(join_begin(j, JOIN_POPULATE, PATIENCE_MS, NULL), 0);
	coordinator_free(c);
	assert_int_equal(join_begin(j, JOIN_MIXED, 300, &e), ERR_UNREACHABLE);
	assert_non_null(strstr(e.text, "is not responding"));
	join_free(j);
	assert_int_equal(
		join_new(&j, &(struct worker_join_options){"nowhere", "worker-1", NULL}, &e),
		ERR_INVALID);
	assert_int_equal(join_new(&j, &(struct worker_join_options){"a:1", "bob", NULL}, &e),
			 ERR_INVALID);
}

static void one_that_does_not_belong_is_refused(void **state)
{
	struct coordinator *c = start(1, NULL, 60000);
	struct join *j = come(c, "worker-2");
	struct err e = {0};

	(void)state;
	assert_int_equal(join_begin(j, JOIN_POPULATE, PATIENCE_MS, &e), ERR_REFUSED);
	assert_non_null(strstr(e.text, "worker-1 to worker-1"));
	join_free(j);
	coordinator_free(c);
}

static void one_that_never_comes_is_missing(void **state)
{
	struct coordinator *c = start(2, NULL, 300);
	struct join *j = come(c, "worker-1");

	(void)state;
	assert_int_equal(join_begin(j, JOIN_POPULATE, PATIENCE_MS, NULL), 0);
	finish(j, "worker-1", 7);
	assert_true(coordinator_wait(c, PATIENCE_MS));
	struct aggregate *a = coordinator_look(c);
	assert_int_equal(a->workers[1].state, WORKER_MISSING);
	assert_false(aggregate_succeeded(a));
	aggregate_free(a);
	join_free(j);
	coordinator_free(c);
}

/* Sends bytes and returns what is answered until the connection is closed. */
static char *ask(const struct coordinator *c, const char *bytes, size_t n)
{
	struct sockaddr_in to = {.sin_family = AF_INET};
	int fd = socket(AF_INET, SOCK_STREAM, 0);
	static char said[1 << 20];
	size_t have = 0;
	ssize_t got;

	inet_pton(AF_INET, "127.0.0.1", &to.sin_addr);
	to.sin_port = htons((uint16_t)atoi(strrchr(coordinator_address(c), ':') + 1));
	assert_int_equal(connect(fd, (struct sockaddr *)&to, sizeof to), 0);
	while (n > 0) {
		ssize_t sent = send(fd, bytes, n, MSG_NOSIGNAL);
		if (sent < 0)
			break;
		bytes += sent;
		n -= (size_t)sent;
	}
	while (have < sizeof said - 1 && (got = read(fd, said + have, sizeof said - 1 - have)) > 0)
		have += (size_t)got;
	said[have] = 0;
	close(fd);
	return said;
}

static void assert_answer(const struct coordinator *c, const char *bytes, const char *expected)
{
	const char *said = ask(c, bytes, strlen(bytes));

	if (!strstr(said, expected))
		fail_msg("%.60s is answered: %.300s", bytes, said);
}

static void a_browser_gets_the_report(void **state)
{
	struct coordinator *c = start(1, NULL, 60000);
	struct join *j = come(c, "worker-1");

	(void)state;
	join_begin(j, JOIN_POPULATE, PATIENCE_MS, NULL);
	report(j, 1000, 4321);
	wait_for_rows(c, 4321);
	assert_answer(c, "GET / HTTP/1.1\r\nHost: x\r\n\r\n", "4,321");
	assert_answer(c, "GET / HTTP/1.1\r\nHost: x\r\n\r\n", "running");
	assert_answer(c, "GET /result.json?x HTTP/1.1\r\n\r\n", "\"rows\":4321");
	assert_answer(c, "GET /other HTTP/1.1\r\n\r\n", "404 Not Found");
	assert_answer(c, "POST / HTTP/1.1\r\n\r\n", "405 Method Not Allowed");
	join_free(j);
	coordinator_free(c);
}

/* From the test to the console: the file that names the address, the question, the answer. */
static void the_console_finds_a_running_test(void **state)
{
	struct coordinator *c = start(1, NULL, 60000);
	struct join *j = come(c, "worker-1");
	char home[] = "/tmp/drover-state.XXXXXX", address[300], command[100];
	struct model_mailbox *mailbox;
	struct letter *letter = NULL;
	uint64_t until_ms = clock_mono_ms() + PATIENCE_MS;

	(void)state;
	assert_non_null(mkdtemp(home));
	setenv("XDG_STATE_HOME", home, 1);
	assert_int_equal(mailbox_new(&mailbox, NULL), 0);
	join_begin(j, JOIN_POPULATE, PATIENCE_MS, NULL);
	report(j, 1000, 500);
	wait_for_rows(c, 500);
	assert_false(running_load_find(address, sizeof address));
	int told = running_load_begin(coordinator_address(c));
	assert_true(told >= 0);
	assert_int_equal(running_load_begin("127.0.0.1:1"), -1); /* the first one has it */
	struct load_watch *w = load_watch_new(mailbox, 7);
	while (!letter && clock_mono_ms() < until_ms) {
		letter = mailbox_take(mailbox);
		usleep(5000);
	}
	assert_non_null(letter);
	assert_int_equal(letter->label, 7);
	json_t *said = json_loadb(letter->text, letter->size_bytes, 0, NULL);
	const json_t *worker = json_array_get(json_object_get(said, "workers"), 0);
	assert_string_equal(json_string_value(json_object_get(worker, "state")), "running");
	assert_true(json_number_value(json_object_get(worker, "per_s")) == 500);
	json_decref(said);
	free(letter);
	load_watch_free(w);
	mailbox_free(mailbox);
	running_load_end(told);
	assert_false(running_load_find(address, sizeof address));
	snprintf(command, sizeof command, "rm -r '%s'", home);
	assert_int_equal(system(command), 0);
	join_free(j);
	coordinator_free(c);
}

static void what_is_not_ours_is_refused_with_a_text(void **state)
{
	struct coordinator *c = start(1, NULL, 60000);
	char *much = malloc(100001);

	(void)state;
	memset(much, 'x', 100000);
	much[100000] = 0;
	assert_answer(c, "hello\n", "\"error\":\"this port accepts only JSON lines");
	assert_answer(c, "[1]\n", "\"error\"");
	assert_answer(c, "{\"drover_load\":2,\"worker\":\"worker-1\"}\n", "another version");
	assert_answer(c, "{\"drover_load\":1,\"worker\":[]}\n", "does not belong");
	assert_answer(c, "{\"drover_load\":1,\"worker\":\"worker-1\"}\n{\"x\":1}\n",
		      "a worker must send");
	assert_answer(c, "{\"drover_load\":1,\"worker\":\"worker-1\"}\n{\"result\":{}}\n",
		      "'worker_id' is missing");
	ask(c, much, 100000); /* is closed, whether or not the text arrives */
	assert_answer(c, "GET / HTTP/1.1\r\n\r\n", "200 OK");
	free(much);
	coordinator_free(c);
}

static void a_port_that_is_taken_is_said(void **state)
{
	struct coordinator *c = start(1, NULL, 60000), *second;
	struct coordinator_options o = {.listen = coordinator_address(c), .workers_n = 1};
	struct err e = {0};

	(void)state;
	assert_int_not_equal(coordinator_new(&second, &o, &e), 0);
	assert_non_null(strstr(e.text, "the port is in use"));
	o.listen = "127.0.0.1:0";
	assert_int_equal(coordinator_new(&second, &o, &e), 0);
	assert_null(strstr(coordinator_address(second), ":0"));
	coordinator_free(second);
	o.listen = "nonsense";
	assert_int_equal(coordinator_new(&second, &o, &e), ERR_INVALID);
	o.workers_n = 0;
	assert_int_equal(coordinator_new(&second, &o, &e), ERR_INVALID);
	coordinator_free(c);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(workers_begin_together_and_report),
		cmocka_unit_test(a_restarted_worker_begins_at_once),
		cmocka_unit_test(a_worker_outlives_its_coordinator),
		cmocka_unit_test(without_a_coordinator_a_worker_is_told),
		cmocka_unit_test(one_that_does_not_belong_is_refused),
		cmocka_unit_test(one_that_never_comes_is_missing),
		cmocka_unit_test(a_browser_gets_the_report),
		cmocka_unit_test(the_console_finds_a_running_test),
		cmocka_unit_test(what_is_not_ours_is_refused_with_a_text),
		cmocka_unit_test(a_port_that_is_taken_is_said),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
