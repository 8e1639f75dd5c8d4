#include "agent/wal/damage.h"

#include "agent/wal/scan.h"
#include "agent/wal/wal_state.h"
#include "common/clock.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

/* --- what is known --- */

int wal_damage_error(const struct wal *w, uint64_t sequence, uint64_t offset, const char *what,
		     struct err *e)
{
	char path[WAL_PATH_MAX + 32];

	wal_segment_path(w, sequence, path);
	return err_because(e, ERR_CORRUPT, REASON_DAMAGED, path,
			   "%s is damaged at byte %" PRIu64 ": %s", path, offset, what);
}

/* Lock held: the number of segments up to the newest damaged one. */
static size_t count_to_damage(const struct wal *w)
{
	size_t n = w->segments_n;

	while (n > 0 && !w->segments[n - 1]->damaged)
		n--;
	return n;
}

int wal_found_damage(struct wal *w, struct segment *s, uint64_t offset, const char *what,
		     struct err *e)
{
	struct err why;

	wal_damage_error(w, s->sequence, offset, what, &why);
	wal_lock(w);
	if (count_to_damage(w) == 0) {
		w->damage = why;
		w->damage_ms = clock_mono_ms();
	}
	s->damaged = true;
	wal_unlock(w);
	if (e)
		*e = why;
	return ERR_CORRUPT;
}

bool wal_damaged(struct wal *w, struct wal_damage *ret_damage)
{
	wal_lock(w);
	size_t n = count_to_damage(w);
	if (n > 0)
		*ret_damage = (struct wal_damage){.why = w->damage, .found_ms = w->damage_ms};
	for (size_t at = 0; at < n; at++) {
		for (unsigned i = 0; i < w->groups_n; i++) {
			uint32_t id = w->groups[i]->id;
			if (id < WAL_GROUPS_MAX &&
			    w->segments[at]->last_live[i] > ret_damage->last_index[id])
				ret_damage->last_index[id] = w->segments[at]->last_live[i];
		}
	}
	wal_unlock(w);
	return n > 0;
}

void wal_seal_damaged(struct wal *w)
{
	wal_lock(w);
	struct segment *current = w->segments[w->segments_n - 1];
	current->must_seal = current->damaged;
	wal_unlock(w);
}

bool wal_take_damaged(struct wal *w, struct err *ret_why)
{
	wal_lock(w);
	bool taken = w->damaged_renamed && count_to_damage(w) == 0;
	if (taken) {
		w->damaged_renamed = false;
		*ret_why = w->damage;
	}
	wal_unlock(w);
	return taken;
}

/* --- scrubbing --- */

/* Pins the segment to continue with. *ret_end: how much of it is synced. NULL: there is none. */
static struct segment *pin_next(struct wal *w, struct wal_scrub *at, uint32_t *ret_end)
{
	struct segment *s = NULL;

	wal_lock(w);
	for (size_t i = 0; i < w->segments_n && !s; i++)
		if (w->segments[i]->sequence >= at->sequence && !w->segments[i]->damaged)
			s = w->segments[i];
	if (s) {
		s->pins++;
		*ret_end = s->synced_end;
		if (s->sequence != at->sequence)
			*at = (struct wal_scrub){.sequence = s->sequence};
	}
	wal_unlock(w);
	return s;
}

static int verify_header(struct wal *w, struct segment *s, struct segment_scan *scan, struct err *e)
{
	struct segment_header h;
	struct err why;
	size_t got;
	int rc = scan_read(scan, scan->buf, SEGMENT_HEADER_BYTES, 0, &got, e);

	if (rc)
		return rc;
	if (got < SEGMENT_HEADER_BYTES)
		return wal_found_damage(w, s, got, "the file ends within its header page", e);
	if (segment_header_decode(scan->buf, &h, &scan->chain, &why))
		return wal_found_damage(w, s, 0, why.text, e);
	if (memcmp(h.id, s->id, sizeof h.id) != 0)
		return wal_found_damage(w, s, 0, "it has the header page of another segment", e);
	scan->offset = scan->synced = SEGMENT_HEADER_BYTES;
	return 0;
}

static int verify(struct wal *w, struct segment *s, struct segment_scan *scan, uint32_t end,
		  uint64_t budget_bytes, struct err *e)
{
	int rc = scan->offset == 0 ? verify_header(w, s, scan, e) : 0;

	while (rc == 0 && scan->offset < end) {
		enum scan_result result;
		struct wal_frame f;
		struct slice payload;
		rc = scan_next(scan, &f, &payload, &result, e);
		if (rc == 0 && result != SCAN_FRAME)
			rc = wal_found_damage(w, s, scan->offset,
					      "the frame is corrupt, and was synced", e);
		if (scan->read_bytes >= budget_bytes)
			break;
	}
	if (rc == ERR_IO && e->sys_errno == EIO)
		return wal_found_damage(w, s, scan->offset, "the disk cannot read it", e);
	return rc;
}

int wal_scrub(struct wal *w, struct wal_scrub *at, uint64_t budget_bytes, uint64_t *bytes,
	      struct err *e)
{
	char path[WAL_PATH_MAX + 32];
	uint32_t end = 0;
	int rc = wal_alive(w, e);
	struct segment *s = rc == 0 ? pin_next(w, at, &end) : NULL;

	if (!s) {
		at->done = true;
		return rc;
	}
	uint8_t *memory = malloc(2 * SCAN_BUFFER_BYTES_MIN + 3 * DISK_PAST_CACHE_BYTES);
	struct segment_scan scan = {.disk = w->disk,
				    .bytes = s->bytes,
				    .seed = segment_seed(s->id),
				    .offset = at->offset,
				    .chain = at->chain,
				    .synced = at->synced,
				    .buf = memory,
				    .buf_cap = SCAN_BUFFER_BYTES_MIN};
	wal_segment_path(w, s->sequence, path);
	rc = memory ? w->disk->open(w->disk->ctx, path, DISK_READ, &scan.file, e)
		    : err_set(e, ERR_NOMEM, "no memory to verify the log");
	if (rc == 0) {
		uint8_t *rest = memory + scan.buf_cap;
		if (w->disk->past_cache && w->disk->past_cache(scan.file, true))
			scan.aligned = rest + -(uintptr_t)rest % DISK_PAST_CACHE_BYTES;
		rc = verify(w, s, &scan, end, budget_bytes, e);
		w->disk->close(scan.file);
	}
	free(memory);
	*bytes += scan.read_bytes;
	if (rc == 0 && scan.offset < end)
		*at = (struct wal_scrub){s->sequence, scan.offset, scan.chain, scan.synced, false};
	else
		*at = (struct wal_scrub){.sequence = s->sequence + 1};
	wal_unpin(w, s);
	return rc;
}
