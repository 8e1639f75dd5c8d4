#include "tests/unit/kits/wal_specimen.h"

#include "agent/wal/segment.h"
#include "agent/wal/wal.h"
#include "common/crc32c.h"

#include <assert.h>
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define DIR "/log"
#define GROUPS 3

/* The history of one log while it is being made. */
struct life {
	struct specimen *s;
	struct faulty *d;
	struct wal *w;
	struct wal_model *m;
	uint64_t prng;
};

static uint64_t draw(void *ctx)
{
	uint64_t *prng = ctx;

	return (*prng)++ * 0x9e3779b97f4a7c15u;
}

int specimen_open(struct faulty *d, struct wal **ret_wal, struct err *e)
{
	static uint64_t prng = 1;
	struct wal_options o = {
		.dir = DIR,
		.disk = faulty_disk(d),
		.random = draw,
		.random_ctx = &prng,
		.segment_bytes = SPECIMEN_SEGMENT_BYTES,
		.tail_bytes = 2048,
	};

	*ret_wal = NULL;
	return wal_open(ret_wal, &o, e);
}

static void life_open(struct life *l)
{
	struct err e;

	if (specimen_open(l->d, &l->w, &e)) {
		printf("# %s\n", e.text);
		abort();
	}
}

static int life_sync(struct life *l)
{
	struct wal_synced rows[WAL_GROUPS_MAX];
	struct err e;
	size_t n;
	int rc = wal_sync(l->w, rows, &n, &e);

	if (rc == 0 && l->s->earlier_n < SPECIMEN_EARLIER_MAX)
		l->s->earlier[l->s->earlier_n++] = faulty_copy(l->d);
	return rc;
}

/* Makes changes of all kinds, in batches of one to four. */
static void life_act(struct life *l, unsigned batches)
{
	struct err e;

	for (unsigned i = 0; i < batches; i++) {
		for (unsigned n = 1 + i % 4; n > 0; n--) {
			int rc = wal_model_act(l->m, l->w, &e);
			assert(rc == 0);
		}
		int rc = life_sync(l);
		assert(rc == 0);
	}
}

/* Appends entries until there are this many segments. */
static void life_fill(struct life *l, uint64_t segments)
{
	struct wal_stats stats;
	struct err e;

	for (;;) {
		wal_stats(l->w, &stats);
		if (stats.segments >= segments)
			return;
		int rc = wal_model_append(l->m, l->w, (uint32_t)(wal_model_prng(l->m) % GROUPS), 20,
					  &e);
		assert(rc == 0);
		rc = life_sync(l);
		assert(rc == 0);
	}
}

static void life_prepare(struct life *l)
{
	struct err e;
	int rc = wal_prepare(l->w, &e);

	assert(rc == 0);
}

/* Kills the process: its writes remain, but no record says that the last batch was synced. */
static void life_kill(struct life *l)
{
	struct faulty *d = faulty_copy(l->d);

	wal_free(l->w);
	faulty_free(l->d);
	l->d = d;
}

static void life_end(struct life *l)
{
	wal_free(l->w);
}

static void one_segment(struct life *l)
{
	life_act(l, 12);
}

static void one_segment_ended(struct life *l)
{
	one_segment(l);
	life_end(l);
}

static void one_segment_killed(struct life *l)
{
	one_segment(l);
	life_kill(l);
}

/* Closed and reopened, so that a record between the batches says that the first ones were
 * synced. */
static void reopened_and_killed(struct life *l)
{
	life_act(l, 6);
	life_end(l);
	life_open(l);
	life_act(l, 5);
	life_kill(l);
}

static void three_segments_killed(struct life *l)
{
	life_act(l, 4);
	life_fill(l, 2);
	life_act(l, 6);
	life_fill(l, 3);
	life_act(l, 6);
	life_prepare(l);
	life_kill(l);
	l->s->thorough = true;
}

/* The newest segment holds only its initial frames. */
static void just_rolled_and_killed(struct life *l)
{
	life_fill(l, 2);
	life_prepare(l);
	life_kill(l);
}

static void oldest_deleted_and_ended(struct life *l)
{
	struct err e;

	life_act(l, 4);
	life_fill(l, 3);
	for (uint32_t g = 0; g < GROUPS; g++) {
		int rc = wal_model_compact(l->m, l->w, g, wal_model_last(l->m, g) - 3, &e);
		assert(rc == 0);
	}
	life_sync(l);
	life_prepare(l);
	life_act(l, 8);
	life_end(l);
	l->s->compacted = true;
}

