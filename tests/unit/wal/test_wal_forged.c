/* Segments whose frames are all sound, and which no log could have written: recovery believes
 * checksums, but not everything. Each is refused with its file and offset; nothing is changed. */
#include "agent/wal/wal.h"

#include "agent/wal/segment.h"
#include "tests/unit/kits/disk_faulty.h"

#include <inttypes.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#define BYTES (64u << 10)
#define FIRST "/log/0000000000000001.seg"
#define SECOND "/log/0000000000000002.seg"

/* A segment being written by a forger. */
struct forge {
	struct faulty *d;
	uint8_t bytes[BYTES];
	struct segment_header h;
	uint32_t seed, at, chain, last_at;
};

static void forge_begin(struct forge *f, const struct forge *prev)
{
	struct faulty *d = prev ? prev->d : faulty_new(1);

	*f = (struct forge){.d = d, .at = SEGMENT_HEADER_BYTES};
	f->h = (struct segment_header){
		.sequence = 1, .bytes = BYTES, .id = {7}, .synced = SEGMENT_HEADER_BYTES};
	if (prev) {
		f->h.sequence = 2;
		f->h.id[0] = 8;
		memcpy(f->h.prev_id, prev->h.id, sizeof f->h.prev_id);
		f->h.prev_end = prev->at;
		f->h.prev_crc = prev->chain;
	}
	f->chain = segment_header_encode(&f->h, f->bytes);
	f->seed = segment_seed(f->h.id);
}

/* The header again, after something in it was changed; before any frame. */
static void forge_header(struct forge *f)
{
	f->chain = segment_header_encode(&f->h, f->bytes);
}

static void put_frame(struct forge *f, struct wal_frame frame, const void *p, uint32_t n)
{
	struct slice payload = slice_of(p, n);

	frame.prev = f->chain;
	frame.synced = SEGMENT_HEADER_BYTES;
	frame_encode(&frame, f->seed, f->at, &payload, 1, f->bytes + f->at);
	if (n > 0)
		memcpy(f->bytes + f->at + FRAME_HEADER_BYTES, p, n);
	f->last_at = f->at;
	f->at += frame_bytes(n);
	f->chain = frame.crc;
}

static void put(struct forge *f, enum frame_kind kind, uint32_t group, uint64_t index,
		uint64_t term)
{
	put_frame(f,
		  (struct wal_frame){
			  .kind = (uint8_t)kind, .group = group, .index = index, .term = term},
		  kind == FRAME_ENTRY ? "entry" : NULL, kind == FRAME_ENTRY ? 5 : 0);
}

static void put_state(struct forge *f, uint32_t group, uint64_t last, const struct frame_state *s,
		      uint8_t mark)
{
	uint8_t bytes[FRAME_STATE_BYTES + 1 + 100];
	uint32_t n = FRAME_STATE_BYTES;

	frame_state_encode(s, bytes);
	if (s->meta.p) {
		bytes[n++] = mark;
		memcpy(bytes + n, s->meta.p, s->meta.n);
		n += (uint32_t)s->meta.n;
	}
	put_frame(f, (struct wal_frame){.kind = FRAME_STATE, .group = group, .index = last}, bytes,
		  n);
}

/* A header that says that the state frames so far are synced needs to be known before them. */
static uint32_t state_bytes(uint32_t meta_n)
{
	return frame_bytes(FRAME_STATE_BYTES + (meta_n ? 1 + meta_n : 0));
}

static void forge_file(struct forge *f, const char *path)
{
	const struct disk *disk = faulty_disk(f->d);
	struct disk_file *file;
	struct err e;

	assert_int_equal(disk->open(disk->ctx, path, DISK_CREATE, &file, &e), 0);
	disk->close(file);
	assert_true(faulty_poke(f->d, path, 0, f->bytes, BYTES));
}

static uint64_t draw(void *ctx)
{
	return ++*(uint64_t *)ctx * 0x9e3779b97f4a7c15u;
}

