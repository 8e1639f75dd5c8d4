#include "agent/store/transaction/regenerate.h"

#include "agent/store/run/attempt.h"
#include "agent/store/run/numbering.h"
#include "agent/store/sqlite/own_sql.h"
#include "agent/store/sqlite/program.h"
#include "agent/store/transaction/generated.h"
#include "agent/store/transaction/reserve.h"
#include "common/array.h"

#include <string.h>

#define TRIGGER_COMMENT "-- TRIGGER "
#define CURSORS_MAX 256

struct regenerate {
	struct regenerate_table {
		uint64_t table;
		int64_t counter; /* the value to restore after the step */
		bool hides;
	} * tables;
	size_t n;
	bool hides; /* some table has hidden rows */
};

static int refuse(struct err *e)
{
	return err_set(e, ERR_REFUSED, "the step cannot generate its earlier numbers");
}

static int hide_rows(struct run *run, const struct schema_table *t, int64_t start, bool *ret_hides,
		     struct err *e)
{
	struct record_table def;
	int64_t n = 0;

	if (!record_table_decode(buf_slice(&t->definition), &def))
		return refuse(e);
	char *rows = sqlite3_mprintf("FROM main.\"%w\" WHERE \"%.*w\">%lld", t->name,
				     (int)def.rowid_name.n, def.rowid_name.p, (long long)start);
	int code = rows ? own_sql_int(run->c, &n, e, "SELECT count(*) FROM (SELECT 1 %s LIMIT %d)",
				      rows, REGENERATE_HIDDEN_MAX + 1)
			: refuse(e);
	/* Suspended keys are checked by queries, and not when records are applied. */
	if (!code && n && (n > REGENERATE_HIDDEN_MAX || run->ns->capture.large || t->duplicates))
		code = refuse(e);
	if (!code && n) {
		namespace_suppress(run->ns, true);
		code = own_sql_run(run->c, e, "DELETE %s", rows);
		namespace_suppress(run->ns, false);
	}
	sqlite3_free(rows);
	*ret_hides = n > 0;
	return code;
}

static int set_back(struct run *run, const struct generated_span *span, struct err *e)
{
	struct regenerate *g = run->regenerate;
	const char *name = generated_table(&run->ns->schema, span->table);
	struct regenerate_table was = {.table = span->table};
	struct schema_table *t = NULL;

	if (!name || schema_table(&run->ns->schema, name, &t, e) || !t ||
	    !ARRAY_GROW(g->tables, g->n))
		return refuse(e);
	int code = own_sql_int(run->c, &was.counter, e,
			       "SELECT seq FROM main.sqlite_sequence WHERE name=%Q", name);
	if (!code)
		code = hide_rows(run, t, span->start, &was.hides, e);
	if (!code && was.counter != span->start)
		code = numbering_move(run->c, name, span->start, false, e);
	g->hides |= was.hides;
	g->tables[g->n++] = was;
	return code;
}

static int begin(struct run *run, struct err *e)
{
	struct rd ids = rd_of(run->r->sql->ids);
	struct generated_span span;
	int code = run_open_savepoint(run, e);

	connection_start_clock(run->c);
	sequences_forget(&run->ns->sequences);
	while (!code && generated_next(&ids, &span))
		code = set_back(run, &span, e);
	return code;
}

static int end(struct run *run, struct err *e)
{
	const struct regenerate *g = run->regenerate;
	int code = slice_eq(buf_slice(&run->r->ids), run->r->sql->ids) && !run->schema_changed
			   ? 0
			   : refuse(e);

	for (size_t i = 0; i < g->n && !code; i++)
		code = numbering_move(run->c, generated_table(&run->ns->schema, g->tables[i].table),
				      g->tables[i].counter, true, e);
	if (!code)
		code = attempt_check(run, e);
	if (!code && g->hides)
		code = reserve_apply_again(run, e);
	return code ? code : capture_check(&run->ns->capture, e);
}

int regenerate_run(struct run *run, bool *ret_fresh)
{
	struct namespace *ns = run->ns;
	struct store_request *r = run->r;
	struct numbering skipped = ns->numbering;
	struct regenerate g = {0};

	run->start = capture_mark(&ns->capture);
	/* cppcheck-suppress autoVariables ; it is reset below */
	run->regenerate = &g;
	ns->numbering = (struct numbering){0};
	if (!(r->status = begin(run, &r->err)))
		run_request(run);
	if (!generated_end(run))
		r->status = end(run, &r->err);
	if (!r->status)
		numbering_add(&skipped, &ns->numbering, NULL);
	numbering_done(&ns->numbering);
	ns->numbering = skipped;
	run->regenerate = NULL;
	free(g.tables);
	*ret_fresh = r->status && r->status != ERR_LOCKED && r->status != ERR_CONFLICT &&
		     ns->capture.failed != ERR_LIMIT;
	return *ret_fresh ? r->status = refuse(&r->err) : r->status;
}

