#include "console/data/migrate/compare_facts.h"

#include "common/json.h"
#include "common/mysql/encoding.h"
#include "common/mysql/number.h"
#include "common/mysql/parse/lexer.h"
#include "common/utf8.h"
#include "console/data/migrate/dictionary_text.h"

#include <ctype.h>

#define TEXT_BYTES_MAX (16u << 20)
#define NO_NAME slice_str("")

struct describing {
	const struct stored_object *o;
	const struct side *server;
	struct slice sql;
	struct ast_memory memory;
	json_t *facts;
	struct buf text, query; /* of the next fact */
	bool failed;
};

/* --- text --- */

static void put_lower(struct slice s, struct buf *b)
{
	for (size_t i = 0; i < s.n; i++) {
		char c = (char)tolower(s.p[i]);
		buf_append(b, &c, 1);
	}
}

static void put_string(struct slice s, struct buf *b)
{
	if (utf8_sound(s) == s.n) {
		my_text_print(s, b);
	} else {
		buf_put_text(b, "0x");
		buf_put_hex(b, s);
	}
}

/* Whether the parenthesis before `l` only groups joins. Their conditions show the same nesting. */
static bool opens_join(struct my_lexer l)
{
	enum word word;

	for (int depth = 0; depth >= 0 && (word = my_lexer_next(&l).word) != S_END;) {
		if (depth == 0 && (word == W_JOIN || word == W_STRAIGHT_JOIN || word == W_SELECT))
			return word != W_SELECT;
		depth += (word == S_OPEN) - (word == S_CLOSE);
	}
	return false;
}

/* Whether to skip this token of an optimizer trace. Aliases are recognized by an uppercase AS;
 * other uses are in lowercase. *groups has a bit for each open parenthesis, set if it was
 * skipped. */
static bool skip_traced(struct my_lexer *l, struct my_token t, uint64_t *groups)
{
	bool skips = t.word == W_AS && l->begin[t.at] == 'A';

	if (skips) {
		my_lexer_next(l);
	} else if (t.word == W_CHARSET && l->p < l->end && *l->p == ' ') {
		/* A CAST shows the character set of the session that created it. */
		my_lexer_next(l);
		if (slice_begins(slice_of(l->p, (size_t)(l->end - l->p)), " binary)"))
			my_lexer_next(l);
		skips = true;
	} else if (t.word == S_OPEN) {
		skips = opens_join(*l);
		*groups = *groups << 1 | skips;
	} else if (t.word == S_CLOSE) {
		skips = *groups & 1;
		*groups >>= 1;
	}
	return skips;
}

void compare_put_tokens(struct slice sql, const char *sql_mode, const struct side *server,
			bool traced, struct buf *b)
{
	struct parse_options options = dictionary_text_options(sql_mode);
	struct my_lexer l = my_lexer_of(sql, &options);
	uint8_t *space = malloc(sql.n + 1);
	enum word last = S_OPEN;
	uint64_t groups = 0;
	char name[DICTIONARY_COLLATION_SIZE];
	bool escaped;

	b->failed |= !space;
	for (struct my_token t; space && (t = my_lexer_next(&l)).word != S_END;) {
		struct slice s = slice_of(sql.p + t.at, t.n);
		struct my_lexer ahead = l;
		enum word next = my_lexer_next(&ahead).word;
		if (traced && skip_traced(&l, t, &groups))
			continue;
		/* MySQL adds the character set of the client that created the table. */
		if (next == S_TEXT && *s.p == '_' && !slice_is(s, "_binary"))
			continue;
		if (t.word == S_TEXT || t.word == S_NATIONAL || t.word == S_QUOTED) {
			s = my_token_content(&l, &t, &escaped);
			if (escaped)
				s = slice_of(space, my_token_unescape(&l, &t, space));
		}
		if (last != S_OPEN && last != S_DOT && t.word != S_CLOSE && t.word != S_COMMA &&
		    t.word != S_DOT)
			buf_put_text(b, " ");
		slice_copy(s, name, sizeof name);
		if (last == W_COLLATE)
			put_lower(slice_str(dictionary_collation(server, name)), b);
		else if (t.word == S_TEXT || t.word == S_NATIONAL)
			put_string(s, b);
		else
			put_lower(s, b);
		last = t.word;
	}
	free(space);
}

