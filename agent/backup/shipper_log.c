/* Ships the groups' log entries, their chunks, and the digests at barriers. */
#include "agent/backup/shipper_state.h"

#include "agent/backup/log_upload.h"
#include "agent/base/event_log.h"
#include "common/clock.h"

#include <inttypes.h>
#include <stdio.h>
#include <xxhash.h>

#define OBJECT_BYTES (1u << 20) /* an object ends with the read that passes this size */
#define GAP 1

/* One object. */
struct packing {
	struct log_object object;
	uint64_t limit; /* the confirmed index */
	struct chunk_scan scan;
};

static uint64_t sum_of(const struct log_entry *entry)
{
	return XXH3_64bits_withSeed(entry->payload.p, entry->payload.n, entry->term) | 1;
}

void shipper_log_resume(struct shipper *s)
{
	const struct inventory_range *r = inventory_open_range(&s->inventory);

	for (uint32_t g = 0; r && g < s->service->groups_n; g++) {
		s->groups[g].shipped = r->shipped[g];
		s->groups[g].sum = s->inventory.sums[g];
		s->groups[g].barrier = s->groups[g].idle = 0;
	}
}

bool shipper_log_is_piling_up(struct shipper *s)
{
	uint64_t beyond[WAL_GROUPS_MAX];

	wal_beyond(s->service->wal, s->service->conf->wal_keep_bytes, beyond);
	for (uint32_t g = 0; inventory_open_range(&s->inventory) && g < s->service->groups_n; g++) {
		if (beyond[g] > s->groups[g].shipped)
			return true;
	}
	return false;
}

static int take_first_sum(void *ctx, const struct log_entry *entry, struct err *e)
{
	uint64_t *sum = ctx;

	(void)e;
	if (!*sum)
		*sum = sum_of(entry);
	return 0;
}

int shipper_log_check(struct shipper *s, struct err *e)
{
	const struct inventory_range *r = inventory_open_range(&s->inventory);

	for (uint32_t g = 0; r && g < s->service->groups_n; g++) {
		uint64_t committed = 0, sum = 0;
		int rc = groups_confirm(s->service, g, &committed, e);
		if (!rc && committed < r->shipped[g])
			return ERR_REFUSED;
		if (!rc && s->inventory.sums[g])
			rc = groups_read_log(s->service, s->shared->cluster, g, r->shipped[g],
					     take_first_sum, &sum, e);
		if (rc && rc != ERR_NOT_FOUND)
			return rc;
		if (sum && sum != s->inventory.sums[g])
			return ERR_REFUSED;
	}
	return 0;
}

static int pack_entry(void *ctx, const struct log_entry *entry, struct err *e)
{
	struct packing *p = ctx;
	struct record_head head;

	if (entry->index > p->limit)
		return 0;
	stored_log_add(&p->object.entries, entry);
	p->object.span.last = entry->index;
	if (entry->index == p->limit)
		p->object.sum = sum_of(entry);
	if (entry->kind != LOG_ENTRY_DATA)
		return 0;
	if (record_head_decode(entry->payload, &head) && head.form == RECORD_FORM_BARRIER &&
	    !(head.mark & RECORD_MARK_OPTIONS))
		p->object.barrier = entry->index;
	return chunk_scan_entry(&p->scan, entry->payload, e);
}

static void note_stored(void *ctx, const struct log_object *o)
{
	struct shipper *s = ctx;
	struct inventory *v = &s->inventory;
	struct inventory_base *b = v->bases_n ? &v->bases[v->bases_n - 1] : NULL;

	s->groups[o->span.group].shipped = o->span.last;
	s->groups[o->span.group].sum = o->sum;
	if (o->barrier)
		s->groups[o->span.group].barrier = o->barrier;
	s->task.missing += o->missing;
	if (b && b->epoch >= inventory_open_range(v)->first_epoch) {
		b->log_bytes += o->entries.len;
		b->missing += o->missing;
	}
}

