/* Links whose socket the hub's own threads read: who reads and writes, writers that get stuck, the
 * hooks for input, ends under traffic. */
#include "tests/unit/kits/tls_kit.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#define READER "link-reader"
#define MANY 2 /* a frame among others: its answer may be written by another thread */

/* A server with callbacks of the test's own, and a client that records. */
struct line {
	struct hub *server, *client;
	struct recorder at_client;
	char address[64];
};

static void line_open(struct line *line, const struct hub_options *server,
		      const struct link_events *ev)
{
	struct listener *ln;
	struct err e = {0};

	recorder_init(&line->at_client);
	if (hub_new(&line->server, server, &e))
		fail_msg("%s", e.text);
	assert_int_equal(link_listen(line->server, "127.0.0.1:0", 1u << LINK_RPC, ev, &ln, &e), 0);
	fixture_address(listener_port(ln), line->address, sizeof line->address);
}

static struct link *line_dial(struct line *line)
{
	struct link_events ev = recorder_events(&line->at_client);
	unsigned opened = recorder_count(&line->at_client, &line->at_client.opened);
	struct link *l;

	assert_int_equal(link_dial(line->client, line->address, LINK_RPC, NULL, &ev, &l, NULL), 0);
	assert_true(recorder_wait(&line->at_client, &line->at_client.opened, opened + 1));
	return l;
}

static void line_close(struct line *line)
{
	hub_free(line->client);
	hub_free(line->server);
	recorder_done(&line->at_client);
}

static void send_one(struct link *l, uint8_t type)
{
	struct slice body = slice_of("x", 1);

	assert_int_equal(link_send(l, type, &body, 1), 0);
}

static void tell_my_thread(void *ctx, struct link *l, uint8_t type, struct slice body)
{
	char name[16] = "";

	(void)ctx;
	(void)body;
	pthread_getname_np(pthread_self(), name, sizeof name);
	struct slice answer = slice_of(name, strlen(name));
	link_send(l, type, &answer, 1);
}

static void the_hubs_threads_read_and_the_sender_writes(void **state)
{
	struct link_events ev = {.frame = tell_my_thread};
	struct hub_options o;
	struct link_stats st;
	struct line line = {.client = fixture_hub(LINK_NODE, 2)};

	(void)state;
	fixture_options(&o, LINK_NODE, 1);
	line_open(&line, &o, &ev);
	struct link *l = line_dial(&line);
	send_one(l, 1);
	/* NNG would tell later that it is written. */
	link_stats(l, &st);
	assert_int_equal(st.queued_bytes, 0);
	assert_true(recorder_wait(&line.at_client, &line.at_client.frames, 1));
	assert_int_equal(line.at_client.last.len, strlen(READER));
	assert_memory_equal(line.at_client.last.data, READER, strlen(READER));
	link_unref(l);
	line_close(&line);
}

#define STUCK_FRAMES 400u
#define STUCK_BYTES 100000u

struct slow {
	pthread_mutex_t gate;
	uint32_t next;
	unsigned wrong;
	atomic_uint frames;
};

static void take_slowly(void *ctx, struct link *l, uint8_t type, struct slice body)
{
	struct slow *slow = ctx;
	uint32_t number;

	(void)l;
	(void)type;
	pthread_mutex_lock(&slow->gate);
	pthread_mutex_unlock(&slow->gate);
	memcpy(&number, body.p, sizeof number);
	slow->wrong += number != slow->next++ || body.n != STUCK_BYTES ||
		       body.p[body.n - 1] != (uint8_t)number;
	atomic_fetch_add(&slow->frames, 1);
}

static void a_write_that_got_stuck_goes_on_when_there_is_room(void **state)
{
	struct slow slow = {.gate = PTHREAD_MUTEX_INITIALIZER};
	struct link_events ev = {.frame = take_slowly, .ctx = &slow};
	struct hub_options o;
	struct link_stats st;
	struct line line = {.client = fixture_hub(LINK_NODE, 2)};
	uint8_t *data = calloc(1, STUCK_BYTES);

	(void)state;
	fixture_options(&o, LINK_NODE, 1);
	line_open(&line, &o, &ev);
	struct link *l = line_dial(&line);
	pthread_mutex_lock(&slow.gate);
	for (uint32_t i = 0; i < STUCK_FRAMES; i++) {
		struct slice body = slice_of(data, STUCK_BYTES);
		memcpy(data, &i, sizeof i);
		data[STUCK_BYTES - 1] = (uint8_t)i;
		assert_int_equal(link_send(l, 1, &body, 1), 0);
	}
	link_stats(l, &st);
	assert_true(st.queued_bytes > 0); /* more than the sockets' buffers take */
	pthread_mutex_unlock(&slow.gate);
	assert_true(hub_flush(line.client, FIXTURE_WAIT_MS));
	for (unsigned ms = 0; ms < FIXTURE_WAIT_MS && atomic_load(&slow.frames) < STUCK_FRAMES;
	     ms++)
		fixture_sleep_ms(1);
	assert_int_equal(atomic_load(&slow.frames), STUCK_FRAMES);
	assert_int_equal(slow.wrong, 0);
	free(data);
	link_unref(l);
	line_close(&line);
}

