#include "agent/store/merge/adapt.h"

#include "agent/store/functions/zones.h"
#include "agent/store/merge/merge.h"
#include "agent/store/namespace/state.h"
#include "agent/store/sqlite/own_sql.h"
#include "agent/store/sqlite/program.h"
#include "common/array.h"
#include "common/mysql/row_conversion.h"

enum { BEFORE, AFTER, SIDES };

/* What the merge knows about a slot of the conversion. */
struct queued_column {
	bool is_key, is_assigned;
	uint32_t failed_format; /* with FORMAT_UNCONVERTED, if a step has failed; or 0 */
};

struct compiled_query {
	const uint8_t *query; /* in the log */
	sqlite3_stmt *stmt;
};

struct adapting {
	struct targets *all;
	struct compiled_query *queries;
	size_t queries_n;
	bool converts;
	struct buf heading, previous;
	/* The current change. */
	bool has[SIDES], has_marks;
	struct row_conversion plan;
	uint32_t queued_n; /* slots that the client has written; the others were added */
	struct queued_column *columns;
	struct conversion_cell *cells; /* a row for each side */
	sqlite3_value **results;       /* that the cells point into */
	size_t results_n;
};

static int no_memory(struct err *e)
{
	return err_set(e, ERR_NOMEM, "no memory to convert a queued write");
}

static int refuse_tables(void *ctx, const struct instruction *in, struct err *e)
{
	(void)ctx;
	return strcmp(in->opcode, "Transaction") == 0 || strcmp(in->opcode, "VOpen") == 0
		       ? err_set(e, ERR_SQL, "a logged conversion uses a table")
		       : 0;
}

/* The log may come from a backup file, and its queries run with the node's rights. */
static int compile(struct connection *c, struct slice query, sqlite3_stmt **ret_stmt, struct err *e)
{
	if (!slice_begins(query, "SELECT "))
		return err_set(e, ERR_SQL, "a logged conversion is not a query");
	int code = own_sql_prepare(c, ret_stmt, e, "%.*s", (int)query.n, query.p);
	if (!code && (code = program_each(c, sqlite3_sql(*ret_stmt), refuse_tables, NULL, e)))
		sqlite3_finalize(*ret_stmt);
	return code;
}

static int prepare(struct adapting *a, struct slice query, sqlite3_stmt **ret_stmt, struct err *e)
{
	size_t i = 0;

	while (i < a->queries_n && a->queries[i].query != query.p)
		i++;
	if (i == a->queries_n) {
		if (!ARRAY_GROW(a->queries, i))
			return no_memory(e);
		a->queries[i].query = query.p;
		if (compile(&a->all->ns->connection, query, &a->queries[i].stmt, e))
			return e->code;
		a->queries_n++;
	}
	*ret_stmt = a->queries[i].stmt;
	return 0;
}

/* Appends the query's value to a->results. */
static int run_query(struct adapting *a, const struct conversion_step *step,
		     const struct value *params, struct err *e)
{
	sqlite3_stmt *stmt = NULL;
	int code = prepare(a, step->change.query, &stmt, e);

	if (code)
		return code;
	if (!ARRAY_GROW(a->results, a->results_n))
		return no_memory(e);
	for (int i = 0; i < sqlite3_bind_parameter_count(stmt) && i < (int)step->inputs_n; i++)
		if (connection_bind(stmt, i + 1, &params[i]))
			return no_memory(e);
	zones_begin(step->change.query, ZONES_WRITE);
	code = own_sql_step(&a->all->ns->connection, stmt, e);
	if (code >= 0)
		code = (a->results[a->results_n++] =
				sqlite3_value_dup(sqlite3_column_value(stmt, 0)))
			       ? 0
			       : no_memory(e);
	sqlite3_reset(stmt);
	zones_end();
	return code;
}

/* Whether the conversion has lost precision, so that two rows may now have the same key. */
static bool is_rounded(const struct column_change *c, struct value from, struct value to)
{
	if (from.type == VALUE_REAL)
		return to.type == VALUE_INT ? (double)to.i != from.r
					    : to.type == VALUE_REAL && to.r != from.r;
	/* A time or a wide decimal loses nothing as a string. */
	if (c->from_format >= FORMAT_MYSQL && c->to_format < FORMAT_MYSQL)
		return false;
	return from.type == VALUE_TEXT && to.type == VALUE_TEXT && to.s.n < from.s.n;
}

/* Converts both values of a change or neither. */
static int evaluate(void *ctx, const struct conversion_step *step, const struct value *params,
		    struct conversion_cell *const *cells, size_t n, struct err *e)
{
	struct adapting *a = ctx;
	struct queued_column *column = &a->columns[step->slot];
	size_t first = a->results_n;
	int code = a->converts ? 0 : ERR_LIMIT;

