/* A source and a sink, with the test as the network between them. */
#include "agent/snapshot/sink.h"
#include "agent/snapshot/source.h"
#include "common/log.h"
#include "tests/unit/kits/disk_faulty.h"

#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <xxhash.h>
#include <cmocka.h>

#define GROUP 1
#define CHUNK 1000
#define FILES 3
#define INDEX 7

static const uint64_t sizes[FILES] = {10500, 1, 3000};

static struct faulty *disk;
static struct snapshot_source *source;
static struct snapshot_sink *sink;
static uint64_t now_ms;
static unsigned asked, lose_every, damage_every, answered;

static uint64_t draw(void *ctx)
{
	(void)ctx;
	return 12345;
}

static void write_file(const char *path, const void *p, size_t n)
{
	const struct disk *d = faulty_disk(disk);
	struct disk_file *f;
	struct err e;

	assert_int_equal(d->open(d->ctx, path, DISK_CREATE, &f, &e), 0);
	if (n > 0)
		assert_int_equal(disk_pwrite(d, f, p, n, 0, &e), 0);
	assert_int_equal(d->sync(f, &e), 0);
	d->close(f);
}

/* A copy as the source makes them; `turn` makes its content and id. */
static void make_copy(unsigned turn)
{
	struct manifest_file files[FILES];
	struct manifest m = {.group = GROUP,
			     .index = INDEX + turn,
			     .term = 2,
			     .members_n = 1,
			     .members = {{1, 1}},
			     .files_n = FILES,
			     .files = files};
	char dir[64], path[128], name[MANIFEST_FILE_NAME_MAX];
	struct err e;

	snprintf(dir, sizeof dir, "s/snapshots/out-%u@%u", GROUP, INDEX + turn);
	snprintf(m.id, sizeof m.id, "%016x", 0xabc0 + turn);
	for (unsigned i = 0; i < FILES; i++) {
		uint8_t *p = malloc(sizes[i]);
		for (size_t k = 0; k < sizes[i]; k++)
			p[k] = (uint8_t)(k * 31 + i + turn * 101);
		XXH128_canonical_t sum;
		XXH128_canonicalFromHash(&sum, XXH3_128bits(p, sizes[i]));
		files[i] = (struct manifest_file){.ns = i + 1, .bytes = sizes[i]};
		memcpy(files[i].digest, sum.digest, 16);
		manifest_file_name(i + 1, name);
		snprintf(path, sizeof path, "%s/%s", dir, name);
		write_file(path, p, sizes[i]);
		free(p);
	}
	assert_int_equal(manifest_save(&m, faulty_disk(disk), dir, &e), 0);
}

static void pin(void *ctx, uint32_t group)
{
	struct err e;

	(void)ctx;
	err_set(&e, ERR_BUSY, "no store here");
	snapshot_source_pinned(source, group, NULL, 0, NULL, &e);
}

static void close_source(void)
{
	snapshot_source_stop(source);
	snapshot_source_free(source);
	source = NULL;
}

static void open_source(void)
{
	struct snapshot_source_options o = {
		.disk = faulty_disk(disk), .data = "s", .groups_n = 2, .random = draw, .pin = pin};
	struct err e;

	assert_int_equal(snapshot_source_new(&source, &o, &e), 0);
}

static void told(void *ctx, struct slice body)
{
	uint8_t *copy = malloc(body.n + 1);

	(void)ctx;
	memcpy(copy, body.p, body.n);
	answered++;
	if (damage_every && answered % damage_every == 0)
		copy[body.n - 1] ^= 0x55;
	if (sink && (!lose_every || answered % lose_every != 0))
		snapshot_sink_receive(sink, slice_of(copy, body.n), now_ms);
	free(copy);
}

static void send(void *ctx, struct slice body)
{
	(void)ctx;
	asked++;
	snapshot_source_ask(source, body, told, NULL);
}

static int not_the_second(void *ctx, uint64_t ns, struct err *e)
{
	(void)ctx;
	(void)e;
	return ns != 2;
}

static int unsure_of_the_second(void *ctx, uint64_t ns, struct err *e)
{
	(void)ctx;
	return ns == 2 ? err_set(e, ERR_BUSY, "not known yet") : 1;
}

static void open_sink(uint64_t min_index, int (*wants)(void *, uint64_t, struct err *))
{
	struct snapshot_sink_options o = {.disk = faulty_disk(disk),
					  .data = "r",
					  .group = GROUP,
					  .min_index = min_index,
					  .chunk_bytes = CHUNK,
					  .wants = wants,
					  .send = send};
	struct err e;

	assert_int_equal(snapshot_sink_new(&sink, &o, &e), 0);
}

