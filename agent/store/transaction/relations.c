#include "agent/store/transaction/relations.h"

#include "agent/store/sqlite/connection.h"
#include "common/proto/record.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#define XXH_INLINE_ALL
#include <xxhash.h>

uint64_t relations_hash(const char *table)
{
	char folded[256];
	uint64_t hash = 0;

	for (size_t n = 0; table[0]; table += n) {
		for (n = 0; n < sizeof folded && table[n]; n++)
			folded[n] = (char)tolower((unsigned char)table[n]);
		hash = XXH3_64bits_withSeed(folded, n, hash);
	}
	return hash;
}

void relations_free(struct relations *r)
{
	if (!r)
		return;
	sqlite3_finalize(r->place);
	sqlite3_finalize(r->remove);
	free(r->unique);
	free(r->parents);
	free(r);
}

/* Calls row() for each row of a query about table `name`. */
static int ask(struct schema *s, const char *sql, const char *name,
	       int (*row)(struct relations *r, struct schema_table *t, sqlite3_stmt *stmt),
	       struct relations *r, struct schema_table *t, struct err *e)
{
	struct value v = value_text(slice_str(name));
	sqlite3_stmt *stmt = NULL;
	int rc = SQLITE_DONE, code = connection_prepare(s->connection, sql, &stmt, e);

	if (code)
		return code;
	connection_bind(stmt, 1, &v);
	while (!code && (rc = sqlite3_step(stmt)) == SQLITE_ROW)
		if (row(r, t, stmt))
			code = err_set(e, ERR_NOMEM, "no memory for the foreign keys of %s", name);
	if (!code && rc != SQLITE_DONE)
		code = connection_error(s->connection, e);
	sqlite3_finalize(stmt);
	return code;
}

static int on_parent(struct relations *r, struct schema_table *t, sqlite3_stmt *stmt)
{
	uint64_t *more = realloc(r->parents, (r->parents_n + 1) * sizeof *more);

	(void)t;
	if (!more)
		return ERR_NOMEM;
	r->parents = more;
	r->parents[r->parents_n++] = relations_hash((const char *)sqlite3_column_text(stmt, 0));
	return 0;
}

static int on_child(struct relations *r, struct schema_table *t, sqlite3_stmt *stmt)
{
	(void)t;
	(void)stmt;
	r->referenced = true;
	return 0;
}

static int on_unique(struct relations *r, struct schema_table *t, sqlite3_stmt *stmt)
{
	const char *name = (const char *)sqlite3_column_text(stmt, 0);
	struct record_table def;

	/* An index on an expression has columns without a name. */
	if (!name || !record_table_decode(buf_slice(&t->definition), &def))
		return 0;
	for (uint32_t i = 0; i < def.columns_n; i++)
		r->unique[i] |= slice_eq(rd_bytes(&def.columns), slice_str(name));
	return 0;
}

static int on_shadow(struct relations *r, struct schema_table *t, sqlite3_stmt *stmt)
{
	(void)t;
	r->shadow = strcmp((const char *)sqlite3_column_text(stmt, 0), "shadow") == 0;
	return 0;
}

static int load(struct schema *s, struct schema_table *t, struct relations *r, struct err *e)
{
	int code = 0;

	if (s->virtual_tables)
		code = ask(s, "SELECT type FROM pragma_table_list WHERE schema='main' AND name=?1",
			   t->name, on_shadow, r, t, e);
	if (code || !s->references)
		return code;
	code = ask(s, "SELECT \"table\" FROM pragma_foreign_key_list(?1)", t->name, on_parent, r, t,
		   e);
	if (!code)
		code = ask(s,
			   "SELECT 1 FROM sqlite_schema m, pragma_foreign_key_list(m.name) f "
			   "WHERE m.type='table' AND lower(f.\"table\")=lower(?1) LIMIT 1",
			   t->name, on_child, r, t, e);
	if (code || !r->referenced)
		return code;
	r->unique = calloc(t->columns_n + 1, sizeof *r->unique);
	if (!r->unique)
		return err_set(e, ERR_NOMEM, "no memory for the foreign keys of %s", t->name);
	return ask(s,
		   "SELECT i.name FROM pragma_index_list(?1) l, pragma_index_info(l.name) i "
		   "WHERE l.\"unique\"",
		   t->name, on_unique, r, t, e);
}

int relations_load(struct schema *s, struct schema_table *t, struct err *e)
{
	struct connection *c = s->connection;
	bool before = c->internal;
	struct relations *r;

	if (t->relations)
		return 0;
	r = calloc(1, sizeof *r);
	if (!r)
		return err_set(e, ERR_NOMEM, "no memory for the foreign keys of %s", t->name);
	r->table = relations_hash(t->name);
	c->internal = true;
	int code = load(s, t, r, e);
	c->internal = before;
	if (code)
		relations_free(r);
	else
		t->relations = r;
	return code;
}
