#include "tests/sim/raft_sim.h"

#include <assert.h>
#include <string.h>

/* The state machine is a hash, since it only matters that all nodes have the same state. */
uint64_t sim_digest(uint64_t before, const struct sim_entry *e)
{
	uint64_t z = (before ^ e->value) * 0xbf58476d1ce4e5b9u + e->term;

	return (z ^ (z >> 29)) * 0x94d049bb133111ebu;
}

void sim_node_start(struct sim *s, struct sim_node *n)
{
	n->up = true;
	n->retired = false;
	n->still_until_us = 0;
	/* The machine may have rebooted too, which resets its clock. */
	if (sim_chance(s, 300))
		n->clock = (struct sim_clock){s->now_us, sim_below(s, 100000000), n->clock.ppm};
	if (n->disk.hard.term == 0 && n->disk.last == 0 && !n->disk.founding)
		sim_rejoin_begin(s, n);
	else
		sim_node_run(s, n);
}

/* Returns the terms of the log's entries as runs. */
static size_t runs_of(const struct sim_disk *d, struct raft_run *ret_runs)
{
	size_t n = 0;

	for (uint64_t i = d->first; i <= d->last; i++)
		if (i == d->first || d->log[i].term != d->log[i - 1].term)
			ret_runs[n++] = (struct raft_run){i, d->log[i].term};
	return n;
}

/* If the log begins after the snapshot, the snapshot may not have been installed in the state
 * machine yet. */
static void snapshot_first(struct sim_disk *d)
{
	if (d->applied >= d->snapshot.index)
		return;
	d->applied = d->snapshot.index;
	d->digest = d->snapshot.digest;
}

static void forget(struct sim *s, struct sim_node *n)
{
	const struct sim_disk *d = &n->disk;

	n->asking = false;
	n->snapshotting = false;
	n->reset.index = 0;
	memcpy(n->log, d->log, (d->last + 1) * sizeof(n->log[0]));
	n->first = d->first;
	n->compacted = d->snapshot.index;
	n->last = d->last;
	n->config_at = sim_config_in(s, n, n->log, n->last)->index;
	n->applied = d->applied;
	n->digest = d->digest;
	n->was_leader = false;
	memset(n->fetching, 0, sizeof(n->fetching));
}

void sim_node_run(struct sim *s, struct sim_node *n)
{
	static struct raft_run runs[SIM_LOG_MAX];
	static struct raft_config configs[SIM_CONFIGS_MAX];
	struct raft_options options = s->raft_options;
	struct sim_disk *d = &n->disk;
	struct raft_restore restore = {
		.hard = d->hard,
		.promise_ms = d->promise_ms,
		.config = d->snapshot.index ? d->snapshot.config : n->made_with,
		.configs = configs,
		.configs_n = sim_configs_after(s, d, configs),
		.snapshot_index = d->snapshot.index,
		.snapshot_term = d->snapshot.term,
		.last_index = d->last,
		.runs = runs,
		.runs_n = runs_of(d, runs),
	};

	snapshot_first(d);
	forget(s, n);
	restore.applied = d->applied;
	options.id = n->id;
	options.abstain = d->rejoining;
	if (s->weather.leases) /* a lease must not depend on it */
		options.election_min_ms = options.heartbeat_ms * (5 + (uint32_t)sim_below(s, 6));
	if (!raft_init(&n->raft, &options, &restore, n->runs, SIM_RUNS_MAX)) {
		sim_fail(s, n,
			 "cannot start from what it left on disk: term %lu, log %lu to %lu, "
			 "snapshot at %lu, applied %lu",
			 d->hard.term, d->first, d->last, d->snapshot.index, d->applied);
		return;
	}
	if (s->weather.leases)
		sim_lease_set(s, n);
	n->seen_commit = raft_commit(&n->raft);
	n->may_apply = n->seen_commit;
	n->seen_hard = d->hard;
	sim_check_applied(s, n);
	sim_deadline(s, n, 0);
}

void sim_node_crash(struct sim *s, struct sim_node *n)
{
	sim_trace(s, n, "crashes");
	sim_disk_crash(s, n);
	n->up = false;
	n->asking = false;
	n->life++;
	for (unsigned i = 0; i < SIM_READS_MAX; i++)
		if (s->reads[i].id != 0 && &s->nodes[s->reads[i].node] == n)
			s->reads[i].id = 0;
}

