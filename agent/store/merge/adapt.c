#include "agent/store/merge/adapt.h"

#include "agent/store/functions/zones.h"
#include "agent/store/merge/merge.h"
#include "agent/store/namespace/state.h"
#include "agent/store/sqlite/own_sql.h"
#include "agent/store/sqlite/program.h"
#include "common/array.h"

enum { BEFORE, AFTER, SIDES };

struct cell {
	struct slice name;
	uint32_t format;
	struct value values[SIDES];
	sqlite3_value *owned[SIDES];
	bool is_key, is_assigned;
	bool is_default;		    /* of a new column, and not written by the client */
	const struct table_change *changed; /* the last schema change applied to this cell */
};

struct conversion {
	const uint8_t *query; /* in the log */
	sqlite3_stmt *stmt;
};

struct adapting {
	struct targets *all;
	struct conversion *conversions;
	size_t conversions_n;
	bool converts;
	/* The current change. */
	bool has[SIDES], has_marks;
	struct cell *cells;
	size_t cells_n;
	struct buf heading, previous;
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

	while (i < a->conversions_n && a->conversions[i].query != query.p)
		i++;
	if (i == a->conversions_n) {
		if (!ARRAY_GROW(a->conversions, i))
			return no_memory(e);
		a->conversions[i].query = query.p;
		if (compile(&a->all->ns->connection, query, &a->conversions[i].stmt, e))
			return e->code;
		a->conversions_n++;
	}
	*ret_stmt = a->conversions[i].stmt;
	return 0;
}

static struct value new_value(const struct adapting *a, struct slice column)
{
	for (const struct cell *x = a->cells; x < a->cells + a->cells_n; x++)
		if (x->format != FORMAT_DROPPED && slice_eq_nocase(x->name, column))
			return x->values[AFTER];
	return value_null();
}

