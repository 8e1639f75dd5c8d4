#include "agent/node/checkup.h"

#include "agent/base/fatal.h"
#include "agent/members/identity.h"
#include "agent/request/base/neighbours.h"
#include "agent/request/base/service.h"
#include "agent/request/report/certificates.h"
#include "agent/request/report/comparison_result.h"
#include "agent/request/report/lag.h"
#include "agent/store/derived/derived.h"
#include "common/clock.h"
#include "common/tls/cert.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/statvfs.h>

#define LOW_SEGMENTS 4u			    /* space is low if fewer log segments fit, */
#define LOW_PART 20u			    /* or is less than a twentieth of the disk, */
#define LOW_MOST_BYTES (UINT64_C(10) << 30) /* up to this limit */
#define SLOW_SYNC_MS 200u		    /* about the time after which others miss a leader */
#define SLOW_ROUNDS 3u			    /* a single stall does not make a slow disk */
#define BEHIND_ENTRIES 1000u		    /* the limit that `drover status` uses */
#define BEHIND_ROUNDS 3u
#define STUCK_MS 30000u /* a node is behind if a committed entry has not arrived for this long */
#define FULL_SOON_S 86400u
#define ENDING_ROUNDS 5u
#define UNHEARD_MS 3000u	    /* each peer is pinged every second */
#define CLOCK_US (INT64_C(1000000)) /* synchronised clocks agree far better */

static bool is_faulty(struct service *svc, enum fault_kind kind)
{
	struct fault_state *states = calloc(FAULT_RULES_MAX, sizeof *states);
	size_t count =
		svc->faults && states ? faults_list(svc->faults, states, clock_mono_ms()) : 0;
	bool found = false;

	for (size_t i = 0; i < count; i++)
		found |= states[i].fault.kind == kind;
	free(states);
	return found;
}

/* If the problem comes from an injected fault, the remedy is to remove the fault. */
static const char *remedy(struct service *svc, enum fault_kind kind, const char *otherwise)
{
	if (!is_faulty(svc, kind))
		return otherwise;
	return kind == FAULT_CUT ? "this is an injected partition; end it with 'drover heal'"
				 : "this is an injected fault; end it with 'drover fault clear'";
}

/* Free space below this is low. */
static uint64_t little_room(const struct agent_conf *conf)
{
	uint64_t pieces = LOW_SEGMENTS * conf->segment_bytes, part = 0;
	struct statvfs fs;

	if (statvfs(conf->data, &fs) == 0)
		part = (uint64_t)fs.f_blocks * fs.f_frsize / LOW_PART;
	if (part > LOW_MOST_BYTES)
		part = LOW_MOST_BYTES;
	return pieces > part ? pieces : part;
}

static void look_at_room(struct checkup *c)
{
	struct service *svc = c->service;
	uint64_t bytes = disk_space(svc->env->disk, svc->conf->data);
	uint64_t full_s = disk_trend_update(&c->trend, clock_mono_ms(), bytes);

	atomic_store(&svc->disk_full_s, full_s);
	if (!wal_disk_tight(svc->wal) || !wal_takes(svc->wal))
		problem_gone(svc->problems, PROBLEM_DISK_TIGHT, 0);
	/* Ask the log: a test of `bytes` could report a full disk while writes are still
	 * accepted. */
	if (!wal_takes(svc->wal)) {
		problem_found(
			svc->problems, PROBLEM_DISK_FULL, 0, 0,
			remedy(svc, FAULT_DISK_FULL,
			       "free some space or enlarge the disk; the node then resumes "
			       "automatically"),
			"the disk of %s is full (%llu MiB left): this node cannot accept writes",
			svc->conf->data, (unsigned long long)(bytes >> 20));
		problem_gone(svc->problems, PROBLEM_DISK_LOW, 0);
		return;
	}
	problem_gone(svc->problems, PROBLEM_DISK_FULL, 0);
	if (wal_disk_tight(svc->wal)) {
		problem_found(
			svc->problems, PROBLEM_DISK_TIGHT, 0, 0,
			"free some space, enlarge the disk, or remove data with DELETE, DROP or "
			"TRUNCATE and then run VACUUM or OPTIMIZE TABLE",
			"the disk of %s is nearly full (%llu MiB left, with the reserve): this "
			"node refuses writes that would enlarge a database",
			svc->conf->data, (unsigned long long)(bytes >> 20));
		problem_gone(svc->problems, PROBLEM_DISK_LOW, 0);
		return;
	}
	if (bytes < little_room(svc->conf))
		problem_found(svc->problems, PROBLEM_DISK_LOW, 0, 0,
			      "free some space or enlarge the disk",
			      "the disk of %s has only %llu MiB left", svc->conf->data,
			      (unsigned long long)(bytes >> 20));
	else if (full_s && full_s < FULL_SOON_S)
		problem_found(svc->problems, PROBLEM_DISK_LOW, 0, 0,
			      "free some space or enlarge the disk",
			      "the disk of %s will be full in %.1f hours at the current rate",
			      svc->conf->data, (double)full_s / 3600);
	else
		problem_gone(svc->problems, PROBLEM_DISK_LOW, 0);
}