static void put(struct describing *d, const char *text)
{
	buf_put_text(&d->text, text);
}

static void put_tokens(struct describing *d, struct slice sql)
{
	compare_put_tokens(sql, d->o->sql_mode, d->server, false, &d->text);
}

static struct slice text_of(const struct describing *d, const struct ast *x)
{
	return slice_of(d->sql.p + x->at, x->n);
}

/* Ends a fact, whose name has these two parts. */
static void add(struct describing *d, const char *what, struct slice name)
{
	char full[2 * REMOTE_NAME_SIZE];

	snprintf(full, sizeof full, "%s%s%.*s", what, name.n ? " " : "", (int)name.n, name.p);
	json_t *fact = json_pack("{s:o,s:o,s:o}", "name", json_text(slice_str(full)), "text",
				 json_text(slice_str(buf_str(&d->text))), "query",
				 json_text(slice_str(buf_str(&d->query))));
	d->failed |=
		json_array_append_new(d->facts, fact) || !buf_ok(&d->text) || !buf_ok(&d->query);
	buf_clear(&d->text);
	buf_clear(&d->query);
}

/* --- tables --- */

static void add_expression(struct describing *d, const char *what, struct slice name,
			   struct slice sql)
{
	put_tokens(d, sql);
	buf_put_text(&d->query, "SELECT ");
	dictionary_put_adapted(d->server, sql, NULL, &d->query);
	remote_format(&d->query, " AS x FROM %N", d->o->name);
	add(d, what, name);
}

static void put_collation(struct describing *d, uint16_t id)
{
	const struct my_collation *c = collation_of(id);

	put(d, c ? dictionary_collation(d->server, c->name) : "");
}

/* In MariaDB, JSON is another name for text with a check. */
static bool is_text_json(const struct describing *d, struct my_type type)
{
	return type.base == MY_JSON && d->server->flavor == FLAVOR_MARIADB;
}

static void put_type(struct describing *d, struct my_type type, bool with_collation)
{
	if (is_text_json(d, type)) {
		type = my_type(MY_LONGTEXT);
		type.collation = COLLATION_UTF8MB4_BIN;
	}
	my_type_show(type, true, &d->text);
	if (with_collation && my_type_text(type) && type.base != MY_JSON) {
		put(d, " COLLATE ");
		put_collation(d, type.collation);
	}
	if (type.has_srid && d->server->flavor == FLAVOR_MYSQL)
		buf_printf(&d->text, " SRID %u", type.srid);
}

static void add_default(struct describing *d, const struct my_column *c)
{
	if (!(c->flags & MY_HAS_DEFAULT) || !c->value.p)
		return;
	if (c->flags & MY_DEFAULT_IS_SQL) {
		add_expression(d, "the default of", c->name, c->value);
		return;
	}
	if (c->type.base == MY_FLOAT) /* a server shows only six digits */
		buf_printf(&d->text, "%.6g", (double)(float)number_of_text(c->value));
	else
		put_string(c->value, &d->text);
	add(d, "the default of", c->name);
}

static void add_column(struct describing *d, const struct my_column *c)
{
	if (c->mariadb_type && d->server->flavor == FLAVOR_MARIADB)
		put(d, word_text(c->mariadb_type));
	else
		put_type(d, c->type, true);
	put(d, c->flags & MY_STORED ? " STORED" : c->flags & MY_VIRTUAL ? " VIRTUAL" : "");
	put(d, c->flags & MY_NOT_NULL ? " NOT NULL" : "");
	put(d, c->flags & MY_AUTO_INCREMENT ? " AUTO_INCREMENT" : "");
	put(d, c->flags & MY_NOW_ON_UPDATE ? " ON UPDATE CURRENT_TIMESTAMP" : "");
	put(d, c->flags & MY_INVISIBLE ? " INVISIBLE" : "");
	add(d, "the column", c->name);
	add_default(d, c);
	if (c->generated.n)
		add_expression(d, "the expression of", c->name, c->generated);
	if (c->check.n) {
		add_expression(d, "a check", NO_NAME, c->check);
	} else if (is_text_json(d, c->type)) {
		put(d, "json_valid (");
		put_lower(c->name, &d->text);
		put(d, ")");
		add(d, "a check", NO_NAME);
	}
}