/* --- what a statement reads --- */

struct regenerate_scan {
	struct run *run;
	uint64_t cursors[CURSORS_MAX]; /* by cursor: its table, if that has hidden rows */
	int ignored_until;	       /* instructions before this address are not checked */
	/* In a trigger: its table, and the operand with which Param loads the new row's rowid. */
	uint64_t trigger_table;
	int64_t new_rowid;
	uint64_t loaded; /* table of the visible row whose rowid the last instruction loaded */
};

static uint64_t hidden_table_at(const struct run *run, int64_t root)
{
	const struct schema *s = &run->ns->schema;
	const struct regenerate *g = run->regenerate;

	for (const struct schema_object *o = s->objects; o < s->objects + s->objects_n; o++)
		for (size_t i = 0; o->root == root && i < g->n; i++)
			if (g->tables[i].hides && g->tables[i].table == o->table)
				return o->table;
	return 0;
}

static int begin_program(struct regenerate_scan *r, const char *comment, struct err *e)
{
	struct connection *c = r->run->c;
	char *table = NULL;

	*r = (struct regenerate_scan){.run = r->run};
	if (strlen(comment) <= strlen(TRIGGER_COMMENT))
		return 0;
	int code = own_sql_string(
		c, &table, e, "SELECT tbl_name FROM sqlite_schema WHERE type='trigger' AND name=%Q",
		comment + strlen(TRIGGER_COMMENT));
	if (!code && table) {
		r->trigger_table = table_hash(table);
		struct table_description d;
		code = own_sql_describe(c, table, DESCRIBE_COLUMNS, &d, e);
		r->new_rowid = d.columns_n + 1;
		describe_done(&d);
	}
	sqlite3_free(table);
	return code;
}

static bool is_any(const char *opcode, const char *const *names)
{
	while (*names && strcmp(*names, opcode) != 0)
		names++;
	return *names;
}

static uint64_t loaded_table(const struct regenerate_scan *r, const struct instruction *in)
{
	if (strcmp(in->opcode, "Param") == 0 && in->p1 == r->new_rowid)
		return r->trigger_table;
	return strcmp(in->opcode, "IdxRowid") == 0 && (unsigned)in->p1 < CURSORS_MAX
		       ? r->cursors[in->p1]
		       : 0;
}

/* Keys are checked with NotExists and NoConflict. If these miss a hidden row, the step fails now or
 * when its records are applied. What FkIfZero skips only resolves violations of foreign keys. */
static int visit(void *reading, const struct instruction *in, struct err *e)
{
	static const char *const opens[] = {"OpenRead", "OpenWrite", "ReopenIdx", NULL};
	static const char *const reads[] = {"Rewind", "Last",	  "Count",    "SeekGE",
					    "SeekGT", "SeekLE",	  "SeekLT",   "SeekRowid",
					    "Found",  "NotFound", "IfNoHope", NULL};
	struct regenerate_scan *r = reading;
	uint64_t loaded = r->loaded;

	if (in->address == 0)
		return begin_program(r, in->p4, e);
	r->loaded = loaded_table(r, in);
	if (in->address < r->ignored_until)
		return 0;
	if (strcmp(in->opcode, "FkIfZero") == 0)
		r->ignored_until = in->p2;
	if (strcmp(in->opcode, "VOpen") == 0 && r->run->ns->schema.virtual_tables)
		return refuse(e);
	bool is_open = is_any(in->opcode, opens);
	if (!is_open && !is_any(in->opcode, reads))
		return 0;
	if ((unsigned)in->p1 >= CURSORS_MAX)
		return refuse(e);
	uint64_t *table = &r->cursors[in->p1];
	if (is_open)
		*table = hidden_table_at(r->run, (uint32_t)in->p2);
	bool is_visible = *table == loaded && strcmp(in->opcode, "SeekRowid") == 0;
	return is_open || !*table || is_visible ? 0 : refuse(e);
}

int regenerate_admit(struct run *run, const struct statement *st, struct err *e)
{
	struct regenerate_scan r = {.run = run};

	if (!run->regenerate->hides)
		return 0;
	/* The statements of stored programs are not in the bytecode. A query may call one too. */
	if (st->calls)
		return refuse(e);
	int code = schema_load_objects(&run->ns->schema, e);
	return code ? code : program_each(run->c, sqlite3_sql(st->stmt), visit, &r, e);
}