/* If writes always wait for the disk but few syncs finish, each sync is slow. */
static void look_at_syncs(struct checkup *c, uint64_t passed_ms)
{
	struct service *svc = c->service;
	bool unsynced = wal_staged_bytes(svc->wal) > 0;
	struct wal_stats ws;

	wal_stats(svc->wal, &ws);
	uint64_t syncs = ws.syncs - c->syncs, each_ms = passed_ms / (syncs ? syncs : 1);
	if (!unsynced || !c->unsynced)
		each_ms = syncs ? ws.sync_us_p50 / 1000 : 0;
	c->slow = each_ms >= SLOW_SYNC_MS ? c->slow + 1 : 0;
	if (syncs && ws.sync_us_p99 / 1000 < SLOW_SYNC_MS && !c->slow)
		problem_gone(svc->problems, PROBLEM_DISK_SLOW, 0);
	c->syncs = ws.syncs;
	c->unsynced = unsynced;
	if (c->slow >= SLOW_ROUNDS)
		problem_found(svc->problems, PROBLEM_DISK_SLOW, 0, 10000,
			      remedy(svc, FAULT_FSYNC_STALL,
				     remedy(svc, FAULT_DISK_SLOW,
					    "check what else uses the disk (iostat -x 1) and "
					    "whether it is failing (dmesg, smartctl)")),
			      "the disk of %s is slow: a sync takes about %llu ms", svc->conf->data,
			      (unsigned long long)each_ms);
}

/* "n1, n2" */
static void name_unheard(struct service *svc, const struct lag_scene *s, char *ret_names,
			 size_t size)
{
	struct member_row row;
	size_t at = 0;

	ret_names[0] = 0;
	for (uint32_t i = 0; i < s->peers_n && at < size; i++) {
		bool heard = s->peers[i].up && s->peers[i].heard_ms < UNHEARD_MS;
		if (heard || !member_list_find(svc->members, s->peers[i].id, &row))
			continue;
		at += (size_t)snprintf(ret_names + at, size - at, "%s%s", at ? ", " : "", row.name);
	}
}

static void look_at_silence(struct service *svc, const struct lag_scene *s, uint32_t group,
			    uint64_t silent_ms)
{
	char unheard[120], name[32], advice[PROBLEM_TEXT_MAX];

	if (silent_ms == 0) {
		problem_gone(svc->problems, PROBLEM_NO_LEADER, 0);
		return;
	}
	name_unheard(svc, s, unheard, sizeof unheard);
	if (!svc->replica && silent_ms < svc->conf->lease_ms)
		snprintf(advice, sizeof advice,
			 "wait: the last leader's lease delays the election by up to %u ms "
			 "(lease_ms)",
			 (unsigned)svc->conf->lease_ms);
	else if (unheard[0])
		snprintf(advice, sizeof advice,
			 "check that %s %s running and reachable from this host ('drover member "
			 "list')",
			 unheard, strchr(unheard, ',') ? "are" : "is");
	else
		snprintf(advice, sizeof advice,
			 "the other nodes are reachable; see 'drover status' for the cause");
	problem_found(svc->problems, PROBLEM_NO_LEADER, 0, 0, remedy(svc, FAULT_CUT, advice),
		      "no %s for group %s%s%s", svc->replica ? "source" : "leader",
		      core_group_name(group, name, sizeof name),
		      unheard[0] ? ": cannot reach " : "", unheard);
}

static void look_at_links(struct service *svc, const struct lag_scene *s)
{
	uint32_t limit_ms = svc->conf->slow_link_ms;
	struct member_row row;

	for (uint32_t i = 0; i < s->peers_n; i++) {
		const struct peer_state *p = &s->peers[i];
		unsigned long long rtt_ms = p->rtt_us / 1000;
		bool slow = limit_ms && p->up && p->sustained_rtt_us / 1000 > limit_ms;
		if (slow && member_list_find(svc->members, p->id, &row))
			problem_found(
				svc->problems, PROBLEM_LINK_SLOW, p->id, UNHEARD_MS,
				"check the network between the hosts and 'drover fault list'; if "
				"this is normal here, raise the setting slow_link_ms",
				"the link to %s is slow: a round trip takes %llu ms", row.name,
				rtt_ms);
		else
			problem_gone(svc->problems, PROBLEM_LINK_SLOW, p->id);
	}
}

