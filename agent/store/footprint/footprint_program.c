/* Reads a statement's bytecode. */
#include "agent/store/footprint/footprint_state.h"

#include "agent/store/footprint/duplicate_forms.h"
#include "agent/store/sqlite/own_sql.h"
#include "agent/store/sqlite/program.h"
#include "common/mysql/marks.h"

#include <string.h>

#define TRIGGER_COMMENT "-- TRIGGER "

struct footprint_scan {
	const struct schema *schema;
	struct footprint *footprint;
	struct footprint_program program;
	uint64_t cursors;	   /* a bit for each that is open on a table or index of the file */
	struct table_list *locked; /* for the tables that the current trigger reads; or NULL */
	bool begun, in_trigger, failed;
};

static bool is_any(const char *opcode, const char *const *names)
{
	while (*names && strcmp(*names, opcode) != 0)
		names++;
	return *names;
}

static void add_table(struct footprint_scan *r, const struct schema_object *o)
{
	if (!r->footprint)
		return;
	r->failed |= !footprint_list_add(&r->footprint->tables, o->table);
	if (r->in_trigger)
		r->failed |= !footprint_list_add(&r->footprint->trigger_tables, o->table);
}

static void open_cursor(struct footprint_scan *r, uint64_t cursor, int64_t root, bool writes)
{
	for (size_t i = 0; i < r->schema->objects_n; i++) {
		const struct schema_object *o = &r->schema->objects[i];
		if (o->root != root || strcmp(o->name, "sqlite_sequence") == 0)
			continue;
		r->cursors |= cursor;
		r->program.uses_index |= o->index;
		add_table(r, o);
		if (r->locked && !writes)
			r->failed |= !footprint_list_add(r->locked, o->table);
	}
}

/* Triggers and the actions of foreign keys follow the main program. */
static void begin_subprogram(struct footprint_scan *r, const char *comment)
{
	struct footprint *f = r->footprint;
	char *text = NULL;
	struct err ignored;

	if (strlen(comment) > strlen(TRIGGER_COMMENT))
		r->failed |=
			own_sql_string(
				r->schema->connection, &text, &ignored,
				"SELECT sql FROM sqlite_schema WHERE type='trigger' AND name=%Q",
				comment + strlen(TRIGGER_COMMENT)) != 0;
	struct slice sql = slice_str(text ? text : "");
	bool is_rule = marks_is_rule(sql);
	r->cursors = 0;
	r->in_trigger = text && !is_rule;
	r->program.scans |= !is_rule;
	r->locked = NULL;
	if (r->in_trigger && f) {
		r->failed |= !duplicates_read_trigger(f, sql);
		r->locked = marks_trigger_has(sql, MARK_LOCKS)	  ? &f->trigger_locks
			    : marks_trigger_has(sql, MARK_SHARES) ? &f->trigger_shares
								  : NULL;
	}
	sqlite3_free(text);
}

static void read_instruction(struct footprint_scan *r, const struct instruction *in)
{
	static const char *const opens[] = {"OpenRead", "OpenWrite", "ReopenIdx", NULL};
	static const char *const loops[] = {"Next", "Prev", "Rewind", "Last", "Count", NULL};
	const char *opcode = in->opcode;
	uint64_t cursor = (uint64_t)1 << ((unsigned)in->p1 % 64);

	if (is_any(opcode, opens))
		open_cursor(r, cursor, (uint32_t)in->p2, strcmp(opcode, "OpenWrite") == 0);
	/* A finder's loop over the values of IN makes several lookups, of which some may miss. */
	if (is_any(opcode, loops) && (r->cursors & cursor || !r->footprint))
		r->program.scans = true;
	r->program.scans |= strcmp(opcode, "RowSetTest") == 0;		   /* lookups for OR */
	r->program.scans |= !r->footprint && strcmp(opcode, "Yield") == 0; /* a list of rows */
	r->program.aggregates |= strncmp(opcode, "Agg", 3) == 0 || strcmp(opcode, "Count") == 0;
	if (strcmp(opcode, "VOpen") != 0)
		return;
	r->program.scans = true;
	for (size_t i = 0; i < r->schema->objects_n; i++)
		if (r->schema->objects[i].shadow)
			add_table(r, &r->schema->objects[i]);
}

static int visit(void *reading, const struct instruction *in, struct err *e)
{
	struct footprint_scan *r = reading;

	if (r->begun && in->address == 0)
		begin_subprogram(r, in->p4);
	r->begun = true;
	read_instruction(r, in);
	return r->failed ? err_set(e, ERR_NOMEM, "no memory for a statement's tables") : 0;
}

int footprint_explain(struct schema *s, sqlite3_stmt *stmt, struct footprint *f,
		      struct footprint_program *ret_program, struct err *e)
{
	struct footprint_scan r = {.schema = s, .footprint = f};
	int code = schema_load_objects(s, e);

	if (!code)
		code = program_each(s->connection, sqlite3_sql(stmt), visit, &r, e);
	*ret_program = r.program;
	return code;
}

int footprint_prepare_finder(struct schema *s, const char *sql, bool limits, struct finder *f,
			     struct err *e)
{
	struct footprint_program program;
	int code = connection_prepare(s->connection, sql, &f->stmt, e);

	if (!code)
		code = footprint_explain(s, f->stmt, NULL, &program, e);
	if (code || (limits && program.aggregates)) {
		sqlite3_finalize(f->stmt);
		f->stmt = NULL;
		return code == ERR_SQL ? 0 : code;
	}
	f->point = !program.scans;
	f->by_rowid = !program.uses_index;
	return 0;
}
