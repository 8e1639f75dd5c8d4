/* Every kind of damage to a small log, everywhere: the outcome is exactly the right first part of
 * it, or a refusal that names file and offset and changes nothing; see wal_specimen.h for which.
 *
 * Needs: early sampled */
#include "agent/wal/wal.h"

#include "agent/wal/segment.h"
#include "tests/unit/kits/wal_specimen.h"

#include <inttypes.h>
#include <malloc.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#define BYTES SPECIMEN_SEGMENT_BYTES
#define SECTOR 512u

/* A copy of a specimen's files that is damaged again and again. */
struct bench {
	struct specimen s;
	struct faulty *d;
	unsigned refusals;
	unsigned recoveries;
	unsigned cuts; /* recoveries that lost something */
};

static void bench_begin(struct bench *b, unsigned kind)
{
	*b = (struct bench){0};
	specimen_make(&b->s, kind);
	b->d = faulty_copy(b->s.disk);
}

static void bench_end(struct bench *b)
{
	printf("# %s: %u refused, %u recovered in full, %u cut\n", b->s.name, b->refusals,
	       b->recoveries - b->cuts, b->cuts);
	faulty_free(b->d);
	specimen_done(&b->s);
}

/* After a recovery, which may have changed files. */
static void bench_renew(struct bench *b)
{
	faulty_free(b->d);
	b->d = faulty_copy(b->s.disk);
}

static bool refusal_right(const struct err *e, const char *path, const char *place)
{
	return e->code == ERR_CORRUPT && strstr(e->text, path) && strstr(e->text, place) &&
	       (e->detail.reason == REASON_DAMAGED
			? strcmp(e->detail.object, path) == 0
			: strstr(e->text, "nothing was changed") &&
				  strstr(e->text, "restore a good copy")) &&
	       strlen(e->text) < ERR_TEXT_MAX - 1;
}

/* The files as they are now in b->d must lead to `want`. False: it was a recovery, and the files
 * are those of the specimen again. */
static bool outcome_is(struct bench *b, const char *path, const struct specimen_outcome *want,
		       const char *what, uint32_t at)
{
	uint64_t changes = faulty_changes(b->d);
	struct wal *w;
	struct err e = {0};
	int rc = specimen_open(b->d, &w, &e);
	char place[40];

	if (want->refused) {
		snprintf(place, sizeof place, "damaged at byte %u:", want->offset);
		if (!rc || !refusal_right(&e, path, place) || faulty_changes(b->d) != changes)
			fail_msg("%s: %s %s at %u: should be refused at byte %u: %s", b->s.name,
				 path, what, at, want->offset, rc ? e.text : "it opened");
		b->refusals++;
		return true;
	}
	/* The marks that let segments be deleted went with what is cut off. */
	if (rc && want->lost > 0 && b->s.compacted &&
	    refusal_right(&e, "/log", "no longer exist") && faulty_changes(b->d) == changes) {
		b->refusals++;
		return true;
	}
	if (rc)
		fail_msg("%s: %s %s at %u: should open without %zu changes: %s", b->s.name, path,
			 what, at, want->lost, e.text);
	bool go_on = b->recoveries % 16 == 0;
	if (!specimen_holds(&b->s, b->d, w, want->lost, go_on))
		fail_msg("%s: %s %s at %u: not the log without its last %zu changes", b->s.name,
			 path, what, at, want->lost);
	b->recoveries++;
	b->cuts += want->lost > 0;
	bench_renew(b);
	return false;
}

/* Makes [at, at + n) of segment i into `put`, checks, and makes it good again. */
static void damage(struct bench *b, unsigned i, uint32_t at, const uint8_t *put, uint32_t n,
		   const char *what)
{
	const struct specimen_segment *seg = &b->s.segments[i];
	static uint8_t bytes[BYTES];

	if (memcmp(seg->bytes + at, put, n) == 0)
		return;
	memcpy(bytes, seg->bytes, BYTES);
	memcpy(bytes + at, put, n);
	struct specimen_outcome want = specimen_expect(&b->s, i, bytes);
	assert_true(faulty_poke(b->d, seg->path, at, put, n));
	if (outcome_is(b, seg->path, &want, what, at))
		assert_true(faulty_poke(b->d, seg->path, at, seg->bytes + at, n));
}