/* What the hooks have seen. They have no context. */
static struct {
	pthread_mutex_t lock;
	pthread_cond_t changed;
	bool may_block, blocked;
	unsigned begun, ended, spared, wrong;
} hooks = {.lock = PTHREAD_MUTEX_INITIALIZER, .changed = PTHREAD_COND_INITIALIZER};
static thread_local bool inside;
static thread_local struct link *answered;

static void begins(void)
{
	pthread_mutex_lock(&hooks.lock);
	hooks.begun++;
	hooks.wrong += inside;
	pthread_mutex_unlock(&hooks.lock);
	inside = true;
}

static void ended(bool may_stay)
{
	struct link_stats st = {0};

	if (answered)
		link_stats(answered, &st);
	link_unref(answered);
	answered = NULL;
	pthread_mutex_lock(&hooks.lock);
	hooks.ended++;
	hooks.spared += may_stay;
	hooks.wrong += !inside || st.queued_bytes > 0;
	if (may_stay && hooks.may_block) {
		hooks.may_block = false;
		hooks.blocked = true;
		pthread_cond_broadcast(&hooks.changed);
		while (hooks.blocked)
			pthread_cond_wait(&hooks.changed, &hooks.lock);
	}
	pthread_mutex_unlock(&hooks.lock);
	inside = false;
}

static void answer_inside(void *ctx, struct link *l, uint8_t type, struct slice body)
{
	(void)ctx;
	if (!inside) {
		pthread_mutex_lock(&hooks.lock);
		hooks.wrong++;
		pthread_mutex_unlock(&hooks.lock);
	}
	if (!answered && type != MANY)
		answered = link_ref(l);
	link_send(l, type, &body, 1);
}

static void hooks_reset(struct hub_options *o)
{
	hooks.begun = hooks.ended = hooks.spared = hooks.wrong = 0;
	o->input_begins = begins;
	o->input_ended = ended;
}

static unsigned spared(void)
{
	pthread_mutex_lock(&hooks.lock);
	unsigned n = hooks.spared;
	pthread_mutex_unlock(&hooks.lock);
	return n;
}

static bool input_ended(void)
{
	pthread_mutex_lock(&hooks.lock);
	bool all = hooks.ended == hooks.begun;
	pthread_mutex_unlock(&hooks.lock);
	return all;
}

/* Sends a frame, and waits for its answer and the end of its input: while a thread still ends that,
 * another one may answer the link's next frame, and `ended` would see that answer's bytes. */
static void ask(struct line *line, struct link *l)
{
	unsigned frames = recorder_count(&line->at_client, &line->at_client.frames);

	send_one(l, 1);
	assert_true(recorder_wait(&line->at_client, &line->at_client.frames, frames + 1));
	for (unsigned ms = 0; ms < FIXTURE_WAIT_MS && !input_ended(); ms++)
		fixture_sleep_ms(1);
	assert_true(input_ended());
}

/* The server answers each frame inside its callback, and has so many threads to read. */
static void line_open_hooked(struct line *line, uint32_t readers)
{
	struct link_events ev = {.frame = answer_inside};
	struct hub_options o;

	*line = (struct line){.client = fixture_hub(LINK_NODE, 2)};
	fixture_options(&o, LINK_NODE, 1);
	hooks_reset(&o);
	o.readers = readers;
	line_open(line, &o, &ev);
}

static void a_thread_may_stay_away_while_another_waits_for_input(void **state)
{
	struct line line;

	(void)state;
	line_open_hooked(&line, 2);
	struct link *a = line_dial(&line), *b = line_dial(&line);
	pthread_mutex_lock(&hooks.lock);
	hooks.may_block = true;
	pthread_mutex_unlock(&hooks.lock);
	/* The other thread may still be on its way back the first times. */
	for (bool blocked = false; !blocked;) {
		ask(&line, a);
		pthread_mutex_lock(&hooks.lock);
		blocked = hooks.blocked;
		pthread_mutex_unlock(&hooks.lock);
	}
	/* The other one serves both links now, also the one that the first has read from. */
	unsigned before = spared();
	for (unsigned i = 0; i < 50; i++)
		ask(&line, i % 2 ? a : b);
	assert_int_equal(spared(), before);
	pthread_mutex_lock(&hooks.lock);
	hooks.blocked = false;
	pthread_cond_broadcast(&hooks.changed);
	pthread_mutex_unlock(&hooks.lock);
	/* The pairs are complete also for links that end meanwhile. */
	for (unsigned i = 0; i < 100; i++)
		send_one(a, MANY);
	link_close(a);
	link_unref(a);
	link_unref(b);
	line_close(&line);
	assert_true(hooks.begun >= 51);
	assert_int_equal(hooks.begun, hooks.ended);
	assert_int_equal(hooks.wrong, 0);
}