/* Killed after sealing a segment and before the next one was renamed into place. */
static void killed_while_rolling(struct life *l)
{
	struct err e;

	life_act(l, 4);
	life_fill(l, 2);
	life_prepare(l);
	faulty_fail(l->d, FAULTY_RENAME, 0, EIO);
	do {
		int rc = wal_model_append(l->m, l->w, 1, 20, &e);
		assert(rc == 0);
	} while (life_sync(l) == 0);
	life_kill(l);
}

/* A power cut has torn a batch, and the log has not been opened since. */
static void torn_by_a_power_cut(struct life *l)
{
	struct wal_synced rows[WAL_GROUPS_MAX];
	struct err e;
	size_t n;

	life_act(l, 8);
	int rc = wal_model_append(l->m, l->w, 1, 60, &e);
	assert(rc == 0);
	faulty_cut_power(l->d, 1); /* written, not synced */
	rc = wal_sync(l->w, rows, &n, &e);
	assert(rc);
	wal_free(l->w);
	faulty_crash(l->d);
}

static const struct {
	const char *name;
	void (*live)(struct life *l);
	uint64_t seed; /* of the disk */
} kinds[] = {
	{"one segment, ended in order", one_segment_ended, 5},
	{"one segment, killed", one_segment_killed, 5},
	{"one segment, ended, opened again, killed", reopened_and_killed, 5},
	{"three segments and a spare, killed", three_segments_killed, 5},
	{"two segments, killed when the second had just begun", just_rolled_and_killed, 5},
	{"the oldest segments deleted, ended in order", oldest_deleted_and_ended, 5},
	{"killed while a new segment was made", killed_while_rolling, 5},
	{"torn by a power cut", torn_by_a_power_cut, 7},
	{"torn by another power cut", torn_by_a_power_cut, 12},
};

unsigned specimen_kinds(void)
{
	return sizeof kinds / sizeof *kinds;
}

/* Finds a valid frame at `at`. */
static bool frame_there(const uint8_t *bytes, uint32_t seed, uint32_t at,
			struct wal_frame *ret_frame)
{
	const uint8_t *p = bytes + at;
	struct wal_frame f;

	if (at + FRAME_HEADER_BYTES > SPECIMEN_SEGMENT_BYTES ||
	    !frame_decode(p, at, SPECIMEN_SEGMENT_BYTES - at, &f))
		return false;
	*ret_frame = f;
	return f.crc == crc32c(frame_crc_begin(p, seed, at), p + FRAME_HEADER_BYTES,
			       frame_bytes(f.length) - FRAME_HEADER_BYTES);
}

static void add_frame(struct specimen_segment *seg, uint32_t at, const struct wal_frame *f)
{
	assert(seg->sound_n < SPECIMEN_FRAMES_MAX);
	seg->frames[seg->sound_n++] = (struct specimen_frame){
		.at = at,
		.end = at + frame_bytes(f->length),
		.synced = f->synced,
		.change =
			f->kind != FRAME_STATE && f->kind != FRAME_SEAL && f->kind != FRAME_SYNCED,
	};
}

/* Lists a segment's frames, first those that belong to the log. */
static void map_segment(struct specimen_segment *seg)
{
	struct segment_header h;
	struct wal_frame f;
	uint32_t crc, at = SEGMENT_HEADER_BYTES;
	struct err e;
	int rc = segment_header_decode(seg->bytes, &h, &crc, &e);

	assert(rc == 0);
	seg->header_synced = h.synced;
	seg->frames = calloc(SPECIMEN_FRAMES_MAX, sizeof *seg->frames);
	assert(seg->frames);
	uint32_t seed = segment_seed(h.id);
	while (!seg->sealed && frame_there(seg->bytes, seed, at, &f) && f.prev == crc) {
		add_frame(seg, at, &f);
		crc = f.crc;
		seg->sealed = f.kind == FRAME_SEAL;
		at += frame_bytes(f.length);
	}
	seg->frames_n = seg->sound_n;
	seg->end = at;
	for (; at < SPECIMEN_SEGMENT_BYTES; at += FRAME_ALIGN)
		if (frame_there(seg->bytes, seed, at, &f))
			add_frame(seg, at, &f);
}