static int try_open(struct faulty *d, struct wal **ret_wal, struct err *e)
{
	static uint64_t prng;
	struct wal_options o = {.dir = "/log",
				.disk = faulty_disk(d),
				.random = draw,
				.random_ctx = &prng,
				.segment_bytes = BYTES};

	*ret_wal = NULL;
	return wal_open(ret_wal, &o, e);
}

/* What is on the disk is refused at that place for a reason that holds the text. */
static void is_refused(struct faulty *d, const char *path, uint32_t offset, const char *why)
{
	uint64_t changes = faulty_changes(d);
	char place[40];
	struct wal *w;
	struct err e = {0};

	int rc = try_open(d, &w, &e);
	if (rc != ERR_CORRUPT || !strstr(e.text, why) || !strstr(e.text, path))
		fail_msg("%s at %u should be refused with \"%s\": %s", path, offset, why,
			 rc ? e.text : "it opened");
	snprintf(place, sizeof place, "damaged at byte %u:", offset);
	if (path != NULL && strcmp(path, "/log") != 0 && !strstr(e.text, place))
		fail_msg("should be %s: %s", place, e.text);
	assert_int_equal(faulty_changes(d), changes);
	faulty_free(d);
}

static void refused_last(struct forge *f, const char *path, const char *why)
{
	forge_file(f, path);
	is_refused(f->d, path, f->last_at, why);
}

static void a_forged_log_that_could_be_is_read(void **state)
{
	struct forge f;
	struct wal *w;
	struct wal_group_state s;
	struct err e;

	(void)state;
	forge_begin(&f, NULL);
	put(&f, FRAME_ENTRY, 4, 1, 3);
	put(&f, FRAME_ENTRY, 4, 2, 5);
	put(&f, FRAME_COMPACT, 4, 1, 3);
	forge_file(&f, FIRST);
	assert_int_equal(try_open(f.d, &w, &e), 0);
	wal_group(w, 4, &s);
	assert_int_equal(s.first_index, 2);
	assert_int_equal(s.last_index, 2);
	wal_free(w);
	faulty_free(f.d);
}

static void entries_out_of_order_are_refused(void **state)
{
	struct forge f;

	(void)state;
	forge_begin(&f, NULL);
	put(&f, FRAME_ENTRY, 1, 2, 1);
	refused_last(&f, FIRST, "entry 2 of group 1 follows entry 0");
	forge_begin(&f, NULL);
	put(&f, FRAME_ENTRY, 1, 1, 2);
	put(&f, FRAME_ENTRY, 1, 1, 2);
	refused_last(&f, FIRST, "entry 1 of group 1 follows entry 1");
	forge_begin(&f, NULL);
	put(&f, FRAME_ENTRY, 1, 1, 2);
	put(&f, FRAME_ENTRY, 1, 2, 1);
	refused_last(&f, FIRST, "the term of entry 2 of group 1 decreases");
	/* Behind a compaction mark. */
	forge_begin(&f, NULL);
	put(&f, FRAME_COMPACT, 1, 7, 4);
	put(&f, FRAME_ENTRY, 1, 8, 3);
	refused_last(&f, FIRST, "the term of entry 8 of group 1 decreases");
}

static void impossible_truncations_and_compactions_are_refused(void **state)
{
	struct forge f;

	(void)state;
	forge_begin(&f, NULL);
	put(&f, FRAME_ENTRY, 1, 1, 1);
	put(&f, FRAME_TRUNCATE, 1, 2, 0);
	refused_last(&f, FIRST, "is truncated at 2");
	forge_begin(&f, NULL);
	put(&f, FRAME_ENTRY, 1, 1, 1);
	put(&f, FRAME_ENTRY, 1, 2, 1);
	put(&f, FRAME_COMPACT, 1, 1, 1);
	put(&f, FRAME_TRUNCATE, 1, 1, 0);
	refused_last(&f, FIRST, "is truncated at 1");
	forge_begin(&f, NULL);
	put(&f, FRAME_COMPACT, 1, 5, 1);
	put(&f, FRAME_COMPACT, 1, 5, 1);
	refused_last(&f, FIRST, "is compacted to 5 after 5");
	forge_begin(&f, NULL);
	put(&f, FRAME_COMPACT, 1, UINT64_MAX, 1);
	refused_last(&f, FIRST, "is compacted to 18446744073709551615");
	forge_begin(&f, NULL);
	put(&f, FRAME_ENTRY, 1, 1, 3);
	put(&f, FRAME_COMPACT, 1, 1, 4);
	refused_last(&f, FIRST, "compacted with a wrong term");
}