bool sim_point(struct sim *s, struct sim_node *n, enum sim_point point)
{
	if (s->point != point + 1u || n->healed)
		return false;
	if (s->point_after > 0) {
		s->point_after--;
		return false;
	}
	s->point = 0;
	sim_counters[SIM_C_POINTS + point]++;
	sim_crash(s, sim_at(s, n));
	return true;
}

static void log_reset(struct sim *s, struct sim_node *n, const struct raft_event *ev,
		      const struct raft_update *up)
{
	if (ev->kind != RAFT_EV_SNAPSHOT_RECEIVED || up->reset_index != n->aside.index ||
	    up->reset_term != n->aside.term || up->reset_index <= n->seen_commit)
		sim_fail(s, n, "puts a snapshot at %lu in the place of a log committed to %lu",
			 up->reset_index, n->seen_commit);
	/* The paper, figure 13: if the log has the snapshot's last entry, the entries after it are
	 * kept. */
	if (up->reset_index <= n->last && n->log[up->reset_index].term == up->reset_term)
		sim_fail(s, n, "gives up a log that agrees with the snapshot at %lu",
			 up->reset_index);
	sim_check_dropped(s, n, up->reset_index + 1);
	sim_log_reset(s, n->log, up->reset_index);
	n->reset = n->aside;
	if (n->aside.config.index == 0)
		n->made_with = n->aside.config;
	n->first = up->reset_index + 1;
	n->compacted = up->reset_index;
	n->last = up->reset_index;
	n->config_at = sim_config_in(s, n, n->log, n->last)->index;
	sim_counters[SIM_RESETS]++;
}

static void log_change(struct sim *s, struct sim_node *n, const struct raft_event *ev,
		       const struct raft_update *up, const uint64_t *values)
{
	const struct raft_message *m = ev->kind == RAFT_EV_RECEIVE ? ev->message : NULL;

	if (up->reset_index != 0)
		log_reset(s, n, ev, up);
	if (up->truncate_from != 0) {
		if (up->truncate_from > n->last || up->truncate_from <= n->compacted)
			sim_fail(s, n, "truncates from %lu, log ends at %lu", up->truncate_from,
				 n->last);
		sim_check_dropped(s, n, up->truncate_from);
		n->last = up->truncate_from - 1;
		n->config_at = sim_config_in(s, n, n->log, n->last)->index;
		sim_counters[SIM_TRUNCATIONS]++;
	}
	if (up->append_last == 0)
		return;
	if (up->append_first != n->last + 1 || up->append_last < up->append_first ||
	    up->append_last >= SIM_LOG_MAX) {
		sim_fail(s, n, "appends %lu..%lu after %lu", up->append_first, up->append_last,
			 n->last);
		return;
	}
	for (uint64_t i = up->append_first; i <= up->append_last; i++) {
		struct sim_entry *e = &n->log[i];

		*e = (struct sim_entry){.term = raft_term(&n->raft)};
		if (ev->kind == RAFT_EV_PROPOSE) {
			e->value = values[i - up->append_first];
		} else if (ev->kind == RAFT_EV_CHANGE_CONFIG) {
			e->value = sim_config_new(s, &up->config);
		} else if (m && m->kind == RAFT_APPEND) {
			assert(i > m->prev_index && i <= m->prev_index + m->count);
			e->value = values[i - m->prev_index - 1];
			for (uint32_t k = 0; k < m->runs_n && m->runs[k].first <= i; k++)
				e->term = m->runs[k].term;
		}
		if (sim_config_of(s, e))
			n->config_at = i;
	}
	n->last = up->append_last;
	sim_check_append(s, n, up->append_first, up->append_last);
}

/* Writes the update's changes to the log. Returns false if the process ended meanwhile. */
static bool stage(struct sim *s, struct sim_node *n, const struct raft_update *up)
{
	struct sim_job job = {
		.persist_id = up->persist_id,
		.hard_changed = up->hard_changed,
		.hard = up->hard,
		.promise_changed = up->promise_changed,
		.promise_ms = up->promise_ms,
		.truncate_from = up->truncate_from,
		.first = up->append_first,
		.last = up->append_last,
	};

	if (up->persist_id == 0)
		return true;
	if (up->reset_index != 0)
		job.reset = n->aside;
	if (sim_point(s, n, SIM_P_APPEND))
		return false;
	sim_disk_stage(s, n, &job);
	return !sim_point(s, n, SIM_P_APPENDED);
}

