#include "agent/store/run/numbering.h"

#include "agent/store/run/run.h"
#include "agent/store/sqlite/own_sql.h"
#include "common/array.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>

#define TABLES_MAX 1024 /* whose numbers are remembered */

void numbering_done(struct numbering *n)
{
	while (n->rows_n)
		free(n->rows[--n->rows_n].table);
	free(n->rows);
	n->rows = NULL;
}

void numbering_forget(struct namespace *ns)
{
	numbering_done(&ns->numbering);
}

static struct numbering_row *find(const struct numbering *n, const char *table)
{
	for (size_t i = 0; i < n->rows_n; i++)
		if (strcasecmp(n->rows[i].table, table) == 0)
			return &n->rows[i];
	return NULL;
}

/* If memory runs out, the numbers are reused. */
static void remember(struct numbering *n, const char *table, int64_t used)
{
	struct numbering_row *row = find(n, table);

	if (row) {
		row->used = used > row->used ? used : row->used;
		return;
	}
	if (n->rows_n == TABLES_MAX)
		numbering_done(n);
	if (ARRAY_GROW(n->rows, n->rows_n) && (n->rows[n->rows_n].table = strdup(table)))
		n->rows[n->rows_n++].used = used;
}

void numbering_add(struct numbering *to, const struct numbering *from,
		   const struct numbering *known)
{
	for (size_t i = 0; i < from->rows_n; i++) {
		const struct numbering_row *row = &from->rows[i];
		const struct numbering_row *old = known ? find(known, row->table) : NULL;
		if (!old || old->used < row->used)
			remember(to, row->table, row->used);
	}
}

static void drop(struct numbering *n, struct numbering_row *row)
{
	free(row->table);
	*row = n->rows[--n->rows_n];
}

int numbering_move(struct connection *c, const char *table, int64_t to, bool least, struct err *e)
{
	const struct value params[] = {value_text(slice_str(table)), value_int(to),
				       value_int(least)};
	int code = own_sql_run_kept(c,
				    "UPDATE main.sqlite_sequence SET seq=iif(?3,max(seq,?2),?2) "
				    "WHERE name=?1 COLLATE NOCASE",
				    params, e);

	if (code || sqlite3_changes(c->db))
		return code;
	return own_sql_run(c, e,
			   "INSERT INTO main.sqlite_sequence(name,seq) SELECT name,%lld FROM "
			   "main.sqlite_schema WHERE type='table' AND name=%Q COLLATE NOCASE",
			   (long long)to, table);
}

/* How many values InnoDB reserves for this many rows of a query. */
static int64_t taken(int64_t rows)
{
	int64_t n = 1;

	while (n < rows)
		n = 2 * n + 1;
	return n;
}

static bool has_counter(const struct run *run, const struct statement *st)
{
	return run->r->sql->flags & SQL_COUNT_CHANGED && st->sequence && st->inserts &&
	       schema_autoincrements(&run->ns->schema, st->inserts);
}

int numbering_before(struct run *run, const struct statement *st, struct err *e)
{
	struct numbering *n = &run->ns->numbering;

	if (st->sequence && !st->inserts)
		numbering_done(n); /* the client sets the counters itself */
	struct numbering_row *row = n->rows_n && has_counter(run, st) ? find(n, st->inserts) : NULL;
	if (!row)
		return 0;
	if (row->used > sequences_counter(&run->ns->sequences, row->table))
		return numbering_skip(run, row->table, row->used, e);
	if (!run->step)
		drop(n, row);
	return 0;
}

bool numbering_has_skipped(const struct run *run, const struct statement *st, const char *table,
			   int64_t used)
{
	const struct numbering_row *row = find(&run->ns->numbering, table);

	return row && row->used >= used && has_counter(run, st) &&
	       strcasecmp(st->inserts, table) == 0;
}

int numbering_skip(struct run *run, const char *table, int64_t used, struct err *e)
{
	if (used <= sequences_counter(&run->ns->sequences, table))
		return 0;
	run_hooks.generated_skip(run->ns, table, used);
	return numbering_move(run->c, table, used, true, e);
}

/* Whether it violated a key that is unrelated to the auto-increment value. */
static bool met_key(int code)
{
	return code == SQLITE_CONSTRAINT_UNIQUE || code == SQLITE_CONSTRAINT_FOREIGNKEY;
}

static int64_t counter_before(const struct run *run, const struct statement *st)
{
	const struct numbering_row *row = find(&run->ns->numbering, st->inserts);
	int64_t value = sequences_counter(&run->ns->sequences, st->inserts);

	return row && row->used > value ? row->used : value;
}

static int64_t behind(int64_t number, int64_t more)
{
	return number < INT64_MAX - more ? number + more : INT64_MAX;
}

/* The last AUTO_INCREMENT value that InnoDB would have reserved for the statement, if that differs
 * from the id of its last row; else 0. */
static int64_t last_taken(const struct run *run, const struct statement *st)
{
	const struct sql_effects *t = &run->ns->capture.tally;
	bool left_out = t->changed || t->same || st->inserts_or_ignores;

	if (run->each_row || (!left_out && (t->inserted < 2 || taken(t->inserted) == t->inserted)))
		return 0;
	int64_t rows = run->descriptor.rows_n;
	if (rows == 0)
		return t->inserted ? behind(t->first_id, taken(t->inserted) - 1)
				   : behind(counter_before(run, st), 1);
	return left_out ? behind(counter_before(run, st), rows) : 0;
}

/* Skips the numbers that InnoDB would have used up, for a statement with generated ids. */
static int skip_taken(struct run *run, const struct statement *st, int code, struct err *e)
{
	struct numbering *n = &run->ns->numbering;
	const struct sql_effects *t = &run->ns->capture.tally;

	if (code && !met_key(run->refusal))
		return code;
	if (code) {
		int64_t rows = run->descriptor.rows_n;
		remember(n, st->inserts,
			 behind(counter_before(run, st), rows ? rows : taken(t->inserted + 1)));
		return code;
	}
	int64_t last = last_taken(run, st), tried = last;
	/* SQLite's counter tells whether a query had any rows. */
	if (last && !t->inserted && !run->descriptor.rows_n)
		code = own_sql_int(
			run->c, &tried, e,
			"SELECT seq FROM main.sqlite_sequence WHERE name=%Q COLLATE NOCASE",
			st->inserts);
	if (code || tried < last)
		return code;
	if (last)
		code = numbering_move(run->c, st->inserts, last, t->inserted, e);
	if (run->step && last)
		remember(n, st->inserts, last);
	return code;
}

/* A rollback does not free the ids of a transaction's rows, whether given or generated. */
static int remember_inserted(struct run *run, const char *table, struct err *e)
{
	struct namespace *ns = run->ns;
	struct schema_table *t = NULL;
	int code = schema_table(&ns->schema, table, &t, e);

	if (!code && t && t->inserted_request == ns->capture.request &&
	    t->inserted_max > sequences_counter(&ns->sequences, table))
		remember(&ns->numbering, table, t->inserted_max);
	return code;
}

int numbering_after(struct run *run, const struct statement *st, int code, struct err *e)
{
	if (!has_counter(run, st))
		return code;
	if (run->r->sql->flags & SQL_FIRST_ID)
		code = skip_taken(run, st, code, e);
	return !code && run->step ? remember_inserted(run, st->inserts, e) : code;
}
