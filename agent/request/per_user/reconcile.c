#include "agent/request/per_user/reconcile.h"

#include "agent/request/base/service.h"
#include "agent/request/per_user/lookup.h"
#include "common/clock.h"
#include "common/log.h"
#include "common/proto/user_shard.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* The definitions, each followed by its indexes. Then the users' tables, and the mark of a restore
 * (console/data/backup/restore.h), both without SQL. */
#define SCHEMA_SQL                                                                                \
	"SELECT tbl_name, iif(tbl_name GLOB '*@', sql, NULL) FROM sqlite_schema WHERE (type = "   \
	"'table' AND instr(name, '@')) OR (type = 'index' AND sql NOT NULL AND tbl_name GLOB "    \
	"'*@') OR name = 'unfinished_drover_restore' ORDER BY tbl_name NOT GLOB '*@', tbl_name, " \
	"type DESC, name"

struct reconcile_run {
	struct user_lookup of_shard, of_parent;
	char parent[SQL_NAMESPACE_MAX], shard[SQL_NAMESPACE_MAX];
	unsigned number, last;
	struct sql_result has; /* the shard's schema, */
	uint64_t has_index;    /* as of this entry */
	struct reconciled result;
	void (*done)(void *ctx, const struct reconciled *result);
	void *ctx;
};

static void finish(struct reconcile_run *r)
{
	if (r->result.err.code)
		err_wrap(&r->result.err, "cannot update user shard %s", r->shard);
	r->done(r->ctx, &r->result);
	lookup_done(&r->of_shard);
	lookup_done(&r->of_parent);
	free(r);
}

/* The encoded rows of SCHEMA_SQL for one definition; empty if there is none. */
static struct slice rows_of(const struct sql_result *schema, struct slice definition)
{
	struct rd values = schema->values;
	const uint8_t *from = NULL, *to = NULL;

	for (uint64_t i = 0; i < schema->rows_n; i++) {
		const uint8_t *row = values.p;
		struct slice table = value_get(&values).s;
		if (value_get(&values).type == VALUE_NULL)
			break;
		if (slice_eq_nocase(table, definition)) {
			from = from ? from : row;
			to = values.p;
		}
	}
	return from ? slice_of(from, (size_t)(to - from)) : slice_str("");
}

/* Writes the statements that turn the shard's schema into what the parent's requires. false: the
 * shard is being restored. */
static bool put_difference(const struct sql_result *has, const struct sql_result *wanted,
			   struct buf *sql)
{
	struct rd values = has->values;

	for (uint64_t i = 0; i < has->rows_n; i++) {
		struct slice table = value_get(&values).s, owner = user_shard_owner(table);
		struct slice definition = slice_of(table.p, table.n - owner.n);
		struct slice rows = rows_of(wanted, definition);
		value_get(&values);
		if (!memchr(table.p, '@', table.n))
			return false;
		if (owner.n ? rows.n > 0 : slice_eq(rows, rows_of(has, definition)))
			continue;
		buf_put_text(sql, "DROP TABLE IF EXISTS ");
		buf_put_quoted(sql, '"', table);
		buf_put_text(sql, ";");
	}
	values = wanted->values;
	for (uint64_t i = 0; i < wanted->rows_n; i++) {
		struct slice table = value_get(&values).s;
		struct value text = value_get(&values);
		if (text.type == VALUE_NULL ||
		    slice_eq(rows_of(wanted, table), rows_of(has, table)))
			continue;
		buf_append(sql, text.s.p, text.s.n);
		buf_put_text(sql, ";");
	}
	return true;
}

static void read_shard(struct reconcile_run *r);

static void next_shard(struct reconcile_run *r)
{
	if (r->number++ == r->last)
		finish(r);
	else
		read_shard(r);
}

static void written(void *ctx, int status, struct slice body)
{
	struct reconcile_run *r = ctx;
	struct sql_result none;
	struct err e;
	uint64_t index;
	int rc = lookup_take(&r->of_shard, status, body, &none, &index, &e);

	if (rc == 0) {
		next_shard(r);
	} else if (rc == ERR_OUTDATED || rc == ERR_UNKNOWN_OUTCOME) {
		read_shard(r); /* until the deadline */
	} else {
		r->result.err = e;
		finish(r);
	}
}

