#include "agent/consensus/loop_state.h"

#include "agent/base/pauses.h"
#include "agent/consensus/fetch.h"
#include "agent/members/features.h"
#include "agent/members/namespace_list.h"
#include "common/clock.h"
#include "common/log.h"
#include "common/mark.h"
#include "agent/base/fatal.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define RECEIVED_MAX 8192 /* waiting messages of peers; more are dropped, which Raft tolerates */
#define PEERS_TICK_MS 100
#define ASK_TERMS_MS 200
#define ASK_MEMBERS_MS 2000 /* time without a leader before asking, and between requests */

static struct core_now now(struct loop *l)
{
	return (struct core_now){clock_mono_ms(), prng_next(&l->random), clock_boot_ms()};
}

bool loop_ready(struct loop *l)
{
	return atomic_load(&l->shown) != NULL;
}

bool loop_awaits(struct loop *l, raft_id id)
{
	return loop_asking(l) && rejoin_awaits(&l->rejoin, id);
}

bool loop_asking(struct loop *l)
{
	return atomic_load(&l->asking_shown);
}

bool loop_emptied(struct loop *l)
{
	return atomic_load(&l->rejoin.abstaining);
}

uint64_t loop_handing_over(struct loop *l)
{
	return atomic_load(&l->handing_over);
}

void loop_view(struct loop *l, uint32_t group, struct core_view *ret_view)
{
	struct core *core = atomic_load(&l->shown);

	memset(ret_view, 0, sizeof *ret_view);
	if (core)
		core_view(core, group, ret_view);
}

uint64_t loop_lease_index(struct loop *l, uint32_t group)
{
	const struct core *core = atomic_load(&l->shown);

	return core && l->o.conf->lease_ms ? core_lease_index(core, group, clock_boot_ms()) : 0;
}

const char *loop_lease_state(struct loop *l, uint32_t group)
{
	static const char *const reasons[] = {
		[RAFT_LEASE_POSSIBLE] = "not granted",
		[RAFT_LEASE_OFF] = "not granted", /* leases were only just enabled */
		[RAFT_LEASE_NOT_LEADER] = "not leader",
		[RAFT_LEASE_NOT_READY] = "new leader",
		[RAFT_LEASE_TRANSFERRING] = "transfer",
		[RAFT_LEASE_CHANGING] = "membership change",
	};
	struct core_view v;

	if (l->o.conf->lease_ms == 0)
		return "off";
	if (!features_on(l->o.features, FEATURE_LEASE))
		return "needs upgrade";
	if (loop_lease_index(l, group))
		return "held";
	loop_view(l, group, &v);
	return reasons[v.role == RAFT_LEADER ? v.lease_obstacle : RAFT_LEASE_NOT_LEADER];
}

static void tell(struct loop *l, uint32_t group, const struct raft_message *m, bool sent)
{
	char name[32], text[200];

	if (log_enabled(LOG_DEBUG, "raft") && group < l->o.groups_n &&
	    raft_words(&l->logged[group], m, sent, text, sizeof text))
		log_line(LOG_DEBUG, "raft", "%s: %s", core_group_name(group, name, sizeof name),
			 text);
}

/* --- the core's ports --- */

static bool port_send(void *ctx, uint32_t group, const struct raft_message *m,
		      const struct wal_entry *entries, size_t n)
{
	struct loop *l = ctx;
	struct raft_message flagged;

	if (m->kind == RAFT_APPEND_REPLY || m->kind == RAFT_TIMEOUT_NOW) {
		flagged = *m;
		balancer_sends(l->balancer, group, &flagged);
		m = &flagged;
	}
	tell(l, group, m, true);
	if (m->kind == RAFT_TIMEOUT_NOW)
		election_handing(&l->o, group, &l->elections[group], m);
	if (notices_hold(&l->notices, group, m, clock_mono_us()))
		return true;
	return cork_send(&l->cork, &l->o, group, m, entries, n);
}

static bool port_fetch(void *ctx, uint32_t group, const struct raft_message *m)
{
	struct loop *l = ctx;

	tell(l, group, m, true);
	return fetcher_add(l->fetcher, group, m);
}

static void port_kick_log(void *ctx)
{
	struct loop *l = ctx;

	cork_sync(&l->cork, &l->o);
}