/* Whether the index may be a foreign key's implicit one, which each side names and drops by
 * different rules. */
static bool serves_foreign(const struct my_table *t, const struct my_key *key)
{
	for (uint32_t i = 0; i < t->foreigns_n && key->kind == MY_KEY; i++) {
		bool same = t->foreigns[i].columns_n == key->parts_n;
		for (uint32_t k = 0; k < key->parts_n && same; k++)
			same = t->foreigns[i].columns[k] == key->parts[k].column;
		if (same)
			return true;
	}
	return false;
}

static void add_key(struct describing *d, const struct my_table *t, const struct my_key *key)
{
	static const char *const kinds[] = {[MY_PRIMARY] = "PRIMARY KEY (",
					    [MY_UNIQUE] = "UNIQUE (",
					    [MY_KEY] = "KEY (",
					    [MY_FULLTEXT] = "FULLTEXT (",
					    [MY_SPATIAL] = "SPATIAL ("};

	for (uint32_t i = 0; i < key->parts_n; i++) {
		if (key->parts[i].expression.n)
			add_expression(d, "an expression of the key", key->name,
				       key->parts[i].expression);
	}
	for (uint32_t i = 0; i < key->parts_n; i++) {
		const struct my_part *part = &key->parts[i];
		put(d, i ? ", " : kinds[key->kind]);
		put_lower(part->expression.n ? slice_str("(...)") : t->columns[part->column].name,
			  &d->text);
		if (part->length && key->kind != MY_SPATIAL)
			buf_printf(&d->text, "(%u)", part->length);
		put(d, part->desc ? " DESC" : "");
	}
	put(d, ")");
	add(d, "the key", key->name);
}

static void add_foreign(struct describing *d, const struct my_table *t, const struct my_foreign *f)
{
	static const char *const actions[] = {[MY_RESTRICT] = "RESTRICT",
					      [MY_NO_ACTION] = "RESTRICT",
					      [MY_CASCADE] = "CASCADE",
					      [MY_SET_NULL] = "SET NULL",
					      [MY_SET_DEFAULT] = "SET DEFAULT"};

	for (uint32_t i = 0; i < f->columns_n; i++) {
		put_lower(t->columns[f->columns[i]].name, &d->text);
		put(d, " = ");
		put_lower(f->to[i], &d->text);
		put(d, ", ");
	}
	buf_printf(&d->text, "ON DELETE %s, ON UPDATE %s", actions[f->on_delete],
		   actions[f->on_update]);
	add(d, "a foreign key to", f->table);
}

static void add_table(struct describing *d, const struct my_table *t)
{
	for (uint32_t i = 0; i < t->columns_n; i++) {
		if (!my_column_is_hidden(&t->columns[i]))
			add_column(d, &t->columns[i]);
	}
	for (uint32_t i = 0; i < t->columns_n; i++) {
		if (!my_column_is_hidden(&t->columns[i])) {
			put(d, i ? ", " : "");
			put_lower(t->columns[i].name, &d->text);
		}
	}
	add(d, "the list of columns", NO_NAME);
	for (uint32_t i = 0; i < t->keys_n; i++) {
		if (!serves_foreign(t, &t->keys[i]))
			add_key(d, t, &t->keys[i]);
	}
	for (uint32_t i = 0; i < t->foreigns_n; i++)
		add_foreign(d, t, &t->foreigns[i]);
	for (uint32_t i = 0; i < t->checks_n; i++) {
		if (!t->checks[i].ignored)
			add_expression(d, "a check", NO_NAME, t->checks[i].expression);
	}
	put_collation(d, t->collation);
	add(d, "the collation", NO_NAME);
}

static const struct ast *parse(struct slice sql, const char *sql_mode, struct ast_memory *memory)
{
	struct parse_options options = dictionary_text_options(sql_mode);
	struct ast *tree;
	struct err ignored;
	size_t at = 0;

	return parse_statement(sql, &options, &at, memory, &tree, &ignored) == 1 ? tree : NULL;
}