static void the_only_thread_never_may(void **state)
{
	struct line line;

	(void)state;
	line_open_hooked(&line, 1);
	struct link *l = line_dial(&line);
	for (unsigned i = 0; i < 50; i++)
		ask(&line, l);
	link_unref(l);
	line_close(&line);
	assert_true(hooks.begun >= 50);
	assert_int_equal(hooks.begun, hooks.ended);
	assert_int_equal(hooks.spared, 0);
	assert_int_equal(hooks.wrong, 0);
}

static void nor_does_a_thread_of_nngs_over_tls(void **state)
{
	struct link_events ev = {.frame = answer_inside};
	struct tls_kit kit;
	struct hub_options o;
	char certificate[CERT_PEM_MAX];
	struct line line = {0};

	(void)state;
	tls_kit_init(&kit);
	line.client = tls_kit_hub(&kit, LINK_NODE, 2);
	fixture_options(&o, LINK_NODE, 1);
	tls_kit_issue(&kit, &o, 3600, certificate);
	o.authority = kit.authority;
	o.certificate = certificate;
	hooks_reset(&o);
	line_open(&line, &o, &ev);
	struct link *l = line_dial(&line);
	/* One at a time: a write is counted as over only later, on another thread. */
	for (unsigned i = 0; i < 50; i++)
		ask(&line, l);
	link_unref(l);
	line_close(&line);
	assert_true(hooks.begun >= 50);
	assert_int_equal(hooks.begun, hooks.ended);
	assert_int_equal(hooks.spared, 0);
}

#define BALL_LINKS 8u
#define BALL_DIALS 400u
#define BALLS 10u

/* Both ends throw every ball back, until one of them drops the link instead. */
struct game {
	uint64_t seed;
	atomic_uint thrown, opened, closed;
};

static void ball_opened(void *ctx, struct link *l)
{
	struct game *game = ctx;

	atomic_fetch_add(&game->opened, 1);
	for (unsigned i = 0; i < BALLS; i++) {
		struct slice ball = slice_of("ball", 4);
		link_send(l, 1, &ball, 1); /* the other end may have dropped it already */
	}
}

static void ball_frame(void *ctx, struct link *l, uint8_t type, struct slice body)
{
	static const uint8_t pad[5000];
	struct game *game = ctx;
	uint64_t seed = game->seed + atomic_fetch_add(&game->thrown, 1);

	(void)body;
	fixture_random(&seed);
	struct slice ball = slice_of(pad, fixture_random(&seed) % sizeof pad);
	if (fixture_random(&seed) % 100 == 0)
		link_close(l);
	else
		link_send(l, type, &ball, 1);
}

static void ball_closed(void *ctx, struct link *l, const struct err *why)
{
	struct game *game = ctx;

	(void)l;
	(void)why;
	atomic_fetch_add(&game->closed, 1);
}

static void links_end_from_both_ends_under_traffic(void **state)
{
	struct game near = {.seed = fixture_seed()}, far = {.seed = near.seed * 3};
	struct link_events en = {ball_opened, ball_frame, NULL, ball_closed, &near, NULL};
	struct link_events ef = {ball_opened, ball_frame, NULL, ball_closed, &far, NULL};
	struct hub_options o;
	struct line line = {.client = fixture_hub(LINK_NODE, 2)};
	struct link *l;

	(void)state;
	fixture_options(&o, LINK_NODE, 1);
	line_open(&line, &o, &ef);
	unsigned fds = fixture_fds();
	for (unsigned dialed = 0; dialed < BALL_DIALS;) {
		if (dialed - atomic_load(&near.closed) >= BALL_LINKS) {
			fixture_sleep_ms(1);
			continue;
		}
		assert_int_equal(
			link_dial(line.client, line.address, LINK_RPC, NULL, &en, &l, NULL), 0);
		link_unref(l);
		dialed++;
	}
	for (unsigned ms = 0;
	     ms < FIXTURE_WAIT_MS && (atomic_load(&near.closed) < BALL_DIALS ||
				      atomic_load(&far.closed) < atomic_load(&far.opened));
	     ms++)
		fixture_sleep_ms(1);
	assert_int_equal(near.closed, BALL_DIALS);
	assert_int_equal(far.closed, far.opened);
	assert_true(fixture_fds_settle(fds));
	line_close(&line);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_hubs_threads_read_and_the_sender_writes),
		cmocka_unit_test(a_write_that_got_stuck_goes_on_when_there_is_room),
		cmocka_unit_test(a_thread_may_stay_away_while_another_waits_for_input),
		cmocka_unit_test(the_only_thread_never_may),
		cmocka_unit_test(nor_does_a_thread_of_nngs_over_tls),
		cmocka_unit_test(links_end_from_both_ends_under_traffic),
	};
	link_exit(cmocka_run_group_tests(tests, NULL, NULL));
}