static bool ends_before(struct sim *s, struct sim_node *n, const struct raft_message *m)
{
	if (m->kind == RAFT_VOTE_REPLY)
		return sim_point(s, n, SIM_P_VOTE);
	return m->kind == RAFT_APPEND_REPLY && sim_point(s, n, SIM_P_REPLY);
}

/* A member that is removed and added again counts as new: it does not wait for a SENT of the old
 * one. */
static void forget_strangers(struct sim *s, struct sim_node *n)
{
	const struct raft_config *config = raft_config_in_force(&n->raft);

	for (unsigned i = 0; i < s->nodes_n; i++)
		if (!sim_role_in(config, &s->nodes[i]))
			n->fetching[i] = false;
}

static bool send_messages(struct sim *s, struct sim_node *n, const struct raft_update *up)
{
	for (unsigned i = 0; i < up->messages_n; i++) {
		struct sim_message *m;
		unsigned to;

		if (ends_before(s, n, &up->messages[i]))
			return false;
		if (up->messages[i].kind == RAFT_SNAPSHOT) {
			sim_snapshot_send(s, n, &up->messages[i]);
			continue;
		}
		m = sim_message_new(s, &up->messages[i]);
		to = sim_position(s, m->m.to);
		sim_check_message(s, n, &m->m);
		if (m->m.kind != RAFT_APPEND || m->m.count == 0) {
			sim_transmit(s, m);
			continue;
		}
		if (n->fetching[to])
			sim_fail(s, n, "sends entries to %u before SENT", m->m.to);
		n->fetching[to] = true;
		sim_schedule(s, SIM_FETCH, sim_at(s, n),
			     sim_chance(s, 800) ? 0 : sim_below(s, 2000))
			->message = m;
	}
	return true;
}

/* A congested link delays the report. */
static uint64_t sent_us(struct sim *s, const struct sim_node *n)
{
	if (!n->healed && sim_chance(s, 40))
		return sim_below(s, 500000);
	return sim_chance(s, 500) ? 0 : sim_below(s, 3000);
}

/* Reads the entries from the log as it is now. Sends fewer, or none if they were replaced. */
static void fetch(struct sim *s, struct sim_node *n, struct sim_message *take_m)
{
	struct raft_message *m = &take_m->m;
	uint32_t count = m->count, got = 0, run = 0;
	struct sim_event *e;

	if (!n->healed && sim_chance(s, s->weather.trim))
		count = 1 + (uint32_t)sim_below(s, count);
	if (!n->healed && sim_chance(s, s->weather.send_fails))
		count = 0;
	for (; got < count && m->prev_index + got + 1 <= n->last; got++) {
		uint64_t index = m->prev_index + got + 1;

		while (run + 1 < m->runs_n && m->runs[run + 1].first <= index)
			run++;
		if (n->log[index].term != m->runs[run].term || index < n->first)
			break;
		take_m->values[got] = n->log[index].value;
	}
	if (got < count)
		got = 0;
	e = sim_schedule(s, SIM_SENT, sim_at(s, n), sent_us(s, n));
	e->peer = (uint8_t)sim_position(s, m->to);
	e->a = m->prev_index;
	e->b = got;
	e->c = got * 100;
	if (got == 0) {
		sim_message_free(s, take_m);
		return;
	}
	raft_message_trim(m, got);
	sim_transmit(s, take_m);
}

enum raft_refusal sim_node_step(struct sim *s, struct sim_node *n, struct raft_event *ev,
				const uint64_t *values)
{
	struct raft_update *up = &s->update;
	enum raft_refusal refused;

	ev->now_ms = sim_clock_us(s, n) / 1000;
	ev->boot_ms = sim_boot_ms(s, n);
	ev->random = sim_prng_next(&s->prng);
	raft_step(&n->raft, ev, up);
	refused = up->refused;
	log_change(s, n, ev, up, values);
	if (sim_failed(s))
		return refused;
	sim_check_step(s, n, ev, up);
	if (s->weather.leases)
		sim_check_leases(s);
	sim_deadline(s, n, up->deadline_ms);
	if (up->config_changed)
		forget_strangers(s, n);
	if (!stage(s, n, up) || !send_messages(s, n, up))
		return refused;
	if (up->commit > n->applied && up->commit_changed)
		sim_mail(s, SIM_APPLIED, n, sim_below(s, 5000))->a = up->commit;
	for (unsigned i = 0; i < up->reads_n; i++)
		sim_check_read(s, n, &up->reads[i]);
	sim_rejoin_step(s, n);
	return refused;
}