static void impossible_states_are_refused(void **state)
{
	static const struct frame_state plain = {.term = 3, .compact_index = 4, .compact_term = 2};
	struct frame_state s;
	struct forge f;

	(void)state;
	forge_begin(&f, NULL);
	put_state(&f, 1, 9, &plain, 1);
	refused_last(&f, FIRST, "misplaced state record");
	/* An entry among the states. */
	forge_begin(&f, NULL);
	f.h.synced += state_bytes(0);
	forge_header(&f);
	put(&f, FRAME_ENTRY, 1, 1, 1);
	refused_last(&f, FIRST, "misplaced state record");
	/* One that is none. */
	for (int i = 0; i < 4; i++) {
		uint64_t last = 9;
		s = plain;
		if (i == 0)
			s.meta = slice_of("meta", 4);
		else if (i == 1)
			s.compact_index = 10;
		else if (i == 2)
			last = UINT64_MAX;
		forge_begin(&f, NULL);
		f.h.synced += (i == 3 ? 2 : 1) * state_bytes((uint32_t)s.meta.n);
		forge_header(&f);
		put_state(&f, 1, last, &s, 2);
		if (i == 3) /* twice */
			put_state(&f, 1, last, &s, 2);
		refused_last(&f, FIRST, "invalid state record");
	}
}

/* A first segment with one group, sealed. */
static void forge_sealed(struct forge *f, bool with_meta)
{
	forge_begin(f, NULL);
	put(f, FRAME_HARD, 1, 6, 3);
	put(f, FRAME_ENTRY, 1, 1, 2);
	put(f, FRAME_ENTRY, 1, 2, 3);
	put(f, FRAME_COMPACT, 1, 1, 2);
	if (with_meta)
		put_frame(f, (struct wal_frame){.kind = FRAME_META, .group = 1}, "meta", 4);
	put(f, FRAME_SEAL, 0, 0, 0);
	forge_file(f, FIRST);
}

/* The state at the second segment's start must be what the first one says, to the last field. */
static void a_state_that_is_not_what_came_before_is_refused(void **state)
{
	(void)state;
	for (int i = 0; i <= 9; i++) {
		struct frame_state s = {
			.term = 3, .vote = 6, .compact_index = 1, .compact_term = 2};
		struct forge first, second;
		uint64_t last = 2;
		uint32_t group = 1;
		s.meta = slice_of("meta", 4);
		switch (i) {
		case 1:
			s.term = 4;
			break;
		case 2:
			s.vote = 5;
			break;
		case 3:
			s.compact_index = 0;
			break;
		case 4:
			s.compact_term = 1;
			break;
		case 5:
			last = 3;
			break;
		case 6:
			s.meta = slice_of(NULL, 0);
			break;
		case 7:
			s.meta = slice_of("matt", 4);
			break;
		case 8:
			group = 2;
			break;
		}
		forge_sealed(&first, i != 9);
		forge_begin(&second, &first);
		second.h.synced += state_bytes((uint32_t)s.meta.n);
		forge_header(&second);
		put_state(&second, group, last, &s, 1);
		put(&second, FRAME_ENTRY, 1, 3, 3);
		forge_file(&second, SECOND);
		if (i == 0) {
			struct wal *w;
			struct err e;
			assert_int_equal(try_open(first.d, &w, &e), 0);
			wal_free(w);
			faulty_free(first.d);
		} else {
			is_refused(first.d, SECOND, SEGMENT_HEADER_BYTES,
				   "state contradicts earlier segments");
		}
	}
}

