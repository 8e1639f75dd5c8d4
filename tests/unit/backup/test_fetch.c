/* What a leader does when it cannot read the entries that a peer lacks. */
#include "agent/base/fatal.h"
#include "agent/consensus/fetch.h"
#include "tests/unit/kits/disk_faulty.h"

#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

#define ENTRIES 64
#define ENTRY_BYTES 500
#define ENDED_BY_DAMAGE 42
#define FIRST "/log/0000000000000001.seg"

static struct {
	unsigned told;	/* the loop, of an append */
	uint32_t count; /* entries in the last one */
	uint64_t first; /* of them */
} seen;

/* The parts around the fetcher, in their own files' place. */
void loop_sent(struct loop *l, uint32_t group, raft_id peer, uint64_t prev_index, uint32_t count,
	       uint64_t size_bytes)
{
	(void)l, (void)group, (void)peer, (void)prev_index, (void)size_bytes;
	seen.told++;
	seen.count = count;
}

bool peers_send(struct peers *p, uint32_t group, const struct raft_message *m,
		const struct wal_entry *entries, size_t n)
{
	(void)p, (void)group, (void)m;
	seen.first = n > 0 ? entries[0].index : 0;
	return true;
}

/* Ends the process, as the real one does: which is a child of the test's. */
void agent_fatal(const char *part, const struct err *e)
{
	(void)part;
	_exit(strstr(e->text, FIRST " is damaged at byte") ? ENDED_BY_DAMAGE : 1);
}

static uint64_t draw(void *ctx)
{
	(void)ctx;
	return 0x9e3779b97f4a7c15u;
}

struct rig {
	struct faulty *disk;
	struct agent_conf conf;
	struct loop_options loop;
	struct fetcher *fetcher;
	uint64_t commit;
};

static void append(struct wal *w)
{
	static const uint8_t bytes[ENTRY_BYTES];
	struct wal_synced rows[WAL_GROUPS_MAX];
	size_t n;

	for (uint64_t i = 1; i <= ENTRIES; i++) {
		struct wal_entry entry = {
			.index = i, .term = 1, .data = blob_new(bytes, sizeof bytes)};
		struct wal_job job = {
			.group = 0, .persist_id = i, .entries = &entry, .entries_n = 1};
		assert_non_null(entry.data);
		assert_int_equal(wal_stage(w, &job, NULL), 0);
		blob_unref(entry.data);
	}
	assert_int_equal(wal_sync(w, rows, &n, NULL), 0);
}

static int set_up(void **state)
{
	struct rig *r = calloc(1, sizeof *r);
	struct err e;

	if (!r)
		return -1;
	memset(&seen, 0, sizeof seen);
	r->disk = faulty_new(1);
	struct wal_options o = {
		.dir = "/log",
		.disk = faulty_disk(r->disk),
		.random = draw,
		.segment_bytes = 64u << 10,
		.tail_bytes = 1024,
	};
	if (wal_open(&r->loop.wal, &o, &e))
		return -1;
	append(r->loop.wal);
	r->conf.append_bytes = 16u << 10;
	r->loop.conf = &r->conf;
	*state = r;
	return fetcher_new(&r->fetcher, &r->loop, NULL, &e);
}

static int tear_down(void **state)
{
	struct rig *r = *state;

	fetcher_stop(r->fetcher);
	free(r->fetcher); /* an agent ends with its process, and frees no part */
	wal_free(r->loop.wal);
	faulty_free(r->disk);
	free(r);
	return 0;
}

/* A peer lacks everything. */
static void fetch(struct rig *r)
{
	struct raft_message m = {.to = 2, .commit = r->commit, .count = 4, .runs_n = 1};

	m.runs[0].first = 1;
	m.runs[0].term = 1;
	assert_true(fetcher_add(r->fetcher, 0, &m));
	fetcher_step(r->fetcher);
}

static void entries_come_from_the_disk(void **state)
{
	fetch(*state);
	assert_int_equal(seen.told, 1);
	assert_int_equal(seen.count, 4);
	assert_int_equal(seen.first, 1);
}

static void a_failed_read_is_told_as_nothing_sent(void **state)
{
	struct rig *r = *state;

	faulty_fail(r->disk, FAULTY_READ, 0, EIO);
	fetch(r);
	assert_int_equal(seen.told, 1);
	assert_int_equal(seen.count, 0);
	fetch(r);
	assert_int_equal(seen.count, 4);
}

static void fetch_ends_the_process(struct rig *r)
{
	pid_t child = fork();

	if (child == 0) {
		fetch(r);
		_exit(0);
	}
	int status;
	assert_int_equal(waitpid(child, &status, 0), child);
	assert_true(WIFEXITED(status));
	assert_int_equal(WEXITSTATUS(status), ENDED_BY_DAMAGE);
}

/* It could lead on for ever, and the peer would never get what a third node has. */
static void damage_ends_the_process_unless_compaction_repairs_it(void **state)
{
	struct rig *r = *state;
	uint8_t byte;

	assert_true(faulty_peek(r->disk, FIRST, 4096 + 800, &byte, 1));
	byte ^= 1;
	assert_true(faulty_poke(r->disk, FIRST, 4096 + 800, &byte, 1));
	r->commit = 4;
	fetch_ends_the_process(r);
	r->conf.auto_repair = true;
	r->commit = 3;
	fetch_ends_the_process(r);
	r->commit = 4;
	fetch(r);
	assert_int_equal(seen.told, 1);
	assert_int_equal(seen.count, 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(entries_come_from_the_disk, set_up, tear_down),
		cmocka_unit_test_setup_teardown(a_failed_read_is_told_as_nothing_sent, set_up,
						tear_down),
		cmocka_unit_test_setup_teardown(
			damage_ends_the_process_unless_compaction_repairs_it, set_up, tear_down),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