/* Every how manyth place is damaged: 1, all of them. Builds that look on while tests run
 * (sanitizers, counted branches, valgrind) are many times slower and take some of them;
 * DROVER_DAMAGE_STEP. */
#if defined(__SANITIZE_ADDRESS__) || defined(__SANITIZE_THREAD__)
static unsigned step = 31;
#else
static unsigned step = 1;
#endif

/* Sealed segments are read in the same way wherever they stand, so the first of one specimen is
 * damaged at every byte, all others at one in seven (which meets every place in a frame's header).
 */
static bool worth_it(const struct bench *b, unsigned i, uint32_t at)
{
	if (step > 1 && at % step != 0)
		return false;
	return i + 1 == b->s.segments_n || (b->s.thorough && i == 0) || at % 7 == 0;
}

/* Where the log is, a flip is tried everywhere. Behind its end, recovery reads zeros and only
 * zeros, page by page (segments' pages begin at multiples of 4096, a frame's header may reach over
 * one's end), so there a byte's part can only depend on how far behind the end, which of 8, and how
 * near to a page's edge it is: all near the end, all around every edge, and one in 61 (which meets
 * every remainder) of the rest. */
static bool worth_a_flip(const struct bench *b, unsigned i, uint32_t at)
{
	const struct specimen_segment *seg = &b->s.segments[i];
	uint32_t in_page = at % SEGMENT_HEADER_BYTES;

	if (at < seg->end || step > 1)
		return worth_it(b, i, at);
	return at < seg->end + 600 || in_page < FRAME_HEADER_BYTES + 8 ||
	       in_page >= SEGMENT_HEADER_BYTES - FRAME_HEADER_BYTES - 8 || at % 61 == 0;
}

static void every_flipped_byte_is_found_or_does_not_matter(void **state)
{
	(void)state;
	for (unsigned kind = 0; kind < specimen_kinds(); kind++) {
		struct bench b;
		bench_begin(&b, kind);
		for (unsigned i = 0; i < b.s.segments_n; i++) {
			const struct specimen_segment *seg = &b.s.segments[i];
			bool sealed = i + 1 < b.s.segments_n;
			for (uint32_t at = 0; at < BYTES; at++) {
				uint8_t was = seg->bytes[at], put;
				if (!worth_a_flip(&b, i, at))
					continue;
				put = was ^ (uint8_t)(1u << at % 8);
				damage(&b, i, at, &put, 1, "one bit flipped");
				/* A check that finds one wrong bit need not find eight, or a zero.
				 */
				put = at % 2 ? (uint8_t)~was : 0;
				if (at < seg->end && (!sealed || at % 5 == 0))
					damage(&b, i, at, &put, 1, "a byte replaced");
			}
		}
		assert_true(step > 1 || (b.refusals > 1000 && b.recoveries > 100));
		bench_end(&b);
	}
}

/* The file itself is shorter (or longer): a segment has its full size before it has its name. */
static void a_segment_file_cut_at_any_length_is_refused(void **state)
{
	(void)state;
	for (unsigned kind = 0; kind < specimen_kinds(); kind++) {
		struct bench b;
		bench_begin(&b, kind);
		for (unsigned i = 0; i < b.s.segments_n; i++) {
			const struct specimen_segment *seg = &b.s.segments[i];
			for (uint32_t n = 0; n < BYTES; n++) {
				struct specimen_outcome want = {.refused = true, .offset = n};
				if (!worth_it(&b, i, n))
					continue;
				assert_true(faulty_set_size(b.d, seg->path, n));
				assert_true(outcome_is(&b, seg->path, &want, "cut", n));
				assert_true(
					faulty_poke(b.d, seg->path, n, seg->bytes + n, BYTES - n));
				/* The lengths' only other part is in the order of the reads. */
				if (n > seg->end + 100 && n < BYTES - 100)
					n += 60;
			}
			struct specimen_outcome want = {.refused = true, .offset = BYTES + 1};
			assert_true(faulty_set_size(b.d, seg->path, BYTES + 1));
			assert_true(outcome_is(&b, seg->path, &want, "grown", BYTES));
			assert_true(faulty_set_size(b.d, seg->path, BYTES));
		}
		bench_end(&b);
	}
}

/* Zeros from anywhere to the end. In the newest segment they are what was there before anything was
 * written, so this is the log as it once was: a first part, never less than the segment's header
 * vouches for. Every byte of the last 600, one in seven before (a frame has forty at least, and is
 * gone wherever in it the zeros begin). */