void sim_node_tick(struct sim *s, struct sim_node *n)
{
	struct raft_event ev = {.kind = RAFT_EV_TICK};

	if (s->trace)
		sim_trace(s, n, "its timer");
	sim_node_step(s, n, &ev, NULL);
	if (sim_leads(n) && sim_disk_full(s, n)) { /* another node should lead: core.c */
		ev = (struct raft_event){.kind = RAFT_EV_TRANSFER};
		sim_node_step(s, n, &ev, NULL);
	}
}

static void receive(struct sim *s, struct sim_node *n, const struct sim_event *e)
{
	static struct raft_config configs[SIM_APPEND_MAX];
	const struct raft_message *m = &e->message->m;
	struct raft_event ev = {.kind = RAFT_EV_RECEIVE, .message = m, .configs = configs};

	sim_counters[SIM_MESSAGES]++;
	if (e->message->m.kind == RAFT_APPEND && e->message->m.count > 0 && sim_disk_full(s, n)) {
		sim_counters[SIM_REFUSED_FULL]++;
		return;
	}
	for (uint32_t i = 0; i < m->count; i++) {
		struct sim_entry entry = {.value = e->message->values[i]};
		const struct raft_config *config = sim_config_of(s, &entry);

		if (config)
			configs[ev.configs_n++] = *config;
	}
	sim_node_step(s, n, &ev, e->message->values);
}

static void apply(struct sim *s, struct sim_node *n, uint64_t to)
{
	struct raft_event ev = {.kind = RAFT_EV_APPLIED, .index = to};

	if (to <= n->applied || sim_point(s, n, SIM_P_APPLY))
		return;
	if (n->reset.index > n->applied && to >= n->reset.index) {
		n->applied = n->reset.index;
		n->digest = n->reset.digest;
		/* The snapshot replaces the state machine durably, in one step. */
		n->disk.applied = n->applied;
		n->disk.digest = n->digest;
	}
	for (; n->applied < to; n->applied++)
		n->digest = sim_digest(n->digest, &n->log[n->applied + 1]);
	sim_check_applied(s, n);
	if (!sim_point(s, n, SIM_P_APPLIED))
		sim_node_step(s, n, &ev, NULL);
}

static void stop(struct sim *s, struct sim_node *n)
{
	sim_crash(s, sim_at(s, n));
}

static void running_event(struct sim *s, struct sim_node *n, const struct sim_event *e)
{
	struct raft_event ev = {0};

	switch (e->kind) {
	case SIM_DELIVER:
		receive(s, n, e);
		return;
	case SIM_FETCH:
		fetch(s, n, e->message);
		return;
	case SIM_APPLIED:
		apply(s, n, e->a);
		return;
	case SIM_TICK:
		sim_node_tick(s, n);
		return;
	case SIM_SENT:
		ev.kind = RAFT_EV_SENT;
		ev.peer = s->nodes[e->peer].id;
		ev.index = e->a;
		ev.count = (uint32_t)e->b;
		ev.size_bytes = e->c;
		n->fetching[e->peer] = false;
		break;
	case SIM_PERSISTED:
		ev.kind = RAFT_EV_PERSISTED;
		ev.persist_id = e->a;
		break;
	case SIM_UNREACHABLE:
		ev.kind = RAFT_EV_UNREACHABLE;
		ev.peer = s->nodes[e->peer].id;
		break;
	default:
		return;
	}
	sim_node_step(s, n, &ev, NULL);
}

void sim_node_event(struct sim *s, struct sim_node *n, const struct sim_event *e)
{
	if (e->kind == SIM_SYNCED)
		sim_disk_synced(s, n);
	else if (e->kind == SIM_ASK || e->kind == SIM_TOLD || e->kind == SIM_ADOPTED)
		sim_rejoin_event(s, n, e);
	else if (e->kind == SIM_SNAPSHOT_MADE || e->kind == SIM_SNAPSHOT_SENT)
		sim_snapshot_event(s, n, e);
	else if (e->kind == SIM_STOP)
		stop(s, n);
	else if (!n->asking)
		running_event(s, n, e);
}
