#include "agent/node/compact.h"

#include "agent/base/problems.h"
#include "agent/node/log_repair.h"
#include "agent/request/base/neighbours.h"
#include "agent/request/base/service.h"
#include "agent/wal/damage.h"
#include "common/clock.h"

#include <inttypes.h>

#define UNSHIPPED_DISK_SHARE 4 /* unshipped log takes at most a quarter of the free space */

static uint64_t backup_needs(struct service *svc, uint32_t group)
{
	/* The backup starts after the node. A simulated node, which has no directory, has none. */
	bool starting = svc->conf->dir[0] && !atomic_load(&svc->serving);
	const struct service_backup *backup = atomic_load(&svc->backup);

	return backup ? backup->needs(backup->ctx, group) : starting ? 0 : UINT64_MAX;
}

/* The last entry that both the backup and all exports have; UINT64_MAX: there are none. */
static uint64_t shipped_index(struct service *svc, uint32_t group)
{
	uint64_t index = backup_needs(svc, group);
	struct namespace_list_row row;

	if (!svc->replica && namespace_list_keeps_log(svc->namespace_list, group, &row) &&
	    row.options.keep_log_after < index)
		return row.options.keep_log_after;
	return index;
}

static void report_export_gap(struct service *svc, uint32_t group)
{
	struct namespace_list_row row;
	struct core_view v;

	service_view(svc, group, &v);
	if (!svc->replica && namespace_list_keeps_log(svc->namespace_list, group, &row) &&
	    row.options.keep_log_after + 1 < v.first_index)
		problem_found(svc->problems, PROBLEM_EXPORT_GAP, group, 0,
			      "run 'drover export' again, with --restart if no node has the "
			      "entries, and see wal.unshipped_mb; or give it up with ALTER "
			      "NAMESPACE name WITH (KEEP_LOG_AFTER = 0)",
			      "the export of namespace %" PRIu64
			      " needs the log after entry %" PRIu64
			      ", but here it begins with %" PRIu64,
			      row.id, row.options.keep_log_after, v.first_index);
	else
		problem_gone(svc->problems, PROBLEM_EXPORT_GAP, group);
}

/* How far a group's log can be compacted; *ret_wanted: how far it should be. */
static uint64_t cut_of(struct service *svc, uint32_t group, uint64_t beyond, uint64_t *ret_wanted)
{
	uint64_t keep = svc->conf->wal_keep_entries;
	uint64_t pins = snapshot_source_pins(snapshots_source(svc->snapshots), group);
	uint64_t durable = store_durable(executor_store(svc->executors->of[group]));
	struct core_view v;

	service_view(svc, group, &v);
	uint64_t cut = v.commit > keep ? v.commit - keep : 0;
	/* Keep what replicas still need, as long as there is space, to spare them a snapshot. */
	uint64_t needed = stream_source_needs(svc->stream, group);
	/* The same for the backup and exports, to spare them a gap. */
	uint64_t unshipped = shipped_index(svc, group);
	if (unshipped < needed)
		needed = unshipped;
	if (cut >= needed)
		cut = needed > 0 ? needed - 1 : 0;
	/* Do not compact for only a few entries. */
	if (cut < v.first_index + keep / 16)
		cut = 0;
	if (cut < beyond)
		cut = beyond;
	if (cut > v.commit)
		cut = v.commit;
	if (cut > pins)
		cut = pins;
	if (v.first_index == 0 || cut < v.first_index)
		cut = 0;
	*ret_wanted = cut;
	if (cut > durable)
		cut = durable >= v.first_index ? durable : 0;
	return cut;
}