static void map_specimen(struct specimen *s, bool count_from_front)
{
	size_t changes = 0;
	uint64_t size;

	for (uint64_t sequence = 1; sequence < 20; sequence++) {
		char path[64];
		snprintf(path, sizeof path, DIR "/%016" PRIx64 ".seg", sequence);
		if (!faulty_size(s->disk, path, &size))
			continue;
		assert(size == SPECIMEN_SEGMENT_BYTES && s->segments_n < SPECIMEN_SEGMENTS_MAX);
		struct specimen_segment *seg = &s->segments[s->segments_n++];
		memcpy(seg->path, path, sizeof path);
		seg->bytes = malloc(SPECIMEN_SEGMENT_BYTES);
		assert(seg->bytes);
		faulty_peek(s->disk, path, 0, seg->bytes, SPECIMEN_SEGMENT_BYTES);
		map_segment(seg);
		for (size_t i = 0; i < seg->frames_n; i++)
			changes += seg->frames[i].change;
	}
	uint64_t newest = strtoull(s->segments[s->segments_n - 1].path + sizeof DIR, NULL, 16);
	snprintf(s->spare, sizeof s->spare, DIR "/%016" PRIx64 ".spare", newest + 1);
	if (!faulty_size(s->disk, s->spare, &size))
		s->spare[0] = 0;
	/* The last staged changes may not have reached the named segments. */
	if (count_from_front)
		wal_model_cut(s->model, changes);
	assert(changes <= wal_model_staged(s->model));
}

void specimen_make(struct specimen *s, unsigned kind)
{
	*s = (struct specimen){.name = kinds[kind].name};
	s->earlier = calloc(SPECIMEN_EARLIER_MAX, sizeof(struct faulty *));
	assert(s->earlier);
	struct life l = {
		.s = s,
		.d = faulty_new(kinds[kind].seed),
		.m = wal_model_new(17 + kind, GROUPS, 40),
	};
	life_open(&l);
	kinds[kind].live(&l);
	s->disk = l.d;
	s->model = l.m;
	map_specimen(s, !s->compacted);
}

void specimen_done(struct specimen *s)
{
	for (unsigned i = 0; i < s->segments_n; i++) {
		free(s->segments[i].bytes);
		free(s->segments[i].frames);
	}
	for (unsigned i = 0; i < s->earlier_n; i++)
		faulty_free(s->earlier[i]);
	free(s->earlier);
	wal_model_free(s->model);
	faulty_free(s->disk);
}

static bool whole(const struct specimen_segment *seg, const struct specimen_frame *f,
		  const uint8_t *bytes)
{
	return memcmp(seg->bytes + f->at, bytes + f->at, f->end - f->at) == 0;
}

/* Counts the changes in this segment from frame `from` on. */
static size_t changes_from(const struct specimen_segment *seg, size_t from)
{
	size_t n = 0;

	for (size_t i = from; i < seg->frames_n; i++)
		n += seg->frames[i].change;
	return n;
}

struct specimen_outcome specimen_expect(const struct specimen *s, unsigned i, const uint8_t *bytes)
{
	const struct specimen_segment *seg = &s->segments[i];
	size_t bad = 0;

	if (memcmp(seg->bytes, bytes, SEGMENT_HEADER_BYTES) != 0)
		return (struct specimen_outcome){.refused = true};
	while (bad < seg->frames_n && whole(seg, &seg->frames[bad], bytes))
		bad++;
	if (bad == seg->frames_n)
		return (struct specimen_outcome){0};
	struct specimen_outcome refused = {.refused = true, .offset = seg->frames[bad].at};
	if (i + 1 < s->segments_n || refused.offset < seg->header_synced)
		return refused;
	for (size_t later = bad; later < seg->sound_n; later++)
		if (seg->frames[later].synced > refused.offset &&
		    whole(seg, &seg->frames[later], bytes))
			return refused;
	return (struct specimen_outcome){.lost = changes_from(seg, bad)};
}

bool specimen_holds(const struct specimen *s, struct faulty *d, struct wal *w, size_t lost,
		    bool go_on)
{
	struct wal_model *m = wal_model_copy(s->model);
	struct wal_synced rows[WAL_GROUPS_MAX];
	struct err e = {0};
	size_t n;

	wal_model_cut(m, wal_model_staged(m) - lost);
	wal_model_synced(m);
	bool ok = wal_model_matches(m, w);
	if (ok && go_on) {
		ok = wal_model_append(m, w, 1, 3, &e) == 0 && wal_model_hard(m, w, 2, &e) == 0 &&
		     wal_sync(w, rows, &n, &e) == 0;
		wal_model_synced(m);
		wal_free(w);
		ok = ok && specimen_open(d, &w, &e) == 0 && wal_model_matches(m, w);
		if (!ok)
			printf("# going on: %s\n", e.text);
	}
	wal_free(w);
	wal_model_free(m);
	return ok;
}
