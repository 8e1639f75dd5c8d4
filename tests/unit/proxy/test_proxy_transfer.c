/* What the processes of one proxy share: the format of a passed session, and log positions. */
#include "console/proxy/transfer.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

static const struct cluster_conf conf = {.id = "shop", .user = "web"};

/* Opens a transfer as the successor of release 0.5.0 does. */
static void succeed(struct proxy_transfer *t, const struct proxy_transfer *old, const char *version,
		    const char *identity)
{
	char value[100];

	snprintf(value, sizeof value, "%s %d %d %d %s", version, dup(old->receive_fd),
		 dup(old->send_fd), dup(old->positions.fd), identity);
	setenv("DROVER_HANDOVER_TRANSFER", value, 1);
	assert_int_equal(transfer_open(t, &conf, NULL), 0);
	unsetenv("DROVER_HANDOVER_TRANSFER");
}

static void a_successor_declines_what_it_cannot_resume(void **state)
{
	struct proxy_transfer old, next;

	(void)state;
	assert_int_equal(transfer_open(&old, &conf, NULL), 0);
	assert_false(old.inherited);
	succeed(&next, &old, "99", "shop web");
	assert_false(next.inherited);
	succeed(&next, &old, "1", "shop other");
	assert_false(next.inherited);
	transfer_leave(&old);
	assert_true(transfer_is_closed(&old));
	assert_false(transfer_is_closed(&next));
}

/* Every later release must read this one, whose last field is unknown to 0.5.0. */
static void a_session_of_version_1_is_read(void **state)
{
	static const char record[] = "\x85\x80\x80\x80\x04\1\2\0\x09localhost\4\3\2ab\1j\2in\3new";
	static struct proxy proxy;
	struct proxy_transfer old, next;
	int fds[] = {socket(AF_UNIX, SOCK_STREAM, 0), memfd_create("record", 0)};
	union {
		struct cmsghdr header;
		char space[CMSG_SPACE(sizeof fds)];
	} control = {.header = {.cmsg_len = CMSG_LEN(sizeof fds),
				.cmsg_level = SOL_SOCKET,
				.cmsg_type = SCM_RIGHTS}};
	struct msghdr m = {.msg_iov = &(struct iovec){&(uint8_t){1}, 1},
			   .msg_iovlen = 1,
			   .msg_control = &control,
			   .msg_controllen = sizeof control};

	(void)state;
	assert_int_equal(transfer_open(&old, &conf, NULL), 0);
	succeed(&next, &old, "1", "shop web");
	memcpy(CMSG_DATA(&control.header), fds, sizeof fds);
	assert_int_equal(write(fds[1], record, sizeof record - 1), sizeof record - 1);
	assert_int_equal(sendmsg(old.send_fd, &m, 0), 1);
	transfer_close(&next); /* what is queued is not lost */
	assert_true(transfer_is_closed(&old));
	struct proxy_session *s = transfer_receive(&next, &proxy);
	assert_non_null(s);
	assert_true(transfer_is_possible(s));
	assert_int_equal(s->id, (1u << 30) + 5);
	assert_int_equal(s->group, 2);
	assert_string_equal(s->host, "localhost");
	assert_int_equal(s->items.n, 1);
	assert_true(slice_eq(buf_slice(&s->journal), slice_str("j")));
	assert_true(slice_eq(buf_slice(&s->client.in), slice_str("in")));
	assert_null(transfer_receive(&next, &proxy));
	proxy_session_done(s);
	free(s);
}

#define QUEUED 100

static void queue_sessions(struct proxy_transfer *t, struct proxy *proxy)
{
	for (uint32_t id = 0; id < QUEUED; id++) {
		struct proxy_session s = {.id = id};
		proxy_session_init(&s, proxy, socket(AF_UNIX, SOCK_STREAM, 0));
		assert_true(transfer_send(t, &s));
		proxy_session_done(&s);
	}
}

static void receive_sessions(struct proxy_transfer *t, struct proxy *proxy, atomic_uint *counts)
{
	for (struct proxy_session *s; (s = transfer_receive(t, proxy)); free(s)) {
		counts[s->id]++;
		proxy_session_done(s);
	}
}

/* A process that has just been replaced receives for a moment beside its successor. */
static void two_receivers_get_each_session_once(void **state)
{
	static struct proxy proxy;
	atomic_uint *counts = mmap(NULL, QUEUED * sizeof *counts, PROT_READ | PROT_WRITE,
				   MAP_SHARED | MAP_ANONYMOUS, -1, 0);
	struct proxy_transfer t;

	(void)state;
	assert_int_equal(transfer_open(&t, &conf, NULL), 0);
	for (unsigned round = 1; round <= 100; round++) {
		queue_sessions(&t, &proxy);
		pid_t other = fork();
		receive_sessions(&t, &proxy, counts);
		if (other == 0)
			_exit(0);
		assert_int_equal(waitpid(other, NULL, 0), other);
		for (uint32_t id = 0; id < QUEUED; id++)
			assert_int_equal(counts[id], round);
	}
	munmap(counts, QUEUED * sizeof *counts);
}

static void see(struct proxy_positions *all, uint64_t index)
{
	struct buf b;

	buf_init(&b, 100);
	relay_position_put(&b, &(struct relay_position){2, 7, index, index + 1000});
	positions_update(all, buf_slice(&b));
	buf_done(&b);
}

/* The index that a node is told next; 0: none. */
static uint64_t told(struct proxy_positions *all, uint64_t *version)
{
	struct relay_position p = {0};
	struct buf b;

	buf_init(&b, 100);
	positions_put(all, version, &b);
	struct rd r = rd_of(buf_slice(&b));
	if (relay_position_next(&r, &p))
		assert_true(p.group == 2 && p.incarnation == 7 && p.seal == p.index + 1000);
	buf_done(&b);
	return p.index;
}

static void each_process_reads_what_the_other_has_written(void **state)
{
	struct proxy_transfer old, next;
	struct proxy_positions a = {.shared = &old.positions}, b = {.shared = &next.positions};
	uint64_t a_version = 0, b_version = 0;

	(void)state;
	assert_int_equal(transfer_open(&old, &conf, NULL), 0);
	see(&a, 10);
	succeed(&next, &old, "1", "shop web");
	assert_int_equal(told(&b, &b_version), 10);
	assert_int_equal(told(&b, &b_version), 0);
	see(&b, 30);
	see(&a, 20);
	assert_int_equal(told(&a, &a_version), 30);
	see(&a, 40);
	assert_int_equal(told(&b, &b_version), 40);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_successor_declines_what_it_cannot_resume),
		cmocka_unit_test(a_session_of_version_1_is_read),
		cmocka_unit_test(two_receivers_get_each_session_once),
		cmocka_unit_test(each_process_reads_what_the_other_has_written),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