static int evaluate(struct adapting *a, const struct column_change *c, struct value v,
		    sqlite3_value **ret_value, struct err *e)
{
	sqlite3_stmt *stmt = NULL;
	struct rd inputs = rd_of(c->inputs);
	int code = prepare(a, c->query, &stmt, e);

	if (code)
		return code;
	for (int i = 1; i <= sqlite3_bind_parameter_count(stmt); i++) {
		struct value input = c->inputs.n ? new_value(a, rd_bytes(&inputs)) : v;
		if (connection_bind(stmt, i, &input))
			return no_memory(e);
	}
	zones_begin(c->query, ZONES_WRITE);
	code = own_sql_step(&a->all->ns->connection, stmt, e);
	if (code >= 0)
		code = (*ret_value = sqlite3_value_dup(sqlite3_column_value(stmt, 0)))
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

/* Converts both values or neither. */
static int convert(struct adapting *a, struct cell *x, const struct column_change *c, struct err *e)
{
	sqlite3_value *results[SIDES] = {0};
	int code = a->converts ? 0 : ERR_LIMIT;

	for (int i = 0; i < SIDES && !code; i++)
		if (a->has[i])
			code = evaluate(a, c, x->values[i], &results[i], e);
	if (!code && a->has[BEFORE] &&
	    is_rounded(c, x->values[BEFORE], value_of_sqlite(results[BEFORE])))
		x->is_key = false;
	for (int i = 0; i < SIDES; i++) {
		sqlite3_value_free(code ? results[i] : x->owned[i]);
		if (!code && a->has[i])
			x->values[i] = value_of_sqlite(x->owned[i] = results[i]);
	}
	x->format = code ? c->from_format | FORMAT_UNCONVERTED : c->to_format;
	return code == ERR_SQL || code == ERR_LIMIT || code == ERR_UNSUPPORTED ? 0 : code;
}

static int change_cell(struct adapting *a, struct cell *x, const struct column_change *c,
		       struct err *e)
{
	int code = 0;

	if (x->format & FORMAT_UNCONVERTED || !column_formats_match(x->format, c->from_format))
		x->format |= FORMAT_UNCONVERTED;
	else if (c->query.n)
		code = convert(a, x, c, e);
	else if (c->to_format != FORMAT_UNKNOWN || slice_eq(c->from, c->to))
		/* Keeps the format after SQLite's RENAME COLUMN, which gives none. */
		x->format = c->to_format;
	if (c->to.n)
		x->name = c->to;
	else
		x->format = FORMAT_DROPPED;
	return code;
}

static int add_cell(struct adapting *a, struct cell x, struct err *e)
{
	if (!ARRAY_GROW(a->cells, a->cells_n))
		return no_memory(e);
	a->cells[a->cells_n++] = x;
	return 0;
}

static int change_row(struct adapting *a, const struct table_change *t, struct err *e)
{
	struct column_change c;
	int code = 0;

	for (struct rd r = t->columns; !code && column_change_next(&r, &c);) {
		if (!c.from.n && !a->has[BEFORE] && a->converts)
			code = add_cell(a, (struct cell){.name = c.from, .is_default = true}, e);
		for (size_t i = 0; i < a->cells_n && !code; i++) {
			struct cell *x = &a->cells[i];
			if (x->changed == t || x->format == FORMAT_DROPPED ||
			    !slice_eq_nocase(x->name, c.from))
				continue;
			x->changed = t;
			code = change_cell(a, x, &c, e);
		}
	}
	return code;
}

/* Without conversions all rows keep their columns, so that they still share their headings. */
static bool is_kept(const struct adapting *a, const struct cell *x)
{
	return x->format != FORMAT_DROPPED || !a->converts || (x->is_key && a->has[BEFORE]) ||
	       (a->has[AFTER] && !x->is_default &&
		!value_eq(&x->values[BEFORE], &x->values[AFTER]));
}

static void put_heading(struct adapting *a, struct slice table, struct buf *out)
{
	struct buf heading = a->previous;
	size_t n = 0;

	buf_clear(&heading);
	for (size_t i = 0; i < a->cells_n; i++)
		n += is_kept(a, &a->cells[i]);
	wire_bytes(&heading, table);
	wire_varint(&heading, n);
	for (size_t i = 0; i < a->cells_n; i++)
		if (is_kept(a, &a->cells[i]))
			wire_bytes(&heading, a->cells[i].name);
	wire_varint(&heading, a->all->log.last_us);
	for (size_t i = 0; i < a->cells_n; i++)
		if (is_kept(a, &a->cells[i]))
			wire_varint(&heading, a->cells[i].format);
	for (size_t i = 0; a->has_marks && i < a->cells_n; i++)
		if (is_kept(a, &a->cells[i]))
			wire_u8(&heading, (a->cells[i].is_key ? COLUMN_KEY : 0) |
						  (a->cells[i].is_assigned ? COLUMN_ASSIGNED : 0));

	bool repeats = out->len && slice_eq(buf_slice(&heading), buf_slice(&a->heading));
	wire_u8(out, !a->has[BEFORE] ? ROW_INSERT : a->has[AFTER] ? ROW_UPDATE : ROW_DELETE);
	wire_bytes(out, repeats ? slice_str("") : buf_slice(&heading));
	out->failed |= !buf_ok(&heading);
	a->previous = a->heading;
	a->heading = heading;
}

static int adapt_change(struct adapting *a, struct row_change change, uint64_t base_us,
			struct buf *out, struct err *e)
{
	struct schema_walk w =
		schema_log_after(&a->all->log, change.table,
				 change.schema_us > base_us ? change.schema_us : base_us);
	int code = 0;

	a->has[BEFORE] = change.operation != ROW_INSERT;
	a->has[AFTER] = change.operation != ROW_DELETE;
	a->has_marks = change.marks.n > 0;
	a->cells_n = 0;
	for (uint32_t i = 0; i < change.columns_n && !code; i++) {
		const struct cell x = {
			.name = rd_bytes(&change.names),
			.format = (uint32_t)rd_varint(&change.formats),
			.is_key = a->has_marks && change.marks.p[i] & COLUMN_KEY,
			.is_assigned = a->has_marks && change.marks.p[i] & COLUMN_ASSIGNED,
			.values = {a->has[BEFORE] ? value_get(&change.before) : value_null(),
				   a->has[AFTER] ? value_get(&change.after) : value_null()}};
		code = add_cell(a, x, e);
	}
	for (const struct table_change *t; !code && (t = schema_walk_next(&w));)
		code = change_row(a, t, e);

	put_heading(a, w.table, out);
	for (int side = 0; side < SIDES; side++)
		for (size_t i = 0; a->has[side] && i < a->cells_n; i++)
			if (is_kept(a, &a->cells[i]))
				value_put(out, &a->cells[i].values[side]);
	for (size_t i = 0; i < SIDES * a->cells_n; i++)
		sqlite3_value_free(a->cells[i / SIDES].owned[i % SIDES]);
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
	for (size_t i = 0; i < a->conversions_n; i++)
		sqlite3_finalize(a->conversions[i].stmt);
	free(a->conversions);
	free(a->cells);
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