static int setup(void **state)
{
	(void)state;
	disk = faulty_new(1);
	now_ms = 1000;
	asked = answered = lose_every = damage_every = 0;
	make_copy(0);
	open_source();
	sink = NULL;
	return 0;
}

static int teardown(void **state)
{
	(void)state;
	snapshot_sink_free(sink);
	close_source();
	faulty_free(disk);
	return 0;
}

/* So many rounds of asking and answering, or until it ends. */
static void go(unsigned rounds)
{
	for (unsigned i = 0; i < rounds && snapshot_sink_state(sink, NULL) == SINK_RUNNING; i++) {
		now_ms += 100;
		snapshot_sink_step(sink, now_ms);
		while (snapshot_source_step(source))
			;
	}
}

static void is_whole(unsigned turn, unsigned files)
{
	char dir[64];
	struct manifest m;
	struct err e;

	if (snapshot_sink_state(sink, &e) != SINK_WHOLE)
		print_message("%s\n", e.text);
	assert_int_equal(snapshot_sink_state(sink, &e), SINK_WHOLE);
	snprintf(dir, sizeof dir, "r/snapshots/whole-%u@%u", GROUP, INDEX + turn);
	assert_string_equal(snapshot_sink_dir(sink), dir);
	assert_int_equal(manifest_load(&m, faulty_disk(disk), dir, &e), 0);
	assert_int_equal(m.files_n, files);
	assert_int_equal(m.index, INDEX + turn);
	assert_int_equal(manifest_verify(&m, faulty_disk(disk), dir, NULL, NULL, &e), 0);
	manifest_done(&m);
}

static void a_snapshot_comes_over_whole(void **state)
{
	struct snapshot_progress p;

	(void)state;
	open_sink(INDEX, NULL);
	go(100);
	is_whole(0, FILES);
	snapshot_sink_progress(sink, &p);
	assert_int_equal(p.done_bytes, p.total_bytes);
	assert_int_equal(p.total_bytes, sizes[0] + sizes[1] + sizes[2]);
	assert_int_equal(p.resumed_bytes, 0);
	assert_int_equal(asked, 1 + 11 + 1 + 3);
}

static void a_filter_leaves_files_out(void **state)
{
	(void)state;
	open_sink(INDEX, not_the_second);
	go(100);
	is_whole(0, FILES - 1);
}

static void a_filter_that_cannot_decide_ends_the_transfer(void **state)
{
	struct err e;

	(void)state;
	open_sink(INDEX, unsure_of_the_second);
	go(100);
	assert_int_equal(snapshot_sink_state(sink, &e), SINK_FAILED);
	assert_int_equal(e.code, ERR_BUSY);
}

static void what_is_lost_is_asked_for_again(void **state)
{
	(void)state;
	lose_every = 3;
	open_sink(INDEX, NULL);
	go(1000);
	is_whole(0, FILES);
	assert_true(asked > 1 + 11 + 1 + 3);
}

static void a_damaged_chunk_is_asked_for_again(void **state)
{
	(void)state;
	damage_every = 4;
	open_sink(INDEX, NULL);
	go(1000);
	is_whole(0, FILES);
}

/* A process killed at any point: what it wrote stays, whoever comes next goes on. */
static void a_sink_that_died_goes_on_where_it_was(void **state)
{
	struct snapshot_progress p;

	(void)state;
	open_sink(INDEX, NULL);
	now_ms += 100;
	snapshot_sink_step(sink, now_ms);
	snapshot_source_step(source); /* the manifest */
	snapshot_sink_step(sink, now_ms);
	for (unsigned i = 0; i < 4; i++)
		snapshot_source_step(source);
	snapshot_sink_progress(sink, &p);
	assert_int_equal(p.done_bytes, 4 * CHUNK);
	snapshot_sink_free(sink);
	sink = NULL;
	close_source();
	open_source(); /* it too: its copies are still there */

	asked = 0;
	open_sink(INDEX, NULL);
	go(100);
	is_whole(0, FILES);
	snapshot_sink_progress(sink, &p);
	assert_int_equal(p.resumed_bytes, 4 * CHUNK);
	assert_int_equal(asked, 1 + 7 + 1 + 3);
}

/* The power went: any part of what was not synced may be gone. */
static void after_a_power_cut_it_is_whole_all_the_same(void **state)
{
	(void)state;
	for (unsigned seed = 0; seed < 20; seed++) {
		close_source();
		faulty_free(disk);
		disk = faulty_new(100 + seed);
		make_copy(0);
		faulty_disk(disk)->sync_dir(faulty_disk(disk)->ctx, "s/snapshots", NULL);
		open_source();
		open_sink(INDEX, NULL);
		faulty_cut_power(disk, 8 + seed);
		go(100);
		snapshot_sink_free(sink);
		sink = NULL;
		close_source();
		faulty_crash(disk);
		/* Copies may have suffered as well: this is about the receiver. */
		open_source();
		if (snapshot_source_newest(source, GROUP) == 0) {
			close_source();
			make_copy(0);
			open_source();
		}
		open_sink(INDEX, NULL);
		go(1000);
		is_whole(0, FILES);
		snapshot_sink_free(sink);
		sink = NULL;
	}
}

