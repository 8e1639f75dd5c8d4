#include "agent/store/schema/relations.h"

#include "agent/store/schema/conform.h"
#include "agent/store/sqlite/connection.h"
#include "agent/store/sqlite/own_sql.h"
#include "common/array.h"
#include "common/mysql/weights.h"
#include "common/proto/record.h"
#include "common/sql_token.h"
#include "common/sqlite/column.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>

/* One row for each column of a key, the first with 0. */
#define UNIQUE_KEYS                                                                                \
	"SELECT x.seqno, x.name, x.coll, l.origin='pk', "                                          \
	"iif(l.partial OR EXISTS(SELECT 1 FROM pragma_index_info(l.name) WHERE cid=-2), "          \
	"(SELECT sql FROM sqlite_schema WHERE type='index' AND name=l.name), NULL) "               \
	"FROM pragma_index_list(?1) l CROSS JOIN pragma_index_xinfo(l.name) x WHERE l.\"unique\" " \
	"AND x.key"
#define FOREIGN_KEYS                                                                               \
	"SELECT f.seq, f.\"from\", f.\"table\", (SELECT name FROM pragma_table_info(f.\"table\") " \
	"WHERE iif(f.\"to\" IS NULL, pk=f.seq+1, name=f.\"to\" COLLATE NOCASE)) "                  \
	"FROM pragma_foreign_key_list(?1) f"
#define TRIGGERS "SELECT sql FROM sqlite_schema WHERE type='trigger' AND tbl_name=?1 COLLATE NOCASE"
#define SHADOW "SELECT 1 FROM pragma_table_list(?1) WHERE schema='main' AND type='shadow'"

struct loading {
	struct schema *s;
	struct connection *c;
	const struct schema_table *table;
	struct record_table def;
	struct relations *r;
	bool weighs, spills; /* so far in the current foreign key: conform_comparison */
};

void relations_free(struct relations *r)
{
	if (!r)
		return;
	sqlite3_finalize(r->place);
	sqlite3_finalize(r->remove);
	for (uint32_t i = 0; i < r->keys_n; i++) {
		sqlite3_finalize(r->keys[i].compute);
		free(r->keys[i].parts);
	}
	free(r->keys);
	free(r);
}

const struct relation_key *relations_primary(const struct relations *r)
{
	for (uint32_t i = 0; i < r->keys_n; i++)
		if (r->keys[i].primary)
			return &r->keys[i];
	return NULL;
}

static const char *text_at(sqlite3_stmt *stmt, int column)
{
	const char *text = (const char *)sqlite3_column_text(stmt, column);

	return text ? text : "";
}

int relations_column(const struct record_table *def, const char *name)
{
	struct rd columns = def->columns;

	for (uint32_t i = 0; i < def->columns_n; i++)
		if (slice_is(rd_bytes(&columns), name))
			return (int)i;
	return def->keys_n == 0 && slice_is(def->rowid_name, name) ? RELATIONS_ROWID
								   : RELATIONS_NO_COLUMN;
}

/* Returns the last key, which is a new one if `begins`. NULL: no memory. */
static struct relation_key *last_key(struct relations *r, bool begins)
{
	if (begins || !r->keys_n) {
		if (!ARRAY_GROW(r->keys, r->keys_n))
			return NULL;
		r->keys[r->keys_n++] = (struct relation_key){.table = r->table};
	}
	return &r->keys[r->keys_n - 1];
}

static bool add_part(struct relation_key *key, int column, const char *name)
{
	if (column == RELATIONS_NO_COLUMN) {
		key->incomplete = true;
		return true;
	}
	if (!ARRAY_GROW(key->parts, key->parts_n))
		return false;
	key->parts[key->parts_n++] = (struct relation_part){column, table_hash(name)};
	return true;
}