static void port_agreed(void *ctx, uint32_t group, uint64_t index)
{
	struct loop *l = ctx;

	l->o.ports.agreed(l->o.ports.ctx, group, index);
}

static void port_commit(void *ctx, uint32_t group, uint64_t index)
{
	struct loop *l = ctx;

	pace_committed(l->o.pace, group, index);
	l->o.ports.committed(l->o.ports.ctx, group, index);
}

static void port_snapshot(void *ctx, uint32_t group, raft_id peer, uint64_t min_index,
			  uint64_t term)
{
	struct loop *l = ctx;

	l->o.ports.order(l->o.ports.ctx, group, peer, min_index, term);
}

static void port_role(void *ctx, uint32_t group, enum raft_role role, uint64_t term, raft_id leader)
{
	struct loop *l = ctx;
	char name[32];

	core_group_name(group, name, sizeof name);
	if (leader != 0)
		log_info("raft", "%s: %s in term %llu, leader is node %u", name,
			 raft_role_name(role), (unsigned long long)term, leader);
	else
		log_info("raft", "%s: %s in term %llu, no leader", name, raft_role_name(role),
			 (unsigned long long)term);
	raft_id before = election_changed(&l->o, group, &l->elections[group], role, term, leader);
	bool silent = before != 0 && before != l->o.conf->id && election_is_silent(&l->o, before);
	l->o.ports.role(l->o.ports.ctx, group, role, term, leader, silent ? before : 0);
}

static void port_proposed(void *ctx, uint32_t group, void *token, uint64_t index, uint64_t term)
{
	struct loop *l = ctx;

	l->o.ports.proposed(l->o.ports.ctx, group, token, index, term);
}

static void port_reads(void *ctx, uint32_t group, struct core_read *list, uint64_t index)
{
	struct loop *l = ctx;

	l->o.ports.reads(l->o.ports.ctx, group, list, index);
}

/* --- the loop itself --- */

static int start_core(struct loop *l, struct err *e)
{
	int rc = core_new(&l->core, &l->core_options, l->applied, now(l), e);

	if (rc == 0)
		atomic_store(&l->shown, l->core);
	return rc;
}

/* Steps 1 and 2 of rejoin.h; false while messages must not be taken. */
static int rejoin_mail(struct loop *l, struct loop_mail *m, struct err *e)
{
	int rc = 0;

	if (m->kind == LOOP_TERMS && l->rejoin.asking &&
	    rejoin_receive_terms(&l->rejoin, m->terms_peer, buf_slice(&m->terms))) {
		log_info("raft", "all voters have reported their terms; rejoining");
		rc = rejoin_stage(&l->rejoin, l->o.wal, e);
		atomic_store(&l->asking_shown, false);
		wal_writer_kick(l->o.writer);
	} else if (m->kind == LOOP_PERSISTED) {
		l->adopted += (unsigned)m->rows_n;
		if (l->adopted >= l->o.groups_n)
			rc = start_core(l, e);
	} else if (m->kind == LOOP_TRANSFER) {
		m->done(m->done_ctx, RAFT_REFUSED_NOT_LEADER, NULL);
	} else if (m->kind == LOOP_PROPOSE) {
		blob_unref(m->data);
		port_proposed(l, m->group, m->token, 0, 0);
	} else if (m->kind == LOOP_SNAPSHOT) {
		loop_snapshot_refuse(&l->o, m->group, &m->snapshot);
	}
	return rc;
}

static int persisted(struct loop *l, struct loop_mail *m, struct err *e)
{
	if (!l->founded) {
		l->founded = true;
		int rc = rejoin_founded(&l->rejoin, e);
		if (rc < 0)
			return rc;
	}
	return core_persisted(l->core, now(l), m->rows, m->rows_n, e);
}

static void transfer(struct loop *l, struct loop_mail *m)
{
	const struct handover_request r = {HANDOVER_MANUAL, m->target, LOOP_DRAIN_MAX_MS, m->done,
					   m->done_ctx};
	struct election *election = &l->elections[m->group];
	enum raft_refusal refused = handover_begin(l, now(l), m->group, &r);

	if (refused == RAFT_REFUSED_NOT) {
		snprintf(election->why, sizeof election->why, "requested by '%s'", m->by);
		return;
	}
	if (refused == RAFT_REFUSED_NO_TARGET && m->target == l->o.conf->id) {
		balancer_hold(l->balancer, now(l));
		refused = l->handovers[m->group].state == HANDOVER_IDLE ? RAFT_REFUSED_NOT
									: RAFT_REFUSED_TRANSFERRING;
	}
	m->done(m->done_ctx, refused, NULL);
}

