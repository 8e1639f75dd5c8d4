#include "tests/sim/agent_model.h"

#include "common/proto/record.h"

#include <assert.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#define DELETED (-1) /* among a transaction's own rows */

struct version {
	uint64_t index;
	struct model_rows rows;
};

struct model {
	struct world *w;
	struct version *versions; /* the first has no rows */
	size_t n;
};

static void require(const struct model *m, const struct model_transaction *t, bool holds,
		    const char *otherwise)
{
	if (!holds)
		world_fail(m->w, "isolated %" PRIu64 ".%" PRIu64 " at level %d: %s", t->client,
			   t->number, t->level, otherwise);
}

static size_t version_at(const struct model *m, uint64_t index)
{
	size_t v = m->n - 1;

	while (m->versions[v].index > index)
		v--;
	return v;
}

/* The rows that the first n statements have written. */
static struct model_rows own_rows(const struct model_transaction *t, unsigned n)
{
	struct model_rows own = {0};

	for (const struct model_op *op = t->ops; op < t->ops + n; op++)
		for (unsigned k = 0; k < MODEL_KEYS; k++)
			if (op->kind == OP_UNDO)
				own.v[k] = 0;
			else if (op->kind >= OP_UPDATE && op->result.v[k])
				own.v[k] = op->kind == OP_DELETE ? DELETED : op->result.v[k];
	return own;
}

static struct model_rows lay_over(struct model_rows rows, struct model_rows own)
{
	for (unsigned k = 0; k < MODEL_KEYS; k++)
		if (own.v[k])
			rows.v[k] = own.v[k] == DELETED ? 0 : own.v[k];
	return rows;
}

static bool same(struct model_rows a, struct model_rows b)
{
	return memcmp(&a, &b, sizeof a) == 0;
}

static bool is_empty(struct model_rows rows)
{
	return same(rows, (struct model_rows){0});
}

/* The result of statement i on version v. */
static struct model_rows execute(const struct model *m, const struct model_transaction *t,
				 unsigned i, size_t v)
{
	const struct model_op *op = &t->ops[i];
	struct model_rows rows = lay_over(m->versions[v].rows, own_rows(t, i));
	struct model_rows found = {0}, inserted = {0};

	for (unsigned k = op->first; k <= op->last && op->kind != OP_UNDO; k++)
		if (rows.v[k])
			found.v[k] = rows.v[k] + (op->kind == OP_UPDATE ? op->value : 0);
	inserted.v[op->first] = is_empty(found) ? op->value : 0;
	return op->kind >= OP_INSERT ? inserted : found;
}

static bool reads_snapshot(const struct model_transaction *t, unsigned i)
{
	return t->ops[i].kind == OP_READ && t->level >= ISOLATION_REPEATABLE_READ;
}

static void check_results(const struct model *m, const struct model_transaction *t)
{
	size_t snapshot = version_at(m, t->snapshot);

	require(m, t, snapshot >= version_at(m, t->snapshot_window.from), "its snapshot is stale");
	require(m, t, t->snapshot <= t->snapshot_window.to, "its snapshot is not committed");
	for (unsigned i = 0; i < t->ops_n; i++) {
		const struct model_op *op = &t->ops[i];
		if (reads_snapshot(t, i)) {
			require(m, t, same(op->result, execute(m, t, i, snapshot)),
				"a plain read differs from its snapshot with its own rows");
			continue;
		}
		size_t v = version_at(m, op->window.from), last = version_at(m, op->window.to);
		while (v <= last && !same(op->result, execute(m, t, i, v)))
			v++;
		require(m, t, v <= last, "a result matches no committed state of its time");
	}
}

/* Returns why the transaction must not commit on version v, or NULL. */
static const char *anomaly(const struct model *m, const struct model_transaction *t, size_t v)
{
	bool stale[MODEL_KEYS] = {0}; /* the client last saw an outdated value */

	for (unsigned i = 0; i < t->ops_n; i++) {
		const struct model_op *op = &t->ops[i];
		struct model_rows now = execute(m, t, i, v);
		bool locking = op->kind == OP_FOR_SHARE || op->kind == OP_FOR_UPDATE;
		bool conditional = op->kind == OP_INSERT_IF_EMPTY;
		for (unsigned k = op->first; k <= op->last && !conditional; k++) {
			if (!op->result.v[k])
				continue;
			bool changed = now.v[k] != op->result.v[k];
			if (changed && op->kind != OP_READ)
				return "a row has changed while it was locked";
			if (stale[k] && (op->kind == OP_UPDATE || op->kind == OP_DELETE) &&
			    !own_rows(t, i).v[k])
				return "it has overwritten a change that it did not see";
			stale[k] = changed && reads_snapshot(t, i);
		}
		if (same(now, op->result))
			continue;
		if ((locking || conditional) && t->level >= ISOLATION_REPEATABLE_READ)
			return "there is a phantom in a range that it had locked";
		if (t->level == ISOLATION_SERIALIZABLE)
			return "it is not serializable";
	}
	return NULL;
}

/* One that has written nothing is not in the log, and may take any earlier place. */
static void check_read_only(const struct model *m, const struct model_transaction *t)
{
	size_t v = 0, last = version_at(m, t->ended);

	require(m, t, is_empty(own_rows(t, t->ops_n)),
		"it was acknowledged, but is not in the log");
	while (v <= last && anomaly(m, t, v))
		v++;
	require(m, t, v <= last, "it has only read, but no committed state explains its results");
}

static void commit(struct model *m, struct model_transaction *t, uint64_t index)
{
	size_t v = m->n - 1;

	require(m, t, !t->version, "it is in the log twice");
	require(m, t, !t->status || t->status == ERR_UNKNOWN_OUTCOME,
		"it was refused, but is in the log");
	if (t->autocommit)
		t->ops[0].result = execute(m, t, 0, v);
	const char *why = anomaly(m, t, v);
	require(m, t, !why, why);
	t->version = m->n++;
	m->versions = realloc(m->versions, m->n * sizeof *m->versions);
	assert(m->versions);
	m->versions[t->version] =
		(struct version){index, lay_over(m->versions[v].rows, own_rows(t, t->ops_n))};
	world_trace(m->w, "isolated %" PRIu64 ".%" PRIu64 ": is in entry %" PRIu64, t->client,
		    t->number, index);
}

static void replay(struct model *m, uint32_t group, struct model_transaction *list)
{
	const struct committed *entry;
	struct record_iter it;
	struct record r;

	for (uint64_t index = 1; (entry = check_truth(m->w, group, index)); index++) {
		if (entry->kind != RAFT_ENTRY_DATA ||
		    !record_iter_init(&it, blob_slice(entry->data)))
			continue;
		while (record_next(&it, &r) == 1)
			for (struct model_transaction *t = list; t && r.kind == RECORD_BEGIN;
			     t = t->next)
				if (t->client == r.client && t->sequence == r.sequence)
					commit(m, t, index);
	}
}

void model_judge(struct world *w, uint32_t group, struct model_transaction *list)
{
	struct model m = {w, calloc(1, sizeof *m.versions), 1};

	assert(m.versions);
	replay(&m, group, list);
	for (const struct model_transaction *t = list; t; t = t->next) {
		if (t->autocommit)
			continue;
		check_results(&m, t);
		if (!t->status && !t->version)
			check_read_only(&m, t);
	}
	free(m.versions);
}