/* Turns "CREATE UNIQUE INDEX i ON t(f(a) DESC) WHERE b" into
 * "WITH t AS(SELECT 0,? AS a,? AS b)SELECT f(a) FROM t WHERE b". */
static bool add_computed(const struct loading *l, struct relation_key *key, struct slice index)
{
	sqlite3_str *sql = sqlite3_str_new(NULL), *query = sqlite3_str_new(NULL);
	bool ok = true;
	size_t at = 0;
	struct token t;
	char name[256];

	sqlite3_str_appendf(sql, "WITH \"%w\" AS(SELECT 0", l->table->name);
	token_seek(index, &at, "(");
	size_t from = at;
	for (int depth = 1; (t = token_next(index, &at)).kind != TOKEN_END; from = at) {
		if (token_name(t, false, name, sizeof name) &&
		    relations_column(&l->def, name) != RELATIONS_NO_COLUMN) {
			ok &= add_part(key, relations_column(&l->def, name), name);
			sqlite3_str_appendf(sql, ",? AS \"%w\"", name);
		}
		if (depth > 0 && (depth += token_is_char(t, '(') - token_is_char(t, ')')) == 0)
			sqlite3_str_appendf(query, " FROM \"%w\"", l->table->name);
		else if (!token_is_word(t, "ASC") && !token_is_word(t, "DESC"))
			sqlite3_str_append(query, (const char *)index.p + from, (int)(at - from));
	}
	sqlite3_str_appendf(sql, ")SELECT %z", sqlite3_str_finish(query));
	key->folds = true;
	key->incomplete = own_sql_prepare_built(l->c, sql, &key->compute, NULL) != 0;
	return ok;
}

static bool folds(const char *collation)
{
	return strcasecmp(collation, "BINARY") != 0 && strcasecmp(collation, "RTRIM") != 0;
}

static bool on_unique(struct loading *l, sqlite3_stmt *row)
{
	int place = sqlite3_column_int(row, 0);
	bool begins = place == 0;
	struct relation_key *key = last_key(l->r, begins);

	if (!key)
		return false;
	if (place < RELATIONS_WEIGHTS_MAX)
		key->weights[place] = (uint8_t)weights_named(text_at(row, 2));
	l->r->secondary |= !sqlite3_column_int(row, 3);
	if (text_at(row, 4)[0])
		return !begins || add_computed(l, key, slice_str(text_at(row, 4)));
	key->folds |= folds(text_at(row, 2));
	key->primary = sqlite3_column_int(row, 3);
	return add_part(key, relations_column(&l->def, text_at(row, 1)), text_at(row, 1));
}

/* Makes the key's lock names match those of the parent's collated index. If that index has an
 * expression, they cannot be computed here, and the key is marked incomplete. */
static bool add_weights(struct loading *l, struct relation_key *key, int place, const char *parent,
			const char *column)
{
	struct conform_comparison how;
	struct err ignored;

	if (conform_compares(l->s, parent, column, &how, &ignored))
		return false;
	if (place < RELATIONS_WEIGHTS_MAX)
		key->weights[place] = (uint8_t)how.weights;
	l->weighs = (place > 0 && l->weighs) || how.weights;
	l->spills = (place > 0 && l->spills) || how.spills;
	key->folds |= l->weighs;
	key->incomplete |= l->weighs && l->spills;
	return true;
}

static bool on_foreign(struct loading *l, sqlite3_stmt *row)
{
	struct relation_key *key = last_key(l->r, sqlite3_column_int(row, 0) == 0);
	const char *parent = text_at(row, 2), *column = text_at(row, 3), *collation = NULL;

	if (!key)
		return false;
	key->foreign = true;
	key->table = table_hash(parent);
	if (column[0])
		sqlite3_table_column_metadata(l->c->db, "main", parent, column, NULL, &collation,
					      NULL, NULL, NULL);
	key->folds |= collation && folds(collation);
	if (!add_weights(l, key, sqlite3_column_int(row, 0), parent, column))
		return false;
	return add_part(
		key, collation ? relations_column(&l->def, text_at(row, 1)) : RELATIONS_NO_COLUMN,
		column);
}

