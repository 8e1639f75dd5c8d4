#include "agent/store/merge/merge.h"

#include "agent/store/merge/adapt.h"
#include "agent/store/merge/conflict_retry.h"
#include "agent/store/merge/conflicts.h"
#include "agent/store/merge/executed.h"
#include "agent/store/merge/policy.h"
#include "agent/store/merge/positions.h"
#include "agent/store/merge/taint.h"
#include "agent/store/merge/versions.h"
#include "agent/store/namespace/state.h"
#include "common/clock.h"
#include "common/mark.h"
#include "common/proto/legacy_done.h"
#include "common/proto/merge.h"
#include "common/proto/privileges.h"

#include <inttypes.h>

#define BUSY_US_MAX 10000 /* then other requests get the writer */
#define TRANSACTIONS_AT_ONCE 64
#define TAINTS_AT_ONCE 1000

static const uint8_t no_answer = RECORD_ANSWER_NONE;

/* A transaction of the log entry. */
struct sender {
	uint64_t client, sequence;
	struct slice answer;
	int64_t conflict; /* not 0: its id replaces the answer */
};

struct merging {
	struct resolver m;
	struct sender open; /* the transaction whose END is missing */
	struct buf answer;
	struct position start;
	uint64_t position;
	uint32_t listed;
	uint64_t ahead_us; /* of the replica's clock */
	unsigned at_once;  /* transactions under one savepoint */
	bool any;	   /* this request has merged something */
	struct slice user; /* whose privileges were looked up last */
	uint32_t privileges, privileges_within;
};

static void next_transaction(struct merging *g, struct sender next)
{
	struct run *run = g->m.run;
	struct namespace *ns = run->ns;

	if (g->open.conflict) {
		buf_clear(&g->answer);
		record_answer_conflict(&g->answer, g->open.conflict);
		run->merged.failed |= !buf_ok(&g->answer);
		g->open.answer = buf_slice(&g->answer);
	}
	capture_end(&ns->capture, g->open.answer);
	wire_u64(&run->merged, g->open.client);
	wire_varint(&run->merged, g->open.sequence);
	wire_bytes(&run->merged, g->open.answer);
	g->open = next;
	ns->hlc_us = ++ns->store->hlc_us;
	capture_begin(&ns->capture, ns->hlc_us, next.client, next.sequence);
}

int merge_keep(struct run *run, uint32_t *ordinal, struct err *e)
{
	int code = 0;

	for (struct rd r = rd_of(buf_slice(&run->merged)); rd_left(&r) && !code; ++*ordinal) {
		uint64_t client = rd_u64(&r), sequence = rd_varint(&r);
		struct slice answer = rd_bytes(&r);
		if (client && sequence)
			code = dedup_put(&run->ns->dedup, client, sequence, DEDUP_UNPROPOSED,
					 *ordinal, answer, e);
	}
	return code;
}

enum earlier { NOT_EXECUTED, EXECUTED, CANCELLED, SUPERSEDED, FORGOTTEN };

/* Looks up by client and sequence whether the transaction has already reached the cluster by
 * another route. */
static enum earlier earlier_try(struct namespace *ns, const struct queued *t,
				struct slice *ret_answer)
{
	const struct dedup_entry *last = t->sequence ? dedup_find(&ns->dedup, t->client) : NULL;

	if (last && last->sequence > t->sequence)
		return SUPERSEDED;
	if (last && last->sequence == t->sequence) {
		*ret_answer = slice_of(last->answer, last->answer_n);
		return executed_is_cancelled(*ret_answer) ? CANCELLED : EXECUTED;
	}
	bool forgets = ns->dedup.used >= ns->dedup.max && ns->dedup.oldest->index > t->base_index;
	return !last && t->flags & QUEUED_FORWARDED && forgets ? FORGOTTEN : NOT_EXECUTED;
}