static void zeros_from_any_byte_on_leave_a_first_part(void **state)
{
	static const uint8_t zeros[BYTES];

	(void)state;
	for (unsigned kind = 0; kind < specimen_kinds(); kind++) {
		struct bench b;
		bench_begin(&b, kind);
		for (unsigned i = 0; i < b.s.segments_n; i++)
			for (uint32_t at = 0; at < b.s.segments[i].end; at++)
				if (at % step == 0 &&
				    (at + 600 > b.s.segments[i].end || at % 7 == 0))
					damage(&b, i, at, zeros, BYTES - at, "zeros");
		bench_end(&b);
	}
}

static void every_sector_of_zeros_is_found_or_does_not_matter(void **state)
{
	static const uint8_t zeros[4096];

	(void)state;
	for (unsigned kind = 0; kind < specimen_kinds(); kind++) {
		struct bench b;
		bench_begin(&b, kind);
		for (unsigned i = 0; i < b.s.segments_n; i++) {
			for (uint32_t at = 0; at < BYTES; at += SECTOR * (step > 1 ? 7 : 1))
				damage(&b, i, at, zeros, SECTOR, "a sector of zeros");
			for (uint32_t at = 0; at < BYTES; at += sizeof zeros)
				damage(&b, i, at, zeros, sizeof zeros, "a page of zeros");
		}
		assert_true(step > 1 || b.refusals > 5);
		bench_end(&b);
	}
}

/* A disk that lost writes: a sector has what it had after an earlier sync. */
static void every_sector_of_an_earlier_time_is_found_or_does_not_matter(void **state)
{
	(void)state;
	for (unsigned kind = 0; kind < specimen_kinds(); kind++) {
		struct bench b;
		bench_begin(&b, kind);
		for (unsigned i = 0; i < b.s.segments_n; i++) {
			const char *path = b.s.segments[i].path;
			for (uint32_t at = 0; at < BYTES; at += SECTOR * (step > 1 ? 7 : 1)) {
				uint8_t before[SECTOR], was[SECTOR] = {0};
				for (unsigned n = 0; n < b.s.earlier_n; n++) {
					if (!faulty_peek(b.s.earlier[n], path, at, before, SECTOR))
						continue;
					if (memcmp(before, was, SECTOR) != 0)
						damage(&b, i, at, before, SECTOR, "an old sector");
					memcpy(was, before, SECTOR);
				}
			}
		}
		bench_end(&b);
	}
}

/* Two places at once: a batch that is gone as a whole, with all before and behind it whole. */
static void any_frame_that_is_gone_is_missed(void **state)
{
	static const uint8_t zeros[BYTES];

	(void)state;
	for (unsigned kind = 0; kind < specimen_kinds(); kind++) {
		struct bench b;
		bench_begin(&b, kind);
		for (unsigned i = 0; i < b.s.segments_n; i++) {
			const struct specimen_segment *seg = &b.s.segments[i];
			for (size_t f = 0; f < seg->frames_n; f += step) {
				const struct specimen_frame *from = &seg->frames[f];
				const struct specimen_frame *to =
					&seg->frames[f + 3 < seg->frames_n ? f + 3
									   : seg->frames_n - 1];
				damage(&b, i, from->at, zeros, from->end - from->at, "a gap");
				damage(&b, i, from->at, zeros, to->end - from->at, "a wide gap");
				/* The next frame's bytes in its place. */
				if (to->end + (to->end - from->at) <= BYTES)
					damage(&b, i, from->at, seg->bytes + to->at,
					       to->end - to->at, "a later frame");
			}
		}
		bench_end(&b);
	}
}

/* The spare holds nothing; whatever becomes of it, the log is whole. */
static void a_damaged_spare_costs_nothing(void **state)
{
	unsigned with_spare = 0;

	(void)state;
	for (unsigned kind = 0; kind < specimen_kinds(); kind++) {
		static const struct specimen_outcome full = {0};
		struct bench b;
		bench_begin(&b, kind);
		uint64_t size;
		with_spare += b.s.spare[0] != 0;
		for (uint32_t at = 0; b.s.spare[0] && at < BYTES;
		     at += step * (at < 4200 ? 13 : 997)) {
			uint8_t put = 0x5a;
			assert_true(faulty_size(b.d, b.s.spare, &size) && size == BYTES);
			assert_true(faulty_poke(b.d, b.s.spare, at, &put, 1));
			assert_false(outcome_is(&b, b.s.spare, &full, "spare flipped", at));
			assert_true(faulty_set_size(b.d, b.s.spare, at));
			assert_false(outcome_is(&b, b.s.spare, &full, "spare cut", at));
		}
		bench_end(&b);
	}
	assert_true(with_spare >= 3);
}