static void retire(struct loop *l)
{
	const struct handover_request r = {.kind = HANDOVER_LEAVING, .drain_ms = LOOP_DRAIN_MAX_MS};

	core_retire(l->core);
	for (uint32_t g = 0; g < l->o.groups_n; g++)
		handover_begin(l, now(l), g, &r);
}

static int receive(struct loop *l, struct loop_mail *m, struct err *e)
{
	struct core_now t = now(l);

	tell(l, m->group, &m->message.raft, false);
	if (m->message.raft.kind == RAFT_TIMEOUT_NOW && m->group < l->o.groups_n)
		election_handed(&l->elections[m->group], &m->message.raft);
	balancer_receives(l->balancer, t, &m->message.raft);
	return core_receive(l->core, t, m->group, &m->message.raft, m->message.entries, e);
}

static int core_mail(struct loop *l, struct loop_mail *m, struct err *e)
{
	switch (m->kind) {
	case LOOP_RECEIVE:
		return receive(l, m, e);
	case LOOP_PERSISTED:
		return persisted(l, m, e);
	case LOOP_PROPOSE: {
		l->cork.on = m->more;
		int rc = core_propose(l->core, now(l), m->group, m->data, m->token, e);
		l->cork.on = false;
		blob_unref(m->data);
		return rc;
	}
	case LOOP_TRANSFER:
		transfer(l, m);
		return 0;
	case LOOP_DRAINED:
		return handover_drained(l, now(l), m->group, m->serial, m->quiet, e);
	case LOOP_SENT:
		return core_sent(l->core, now(l), m->group, m->peer, m->prev_index, m->count,
				 m->size_bytes, e);
	case LOOP_UNREACHABLE:
		balancer_fails(l->balancer, now(l), m->peer);
		return core_unreachable(l->core, now(l), m->peer, e);
	case LOOP_RETIRE:
		retire(l);
		return 0;
	case LOOP_SNAPSHOT:
		return loop_snapshot_do(&l->o, l->core, now(l), m->group, &m->snapshot, e);
	case LOOP_TERMS:
		rejoin_learn(l->o.members, buf_slice(&m->terms));
		return 0;
	}
	return 0;
}

/* A node that was added and became leader while this one was down is unknown to it and refused, and
 * followers get membership changes only from the leader. The other nodes know the members too, so
 * ask them. */
static void ask_for_members(struct loop *l, uint64_t now_ms)
{
	struct core_view v;

	core_view(l->core, META_GROUP, &v);
	if (v.leader || l->led_ms == 0)
		l->led_ms = now_ms;
	if (now_ms < l->led_ms + ASK_MEMBERS_MS || now_ms < l->ask_terms_ms)
		return;
	l->ask_terms_ms = now_ms + ASK_MEMBERS_MS;
	peers_ask_terms(l->o.peers);
}

/* Does the timed work; returns when to wake. */
static uint64_t tick(struct loop *l, struct err *e)
{
	uint64_t now_ms = clock_mono_ms(), deadline = UINT64_MAX;
	char why[512];

	if (now_ms >= l->peers_tick_ms) {
		l->peers_tick_ms = now_ms + PEERS_TICK_MS;
		peers_tick(l->o.peers, now_ms);
		int rc = l->core ? reconcile_run(l->reconcile, l->core, now(l), e)
				 : reconcile_peers(l->reconcile, now_ms, e);
		if (rc < 0)
			agent_fatal("members", e);
		if (l->core)
			ask_for_members(l, now_ms);
		fitness_watch_run(l, now(l));
	}
	if (l->rejoin.asking && now_ms >= l->ask_terms_ms) {
		static struct log_limit limit;
		uint64_t left_out;
		l->ask_terms_ms = now_ms + ASK_TERMS_MS;
		peers_ask_terms(l->o.peers);
		rejoin_why(&l->rejoin, why, sizeof why);
		if (log_allowed(&limit, &left_out))
			log_info("raft", "the data directory was empty: %s", why);
	}
	if (l->core) {
		struct core_now t = now(l);
		if (features_on(l->o.features, FEATURE_LEASE))
			core_set_lease(l->core, l->o.conf->lease_ms);
		int rc = core_tick(l->core, t, &deadline, e);
		if (rc == 0) {
			balancer_run(l->balancer, t, &deadline);
			rc = handover_run(l, t, &deadline, e);
		}
		if (rc == 0 && l->rejoin.abstaining && !core_abstaining(l->core)) {
			MARK(rejoined);
			log_info("raft", "caught up: this node votes again");
			rc = rejoin_done(&l->rejoin, e);
		}
		if (rc < 0)
			agent_fatal("raft", e);
	}
	return deadline < l->peers_tick_ms ? deadline : l->peers_tick_ms;
}