static void a_missing_state_is_refused(void **state)
{
	struct forge first, second;

	(void)state;
	forge_sealed(&first, false);
	forge_begin(&second, &first);
	forge_file(&second, SECOND);
	is_refused(first.d, SECOND, SEGMENT_HEADER_BYTES, "group 1's state is missing");
}

static void a_segment_that_does_not_follow_is_refused(void **state)
{
	(void)state;
	for (int i = 0; i < 3; i++) {
		struct forge first, second;
		forge_sealed(&first, false);
		forge_begin(&second, &first);
		if (i == 0)
			second.h.prev_id[3] = 1;
		else if (i == 1)
			second.h.prev_end += 8;
		else
			second.h.prev_crc ^= 1;
		forge_header(&second);
		forge_file(&second, SECOND);
		is_refused(first.d, SECOND, 0, "does not continue segment 0000000000000001");
	}
}

static void impossible_headers_are_refused(void **state)
{
	(void)state;
	for (int i = 0; i < 4; i++) {
		struct forge f;
		forge_begin(&f, NULL);
		if (i == 0)
			f.h.bytes = SEGMENT_BYTES_MIN - 1;
		else if (i == 1)
			f.h.bytes = SEGMENT_BYTES_MAX + 4096u;
		else if (i == 2)
			f.h.synced = SEGMENT_HEADER_BYTES - 8;
		else
			f.h.synced = BYTES + 8;
		forge_header(&f);
		forge_file(&f, FIRST);
		is_refused(f.d, FIRST, 0, "header page is invalid");
	}
}

/* The log begins with a state whose entries were deleted, and a mark that covers them contradicts
 * what follows. */
static void a_mark_above_the_terms_behind_it_is_refused(void **state)
{
	static const struct frame_state s = {.term = 9, .compact_index = 4, .compact_term = 2};
	struct forge f;

	(void)state;
	forge_begin(&f, NULL);
	f.h.synced += state_bytes(0);
	forge_header(&f);
	put_state(&f, 1, 6, &s, 1);
	put(&f, FRAME_ENTRY, 1, 7, 3);
	put(&f, FRAME_COMPACT, 1, 6, 5);
	forge_file(&f, FIRST);
	is_refused(f.d, "/log", 0, "the term of entry 7 of group 1 decreases");
}

static void more_groups_than_fit_are_refused(void **state)
{
	struct forge f;
	struct wal *w;
	struct err e;

	(void)state;
	forge_begin(&f, NULL);
	for (uint32_t g = 0; g <= WAL_GROUPS_MAX; g++)
		put(&f, FRAME_ENTRY, g, 1, 1);
	forge_file(&f, FIRST);
	assert_int_equal(try_open(f.d, &w, &e), ERR_LIMIT);
	faulty_free(f.d);
}

/* Records that a log of larger segments could hold, and one of this size could not carry on. */
static void states_too_large_for_the_segments_are_told(void **state)
{
	static uint8_t meta[17 << 10];
	struct forge f;
	struct wal *w;
	struct err e;

	(void)state;
	forge_begin(&f, NULL);
	put_frame(&f, (struct wal_frame){.kind = FRAME_META, .group = 1}, meta, sizeof meta);
	forge_file(&f, FIRST);
	assert_int_equal(try_open(f.d, &w, &e), ERR_INVALID);
	assert_non_null(strstr(e.text, "too small"));
	faulty_free(f.d);
}