/* A segment's file taken away. The oldest may be one that nobody needs any more; any other is
 * missed by name. */
static void a_missing_segment_is_missed(void **state)
{
	(void)state;
	for (unsigned kind = 0; kind < specimen_kinds(); kind++) {
		struct bench b;
		bench_begin(&b, kind);
		for (unsigned i = 0; i < b.s.segments_n && b.s.segments_n > 1; i++) {
			uint64_t changes = faulty_changes(b.d);
			struct wal *w;
			struct err e = {0};
			assert_true(faulty_remove(b.d, b.s.segments[i].path));
			int rc = specimen_open(b.d, &w, &e);
			if (rc == 0) {
				if (i > 0 || !b.s.compacted ||
				    !specimen_holds(&b.s, b.d, w, 0, false))
					fail_msg("%s: %s is gone and was not missed", b.s.name,
						 b.s.segments[i].path);
			} else if (!refusal_right(&e, "/log", "missing") ||
				   faulty_changes(b.d) != changes) {
				fail_msg("%s: %s is gone: %s", b.s.name, b.s.segments[i].path,
					 e.text);
			}
			bench_renew(&b);
		}
		bench_end(&b);
	}
}

/* A segment's file copied over another one, or behind the newest. */
static void a_doubled_segment_is_refused(void **state)
{
	(void)state;
	for (unsigned kind = 0; kind < specimen_kinds(); kind++) {
		struct bench b;
		bench_begin(&b, kind);
		const struct disk *disk = faulty_disk(b.d);
		unsigned n = b.s.segments_n;
		char next[64];
		uint64_t newest = strtoull(b.s.segments[n - 1].path + 5, NULL, 16);
		snprintf(next, sizeof next, "/log/%016" PRIx64 ".seg", newest + 1);
		for (unsigned from = 0; from < n; from++) {
			for (unsigned to = 0; to <= n; to++) {
				const char *path = to < n ? b.s.segments[to].path : next;
				struct specimen_outcome want = {.refused = true};
				struct disk_file *f;
				struct err e;
				if (to == from)
					continue;
				if (to == n) {
					disk = faulty_disk(b.d);
					assert_int_equal(
						disk->open(disk->ctx, path, DISK_CREATE, &f, &e),
						0);
					disk->close(f);
				}
				assert_true(
					faulty_poke(b.d, path, 0, b.s.segments[from].bytes, BYTES));
				/* An unsealed segment with another one behind it is refused where
				 * it ends. */
				if (to == n && !b.s.segments[n - 1].sealed) {
					want.offset = b.s.segments[n - 1].end;
					path = b.s.segments[n - 1].path;
				}
				assert_true(outcome_is(&b, path, &want, "doubled", from));
				bench_renew(&b);
			}
		}
		bench_end(&b);
	}
}

int main(void)
{
	const char *text = getenv("DROVER_DAMAGE_STEP");
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(every_flipped_byte_is_found_or_does_not_matter),
		cmocka_unit_test(a_segment_file_cut_at_any_length_is_refused),
		cmocka_unit_test(zeros_from_any_byte_on_leave_a_first_part),
		cmocka_unit_test(every_sector_of_zeros_is_found_or_does_not_matter),
		cmocka_unit_test(every_sector_of_an_earlier_time_is_found_or_does_not_matter),
		cmocka_unit_test(any_frame_that_is_gone_is_missed),
		cmocka_unit_test(a_damaged_spare_costs_nothing),
		cmocka_unit_test(a_missing_segment_is_missed),
		cmocka_unit_test(a_doubled_segment_is_refused),
	};
	/* Each case copies the whole disk. Returning that memory to the kernel every time would
	 * take a third of the run. */
	mallopt(M_TRIM_THRESHOLD, 256 << 20);
	mallopt(M_MMAP_THRESHOLD, 32 << 20);
	if (text && atoi(text) > 0)
		step = (unsigned)atoi(text);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