/* For each group, the last entry that must go because of the log's size. */
static void find_excess(struct service *svc, uint64_t *ret_beyond)
{
	uint64_t keep_bytes = svc->conf->wal_keep_bytes,
		 extra_bytes = svc->conf->wal_unshipped_bytes;
	uint64_t beyond_extra[WAL_GROUPS_MAX];
	bool ships = false;

	wal_beyond(svc->wal, keep_bytes, ret_beyond);
	for (uint32_t g = 0; g < svc->groups_n; g++)
		ships |= shipped_index(svc, g) != UINT64_MAX;
	if (!ships)
		return;
	uint64_t spare_bytes = disk_space(svc->env->disk, svc->conf->data) / UNSHIPPED_DISK_SHARE;
	wal_beyond(svc->wal, keep_bytes + (extra_bytes < spare_bytes ? extra_bytes : spare_bytes),
		   beyond_extra);
	for (uint32_t g = 0; g < svc->groups_n; g++) {
		uint64_t shipped = shipped_index(svc, g);
		if (shipped < ret_beyond[g])
			ret_beyond[g] = shipped > beyond_extra[g] ? shipped : beyond_extra[g];
	}
}

/* Adds the entries that keep a damaged segment in the log. */
static void add_damaged(struct service *svc, uint64_t *beyond)
{
	struct wal_damage damage;

	if (!svc->conf->auto_repair || !wal_damaged(svc->wal, &damage))
		return;
	bool may_ship = !*svc->stopping && clock_mono_ms() < damage.found_ms + LOG_REPAIR_SHIP_MS;
	for (uint32_t g = 0; g < svc->groups_n; g++) {
		uint64_t last = damage.last_index[g];
		if (last > beyond[g] && !(may_ship && shipped_index(svc, g) < last))
			beyond[g] = last;
	}
}

/* The last entry that no member needs. A snapshot takes space on both sides, and any voter may be
 * the next leader. A member that has stopped counts only as long as this node's reserve lasts. */
static uint64_t replicated_index(struct service *svc, uint32_t group)
{
	struct neighbour others[NEIGHBOURS_MAX];
	size_t others_n = neighbours_list(svc->neighbours, others);
	uint64_t index = UINT64_MAX;
	struct core_view v;

	service_view(svc, group, &v);
	for (unsigned i = 0; !svc->replica && i < v.members_n; i++) {
		const struct neighbour *o = others;
		while (o < others + others_n && o->id != v.members[i])
			o++;
		bool responds = o < others + others_n;
		if (v.members[i] == svc->conf->id ||
		    (svc->executors->budget.exhausted && (!responds || o->stops)))
			continue;
		uint64_t has = v.role == RAFT_LEADER ? v.match[i] : responds ? o->synced[group] : 0;
		index = has < index ? has : index;
	}
	return index;
}

/* Raises each group's index to the end of the full segments, as far as nobody needs them. */
static void add_unneeded(struct service *svc, uint64_t *beyond)
{
	uint64_t full[WAL_GROUPS_MAX];

	wal_beyond(svc->wal, 0, full);
	for (uint32_t g = 0; g < svc->groups_n; g++) {
		uint64_t shipped = shipped_index(svc, g), replicated = replicated_index(svc, g);
		uint64_t unneeded = shipped < replicated ? shipped : replicated;
		if (unneeded > full[g])
			unneeded = full[g];
		if (unneeded > beyond[g])
			beyond[g] = unneeded;
	}
}

bool compact(struct service *svc)
{
	uint64_t beyond[WAL_GROUPS_MAX], wanted;
	bool checkpoint = false;

	find_excess(svc, beyond);
	add_damaged(svc, beyond);
	if (svc->executors->budget.scarce)
		add_unneeded(svc, beyond);
	for (uint32_t g = 0; g < svc->groups_n; g++) {
		uint64_t cut = cut_of(svc, g, beyond[g], &wanted);
		if (cut > 0 && svc->replica)
			replica_compact(svc->replica, g, cut);
		else if (cut > 0)
			loop_compact(svc->loop, g, cut);
		checkpoint |= wanted > cut;
		report_export_gap(svc, g);
	}
	return checkpoint;
}