/* The reasons that do not depend on rows. */
static int admit(struct merging *g, enum earlier earlier, struct err *e)
{
	struct resolver *m = &g->m;
	const struct queued *t = m->t;
	const struct store_request *r = m->run->r;

	m->at = RESOLVE_NO_CHANGE;
	m->denied = 0;
	buf_clear(&m->rival);
	if (earlier == EXECUTED) {
		MARK(merge_finds_it_executed);
		return 0;
	}
	if (earlier == CANCELLED)
		return resolve_refuse(m, "cancelled", e,
				      "its outcome was looked up at another node, which answered "
				      "that it was not done");
	if (earlier != NOT_EXECUTED)
		return resolve_refuse(
			m, "unknown", e,
			"it may have been sent to the leader directly, and the cluster "
			"no longer knows whether it was executed; check the data");
	if (t->flags & QUEUED_DOUBTFUL)
		return resolve_refuse(m, "unknown", e,
				      "it was recovered without an intact queue file, and may have "
				      "been merged before; check the data");
	if (position_admit(&g->start, m, e))
		return e->code;
	if (!m->run->ns->store->merges)
		return resolve_refuse(m, "strict", e, "the namespace has CONFLICTS = 'STRICT' now");
	if (t->flags & QUEUED_ANONYMOUS)
		return 0;
	if (!g->user.p || !slice_eq(g->user, t->user)) {
		g->user = t->user;
		g->privileges = r->privileges_of(r, t->user, &(struct slice){0});
		g->privileges_within = r->privileges_of(r, t->user, NULL);
	}
	m->denied = t->privileges & ~g->privileges;
	for (struct rd grants = rd_of(t->table_grants); rd_ok(&grants) && rd_left(&grants);) {
		struct slice table = rd_bytes(&grants);
		m->denied |= (uint32_t)rd_varint(&grants) & ~r->privileges_of(r, t->user, &table);
	}
	if (!(g->privileges_within & (PRIVILEGES_WRITING | PRIVILEGE_EXECUTE)))
		return resolve_refuse(m, "privilege", e, "user '%.*s' may no longer write",
				      (int)t->user.n, (const char *)t->user.p);
	return 0;
}

static int roll_back(struct namespace *ns, enum namespace_sql to, struct capture_mark mark,
		     struct err *e)
{
	capture_cut(&ns->capture, mark);
	if (sqlite3_get_autocommit(ns->connection.db))
		return damage_explain_rollback(ns, e);
	return namespace_run(ns, to, e);
}

static bool has_whole_entry(const struct merging *g)
{
	return !g->any && g->m.run->start.len == g->m.run->ns->capture.start;
}

static int list_conflict(struct merging *g, struct capture_mark mark, struct err *e)
{
	struct resolver *m = &g->m;
	struct namespace *ns = m->run->ns;
	struct err why = *e;
	int64_t id = 0;
	int code = roll_back(ns, SQL_MERGE_ROLLBACK_TO, mark, e);

	if (!code)
		code = conflicts_add(m, why.text, &id, e);
	if (!code)
		code = capture_check(&ns->capture, e);
	if (code)
		return code;
	/* A branch only predicts the conflict. */
	g->open.conflict = ns->store->offline_node ? 0 : id;

	if (!has_whole_entry(g))
		return (code = taint_record(m, id, e)) ? code : capture_check(&ns->capture, e);

	/* If the taints do not fit into the entry, they are dropped. Dependent transactions are
	 * then still detected, because they find unexpected rows. */
	mark = capture_mark(&ns->capture);
	if ((code = namespace_run(ns, SQL_PROBE, e)))
		return code;
	code = taint_record(m, id, e);
	if (!code)
		code = capture_check(&ns->capture, e);
	if (code == ERR_LIMIT)
		code = roll_back(ns, SQL_PROBE_ROLLBACK_TO, mark, e);
	return code ? code : namespace_run(ns, SQL_PROBE_RELEASE, e);
}

static int merge_one(struct merging *g, const struct queued *t, struct err *e)
{
	struct resolver *m = &g->m;
	struct namespace *ns = m->run->ns;
	uint64_t now_us = versions_time(ns->hlc_us, ns->store->wall_us);
	struct slice answer = slice_str("");
	enum earlier earlier = earlier_try(ns, t, &answer);

	/* A restore in place (of main, for example) keeps the sequence numbers of the requests that
	 * it has undone, so such a number does not prove that the write is there. */
	if (earlier == EXECUTED && t->base_us < m->restored_us)
		earlier = SUPERSEDED;
	m->t = t;
	m->time_us = t->time_us > g->ahead_us ? t->time_us - g->ahead_us : 0;
	m->time_us = m->time_us < now_us ? m->time_us : now_us;
	struct sender sender = {t->client, t->sequence, t->answer, 0};
	if (earlier == SUPERSEDED || earlier == CANCELLED || slice_eq(answer, t->answer))
		sender = (struct sender){.answer = slice_of(&no_answer, 1)};
	next_transaction(g, sender);
	if (ns->store->o.merge_format_2) /* feature level 4 */
		capture_user(&ns->capture, t->user);

	struct capture_mark mark = capture_mark(&ns->capture);
	int code = admit(g, earlier, e);
	if (!code)
		code = earlier == EXECUTED ? executed_settle(m, answer, e)
					   : resolve_transaction(m, e);
	if (g->at_once > 1)
		return code;
	if (code == ERR_LIMIT && has_whole_entry(g))
		code = resolve_refuse(m, earlier == EXECUTED ? "executed" : "too_large", e,
				      "its changes do not fit into a log entry");
	if (code != ERR_CONFLICT)
		return code;
	code = list_conflict(g, mark, e);
	g->listed += !code;
	/* Keep the cluster's response: an error would tell the client that its write was not
	 * executed. */
	if (earlier == EXECUTED)
		g->open = (struct sender){sender.client, sender.sequence, answer, 0};
	return code;
}