/* Returns when the next notice is due, in us. */
static uint64_t send_notices(struct loop *l)
{
	struct raft_message m;
	uint64_t next_us;
	uint32_t group;

	while (notices_take(&l->notices, l->o.groups_n, clock_mono_us(), &group, &m, &next_us))
		cork_send(&l->cork, &l->o, group, &m, NULL, 0);
	return next_us;
}

static void take_reads(struct loop *l, uint32_t group)
{
	if (!atomic_load(&l->reads[group]))
		return;
	struct core_read *list = atomic_exchange(&l->reads[group], NULL);
	if (!l->core) {
		if (!agent_conf_is_replica(l->o.conf))
			MARK(read_while_rejoining);
		port_reads(l, group, list, 0);
		return;
	}
	for (struct core_read *next; list; list = next) {
		next = list->next;
		core_read(l->core, group, list);
	}
}

/* Whether there are reads whose confirmation could begin. */
static bool reads_wait(struct loop *l)
{
	for (uint32_t g = 0; g < l->o.groups_n; g++) {
		if (atomic_load(&l->reads[g]) && !(atomic_load(&l->confirming) >> g & 1))
			return true;
	}
	return false;
}

/* Publishes `confirming`. A read that arrived just before its group's bit was cleared has not woken
 * the loop, so this does it. */
static void show_confirming(struct loop *l)
{
	uint64_t groups = 0;

	for (uint32_t g = 0; l->core && g < l->o.groups_n; g++)
		groups |= (uint64_t)core_confirming(l->core, g) << g;
	if (groups == atomic_load(&l->confirming))
		return;
	atomic_store(&l->confirming, groups);
	if (reads_wait(l))
		strand_call(&l->strand);
}

/* Handles the mail that waits; returns the monotonic time in us of the next round. */
static uint64_t run(void *ctx)
{
	struct loop *l = ctx;
	struct mail *list = mailbox_take(&l->box, 0);
	size_t offered = 0;
	struct err e = {0};

	/* Sends all messages of one round to a peer with one write. */
	link_hold();
	while (list) {
		struct loop_mail *m = (struct loop_mail *)list;
		list = list->next;
		offered += m->kind == LOOP_RECEIVE;
		int rc = l->core ? core_mail(l, m, &e) : rejoin_mail(l, m, &e);
		if (rc < 0)
			agent_fatal("raft", &e);
		loop_mail_free(m);
	}
	if (offered)
		mailbox_taken(&l->box, offered);
	for (uint32_t g = 0; g < l->o.groups_n; g++)
		take_reads(l, g);
	if (l->core && core_reads_begin(l->core, now(l), &e) < 0)
		agent_fatal("raft", &e);
	uint64_t wake_us = tick(l, &e) * 1000, notice_us = send_notices(l);
	if (l->cork.due_us && l->cork.due_us <= clock_mono_us())
		cork_release(&l->cork, &l->o);
	if (l->cork.due_us && l->cork.due_us < wake_us)
		wake_us = l->cork.due_us;
	show_confirming(l);
	link_release();
	return wake_us < notice_us ? wake_us : notice_us;
}

static uint64_t run_watched(void *ctx)
{
	struct loop *l = ctx;

	pause_look(l->o.conf->election_ms, true);
	uint64_t wake_us = run(l);
	pause_look(l->o.conf->election_ms, false);
	return wake_us;
}