bool compare_read_table(const struct stored_object *o, struct ast_memory *memory,
			struct my_table *ret_table)
{
	const struct ast *x = parse(slice_str(o->sql), NULL, memory);
	struct err ignored;

	return x && x->kind == AST_CREATE_TABLE &&
	       my_table_create(x, slice_str(o->sql), COLLATION_UTF8MB4_BIN, memory, ret_table,
			       &ignored) == 0;
}

/* --- other objects --- */

/* MariaDB adds LIMIT 1 to the queries of EXISTS when it stores a view. */
static void blank_added_limits(const struct ast *x, char *sql)
{
	const struct ast *limit = x->kind == AST_EXISTS ? ast_find(x->first, AST_LIMIT) : NULL;

	if (limit && slice_is(slice_of(sql + limit->at, limit->n), "limit 1"))
		memset(sql + limit->at, ' ', limit->n);
	for (x = x->first; x; x = x->next)
		blank_added_limits(x, sql);
}

static void put_view_column(struct describing *d, const struct ast *x)
{
	bool named = x->kind == AST_NAME || x->kind == AST_ALIAS || x->kind == AST_COLUMN ||
		     x->kind == AST_TEXT;
	struct slice name = named ? x->text : text_of(d, x);

	if (!name.n || !my_name_is_valid(name) || isspace(name.p[name.n - 1]) ||
	    slice_begins(name, "Name_exp_") || slice_begins(name, "My_exp_"))
		name = slice_str("(generated)");
	put_lower(name, &d->text);
	put(d, x->next ? ", " : "");
}

static void add_view(struct describing *d, const struct ast *view)
{
	const struct ast *query = ast_find_query(view), *names = ast_find(view, AST_NAMES);
	const struct ast *check = ast_option(view, W_CHECK);
	char *sql = ast_allocate(&d->memory, d->sql.n);

	for (const struct ast *x = query; x && !names; x = ast_find_query(x))
		names = ast_find(x, AST_ITEMS);
	for (const struct ast *x = names ? names->first : NULL; x; x = x->next)
		put_view_column(d, x);
	add(d, "the list of columns", NO_NAME);
	put(d, !check ? "NONE" : check->first ? word_text(check->first->word) : "CASCADED");
	add(d, "the check option", NO_NAME);
	put_tokens(d, text_of(d, query));
	d->failed |= !sql;
	if (sql) {
		memcpy(sql, d->sql.p, d->sql.n);
		blank_added_limits(query, sql);
		dictionary_put_adapted(d->server, slice_of(sql + query->at, query->n), NULL,
				       &d->query);
	}
	add(d, "the query", NO_NAME);
}

static void add_signature(struct describing *d, const struct ast *routine)
{
	const struct ast *deterministic = ast_option(routine, W_DETERMINISTIC);
	struct my_type type;
	struct err ignored;

	for (const struct ast *x = routine->first; x; x = x->next) {
		if (x->kind == AST_PARAMETER) {
			put_tokens(d, text_of(d, x));
			put(d, ", ");
		} else if (x->kind == AST_TYPE) {
			put(d, "RETURNS ");
			if (my_type_read(x, COLLATION_UTF8MB4_BIN, NO_NAME, &d->memory, &type,
					 &ignored))
				put_tokens(d, text_of(d, x));
			else
				put_type(d, type, false);
			put(d, ", ");
		}
	}
	put(d, deterministic && !(deterministic->flags & AST_F_NOT) ? "DETERMINISTIC"
								    : "NOT DETERMINISTIC");
	add(d, "the signature", NO_NAME);
}

static void add_schedule(struct describing *d, const struct ast *event)
{
	const struct ast *preserve = ast_option(event, W_PRESERVE);

	for (const struct ast *x = event->first; x; x = x->next) {
		if (x->word == W_AT || x->word == W_EVERY || x->word == W_STARTS ||
		    x->word == W_ENDS) {
			buf_printf(&d->text, "%s ", word_text(x->word));
			put_tokens(d, text_of(d, x));
			put(d, " ");
		}
	}
	put(d, preserve && !(preserve->flags & AST_F_NOT) ? "PRESERVE" : "NOT PRESERVE");
	add(d, "the schedule", NO_NAME);
}