/* Merges the next transactions under one savepoint, which costs as much as a row. If one of them
 * conflicts or does not fit, all are undone, and from then on each gets its own.
 * Returns 1 if the queue has ended or the entry is full. */
static int merge_next(struct merging *g, struct rd *queue, struct err *e)
{
	struct run *run = g->m.run;
	struct namespace *ns = run->ns;
	struct capture_mark mark = capture_mark(&ns->capture);
	struct sender open = g->open;
	size_t merged = run->merged.len;
	struct rd rest = *queue;
	struct queued t;
	unsigned n = 0;

	int code = namespace_run(ns, SQL_MERGE, e);
	while (!code && n < g->at_once && queued_next(&rest, &t) &&
	       t.number == g->position + n + 1) {
		code = merge_one(g, &t, e);
		n++;
	}
	bool alone = g->at_once == 1;
	if ((code == ERR_CONFLICT && !alone) || (code == ERR_LIMIT && (g->any || !alone))) {
		buf_cut(&run->merged, merged);
		g->open = open;
		g->at_once = 1;
		code = roll_back(ns, SQL_MERGE_ROLLBACK_TO, mark, e);
		return code || (code = namespace_run(ns, SQL_MERGE_RELEASE, e)) ? code : alone;
	}
	if (code || (code = namespace_run(ns, SQL_MERGE_RELEASE, e)))
		return code;
	*queue = rest;
	g->position += n;
	g->any = true;
	return n < g->at_once;
}

static int merge_all(struct merging *g, struct rd queue, struct err *e)
{
	struct namespace *ns = g->m.run->ns;
	/* Conflicts are expensive until SQLite has committed a schema change. But a branch needs
	 * all of its queue. */
	uint64_t until_us = ns->store->offline_node ? UINT64_MAX
			    : g->m.run->defines	    ? 0
						    : clock_mono_us() + BUSY_US_MAX;
	size_t len_max = ns->capture.len_max;
	uint64_t first = g->position;
	int code;

	/* The position and the counters come last, and need some space. */
	ns->capture.len_max -= ns->store->o.entry_bytes_max / 8;
	do
		code = merge_next(g, &queue, e);
	while (!code && (!g->any || clock_mono_us() <= until_us));
	ns->capture.len_max = len_max;
	g->m.run->last_rowid = legacy_done_pack_merge((uint32_t)(g->position - first), g->listed);
	g->m.run->r->awaits = g->m.run->defines ? AWAITS_FLUSH : AWAITS_NOTHING;
	return code < 0 ? code : 0;
}

static int record_position(struct merging *g, struct err *e)
{
	struct resolver *m = &g->m;
	const struct sql_request *q = m->run->r->sql;
	struct namespace *ns = m->run->ns;
	struct value node = value_int(m->node), queue = value_int((int64_t)m->queue);

	next_transaction(g, (struct sender){.client = q->client, .sequence = q->sequence});
	const struct value taints[] = {node, queue, value_int(TAINTS_AT_ONCE)};
	int code = position_record(&g->start, m, g->position, e);
	if (!code && !buf_ok(&m->run->merged))
		code = err_set(e, ERR_NOMEM, "no memory for a merge");

	/* Cleaning up must not keep the position from being recorded. */
	struct capture_mark mark = capture_mark(&ns->capture);
	if (code || (code = namespace_run(ns, SQL_PROBE, e)))
		return code;
	code = merge_sql_run(ns, MERGE_TAINTS_EXPIRE, taints, NULL, e);
	if (!code)
		code = versions_expire(ns, m->versions, e);
	if (!code && ns->capture.failed == ERR_LIMIT)
		code = roll_back(ns, SQL_PROBE_ROLLBACK_TO, mark, e);
	return code ? code : namespace_run(ns, SQL_PROBE_RELEASE, e);
}

static int prepare_all(struct merging *g, struct rd queue, struct err *e)
{
	struct resolver *m = &g->m;
	const struct value own[] = {value_int(m->node), value_int((int64_t)m->queue)};
	struct queued t;
	int code = run_write_ready(m->run, e);

	if (!code)
		code = merge_tables_create(m->run, true, e);
	while (!code && queued_next(&queue, &t))
		code = resolver_prepare(m, t.changes, e);
	if (!code)
		code = merge_sql_run(m->run->ns, MERGE_TAINTS_ANY, own, NULL, e);
	m->tainted = code == 1;
	g->at_once = m->tainted ? 1 : TRANSACTIONS_AT_ONCE;
	return code < 0 ? code : resolver_begin(m, e);
}

