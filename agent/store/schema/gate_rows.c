#include "agent/store/schema/gate_rows.h"

#include "agent/store/schema/relations.h"
#include "agent/store/sqlite/connection.h"
#include "agent/store/sqlite/own_sql.h"
#include "common/proto/record.h"
#include "common/sql_object.h"
#include "common/sqlite/dialect.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>

#define LEVELS_MAX 100 /* of parentheses; a column in deeper ones counts as a document */
#define JSON_DEPTH_MAX 1000
#define FTS5_CONFIG "_config"

/* How JSON functions use a column. */
enum use {
	USE_NONE,
	USE_VALUE,    /* text is quoted, but a blob must be JSONB */
	USE_DOCUMENT, /* it is parsed */
};

struct gated {
	bool any;
	bool fts5_config;
	sqlite3_stmt *parse; /* NULL: not prepared yet */
	uint8_t uses[];	     /* of each column that records carry */
};

#define IN_EXPRESSION " in an index or generated column"
static const struct sqlite_need json5 = {.since = SQLITE_3(42), .what = "JSON5" IN_EXPRESSION};
static const struct sqlite_need jsonb = {.since = SQLITE_3(45), .what = "JSONB" IN_EXPRESSION};
static const struct sqlite_need json5_controls = {
	.since = SQLITE_3(46), .what = "JSON5 with control characters" IN_EXPRESSION};
static const struct sqlite_need json_deep = {.until = SQLITE_3(42),
					     .what = "JSON deeper than 1000 levels" IN_EXPRESSION};
static const struct sqlite_need secure_delete = {.since = SQLITE_3(42),
						 .what = "the FTS5 option secure-delete"};

void gate_rows_free(struct gated *g)
{
	if (g)
		sqlite3_finalize(g->parse);
	free(g);
}

/* --- which columns --- */

/* An open parenthesis. */
struct level {
	enum use first, rest; /* how the function uses its arguments; USE_NONE: it is no JSON one */
	bool seen;	      /* the column occurs inside, and not as a JSON function's argument */
};

static struct level level_of(struct token callee)
{
	static const char *const builders[] = {"array", "object", "quote"};
	char name[32];

	if (!token_name(callee, false, name, sizeof name) || strncasecmp(name, "json", 4) != 0 ||
	    strcasecmp(name, "json_valid") == 0)
		return (struct level){0};
	const char *verb = strchr(name, '_') ? strchr(name, '_') + 1 : "";
	for (size_t i = 0; i < sizeof builders / sizeof builders[0]; i++)
		if (strcasecmp(verb, builders[i]) == 0)
			return (struct level){USE_VALUE, USE_VALUE, false};
	return (struct level){USE_DOCUMENT, strcasecmp(verb, "patch") ? USE_VALUE : USE_DOCUMENT,
			      false};
}

static enum use use_in(struct slice sql, struct slice column)
{
	struct level levels[LEVELS_MAX] = {{0}}, *l = levels;
	struct token t, before = {0};
	enum use use = USE_NONE;

	for (size_t at = 0; (t = token_next(sql, &at)).kind != TOKEN_END; before = t) {
		bool operand = token_is_name(t, false,
					     column); /* the operand that ends here contains it */
		if (token_is_char(t, '(')) {
			if (++l == levels + LEVELS_MAX)
				return USE_DOCUMENT;
			*l = level_of(before);
		} else if (token_is_char(t, ',')) {
			l->first = l->rest;
		} else if (token_is_char(t, ')') && l > levels) {
			operand = l->seen;
			l--;
		}
		if (!operand)
			continue;
		size_t next = token_skip_space(sql, at);
		if (slice_begins(slice_from(sql, next), "->"))
			return USE_DOCUMENT;
		l->seen |= l->first == USE_NONE;
		use = l->first > use ? l->first : use;
	}
	return use;
}

static bool mentions_json(struct slice sql)
{
	for (size_t i = 0; i + 4 <= sql.n; i++)
		if (((sql.p[i] | 0x20) == 'j' &&
		     !strncasecmp((const char *)sql.p + i, "json", 4)) ||
		    (sql.p[i] == '-' && sql.p[i + 1] == '>'))
			return true;
	return false;
}

static void add_uses(struct gated *g, const struct schema_table *t, struct slice definition)
{
	struct record_table names;
	struct slice part;

	if (!mentions_json(definition) || !record_table_decode(buf_slice(&t->definition), &names))
		return;
	for (size_t at = 0; dialect_next_evaluated(definition, &at, &part);) {
		struct rd columns = names.columns;
		if (!mentions_json(part))
			continue;
		for (uint32_t i = 0; i < t->columns_n; i++) {
			enum use use = use_in(part, rd_bytes(&columns));
			g->uses[i] = use > g->uses[i] ? (uint8_t)use : g->uses[i];
			g->any |= use != USE_NONE;
		}
	}
}