uint64_t loop_step(struct loop *l)
{
	return run(l);
}

bool loop_waits(struct loop *l)
{
	return mailbox_waits(&l->box) || reads_wait(l);
}

struct fetcher *loop_fetcher(struct loop *l)
{
	return l->fetcher;
}

static void core_options_init(struct loop *l)
{
	const struct agent_conf *conf = l->o.conf;
	struct core_options *o = &l->core_options;

	*o = (struct core_options){
		.raft = {.id = conf->id,
			 .heartbeat_ms = conf->heartbeat_ms,
			 .election_min_ms = conf->election_ms,
			 .inflight_messages = conf->inflight_messages,
			 .inflight_bytes = conf->inflight_bytes,
			 .append_entries_max = FETCH_ENTRIES_MAX,
			 .abstain = l->rejoin.abstaining},
		.groups_n = l->o.groups_n,
		.append_bytes = conf->append_bytes,
		.read_retry_ms = conf->election_ms,
		.wal = l->o.wal,
		.ports = {.ctx = l,
			  .send = port_send,
			  .fetch = port_fetch,
			  .snapshot = port_snapshot,
			  .kick_log = port_kick_log,
			  .agreed = port_agreed,
			  .commit = port_commit,
			  .role = port_role,
			  .proposed = port_proposed,
			  .reads = port_reads},
	};
	for (uint32_t i = 0; i < conf->peers_n; i++) {
		/* The first configuration of a node that was added does not include itself. */
		if (conf->peers[i].role == CONF_REPLICA ||
		    (conf->joined && conf->peers[i].id == conf->id))
			continue;
		assert(o->members.n < RAFT_PEERS_MAX);
		o->members.members[o->members.n++] = (struct raft_member){
			.id = conf->peers[i].id,
			.role = conf->peers[i].role == CONF_VOTER ? RAFT_VOTER : RAFT_LEARNER};
	}
}

/* The number of groups whose log is empty. */
static uint32_t blank_groups(struct loop *l)
{
	struct wal_group_state ws;
	uint32_t n = 0;

	for (uint32_t g = 0; g < l->o.groups_n; g++) {
		wal_group(l->o.wal, g, &ws);
		n += ws.term == 0 && ws.last_index == 0;
	}
	return n;
}

int loop_new(struct loop **ret_loop, const struct loop_options *o, const uint64_t *applied,
	     struct err *e)
{
	struct loop *l = calloc(1, sizeof *l);

	if (!l)
		return err_set(e, ERR_NOMEM, "no memory for the loop");
	l->o = *o;
	memcpy(l->applied, applied, o->groups_n * sizeof *applied);
	mailbox_init(&l->box, RECEIVED_MAX);
	fitness_watch_init(&l->fitness);
	strand_init(&l->strand, run_watched, l, true);
	l->random.state = o->env->random(o->env->random_ctx);
	uint32_t blank = blank_groups(l);
	/* A replica has no vote and no core. */
	bool replica = agent_conf_is_replica(o->conf);
	int rc = replica ? 0
			 : rejoin_init(&l->rejoin, o->conf, o->env->disk, o->members, o->groups_n,
				       blank == o->groups_n, blank > 0, e);
	atomic_store(&l->asking_shown, l->rejoin.asking);
	if (rc == 0 && !(l->balancer = balancer_new(l)))
		rc = err_set(e, ERR_NOMEM, "no memory for the balancer");
	if (rc == 0)
		rc = reconcile_new(&l->reconcile, &l->o, l, e);
	if (rc == 0)
		rc = fetcher_new(&l->fetcher, &l->o, l, e);
	core_options_init(l);
	/* Set it before the core starts: the parts it reports to need the loop. */
	*ret_loop = l;
	if (rc == 0 && !l->rejoin.asking && !replica)
		rc = start_core(l, e);
	return rc;
}

int loop_run(struct loop *l, struct err *e)
{
	int rc = strand_start(&l->strand, "loop", e);

	return rc < 0 ? rc : fetcher_run(l->fetcher, e);
}

void loop_stop(struct loop *l)
{
	strand_stop(&l->strand);
	run(l);
	cork_release(&l->cork, &l->o);
	fetcher_stop(l->fetcher);
}