static int merge_queue(struct run *run, const struct value *p, int64_t *ret_position, struct err *e)
{
	const struct sql_request *q = run->r->sql;
	uint64_t wall_us = run->ns->store->wall_us;
	struct merging g = {.open = {q->client, q->sequence, slice_of(&no_answer, 1), 0}};

	resolver_init(&g.m, run);
	buf_init(&run->merged, SIZE_MAX);
	buf_init(&g.answer, SIZE_MAX);
	g.m.node = (uint32_t)p[0].i;
	g.m.node_name = p[1].s;
	g.ahead_us = (uint64_t)p[4].i > wall_us ? (uint64_t)p[4].i - wall_us : 0;

	g.start = (struct position){
		.queue = (uint64_t)p[2].i, .ns = (uint64_t)p[3].i, .ahead_us = g.ahead_us};
	int code = position_find(&g.start, run->ns, p[5].s, e);
	struct rd queue = rd_of(g.start.unmerged);
	g.position = g.start.number;
	g.m.queue = g.start.writer;
	g.m.restored_us = g.start.restored_us;
	if (!code && rd_left(&queue) &&
	    !(code = adapt_queue(&g.m.targets, &queue, &g.m.adapted, e)) &&
	    !(code = prepare_all(&g, queue, e)) && !(code = merge_all(&g, queue, e)))
		code = record_position(&g, e);
	*ret_position = (int64_t)g.position;
	buf_done(&g.answer);
	return resolver_done(&g.m, code, e);
}

static int set_policy(struct run *run, const struct value *p, struct err *e)
{
	struct targets targets = {.ns = run->ns};

	if (!run->ns->store->merges)
		return err_set(e, ERR_REFUSED,
			       "conflict policies need a namespace with CONFLICTS = 'MERGE'; use "
			       "ALTER NAMESPACE first");
	int code = merge_tables_create(run, true, e);
	run->ns->capture.mode = CAPTURE_ROWS;
	if (!code)
		code = policy_set(&targets, p[0].s, p[1].s, p[2].s, e);
	targets_done(&targets);
	return code;
}

/* One letter for each parameter: integer, text, blob, or a user. */
static bool has_types(const struct value *p, uint32_t n, const char *types)
{
	for (uint32_t i = 0; i < n && types[i]; i++)
		if (p[i].type != (types[i] == 'i'   ? VALUE_INT
				  : types[i] == 'b' ? VALUE_BLOB
						    : VALUE_TEXT) &&
		    (types[i] != 'u' || p[i].type != VALUE_NULL))
			return false;
	return strlen(types) == n;
}

static int run_verb(struct run *run, const struct value *p, uint32_t n, int64_t *ret_changes,
		    struct err *e)
{
	int64_t verb = n > 0 && p[0].type == VALUE_INT ? p[0].i : 0;

	if (verb == MERGE_QUEUE && has_types(p, n, "iitiiib"))
		return merge_queue(run, p + 1, ret_changes, e);
	if (verb == MERGE_RETRY && (has_types(p, n, "iiu") || has_types(p, n, "iiub")))
		return conflict_retry(run, p[1].i, p[2], n > 3 ? p[3].s : slice_str(""),
				      ret_changes, e);

	int code = run_write_ready(run, e);
	if (code)
		return code;
	if (verb == MERGE_POLICY && has_types(p, n, "ittt"))
		return set_policy(run, p + 1, e);
	run->ns->capture.mode = CAPTURE_ROWS;
	if (verb == MERGE_DISCARD && has_types(p, n, "iiu"))
		return conflicts_remove(run->ns, p[1].i, p[2], ret_changes, e);
	return err_set(e, ERR_INVALID, "the merge request is malformed");
}

bool merge_needs_one_entry(const struct store_request *r)
{
	if (!r->privileges_of)
		return false;
	struct rd params = sql_first_statement(r->sql).params;
	int64_t verb = value_get(&params).i;
	return verb != MERGE_RETRY && verb != MERGE_DISCARD;
}

int merge_run(struct run *run, const struct sql_statement *q, struct err *e)
{
	struct value params[MERGE_PARAMS_MAX];
	struct rd r = q->params;
	uint32_t n = q->params_n <= MERGE_PARAMS_MAX ? q->params_n : 0;

	if (run->ns->schema.files)
		return err_because(e, ERR_REFUSED, REASON_FILE_SYSTEM, NULL,
				   "this namespace is a file system");
	for (uint32_t i = 0; i < n; i++)
		params[i] = value_get(&r);
	connection_limit(run->c, 0); /* it cannot be offloaded */
	run->merges = true;
	run->c->internal = true;
	int code = run_verb(run, params, n, &run->changes, e);
	run->c->internal = false;
	run->ns->capture.mode = CAPTURE_OFF;
	return code ? code : capture_check(&run->ns->capture, e);
}