/* The writer never leaves less room than a seal takes. */
static void a_frame_in_the_seals_place_does_not_count(void **state)
{
	static uint8_t payload[BYTES];
	struct forge f;
	struct wal *w;
	struct wal_group_state s;
	struct wal_stats stats;
	struct err e;

	(void)state;
	forge_begin(&f, NULL);
	put(&f, FRAME_ENTRY, 1, 1, 1);
	put_frame(&f, (struct wal_frame){.kind = FRAME_ENTRY, .group = 1, .index = 2, .term = 1},
		  payload, BYTES - f.at - FRAME_HEADER_BYTES);
	forge_file(&f, FIRST);
	assert_int_equal(try_open(f.d, &w, &e), 0);
	wal_group(w, 1, &s);
	assert_int_equal(s.last_index, 1);
	wal_stats(w, &stats);
	assert_true(stats.torn_bytes > 0);
	wal_free(w);
	faulty_free(f.d);
}

/* Of frames that vouch for more than is there the one that says most is named. */
static void the_furthest_voucher_is_named(void **state)
{
	struct forge f;
	struct wal_frame frame = {.kind = FRAME_SYNCED};

	(void)state;
	forge_begin(&f, NULL);
	put(&f, FRAME_ENTRY, 1, 1, 1);
	uint32_t gap = f.at;
	f.at += 48;
	for (uint32_t i = 1; i <= 3; i++) {
		/* The second says less than the first, the third more. */
		frame.prev = f.chain;
		frame.synced = gap + (i == 1 ? 16 : i == 2 ? 8 : 24);
		frame_encode(&frame, f.seed, f.at, NULL, 0, f.bytes + f.at);
		if (i < 3)
			f.at += frame_bytes(0);
	}
	forge_file(&f, FIRST);
	is_refused(f.d, FIRST, gap, "was written after a sync up to byte");
}

/* Frames that are sound in themselves and stand where an entry was when the log was opened. */
static void what_changes_under_a_reader_is_told(void **state)
{
	(void)state;
	for (int kind = 0; kind < 2; kind++) {
		struct forge f, other;
		struct wal_entry out[4];
		struct wal *w;
		struct err e;
		size_t n = 0;
		forge_begin(&f, NULL);
		put(&f, FRAME_ENTRY, 1, 1, 1);
		uint32_t second = f.at;
		put(&f, FRAME_ENTRY, 1, 2, 1);
		put(&f, FRAME_ENTRY, 1, 3, 1);
		forge_file(&f, FIRST);
		assert_int_equal(try_open(f.d, &w, &e), 0);
		other = f;
		other.at = second;
		if (kind == 0) /* another entry of the group */
			put(&other, FRAME_ENTRY, 1, 3, 1);
		else /* one that takes all the room there is */
			put_frame(&other,
				  (struct wal_frame){
					  .kind = FRAME_ENTRY, .group = 2, .index = 1, .term = 1},
				  f.bytes, BYTES - second - FRAME_HEADER_BYTES);
		assert_true(faulty_poke(f.d, FIRST, second, other.bytes + second, BYTES - second));
		assert_int_equal(wal_read(w, 1, 1, 4, UINT64_MAX, out, &n, &e), ERR_CORRUPT);
		assert_non_null(strstr(e.text, kind == 0 ? "an earlier entry is missing"
							 : "missing before the segment's end"));
		wal_free(w);
		faulty_free(f.d);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_forged_log_that_could_be_is_read),
		cmocka_unit_test(entries_out_of_order_are_refused),
		cmocka_unit_test(impossible_truncations_and_compactions_are_refused),
		cmocka_unit_test(impossible_states_are_refused),
		cmocka_unit_test(a_state_that_is_not_what_came_before_is_refused),
		cmocka_unit_test(a_missing_state_is_refused),
		cmocka_unit_test(a_segment_that_does_not_follow_is_refused),
		cmocka_unit_test(impossible_headers_are_refused),
		cmocka_unit_test(a_mark_above_the_terms_behind_it_is_refused),
		cmocka_unit_test(more_groups_than_fit_are_refused),
		cmocka_unit_test(states_too_large_for_the_segments_are_told),
		cmocka_unit_test(a_frame_in_the_seals_place_does_not_count),
		cmocka_unit_test(the_furthest_voucher_is_named),
		cmocka_unit_test(what_changes_under_a_reader_is_told),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