/* Packs the entries after `last`, and stores their chunks. Returns 0, GAP or an error. */
static int pack(struct shipper *s, uint32_t g, uint64_t last, uint64_t limit,
		struct log_object *ret_object, struct err *e)
{
	struct packing p = {
		.object.span = {.group = g,
				.last_epoch = s->inventory.epoch,
				.first = last + 1,
				.last = last},
		.limit = limit,
		.scan = {.volumes = &s->inventory.volumes,
			 .take = chunk_upload_batch,
			 .ctx = &s->contents},
	};
	struct log_object *o = &p.object;
	int rc = s->stop ? err_set(e, ERR_CLOSED, "interrupted") : 0;

	s->contents.epoch = s->inventory.epoch;
	s->contents.prune = s->task.prune;
	s->contents.missing = 0;
	buf_init(&o->entries, REPOSITORY_OBJECT_BYTES_MAX);
	while (!rc && o->span.last < limit && o->entries.len < OBJECT_BYTES)
		rc = groups_read_log(s->service, s->shared->cluster, g, o->span.last + 1,
				     pack_entry, &p, e);
	if (rc == ERR_NOT_FOUND)
		rc = GAP;
	if (!rc)
		rc = chunk_scan_flush(&p.scan, e);
	o->missing = s->contents.missing;
	if (rc)
		buf_done(&o->entries);
	else
		*ret_object = *o;
	return rc;
}

/* Stores the digests at the last shipped barrier, once they have been compared with the other
 * nodes'. Wrong digests would make a good backup look damaged. */
static int ship_digests(struct shipper *s, uint32_t g, struct err *e)
{
	const struct service_repair *repair = s->service->repair;
	const struct service_comparison outcome = repair->comparison(repair->ctx, g);

	if (outcome.index < s->groups[g].barrier || !outcome.settled)
		return 0;
	if (base_check_is_refuted(&outcome))
		s->groups[g].barrier = 0;

	const struct log_span at = {
		.group = g, .last_epoch = s->inventory.epoch, .last = s->groups[g].barrier};
	json_t *digests =
		at.last ? executor_digests_by_id(s->service->executors->of[g], at.last) : NULL;

	if (!digests)
		return 0;
	int rc = stored_log_put_digests(s->repository, &at,
					json_pack("{s:I,s:o}", "sessions",
						  (json_int_t)s->service->conf->sessions,
						  "namespaces", digests),
					e);
	if (!rc)
		s->groups[g].barrier = 0;
	return rc;
}

static void end_range(struct shipper *s, uint32_t group)
{
	char why[sizeof s->inventory.ranges[0].ended];

	snprintf(why, sizeof why, "the log of group %u was compacted before it could be shipped",
		 group);
	event_log(LOG_WARN, EVENT_ABOUT(NOTICE, "backup_log_compacted"),
		  "the backup has a gap: %s; a new base copy follows", why);
	shipper_task_abandon(s);
	inventory_end_range(&s->inventory, why);
}

/* One file system that was dropped by now, or NULL. The next round ships its last entries. */
static struct inventory_volume *dropped_volume(struct shipper *s)
{
	struct inventory_volumes *all = &s->inventory.volumes;

	for (size_t i = 0; i < all->n; i++) {
		if (namespace_list_dropped(s->service->namespace_list, all->list[i].ns))
			return &all->list[i];
	}
	return NULL;
}

/* Confirms group 0 last, so that it lists every namespace that the other groups' entries use. */
static int confirm_all(struct shipper *s, uint64_t *ret_indexes, struct err *e)
{
	int rc = 0;

	for (uint32_t g = s->service->groups_n; g-- > 0 && !rc;)
		rc = groups_confirm(s->service, g, &ret_indexes[g], e);
	return rc;
}

/* After the clock was set back: records that the shipped entries are not from the future. */
static int correct_time(struct shipper *s, uint32_t g, uint64_t now_us, struct err *e)
{
	const struct log_span none = {.group = g,
				      .last_epoch = s->inventory.epoch,
				      .first = s->groups[g].shipped + 1,
				      .last = s->groups[g].shipped};

	return stored_log_put(s->repository, &none, now_us, &(struct buf){0}, e);
}