static void parent_read(void *ctx, int status, struct slice body)
{
	struct reconcile_run *r = ctx;
	struct sql_result wanted;
	struct buf sql;
	uint64_t index;

	if (lookup_take(&r->of_parent, status, body, &wanted, &index, &r->result.err)) {
		finish(r);
		return;
	}
	if (index < r->result.parent_index)
		r->result.parent_index = index;
	buf_init(&sql, SQL_REQUEST_BYTES_MAX);
	bool skips = !put_difference(&r->has, &wanted, &sql);
	r->result.skipped |= skips;
	if (!buf_ok(&sql))
		written(r, ERR_LIMIT, slice_str("it has too many tables to drop at once"));
	else if (skips || sql.len == 0)
		next_shard(r);
	else
		lookup_send(&r->of_shard,
			    &(struct sql_request){.namespace = slice_str(r->shard),
						  .mode = SQL_WRITE,
						  .flags = SQL_BRIEF | SQL_SCHEMA,
						  .schema = r->has_index},
			    buf_slice(&sql), written, r);
	buf_done(&sql);
}

static void read_schema(struct reconcile_run *r, struct user_lookup *l, const char *namespace,
			rpc_done *done)
{
	lookup_send(l,
		    &(struct sql_request){.namespace = slice_str(namespace),
					  .mode = SQL_READ,
					  .level = SQL_LINEARIZABLE},
		    slice_str(SCHEMA_SQL), done, r);
}

static void shard_read(void *ctx, int status, struct slice body)
{
	struct reconcile_run *r = ctx;

	if (lookup_take(&r->of_shard, status, body, &r->has, &r->has_index, &r->result.err))
		finish(r);
	else
		read_schema(r, &r->of_parent, r->parent, parent_read);
}

static void read_shard(struct reconcile_run *r)
{
	user_shard_name(r->parent, r->number, r->shard);
	read_schema(r, &r->of_shard, r->shard, shard_read);
}

void reconcile_shards(struct service *svc, const char *parent, unsigned first, unsigned last,
		      uint64_t deadline_ms,
		      void (*done)(void *ctx, const struct reconciled *result), void *ctx)
{
	struct reconcile_run *r = malloc(sizeof *r);

	if (!r) {
		struct reconciled failed = {0};
		err_set(&failed.err, ERR_NOMEM, "no memory to update the user shards");
		done(ctx, &failed);
		return;
	}
	*r = (struct reconcile_run){.number = first,
				    .last = last,
				    .result = {.parent_index = UINT64_MAX},
				    .done = done,
				    .ctx = ctx};
	snprintf(r->parent, sizeof r->parent, "%.*s", (int)strcspn(parent, "~"), parent);
	lookup_init(&r->of_shard, svc, deadline_ms);
	lookup_init(&r->of_parent, svc, deadline_ms);
	read_shard(r);
}

/* --- in the background --- */

static void swept(void *ctx, const struct reconciled *result)
{
	static struct log_limit limit;
	struct reconcile_sweep *s = ctx;
	uint64_t left_out;

	if (result->err.code && log_allowed(&limit, &left_out))
		log_info("store", "%s; will try again", result->err.text);
	s->failed |= result->err.code || result->skipped;
	atomic_store(&s->running, false);
}

static void begin_pass(struct reconcile_sweep *s, struct service *svc)
{
	for (uint32_t g = 0; g < svc->groups_n; g++) {
		struct core_view v;
		service_view(svc, g, &v);
		if (!s->failed)
			s->complete[g] = s->begun[g];
		s->begun[g] = v.role == RAFT_LEADER && v.ready ? local_applied(svc, g) : 0;
	}
	s->failed = false;
	s->namespace = 0;
}

static bool is_due(const struct reconcile_sweep *s, struct service *svc,
		   const struct namespace_list_row *row)
{
	uint64_t complete = s->complete[row->group];

	return row->id > s->namespace && namespace_list_is_sharded(row) && s->begun[row->group] &&
	       (!complete || local_defined(svc, slice_str(row->name)) > complete);
}

void reconcile_sweep_step(struct reconcile_sweep *s, struct service *svc)
{
	struct namespace_list_row *rows;
	size_t n, i = 0;

	if (svc->replica || atomic_load(&s->running) ||
	    namespace_list_list(svc->namespace_list, &rows, &n) < 0)
		return;
	while (i < n && !is_due(s, svc, &rows[i]))
		i++;
	if (i == n) {
		begin_pass(s, svc);
	} else {
		s->namespace = rows[i].id;
		atomic_store(&s->running, true);
		reconcile_shards(svc, rows[i].name, 1, rows[i].options.of[OPTION_USER_SHARDS],
				 clock_mono_ms() + svc->conf->request_ms, swept, s);
	}
	free(rows);
}
