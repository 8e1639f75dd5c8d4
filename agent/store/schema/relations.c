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

#define TRIGGERS "SELECT sql FROM sqlite_schema WHERE type='trigger' AND tbl_name=%Q COLLATE NOCASE"
#define INDEX "SELECT sql FROM sqlite_schema WHERE type='index' AND name=%Q"

struct loading {
	struct schema *s;
	struct connection *c;
	const struct schema_table *table;
	struct record_table def;
	struct relations *r;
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

static int no_memory(const struct schema_table *t, struct err *e)
{
	return err_set(e, ERR_NOMEM, "no memory for the keys of %s", t->name);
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

/* NULL: no memory. */
static struct relation_key *add_key(struct relations *r)
{
	if (!ARRAY_GROW(r->keys, r->keys_n))
		return NULL;
	r->keys[r->keys_n] = (struct relation_key){.table = r->table};
	return &r->keys[r->keys_n++];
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

static int add_unique(struct loading *l, const struct described_index *x, struct err *e)
{
	struct relation_key *key = add_key(l->r);
	char *sql = NULL;

	if (!key)
		return no_memory(l->table, e);
	l->r->secondary |= !x->primary;
	key->primary = x->primary;
	for (uint32_t i = 0; i < x->keys_n && i < RELATIONS_WEIGHTS_MAX; i++)
		key->weights[i] = (uint8_t)weights_named(x->columns[i].collation);
	if (x->partial || x->has_expression) {
		int code = own_sql_string(l->c, &sql, e, INDEX, x->name);
		if (sql && !add_computed(l, key, slice_str(sql)))
			code = no_memory(l->table, e);
		sqlite3_free(sql);
		return code;
	}
	for (const struct indexed_column *c = x->columns; c < x->columns + x->keys_n; c++) {
		key->folds |= folds(c->collation);
		if (!add_part(key, relations_column(&l->def, c->name), c->name))
			return no_memory(l->table, e);
	}
	return 0;
}

/* The key's lock names must match those of the parent's collated index. If that index has an
 * expression, they cannot be computed here, and the key is marked incomplete. */
static int add_foreign(struct loading *l, const struct described_foreign_key *f, struct err *e)
{
	struct relation_key *key = add_key(l->r);
	struct table_description parent;
	bool weighs = false, spills = false;

	if (!key)
		return no_memory(l->table, e);
	key->foreign = true;
	key->table = table_hash(f->parent);
	int code = own_sql_describe(l->c, f->parent, DESCRIBE_COLUMNS, &parent, e);
	for (uint32_t i = 0; i < f->columns_n && !code; i++) {
		const struct described_column *c = describe_column(&parent, f->columns[i].to);
		const char *to = c && c->storage == COLUMN_ORDINARY ? c->name : "";
		const char *collation = to[0] ? describe_collation(l->c->db, f->parent, to) : NULL;
		int column = collation ? relations_column(&l->def, f->columns[i].from)
				       : RELATIONS_NO_COLUMN;
		struct conform_comparison how;
		key->folds |= collation && folds(collation);
		if ((code = conform_compares(l->s, f->parent, to, &how, e)))
			break;
		if (i < RELATIONS_WEIGHTS_MAX)
			key->weights[i] = (uint8_t)how.weights;
		weighs |= how.weights != WEIGHTS_NONE;
		spills |= how.spills;
		if (!add_part(key, column, to))
			code = no_memory(l->table, e);
	}
	key->folds |= weighs;
	key->incomplete |= weighs && spills;
	describe_done(&parent);
	return code;
}

/* The row's own lock protects an INTEGER PRIMARY KEY, except against the rows that refer to it. */
static bool add_referenced(struct loading *l)
{
	l->r->referenced = true;
	if (!l->table->aliased)
		return true;
	struct relation_key *key = add_key(l->r);
	return key && add_part(key, RELATIONS_ROWID, l->table->described.alias->name);
}

static bool add_trigger(struct relations *r, struct slice sql)
{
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
			r->rowid_seen |= column_rowid_name(slice_str(name)) != NULL;
	}
	r->triggers |= 1u << op;
	return op != 0;
}

static int add_triggers(struct loading *l, struct err *e)
{
	sqlite3_stmt *stmt = NULL;
	int code = own_sql_prepare(l->c, &stmt, e, TRIGGERS, l->table->name);

	while (own_sql_next(l->c, stmt, &code, e))
		if (!add_trigger(l->r, value_of_column(stmt, 0).s))
			code = no_memory(l->table, e);
	sqlite3_finalize(stmt);
	return code;
}

static int load(struct schema *s, struct loading *l, struct err *e)
{
	unsigned parts = DESCRIBE_INDEXES | (s->virtual_tables ? DESCRIBE_KIND : 0) |
			 (s->references ? DESCRIBE_PARENT_KEYS : 0);
	const struct listed *child = NULL;
	struct table_description d;

	if (!record_table_decode(buf_slice(&l->table->definition), &l->def))
		return 0; /* its rows cannot be changed */
	int code = own_sql_describe(l->c, l->table->name, parts, &d, e);
	l->r->shadow = d.kind == DESCRIBED_SHADOW;
	for (uint32_t i = 0; i < d.indexes_n && !code; i++)
		if (d.indexes[i].unique)
			code = add_unique(l, &d.indexes[i], e);
	for (uint32_t i = 0; i < d.foreign_keys_n && !code; i++)
		code = add_foreign(l, &d.foreign_keys[i], e);
	describe_done(&d);
	if (!code && listing_has_trigger(&s->listing, l->table->name))
		code = add_triggers(l, e);
	if (!code && s->references)
		code = listing_next_child(&s->listing, l->c, l->table->name, &child, e);
	return child && !add_referenced(l) ? no_memory(l->table, e) : code;
}

int relations_load(struct schema *s, struct schema_table *t, struct err *e)
{
	if (t->relations)
		return 0;
	struct loading l = {.s = s, .c = s->connection, .table = t, .r = calloc(1, sizeof *l.r)};
	bool before = l.c->internal;

	if (!l.r)
		return no_memory(t, e);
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