static bool is_fts5_config(const struct schema *s, const struct schema_table *t)
{
	size_t n = strlen(t->name), suffix = strlen(FTS5_CONFIG);
	char name[SQL_OBJECT_NAME_BYTES];

	if (t->columns_n != 2 || n <= suffix || strcmp(t->name + n - suffix, FTS5_CONFIG) != 0)
		return false;
	sqlite3_snprintf(sizeof name, name, "%.*s", (int)(n - suffix), t->name);
	return listing_find(&s->listing, LISTED_VIRTUAL, name) != NULL;
}

/* Reads the definitions of the table and its indexes. */
static int load(struct schema *s, const struct schema_table *t, struct gated *g, struct err *e)
{
	uint64_t table = table_hash(t->name);
	sqlite3_stmt *stmt = NULL;
	int code = schema_load(s, e);

	for (size_t i = 0; !code && i < s->listing.n; i++) {
		const struct listed *row = &s->listing.rows[i];
		if (row->table_hash != table || !(row->flags & LISTED_JSON))
			continue;
		if (!stmt && (code = connection_prepare(
				      s->connection,
				      "SELECT sql FROM sqlite_schema WHERE rowid = ?", &stmt, e)))
			break;
		sqlite3_bind_int64(stmt, 1, row->rowid);
		int rc = sqlite3_step(stmt);
		if (rc == SQLITE_ROW)
			add_uses(g, t, value_of_sqlite(sqlite3_column_value(stmt, 0)).s);
		else if (rc != SQLITE_DONE)
			code = connection_error(s->connection, e);
		sqlite3_reset(stmt);
	}
	sqlite3_finalize(stmt);
	g->fts5_config = !code && is_fts5_config(s, t);
	g->any |= g->fts5_config;
	return code;
}

/* --- values --- */

static bool is_deep(struct slice json)
{
	size_t depth = 0;
	bool quoted = false;

	for (size_t i = 0; i < json.n && json.n > 2 * JSON_DEPTH_MAX; i++) {
		uint8_t c = json.p[i];
		i += quoted && c == '\\';
		quoted ^= c == '"';
		if (!quoted && (c == '[' || c == '{') && ++depth > JSON_DEPTH_MAX)
			return true;
		depth -= !quoted && depth && (c == ']' || c == '}');
	}
	return false;
}

static bool has_controls(struct slice text)
{
	for (size_t i = 0; i < text.n; i++)
		if (text.p[i] < ' ')
			return true;
	return false;
}

/* Asks this library whether it takes the value for JSON5 or JSONB. */
static int is_extended(struct connection *c, struct gated *g, const struct value *v, bool *ret_is,
		       struct err *e)
{
	int code = g->parse ? 0
			    : connection_prepare(c,
						 "SELECT CASE WHEN json_valid(?1) THEN 0 ELSE "
						 "json_error_position(?1) = 0 END",
						 &g->parse, e);

	if (code)
		return code;
	connection_bind(g->parse, 1, v);
	if (sqlite3_step(g->parse) == SQLITE_ROW)
		*ret_is = sqlite3_column_int(g->parse, 0);
	else
		code = connection_error(c, e);
	sqlite3_reset(g->parse);
	return code;
}

static int admit_need(const struct sqlite_gate *gate, const struct sqlite_need *need, struct err *e)
{
	int code = gate->admit(gate->ctx, need, e);

	return code ? code : gate->used(gate->ctx, need, e);
}

static int admit_value(const struct sqlite_gate *gate, struct connection *c, struct gated *g,
		       enum use use, struct value v, struct err *e)
{
	uint32_t own = (uint32_t)sqlite3_libversion_number();
	bool extended = false;

	if (v.type != VALUE_BLOB && (v.type != VALUE_TEXT || use != USE_DOCUMENT))
		return 0;
	if (own < json5.since)
		return is_deep(v.s) ? admit_need(gate, &json_deep, e) : 0;
	int code = is_extended(c, g, &v, &extended, e);
	if (code || !extended)
		return code;
	if (v.type == VALUE_BLOB && own >= jsonb.since)
		return admit_need(gate, &jsonb, e);
	bool controls = own >= json5_controls.since && has_controls(v.s);
	return admit_need(gate, controls ? &json5_controls : &json5, e);
}

static int new_value(struct connection *c, const struct schema_column *column, int op,
		     struct value *ret_value, struct err *e)
{
	sqlite3_value *v;

	if (sqlite3_preupdate_new(c->db,
				  column->at[op == SQLITE_INSERT ? HOOK_INSERTED : HOOK_UPDATED],
				  &v) != SQLITE_OK)
		return err_set(e, ERR_NOMEM, "a changed row could not be read");
	*ret_value = value_of_sqlite(v);
	return 0;
}