/* Returns 0, an error, or GAP after it has ended the range. */
static int ship_entries(struct shipper *s, const uint64_t *limits, uint64_t committed_us,
			struct err *e)
{
	struct log_upload upload = {.repository = s->repository, .stored = note_stored, .ctx = s};
	struct log_object object;
	uint32_t g = 0;
	int rc = 0;

	for (; g < s->service->groups_n; g++) {
		uint64_t last = s->groups[g].shipped;
		while (!rc && last < limits[g] && !(rc = pack(s, g, last, limits[g], &object, e))) {
			last = object.span.last;
			object.committed_us = committed_us;
			rc = log_upload_add(&upload, &object, e);
		}
		if (rc)
			break;
	}
	int uploaded = log_upload_finish(&upload, rc ? NULL : e);
	if (rc == GAP)
		end_range(s, g);
	return rc ? rc : uploaded;
}

struct idle_scan {
	const struct inventory_volumes *volumes;
	uint64_t *index;
};

static int pass_heartbeat(void *ctx, const struct log_entry *entry, struct err *e)
{
	const struct idle_scan *scan = ctx;

	if (entry->kind != LOG_ENTRY_DATA ||
	    !chunk_scan_is_heartbeat(scan->volumes, entry->payload))
		return err_set(e, ERR_EXISTS, "there is a write");
	*scan->index = entry->index;
	return 0;
}

/* Whether the unshipped entries are only heartbeats of mounts, which can wait for the next write.
 */
static bool is_idle(struct shipper *s, const uint64_t *limits)
{
	const struct inventory *v = &s->inventory;
	struct err e;

	/* A base copy is usable only when the shipped log has reached it. */
	if (!v->bases_n || !inventory_range_of(v, &v->bases[v->bases_n - 1]) ||
	    shipper_log_is_piling_up(s))
		return false;
	for (uint32_t g = 0; g < v->groups_n; g++) {
		struct idle_scan scan = {&v->volumes, &s->groups[g].idle};
		if (*scan.index < s->groups[g].shipped)
			*scan.index = s->groups[g].shipped;
		while (*scan.index < limits[g]) {
			if (groups_read_log(s->service, s->shared->cluster, g, *scan.index + 1,
					    pass_heartbeat, &scan, &e))
				return false;
		}
	}
	return true;
}

int shipper_log_round(struct shipper *s, struct err *e)
{
	struct inventory *v = &s->inventory;
	struct inventory_range *r = inventory_open_range(v);
	struct inventory_volume *dropped = dropped_volume(s);
	uint64_t confirmed[INVENTORY_GROUPS_MAX] = {0}, limits[INVENTORY_GROUPS_MAX] = {0};
	uint64_t until_us = clock_wall_us();
	int rc = confirm_all(s, confirmed, e);
	uint64_t cut_us = clock_wall_us();

	if (!rc)
		rc = confirm_all(s, limits, e);
	uint64_t committed_us = clock_wall_us();
	if (rc || !r)
		return rc;
	bool idle = !s->must_save && is_idle(s, limits);
	for (uint32_t g = 0; g < v->groups_n && !rc; g++) {
		if (committed_us + STORED_LOG_SKEW_US < r->until_us)
			rc = correct_time(s, g, committed_us, e);
	}
	if (!rc && !idle)
		rc = ship_entries(s, limits, committed_us, e);
	for (uint32_t g = 0; g < v->groups_n && !rc; g++)
		rc = ship_digests(s, g, e);
	if (rc)
		return rc == GAP ? 0 : rc;
	r->until_us = until_us;
	r->cut_us = cut_us;
	for (uint32_t g = 0; g < v->groups_n; g++) {
		r->confirmed[g] = idle ? s->groups[g].shipped : confirmed[g];
		r->shipped[g] = s->groups[g].shipped;
		v->sums[g] = s->groups[g].sum;
	}
	if (dropped)
		*dropped = v->volumes.list[--v->volumes.n];
	return 0;
}