/* Adds the sql_mode, reduced to the modes that MySQL, MariaDB and drover all have and that affect
 * what a stored program does. */
static void add_modes(struct describing *d)
{
	static const char *const modes[] = {"STRICT",
					    "ANSI_QUOTES",
					    "PIPES_AS_CONCAT",
					    "NO_BACKSLASH_ESCAPES",
					    "NO_AUTO_VALUE_ON_ZERO",
					    "NO_UNSIGNED_SUBTRACTION",
					    "NO_ZERO_DATE",
					    "NO_ZERO_IN_DATE",
					    "ERROR_FOR_DIVISION_BY_ZERO",
					    "HIGH_NOT_PRECEDENCE",
					    "ONLY_FULL_GROUP_BY"};

	for (size_t i = 0; d->o->sql_mode && i < sizeof modes / sizeof modes[0]; i++) {
		if (strstr(d->o->sql_mode, modes[i]))
			buf_printf(&d->text, "%s%s", d->text.len ? "," : "", modes[i]);
	}
	add(d, "the sql_mode", NO_NAME);
}

static void add_program(struct describing *d, const struct ast *x)
{
	const struct ast *body = x->first;

	if (x->kind == AST_CREATE_TRIGGER) {
		buf_printf(&d->text, "%s %s ON ", word_text(x->word),
			   word_text(ast_find(x, AST_UNIT)->word));
		put_lower(ast_find(x, AST_TABLE)->text, &d->text);
		add(d, "the timing", NO_NAME);
	} else if (x->kind == AST_EVENT) {
		add_schedule(d, x);
	} else {
		add_signature(d, x);
	}
	while (body->next)
		body = body->next;
	put_tokens(d, text_of(d, body));
	add(d, "the body", NO_NAME);
	add_modes(d);
}

static bool add_stored(struct describing *d)
{
	const struct ast *x = parse(d->sql, d->o->sql_mode, &d->memory);

	if (x && x->kind == AST_CREATE_VIEW)
		add_view(d, x);
	else if (x && (x->kind == AST_CREATE_TRIGGER || x->kind == AST_CREATE_ROUTINE ||
		       x->kind == AST_EVENT))
		add_program(d, x);
	else
		return false;

	const struct ast *definer = ast_option(x, W_DEFINER), *security = ast_option(x, W_SQL);
	if (definer) {
		const struct ast *user = definer->first;
		put_string(user->text, &d->text);
		put(d, "@");
		put_lower(user->first ? user->first->text : slice_str("%"), &d->text);
		put(d,
		    security && security->first->word == W_INVOKER ? ", SQL SECURITY INVOKER" : "");
		add(d, FACT_DEFINER, NO_NAME);
	}
	return true;
}

json_t *compare_facts(const struct stored_object *o, const struct side *server)
{
	struct describing d = {
		.o = o, .server = server, .sql = slice_str(o->sql), .facts = json_array()};
	const char *encoding = NULL;
	struct my_table table;
	struct buf unicode;

	buf_init(&unicode, TEXT_BYTES_MAX);
	buf_init(&d.text, TEXT_BYTES_MAX);
	buf_init(&d.query, TEXT_BYTES_MAX);
	if (o->client_charset && encoding_named(slice_str(o->client_charset), &encoding) &&
	    encoding) {
		encoding_read(encoding, d.sql, &unicode);
		d.sql = slice_str(buf_str(&unicode));
	}
	if (o->kind == STORED_TABLE && compare_read_table(o, &d.memory, &table)) {
		add_table(&d, &table);
	} else if (!add_stored(&d)) {
		put_tokens(&d, d.sql);
		add(&d, "the definition", NO_NAME);
	}
	if (d.failed || !buf_ok(&unicode)) {
		json_decref(d.facts);
		d.facts = NULL;
	}
	ast_release(&d.memory);
	buf_done(&unicode);
	buf_done(&d.text);
	buf_done(&d.query);
	return d.facts;
}