static int admit_row(const struct sqlite_gate *gate, struct connection *c, struct schema_table *t,
		     int op, struct err *e)
{
	struct value v = {0}, setting = {0};
	int code = 0;

	if (t->gated->fts5_config) {
		if ((code = new_value(c, &t->columns[0], op, &v, e)) ||
		    (code = new_value(c, &t->columns[1], op, &setting, e)))
			return code;
		bool on = v.type == VALUE_TEXT && v.s.n == strlen("secure-delete") &&
			  !strncasecmp((const char *)v.s.p, "secure-delete", v.s.n) &&
			  !(setting.type == VALUE_INT && setting.i == 0);
		return on ? admit_need(gate, &secure_delete, e) : 0;
	}
	for (uint32_t i = 0; i < t->columns_n && !code; i++)
		if (t->gated->uses[i] && !(code = new_value(c, &t->columns[i], op, &v, e)))
			code = admit_value(gate, c, t->gated, t->gated->uses[i], v, e);
	return code;
}

static struct gated *gated_new(const struct schema_table *t, struct err *e)
{
	struct gated *g = calloc(1, sizeof *g + t->columns_n);

	if (!g)
		err_set(e, ERR_NOMEM, "no memory for the columns of %s", t->name);
	return g;
}

int gate_rows_admit(const struct sqlite_gate *gate, struct schema *s, struct schema_table *t,
		    int op, struct err *e)
{
	struct connection *c = s->connection;
	bool before = c->internal;
	int code = 0;

	if ((t->gated && !t->gated->any) || !gate || !gate->admit)
		return 0;
	c->internal = true;
	if (!t->gated) {
		struct gated *g = gated_new(t, e);
		code = g ? load(s, t, g, e) : ERR_NOMEM;
		if (code)
			gate_rows_free(g);
		else
			t->gated = g;
	}
	if (!code)
		code = admit_row(gate, c, t, op, e);
	c->internal = before;
	return code == ERR_UNSUPPORTED ? err_wrap(e, "table %s", t->name) : code;
}

/* --- stored rows --- */

static int admit_column(const struct sqlite_gate *gate, struct connection *c,
			const struct schema_table *t, struct gated *g, uint32_t i, struct err *e)
{
	struct record_table names;
	sqlite3_stmt *stmt = NULL;

	if (!record_table_decode(buf_slice(&t->definition), &names))
		return 0;
	struct slice name = record_table_column(&names, i);
	int code = own_sql_prepare(c, &stmt, e, "SELECT \"%.*w\" FROM main.\"%w\"", (int)name.n,
				   name.p, t->name);
	while (own_sql_next(c, stmt, &code, e))
		code = admit_value(gate, c, g, g->uses[i],
				   value_of_sqlite(sqlite3_column_value(stmt, 0)), e);
	sqlite3_finalize(stmt);
	return code == ERR_UNSUPPORTED ? err_wrap(e, "a row of table %s", t->name) : code;
}

/* The table of a CREATE INDEX or ALTER TABLE. */
static bool find_table(struct slice sql, char *ret_name, size_t size)
{
	size_t at = 0;

	if (token_follows(sql, 0, "CREATE TABLE"))
		return false;
	token_seek(sql, &at, token_follows(sql, 0, "ALTER") ? "TABLE" : "ON");
	token_take(sql, &at, "_ .");
	return token_name(token_next(sql, &at), true, ret_name, size);
}

/* Whether all members parse JSON as this library does, so that no row can fail. */
static bool assume_used(const struct sqlite_gate *gate)
{
	struct sqlite_need need = {.what = "a large table with a JSON expression"};
	uint32_t own = (uint32_t)sqlite3_libversion_number();
	struct err ignored;

	if (own < json5.since)
		need.until = json_deep.until;
	else
		need.since = own >= json5_controls.since ? json5_controls.since
			     : own >= jsonb.since	 ? jsonb.since
							 : json5.since;
	return admit_need(gate, &need, &ignored) == 0;
}

int gate_rows_admit_stored(const struct sqlite_gate *gate, struct schema *s, struct slice sql,
			   bool large, struct err *e)
{
	char name[SQL_OBJECT_NAME_BYTES];
	struct schema_table *t = NULL;
	struct slice part;
	size_t at = 0;

	if (!gate->admit || !dialect_next_evaluated(sql, &at, &part) || !mentions_json(part) ||
	    !find_table(sql, name, sizeof name))
		return 0;
	int code = schema_table(s, name, &t, e);
	if (code || !t)
		return code;
	struct gated *g = gated_new(t, e);
	if (!g)
		return ERR_NOMEM;
	add_uses(g, t, sql);
	bool before = s->connection->internal, reads = g->any && !(large && assume_used(gate));
	s->connection->internal = true;
	for (uint32_t i = 0; i < t->columns_n && reads && !code; i++)
		if (g->uses[i])
			code = admit_column(gate, s->connection, t, g, i, e);
	s->connection->internal = before;
	gate_rows_free(g);
	return code;
}