/* The source lost its copy, or made a later one: nothing of the two is mixed. */
/* What a failed sync has dropped can still be read, and the next sync succeeds. */
static void a_file_whose_sync_failed_is_fetched_again(void **state)
{
	for (unsigned nth = 0; nth <= FILES; nth++) {
		open_sink(INDEX, NULL);
		faulty_fail(disk, FAULTY_SYNC, nth, EIO);
		go(1000);
		assert_int_equal(snapshot_sink_state(sink, NULL), SINK_FAILED);
		snapshot_sink_free(sink);
		open_sink(INDEX, NULL);
		go(1000);
		close_source();
		faulty_crash(disk);
		open_source();
		is_whole(0, FILES);
		teardown(state);
		setup(state);
	}
}

static void another_copy_is_begun_anew(void **state)
{
	struct err e;

	(void)state;
	open_sink(INDEX, NULL);
	now_ms += 100;
	snapshot_sink_step(sink, now_ms);
	snapshot_source_step(source);
	snapshot_sink_step(sink, now_ms);
	for (unsigned i = 0; i < 3; i++)
		snapshot_source_step(source);
	close_source();
	assert_int_equal(disk_remove_dir(faulty_disk(disk), "s/snapshots/out-1@7", &e), 0);
	make_copy(1);
	open_source();
	go(1000);
	is_whole(1, FILES);
}

/* Puts a second copy there, as if the source had made it. */
static void another_copy(void)
{
	close_source();
	make_copy(1);
	open_source();
}

/* The source's file is not what its manifest says: it is never taken for whole. The source throws
 * that copy away when it hears of it, and the next one is as good as any. */
static void a_copy_that_rots_gives_way_to_another(void **state)
{
	uint8_t byte = 0xee;

	(void)state;
	assert_true(faulty_poke(disk, "s/snapshots/out-1@7/ns-1.db", 5000, &byte, 1));
	open_sink(INDEX, NULL);
	go(1000);
	assert_int_equal(snapshot_sink_state(sink, NULL), SINK_RUNNING);
	assert_int_equal(snapshot_source_newest(source, GROUP), 0);
	another_copy();
	go(1000);
	is_whole(1, FILES);
}

/* Two bad ones: perhaps it is the receiver that damages them. */
static void a_file_that_stays_damaged_fails(void **state)
{
	uint8_t byte = 0xee;
	struct err e;

	(void)state;
	assert_true(faulty_poke(disk, "s/snapshots/out-1@7/ns-1.db", 5000, &byte, 1));
	open_sink(INDEX, NULL);
	go(1000);
	another_copy();
	assert_true(faulty_poke(disk, "s/snapshots/out-1@8/ns-3.db", 700, &byte, 1));
	go(1000);
	assert_int_equal(snapshot_sink_state(sink, &e), SINK_FAILED);
	assert_int_equal(e.code, ERR_CORRUPT);
	assert_int_equal(faulty_count(disk) > 0, 1);
}

/* Shorter than its manifest says, or not there at all: not asked for in vain for ever. */
static void a_copy_that_cannot_be_read_is_thrown_away(void **state)
{
	const struct disk *d = faulty_disk(disk);
	struct disk_file *f;
	struct err e;

	(void)state;
	assert_int_equal(d->open(d->ctx, "s/snapshots/out-1@7/ns-1.db", DISK_WRITE, &f, &e), 0);
	assert_int_equal(d->truncate(f, 4500, &e), 0);
	d->close(f);
	open_sink(INDEX, NULL);
	go(1000);
	assert_int_equal(snapshot_source_newest(source, GROUP), 0);
	another_copy();
	assert_int_equal(d->unlink(d->ctx, "s/snapshots/out-1@8/ns-1.db", &e), 0);
	go(1000);
	assert_int_equal(snapshot_source_newest(source, GROUP), 0);
	another_copy();
	go(1000);
	is_whole(1, FILES);
}