	for (size_t i = 0; i < n && !code; i++)
		code = run_query(a, step, params + i * step->inputs_n, e);
	if (code)
		column->failed_format = step->change.from_format | FORMAT_UNCONVERTED;
	else if (a->has[BEFORE] &&
		 is_rounded(&step->change, cells[0]->value, value_of_sqlite(a->results[first])))
		column->is_key = false;
	for (size_t i = 0; i < n; i++)
		if (!(cells[i]->unfit = code != 0))
			cells[i]->value = value_of_sqlite(a->results[first + i]);
	return code == ERR_SQL || code == ERR_LIMIT || code == ERR_UNSUPPORTED ? 0 : code;
}

static struct conversion_cell *cell_at(const struct adapting *a, int side, uint32_t slot)
{
	return &a->cells[side * a->plan.slots_n + slot];
}

static uint32_t format_of(const struct adapting *a, uint32_t i)
{
	uint32_t format = a->plan.slots[i].format, failed = a->columns[i].failed_format;

	if (i >= a->queued_n && !cell_at(a, AFTER, i)->known && cell_at(a, AFTER, i)->unfit)
		failed = FORMAT_UNCONVERTED;
	return failed && format != FORMAT_DROPPED ? failed : format;
}

/* Without conversions all rows keep their columns, so that they still share their headings. */
static bool is_kept(const struct adapting *a, uint32_t i)
{
	const struct conversion_slot *slot = &a->plan.slots[i];

	if (i >= a->queued_n)
		return a->converts && !a->has[BEFORE] && slot->format != FORMAT_DROPPED;
	/* Nothing computes a discarded value for an update once its column is an ordinary one. */
	bool is_computed = slot->discarded && !(slot->heir && a->has[BEFORE]);
	return slot->format != FORMAT_DROPPED || !a->converts ||
	       (a->columns[i].is_key && a->has[BEFORE]) ||
	       (a->has[AFTER] && !is_computed &&
		!value_eq(&cell_at(a, BEFORE, i)->value, &cell_at(a, AFTER, i)->value));
}

static void put_heading(struct adapting *a, struct slice table, struct buf *out)
{
	struct buf heading = a->previous;
	size_t n = 0;

	buf_clear(&heading);
	for (uint32_t i = 0; i < a->plan.slots_n; i++)
		n += is_kept(a, i);
	wire_bytes(&heading, table);
	wire_varint(&heading, n);
	for (uint32_t i = 0; i < a->plan.slots_n; i++)
		if (is_kept(a, i))
			wire_bytes(&heading, a->plan.slots[i].name);
	wire_varint(&heading, a->all->log.last_us);
	for (uint32_t i = 0; i < a->plan.slots_n; i++)
		if (is_kept(a, i))
			wire_varint(&heading, format_of(a, i));
	for (uint32_t i = 0; a->has_marks && i < a->plan.slots_n; i++)
		if (is_kept(a, i))
			wire_u8(&heading,
				(a->columns[i].is_key ? COLUMN_KEY : 0) |
					(a->columns[i].is_assigned ? COLUMN_ASSIGNED : 0));

	bool repeats = out->len && slice_eq(buf_slice(&heading), buf_slice(&a->heading));
	wire_u8(out, !a->has[BEFORE] ? ROW_INSERT : a->has[AFTER] ? ROW_UPDATE : ROW_DELETE);
	wire_bytes(out, repeats ? slice_str("") : buf_slice(&heading));
	out->failed |= !buf_ok(&heading);
	a->previous = a->heading;
	a->heading = heading;
}

/* Plans the change's conversion, and fills the cells. */
static int load(struct adapting *a, struct row_change change, struct schema_walk *w, struct err *e)
{
	struct rd sides[SIDES] = {change.before, change.after};
	int code = 0;

	a->has[BEFORE] = change.operation != ROW_INSERT;
	a->has[AFTER] = change.operation != ROW_DELETE;
	a->has_marks = change.marks.n > 0;
	a->queued_n = change.columns_n;
	for (uint32_t i = 0; i < change.columns_n && !code; i++)
		code = row_conversion_add(&a->plan, rd_bytes(&change.names),
					  (uint32_t)rd_varint(&change.formats), e);
	for (const struct table_change *t; !code && (t = schema_walk_next(w));)
		code = row_conversion_follow(&a->plan, t, e);
	a->columns = calloc(a->plan.slots_n + 1, sizeof *a->columns);
	a->cells = calloc(a->plan.slots_n + 1, SIDES * sizeof *a->cells);
	if (code || !a->columns || !a->cells)
		return no_memory(e);
	for (uint32_t i = 0; i < change.columns_n; i++) {
		a->columns[i].is_key = a->has_marks && change.marks.p[i] & COLUMN_KEY;
		a->columns[i].is_assigned = a->has_marks && change.marks.p[i] & COLUMN_ASSIGNED;
		for (int side = 0; side < SIDES; side++)
			if ((cell_at(a, side, i)->known = a->has[side]))
				cell_at(a, side, i)->value = value_get(&sides[side]);
	}
	return 0;
}