static void look_at_groups(struct checkup *c)
{
	struct service *svc = c->service;
	struct lag_scene *s = malloc(sizeof *s);
	struct lag worst = {0};
	uint64_t silent_ms = 0;
	uint32_t behind = 0, silent = 0;
	char name[32];

	if (!s)
		return;
	lag_look(svc, s);
	for (uint32_t g = 0; g < svc->groups_n; g++) {
		struct core_view v;
		struct lag lag;
		service_view(svc, g, &v);
		uint64_t applied = executor_applied(svc->executors->of[g]);
		lag_own(s, g, &v, applied, &lag);
		if (lag.silent_ms > silent_ms) {
			silent_ms = lag.silent_ms;
			silent = g;
		}
		uint64_t arrived = v.commit > applied ? v.commit : applied;
		bool stuck = !lag.silent_ms && pace_late_ms(svc->pace, g, arrived) > STUCK_MS;
		if ((stuck || lag.entries > BEHIND_ENTRIES) && lag.entries > worst.entries) {
			worst = lag;
			behind = g;
		}
	}
	look_at_links(svc, s);
	look_at_silence(svc, s, silent, silent_ms);
	free(s);
	c->behind = worst.entries > 0 ? c->behind + 1 : 0;
	if (c->behind >= BEHIND_ROUNDS)
		problem_found(svc->problems, PROBLEM_BEHIND, 0, 0,
			      "it catches up automatically unless its disk, network or leader is "
			      "too slow, or a disk is too full for a snapshot; see the other "
			      "problems and 'drover logs'",
			      "is %llu entries (%.1f s) behind the leader of %s",
			      (unsigned long long)worst.entries, worst.ms / 1000,
			      core_group_name(behind, name, sizeof name));
	else if (c->behind == 0)
		problem_gone(svc->problems, PROBLEM_BEHIND, 0);
}

static void look_at_memory(struct service *svc)
{
	if (loop_emptied(svc->loop))
		problem_found(
			svc->problems, PROBLEM_EMPTIED, 0, 0,
			"it catches up automatically if a majority still has its data; otherwise "
			"run 'droverd recover' on a node that has the data, see droverd(8)",
			"its data directory was emptied: it does not vote until it has caught up");
	else
		problem_gone(svc->problems, PROBLEM_EMPTIED, 0);
}

static int by_time(const void *a, const void *b)
{
	int64_t x = *(const int64_t *)a, y = *(const int64_t *)b;

	return (x > y) - (x < y);
}

/* If most clocks agree and this one differs, this one is wrong. */
static void look_at_clock(struct service *svc)
{
	struct neighbour list[NEIGHBOURS_MAX];
	size_t neighbours_n = neighbours_list(svc->neighbours, list), clocks_n = 1;
	int64_t clocks[NEIGHBOURS_MAX + 1] = {0}; /* offsets from this clock; [0] is itself */

	for (size_t i = 0; i < neighbours_n; i++) {
		if (list[i].unsure_us < CLOCK_US / 2)
			clocks[clocks_n++] = list[i].clock_ahead_us;
	}
	qsort(clocks, clocks_n, sizeof clocks[0], by_time);
	/* Use the median; of two clocks, either of which may be wrong, the one closer to this
	 * clock. */
	int64_t low = clocks[(clocks_n - 1) / 2], high = clocks[clocks_n / 2];
	int64_t off_us = low > 0 ? low : high < 0 ? high : 0;
	if (clocks_n == 2 && off_us == 0)
		off_us = low != 0 ? low : high;
	if (llabs(off_us) < CLOCK_US) {
		problem_gone(svc->problems, PROBLEM_CLOCK, 0);
		return;
	}
	problem_found(svc->problems, PROBLEM_CLOCK, 0, 0,
		      remedy(svc, FAULT_CLOCK,
			     remedy(svc, FAULT_DRIFT,
				    "synchronize the clock: 'timedatectl set-ntp true' or 'chronyc "
				    "makestep'")),
		      "its clock is %.1f s %s the other nodes", (double)llabs(off_us) / 1e6,
		      off_us > 0 ? "behind" : "ahead of");
}

/* Reports the certificate that expires first. Waits a few rounds, since it may just be being
 * renewed. */
