/* Reads a statement's bytecode: https://www.sqlite.org/opcode.html */
#include "agent/store/transaction/footprint_state.h"

#include <string.h>

enum { ADDRESS, OPCODE, P1, P2, P3, P4 }; /* the columns of EXPLAIN */

#define TRIGGER_COMMENT "-- TRIGGER "
/* MySQL's ON UPDATE CURRENT_TIMESTAMP, which uses only its own row. */
#define TOUCH_SUFFIX ".touch"

struct reading {
	const struct schema *schema;
	struct footprint *footprint;
	struct program program;
	uint64_t cursors;	   /* a bit for each that is open on a table or index of the file */
	struct table_list *locked; /* for the tables that the current trigger reads; or NULL */
	bool in_trigger, failed;
};

static bool is_any(const char *opcode, const char *const *names)
{
	while (*names && strcmp(*names, opcode) != 0)
		names++;
	return *names;
}

static void add_table(struct reading *r, const struct schema_object *o)
{
	if (!r->footprint)
		return;
	r->failed |= !footprint_list_add(&r->footprint->tables, o->table);
	if (r->in_trigger)
		r->failed |= !footprint_list_add(&r->footprint->trigger_tables, o->table);
}

static void open_cursor(struct reading *r, uint64_t cursor, int64_t root, bool writes)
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

static void find_locking_clause(struct reading *r, const char *trigger)
{
	sqlite3_stmt *stmt = NULL;
	struct err ignored;

	if (connection_prepare(r->schema->connection,
			       "SELECT instr(upper(sql), 'FOR UPDATE;'), instr(upper(sql), 'SHARE "
			       "MODE;') FROM sqlite_schema WHERE type='trigger' AND name=?1",
			       &stmt, &ignored)) {
		r->failed = true;
		return;
	}
	sqlite3_bind_text(stmt, 1, trigger, -1, SQLITE_STATIC);
	if (sqlite3_step(stmt) == SQLITE_ROW)
		r->locked = sqlite3_column_int(stmt, 0)	  ? &r->footprint->trigger_locks
			    : sqlite3_column_int(stmt, 1) ? &r->footprint->trigger_shares
							  : NULL;
	r->failed |= sqlite3_finalize(stmt) != SQLITE_OK;
}

/* Triggers and the actions of foreign keys follow the main program. */
static void begin_subprogram(struct reading *r, const char *comment)
{
	size_t n = comment ? strlen(comment) : 0;
	bool trigger = n > strlen(TRIGGER_COMMENT);
	bool touch = trigger && strcmp(comment + n - strlen(TOUCH_SUFFIX), TOUCH_SUFFIX) == 0;

	r->cursors = 0;
	r->in_trigger = trigger && !touch;
	r->program.scans |= !touch;
	r->locked = NULL;
	if (r->in_trigger && r->footprint)
		find_locking_clause(r, comment + strlen(TRIGGER_COMMENT));
}

static void read_instruction(struct reading *r, sqlite3_stmt *row, const char *opcode)
{
	static const char *const opens[] = {"OpenRead", "OpenWrite", "ReopenIdx", NULL};
	static const char *const loops[] = {"Next", "Prev", "Rewind", "Last", "Count", NULL};
	uint64_t cursor = (uint64_t)1 << ((unsigned)sqlite3_column_int(row, P1) % 64);

	if (is_any(opcode, opens))
		open_cursor(r, cursor, sqlite3_column_int64(row, P2),
			    strcmp(opcode, "OpenWrite") == 0);
	/* A finder's loop over the values of IN makes several lookups, of which some may miss. */
	if (is_any(opcode, loops) && (r->cursors & cursor || !r->footprint))
		r->program.scans = true;
	r->program.scans |= strcmp(opcode, "RowSetTest") == 0;		   /* so does OR */
	r->program.scans |= !r->footprint && strcmp(opcode, "Yield") == 0; /* and a list of rows */
	r->program.aggregates |= strncmp(opcode, "Agg", 3) == 0 || strcmp(opcode, "Count") == 0;
	if (strcmp(opcode, "VOpen") != 0)
		return;
	r->program.scans = true;
	for (size_t i = 0; i < r->schema->objects_n; i++)
		if (r->schema->objects[i].shadow)
			add_table(r, &r->schema->objects[i]);
}

int footprint_explain(struct schema *s, sqlite3_stmt *stmt, struct footprint *f,
		      struct program *ret_program, struct err *e)
{
	struct reading r = {.schema = s, .footprint = f};
	char *sql = sqlite3_mprintf("EXPLAIN %s", sqlite3_sql(stmt));
	sqlite3_stmt *rows = NULL;
	int rc = SQLITE_DONE, code = schema_load_objects(s, e);

	r.failed = !sql;
	if (!code && sql)
		code = connection_prepare(s->connection, sql, &rows, e);
	for (bool first = true; rows && (rc = sqlite3_step(rows)) == SQLITE_ROW; first = false) {
		const char *opcode = (const char *)sqlite3_column_text(rows, OPCODE);
		if (!first && sqlite3_column_int(rows, ADDRESS) == 0)
			begin_subprogram(&r, (const char *)sqlite3_column_text(rows, P4));
		if (opcode)
			read_instruction(&r, rows, opcode);
		r.failed |= !opcode;
	}
	if (!code && rc != SQLITE_DONE)
		code = connection_error(s->connection, e);
	if (!code && r.failed)
		code = err_set(e, ERR_NOMEM, "no memory for a statement's tables");
	sqlite3_finalize(rows);
	sqlite3_free(sql);
	*ret_program = r.program;
	return code;
}
