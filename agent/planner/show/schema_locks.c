/* INNODB_TRX, INNODB_LOCKS and INNODB_LOCK_WAITS.
 *
 * The planner first returns a query on the system tables to the session, as an AST_TABLE node, and
 * is called again with its result. One query fills all three, so that joins are consistent.
 */
#include "agent/planner/show/schema.h"

#include "agent/planner/routine/results.h"

#include <jansson.h>

#define ROWS(columns, from) "json((SELECT json_group_array(json_array(" columns ")) FROM " from "))"
#define AGO(ms) "datetime('now', (-" ms " / 1000.0) || ' seconds')"

#define WAITS                                                                       \
	"SELECT *, waiter || ':wait' AS wanted, blocker || ':' || waiter AS held, " \
	"iif(object IN ('table', 'namespace'), 'TABLE', 'RECORD') AS type, "        \
	"'`' || namespace || ifnull('`.`' || table_name, '') || '`' AS name "       \
	"FROM system.lock_waits WHERE blocker"
/* Connection ids of other nodes are withheld: KILL would end an unrelated connection here. */
#define THREAD_ID                                                                                  \
	"iif(node IN (SELECT name FROM system.cluster WHERE answered), ifnull(connection_id, 0), " \
	"0)"
#define STARTED AGO("age_ms")
#define TRX                                                                                     \
	ROWS("id, iif(state = 'waiting', 'LOCK WAIT', 'RUNNING'), " STARTED ", wanted, since, " \
	     "ifnull(rows_locked + rows_changed, 0), " THREAD_ID ", "                           \
	     "iif(state = 'idle', NULL, statement), NULL, 0, 0, 0, 0, ifnull(rows_locked, 0), " \
	     "ifnull(rows_changed, 0), 0, ifnull(isolation, ''), 1, 1, NULL, "                  \
	     "ifnull(read_only, 0), 0, node, user",                                             \
	     "system.transactions LEFT JOIN waiters ON waiter = id WHERE id")
#define WAITERS "SELECT waiter, wanted, " AGO("waiting_ms") " AS since FROM waits GROUP BY waiter"
#define LOCKS                                                                    \
	ROWS("id, trx, mode, type, name",                                        \
	     "(SELECT wanted AS id, waiter AS trx, mode, type, name FROM waits " \
	     "UNION SELECT held, blocker, blocker_mode, type, name FROM waits)")
#define LOCK_WAITS ROWS("waiter, wanted, blocker, held", "waits")

static const char query[] =
	"WITH waits AS (" WAITS "), waiters AS (" WAITERS ") SELECT json_object('INNODB_TRX', " TRX
	", 'INNODB_LOCKS', " LOCKS ", 'INNODB_LOCK_WAITS', " LOCK_WAITS ", 'missing', "
	"(SELECT group_concat(node, ', ') FROM system.transactions WHERE error NOTNULL))";

static void put_rows(struct schema_rows *r, struct slice result)
{
	json_t *all = json_loadb((const char *)result.p, result.n, JSON_ALLOW_NUL, NULL);
	const json_t *rows = json_object_get(all, r->source->name);
	const char *missing = json_string_value(json_object_get(all, "missing"));

	if (!rows)
		emit_fail(r->m, 1037, "HY001", "Out of memory for the rows of %s", r->source->name);
	if (missing)
		emit_warning(r->m, 1105, "%s is incomplete: no report from %s", r->source->name,
			     missing);
	for (size_t i = 0; i < json_array_size(rows); i++) {
		const json_t *row = json_array_get(rows, i);
		schema_row(r);
		for (size_t k = 0; k < json_array_size(row); k++) {
			const json_t *v = json_array_get(row, k);
			if (json_is_integer(v))
				schema_number(r, (uint64_t)json_integer_value(v));
			else
				schema_word(r, json_string_value(v));
		}
	}
	json_decref(all);
}

static void put_queried(struct schema_rows *r, const struct ast *request)
{
	const struct plan_session *s = r->m->c->session;

	if (!schema_may_query(r))
		return;
	for (uint32_t i = 0; i < s->results->n; i++) {
		if (s->results->all[i].at == request->at) {
			put_rows(r, s->results->all[i].value.s);
			return;
		}
	}
	if (!r->m->wanted)
		r->m->wanted = request;
}

void schema_processes(struct schema_rows *r)
{
	static const struct ast request = {.kind = AST_TABLE, .at = RESULTS_PROCESSES};

	put_queried(r, &request);
}

void schema_locks(struct schema_rows *r)
{
	static const struct ast request = {.kind = AST_TABLE,
					   .at = RESULTS_LOCKS,
					   .text = {(const uint8_t *)query, sizeof query - 1}};

	put_queried(r, &request);
}