static void look_at_certificates(struct checkup *c)
{
	struct service *svc = c->service;
	char renew[PROBLEM_TEXT_MAX];

	snprintf(renew, sizeof renew, "drover cert renew %s", svc->conf->name);
	const struct {
		const char *key, *name, *remedy;
	} kinds[] =
		{
			{"until_s", "its", renew},
			{"authority_until_s", "the cluster's CA",
			 "renew the CA: drover-security(7), 'Renewing certificates'"},
			{"https_until_s", "its HTTPS",
			 "replace http.crt and http.key beside agent.ini"},
			{"mysql_until_s", "its MySQL",
			 "replace mysql.crt and mysql.key beside agent.ini"},
		},
	  *first = NULL;
	json_t *all = certificates_json(svc);
	long long days = CERT_WARN_DAYS;

	for (size_t i = 0; i < sizeof kinds / sizeof kinds[0]; i++) {
		const json_t *until = json_object_get(all, kinds[i].key);
		struct cert_info info = {.until_s = (uint64_t)json_integer_value(until)};
		if (json_is_integer(until) && cert_days_left(&info) < days) {
			days = cert_days_left(&info);
			first = &kinds[i];
		}
	}
	json_decref(all);
	c->ending = first ? c->ending + 1 : 0;
	if (!first)
		problem_gone(svc->problems, PROBLEM_CERTIFICATE, 0);
	else if (c->ending >= ENDING_ROUNDS)
		problem_found(svc->problems, PROBLEM_CERTIFICATE, 0, 0, first->remedy,
			      "%s certificate expires in %lld days", first->name, days);
}

/* Ends a node that started with foreign data while the others could not be asked, so that it does
 * not go on serving them. */
static void look_at_incarnations(struct service *svc)
{
	struct neighbour list[NEIGHBOURS_MAX];
	size_t neighbours_n = neighbours_list(svc->neighbours, list), rows_n;
	unsigned voters = 0, foreign = 0;
	struct member_row *rows;
	uint64_t theirs = 0;
	struct err e;

	if (member_list_all(svc->members, &rows, &rows_n) < 0)
		return;
	for (size_t i = 0; i < rows_n; i++) {
		if (rows[i].role != MEMBER_VOTER)
			continue;
		voters++;
		for (size_t k = 0; k < neighbours_n; k++) {
			if (list[k].id == rows[i].id && list[k].foreign) {
				foreign++;
				theirs = list[k].foreign;
			}
		}
	}
	free(rows);
	if (identity_outvoted(svc->conf, identity_get(svc->executors->identity).id, theirs, foreign,
			      voters, &e) < 0)
		agent_fatal("members", &e);
}

/* A replica hears the cluster through its source. */
static void listen_to_source(struct service *svc)
{
	struct replica_state state;

	replica_state(svc->replica, &state);
	for (uint32_t g = 0; g < svc->groups_n && state.source_id; g++) {
		struct replica_group at;
		replica_group(svc->replica, g, &at);
		pace_observe(svc->pace, g, at.term, at.source_seq);
	}
}

static void look_at_indexes(struct service *svc)
{
	char name[DERIVED_NAME_BYTES], namespace[SQL_NAMESPACE_MAX];
	uint64_t id;

	for (uint32_t g = 0; g < svc->groups_n; g++) {
		if (!store_find_suspended(executor_store(svc->executors->of[g]), &id, name) ||
		    !namespace_list_name(svc->namespace_list, id, namespace, sizeof namespace))
			continue;
		problem_found(
			svc->problems, PROBLEM_SUSPENDED, 0, 0,
			"the node's log has a query that lists any duplicates; change or delete "
			"those rows and run REINDEX, or drop the index; see drover-upgrades(7)",
			"an index or generated column is suspended (%s in namespace %s): under "
			"SQLite %s some rows are duplicates or cannot be computed",
			name, namespace, sqlite3_libversion());
		return;
	}
	problem_gone(svc->problems, PROBLEM_SUSPENDED, 0);
}

void checkup(struct checkup *c)
{
	uint64_t now_ms = clock_mono_ms();

	if (c->service->replica)
		listen_to_source(c->service);
	look_at_incarnations(c->service);
	look_at_room(c);
	if (c->at_ms)
		look_at_syncs(c, now_ms - c->at_ms);
	look_at_groups(c);
	look_at_memory(c->service);
	look_at_clock(c->service);
	look_at_certificates(c);
	look_at_indexes(c->service);
	comparison_result_report(c->service);
	c->at_ms = now_ms;
}