/* The row's own lock protects an INTEGER PRIMARY KEY, except against the rows that refer to it. */
static bool add_referenced(struct loading *l)
{
	l->r->referenced = true;
	if (!l->table->aliased)
		return true;
	struct relation_key *key = last_key(l->r, true);
	char *name = strndup((const char *)l->def.rowid_name.p, l->def.rowid_name.n);
	bool ok = key && name && add_part(key, RELATIONS_ROWID, name);
	free(name);
	return ok;
}

static bool on_trigger(struct loading *l, sqlite3_stmt *row)
{
	struct slice sql = slice_str(text_at(row, 0));
	size_t at = 0;
	char name[16];
	int op = 0;

	for (struct token t; (t = token_next(sql, &at)).kind != TOKEN_END;) {
		if (!op)
			op = token_is_word(t, "INSERT")	  ? SQLITE_INSERT
			     : token_is_word(t, "UPDATE") ? SQLITE_UPDATE
			     : token_is_word(t, "DELETE") ? SQLITE_DELETE
							  : 0;
		if (op == SQLITE_INSERT && token_name(t, false, name, sizeof name))
			l->r->rowid_seen |= column_rowid_name(slice_str(name)) != NULL;
	}
	l->r->triggers |= 1u << op;
	return op != 0;
}

static bool on_shadow(struct loading *l, sqlite3_stmt *row)
{
	(void)row;
	l->r->shadow = true;
	return true;
}

/* Calls take() for each row of a query about the table. It returns false without memory. */
static int ask(struct loading *l, const char *sql, bool (*take)(struct loading *, sqlite3_stmt *),
	       struct err *e)
{
	struct value name = value_text(slice_str(l->table->name));
	sqlite3_stmt *stmt = NULL;
	int code = connection_prepare(l->c, sql, &stmt, e);

	if (code)
		return code;
	connection_bind(stmt, 1, &name);
	while (own_sql_next(l->c, stmt, &code, e))
		if (!take(l, stmt))
			code = err_set(e, ERR_NOMEM, "no memory for the keys of %s",
				       l->table->name);
	sqlite3_finalize(stmt);
	return code;
}

static int load(struct schema *s, struct loading *l, struct err *e)
{
	const struct listed *child = NULL;

	if (!record_table_decode(buf_slice(&l->table->definition), &l->def))
		return 0; /* its rows cannot be changed */
	int code = ask(l, UNIQUE_KEYS, on_unique, e);
	if (!code && s->virtual_tables)
		code = ask(l, SHADOW, on_shadow, e);
	if (!code && listing_has_trigger(&s->listing, l->table->name))
		code = ask(l, TRIGGERS, on_trigger, e);
	if (!code && s->references)
		code = ask(l, FOREIGN_KEYS, on_foreign, e);
	if (!code && s->references)
		code = listing_next_child(&s->listing, l->c, l->table->name, &child, e);
	if (child && !add_referenced(l))
		code = err_set(e, ERR_NOMEM, "no memory for the keys of %s", l->table->name);
	return code;
}

int relations_load(struct schema *s, struct schema_table *t, struct err *e)
{
	if (t->relations)
		return 0;
	struct loading l = {.s = s, .c = s->connection, .table = t, .r = calloc(1, sizeof *l.r)};
	bool before = l.c->internal;

	if (!l.r)
		return err_set(e, ERR_NOMEM, "no memory for the keys of %s", t->name);
	l.r->table = table_hash(t->name);
	l.r->hidden_rowid = t->rowid && !t->aliased;
	l.c->internal = true;
	int code = load(s, &l, e);
	l.c->internal = before;
	if (code)
		relations_free(l.r);
	else
		t->relations = l.r;
	return code;
}