static int adapt_change(struct adapting *a, struct row_change change, uint64_t base_us,
			struct buf *out, struct err *e)
{
	struct schema_walk w =
		schema_log_after(&a->all->log, change.table,
				 change.schema_us > base_us ? change.schema_us : base_us);
	bool inserts = change.operation == ROW_INSERT;
	int code = load(a, change, &w, e);

	/* Only an inserted row gets the values of added columns. */
	if (!code)
		code = row_conversion_run(&a->plan, cell_at(a, inserts ? AFTER : BEFORE, 0),
					  inserts ? 1 : SIDES, inserts, evaluate, a, e);
	if (!code)
		put_heading(a, w.table, out);
	for (int side = 0; !code && side < SIDES; side++)
		for (uint32_t i = 0; a->has[side] && i < a->plan.slots_n; i++)
			if (is_kept(a, i))
				value_put(out, &cell_at(a, side, i)->value);
	while (a->results_n)
		sqlite3_value_free(a->results[--a->results_n]);
	free(a->columns);
	free(a->cells);
	a->columns = NULL;
	a->cells = NULL;
	row_conversion_done(&a->plan);
	return code;
}

static int adapt_all(struct adapting *a, const struct queued *t, bool converts, struct buf *out,
		     struct err *e)
{
	struct row_change change = {0};
	struct rd r = rd_of(t->changes);

	a->converts = converts;
	buf_clear(out);
	while (row_change_next(&r, &change)) {
		if (adapt_change(a, change, t->base_us, out, e))
			return e->code;
		if (converts && out->len > merge_bytes_max(a->all->ns->store->o.entry_bytes_max))
			return adapt_all(a, t, false, out, e);
	}
	if (!rd_ok(&r))
		return err_set(e, ERR_INVALID, "a queued write is malformed");
	return buf_ok(out) ? 0 : no_memory(e);
}

/* All changes of a transaction have the same schema. */
static int adapt(struct adapting *a, struct queued *t, struct buf *memory, struct err *e)
{
	struct row_change first = {0};
	struct rd r = rd_of(t->changes);

	if (!row_change_next(&r, &first) || first.schema_us == a->all->log.last_us)
		return 0;
	int code = adapt_all(a, t, true, memory, e);
	t->changes = buf_slice(memory);
	return code;
}

static int adapting_init(struct adapting *a, struct targets *all, struct err *e)
{
	*a = (struct adapting){.all = all};
	buf_init(&a->heading, SIZE_MAX);
	buf_init(&a->previous, SIZE_MAX);
	return schema_log_load(&all->log, all->ns, e);
}

static void adapting_done(struct adapting *a)
{
	for (size_t i = 0; i < a->queries_n; i++)
		sqlite3_finalize(a->queries[i].stmt);
	free(a->queries);
	free(a->results);
	buf_done(&a->heading);
	buf_done(&a->previous);
}

int adapt_changes(struct targets *all, struct slice *changes, struct buf *memory, struct err *e)
{
	struct queued t = {.changes = *changes};
	struct adapting a;
	int code = adapting_init(&a, all, e);

	if (!code && !(code = adapt(&a, &t, memory, e)))
		*changes = t.changes;
	adapting_done(&a);
	return code;
}

int adapt_queue(struct targets *all, struct rd *queue, struct buf *memory, struct err *e)
{
	const struct store *store = all->ns->store;
	/* A branch must adapt its whole queue. The leader may stop early, because the replica sends
	 * the rest again. */
	size_t bytes_max = store->offline_node ? SIZE_MAX : store->o.entry_bytes_max;
	struct adapting a;
	struct buf changes;
	struct queued t;
	int code = adapting_init(&a, all, e);

	if (code || all->log.n == 0)
		return code;
	buf_init(&changes, SIZE_MAX);
	while (memory->len < bytes_max && queued_next(queue, &t) &&
	       !(code = adapt(&a, &t, &changes, e)))
		queued_put(memory, &t);
	*queue = rd_of(buf_slice(memory));
	buf_done(&changes);
	adapting_done(&a);
	return code || buf_ok(memory) ? code : no_memory(e);
}