static void a_full_disk_fails_and_later_goes_on(void **state)
{
	struct snapshot_progress p;
	struct err e;

	(void)state;
	faulty_set_room(disk, faulty_used(disk) + 6000);
	open_sink(INDEX, NULL);
	go(1000);
	assert_int_equal(snapshot_sink_state(sink, &e), SINK_FAILED);
	assert_int_equal(e.code, ERR_DISK_FULL);
	snapshot_sink_free(sink);
	faulty_set_room(disk, 0);
	open_sink(INDEX, NULL);
	go(1000);
	is_whole(0, FILES);
	snapshot_sink_progress(sink, &p);
	assert_true(p.resumed_bytes > 0);
}

/* No copy is late enough, and none can be made: BUSY is waited out, for ever. */
static uint64_t space_left;

static int space(void *ctx, const char *dir, uint64_t *ret_bytes, struct err *e)
{
	(void)ctx;
	(void)e;
	assert_string_equal(dir, "r");
	*ret_bytes = space_left;
	return 0;
}

static void what_has_no_room_is_not_begun(void **state)
{
	struct disk d = *faulty_disk(disk);
	struct snapshot_sink_options o = {
		.disk = &d, .data = "r", .group = GROUP, .min_index = INDEX, .send = send};
	struct snapshot_progress p;
	struct err e;

	(void)state;
	d.space = space;
	space_left = SINK_SPARE_BYTES + sizes[0];
	assert_int_equal(snapshot_sink_new(&sink, &o, &e), 0);
	go(10);
	assert_int_equal(snapshot_sink_state(sink, &e), SINK_FAILED);
	assert_int_equal(e.code, ERR_DISK_FULL);
	snapshot_sink_progress(sink, &p);
	assert_int_equal(p.done_bytes, 0);
	snapshot_sink_free(sink);
	space_left += sizes[1] + sizes[2];
	assert_int_equal(snapshot_sink_new(&sink, &o, &e), 0);
	go(100);
	is_whole(0, FILES);
	/* It looks at its disk, which is about to end, no more. */
	snapshot_sink_free(sink);
	sink = NULL;
}

static void a_source_that_cannot_yet_is_asked_again(void **state)
{
	(void)state;
	open_sink(INDEX + 1, NULL);
	go(100);
	assert_int_equal(snapshot_sink_state(sink, NULL), SINK_RUNNING);
	assert_true(asked > 2);
}

static void a_new_leader_may_offer_an_earlier_snapshot(void **state)
{
	(void)state;
	open_sink(INDEX + 1, NULL);
	go(1);
	assert_int_equal(snapshot_sink_state(sink, NULL), SINK_RUNNING);
	snapshot_sink_accept(sink, INDEX);
	go(1000);
	is_whole(0, FILES);
}

static void an_answer_that_is_none_is_ignored(void **state)
{
	struct buf b;

	(void)state;
	open_sink(INDEX, NULL);
	go(2);
	snapshot_sink_receive(sink, slice_str("nonsense"), now_ms);
	buf_init(&b, 1000);
	snapshot_gone_put(&b, GROUP, "ffffffffffffffff"); /* another copy's */
	snapshot_sink_receive(sink, buf_slice(&b), now_ms);
	buf_done(&b);
	go(100);
	is_whole(0, FILES);
}

static void pins_say_which_log_is_still_needed(void **state)
{
	(void)state;
	assert_int_equal(snapshot_source_newest(source, GROUP), INDEX);
	assert_int_equal(snapshot_source_newest(source, 0), 0);
	assert_int_equal(snapshot_source_pins(source, GROUP), INDEX);
	assert_true(snapshot_source_pins(source, 0) == UINT64_MAX);
}

int main(void)
{
#define T(f) cmocka_unit_test_setup_teardown(f, setup, teardown)
	const struct CMUnitTest tests[] = {
		T(a_snapshot_comes_over_whole),
		T(a_filter_leaves_files_out),
		T(a_filter_that_cannot_decide_ends_the_transfer),
		T(what_is_lost_is_asked_for_again),
		T(a_damaged_chunk_is_asked_for_again),
		T(a_sink_that_died_goes_on_where_it_was),
		T(after_a_power_cut_it_is_whole_all_the_same),
		T(a_file_whose_sync_failed_is_fetched_again),
		T(another_copy_is_begun_anew),
		T(a_copy_that_rots_gives_way_to_another),
		T(a_file_that_stays_damaged_fails),
		T(a_copy_that_cannot_be_read_is_thrown_away),
		T(a_full_disk_fails_and_later_goes_on),
		T(what_has_no_room_is_not_begun),
		T(a_source_that_cannot_yet_is_asked_again),
		T(a_new_leader_may_offer_an_earlier_snapshot),
		T(an_answer_that_is_none_is_ignored),
		T(pins_say_which_log_is_still_needed),
	};
	log_set_level((enum log_level)99);
	return cmocka_run_group_tests_name("snapshot transfer", tests, NULL, NULL);
}
