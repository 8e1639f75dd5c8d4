#include "console/data/migrate/dictionary_text.h"

#include "common/mysql/collation.h"
#include "common/mysql/parse/lexer.h"

/* GUARD_END begins with a newline, because a trigger's body can end with a line comment. */
#define GUARD_BEGIN "IF " DICTIONARY_GUARD " IS NULL THEN "
#define GUARD_END "\n; END IF"
#define GUARD_STATUS "DISABLE ON SLAVE"
#define KEY_SEPARATOR ",\n  " /* in SHOW CREATE TABLE */

struct parse_options dictionary_text_options(const char *sql_mode)
{
	struct parse_options o = {.version = 80402, .mariadb_version = 101119};

	if (sql_mode && strstr(sql_mode, "ANSI_QUOTES"))
		o.modes |= PARSE_ANSI_QUOTES;
	if (sql_mode && strstr(sql_mode, "NO_BACKSLASH_ESCAPES"))
		o.modes |= PARSE_NO_BACKSLASH_ESCAPES;
	return o;
}

const char *dictionary_collation(const struct side *side, const char *name)
{
	static const char *const for_mariadb[][2] = {
		{"utf8mb4_0900_ai_ci", "utf8mb4_uca1400_nopad_ai_ci"},
		{"utf8mb4_0900_as_ci", "utf8mb4_uca1400_nopad_as_ci"},
		{"utf8mb4_0900_as_cs", "utf8mb4_uca1400_nopad_as_cs"},
		{"utf8mb4_0900_bin", "utf8mb4_nopad_bin"},
	};
	const struct my_collation *c = collation_named(slice_str(name));

	if (c && side->flavor == FLAVOR_MYSQL && collation_for_mysql(c) != c)
		return collation_for_mysql(c)->name;
	for (size_t i = 0; c && i < sizeof for_mariadb / sizeof for_mariadb[0]; i++) {
		if (side->flavor == FLAVOR_MARIADB && strcmp(c->name, for_mariadb[i][0]) == 0)
			return for_mariadb[i][1];
	}
	return name;
}

void dictionary_put_adapted(const struct side *target, struct slice sql, const char *sql_mode,
			    struct buf *b)
{
	struct parse_options options = dictionary_text_options(sql_mode);
	struct my_lexer l = my_lexer_of(sql, &options);
	bool is_collation = false, escaped;
	size_t copied = 0;
	char name[64];

	for (struct my_token t; (t = my_lexer_next(&l)).word > S_BAD;) {
		if (is_collation && t.word == S_EQ)
			continue;
		if (is_collation) {
			slice_copy(my_token_content(&l, &t, &escaped), name, sizeof name);
			const char *other = dictionary_collation(target, name);
			if (other != name) {
				buf_append(b, sql.p + copied, t.at - copied);
				buf_printf(b, t.word == S_NAME ? "%s" : "'%s'", other);
				copied = t.at + t.n;
			}
		}
		is_collation = t.word == W_COLLATE;
	}
	buf_append(b, sql.p + copied, sql.n - copied);
}

/* Where a trigger's body begins; 0: it has none. */
static size_t find_body(const struct stored_object *trigger)
{
	struct parse_options options = dictionary_text_options(trigger->sql_mode);
	struct my_lexer l = my_lexer_of(slice_str(trigger->sql), &options);
	enum word last = S_END;
	struct my_token t;

	while ((t = my_lexer_next(&l)).word > S_BAD && !(last == W_EACH && t.word == W_ROW))
		last = t.word;
	if (t.word != W_ROW)
		return 0;
	t = my_lexer_next(&l);
	if ((t.word == W_FOLLOWS || t.word == W_PRECEDES) && my_lexer_next(&l).word != S_COLON)
		t = my_lexer_next(&l);
	return t.at;
}

/* An event's status, and its place in the text, which is empty if it is left out. */
struct status_clause {
	enum schedule_status status;
	size_t at, end;
};

static struct status_clause find_status(const struct stored_object *event)
{
	struct parse_options options = dictionary_text_options(event->sql_mode);
	struct my_lexer l = my_lexer_of(slice_str(event->sql), &options);
	enum word first = my_lexer_next(&l).word, last = first;
	struct my_token t;

	for (; (t = my_lexer_next(&l)).word > S_BAD; last = t.word) {
		bool is_name = last == W_EVENT || last == W_EXISTS || last == W_TO ||
			       last == S_DOT || last == S_EQ;
		if (!is_name && (t.word == W_ENABLE || t.word == W_DISABLE || t.word == W_COMMENT ||
				 t.word == W_DO))
			break;
	}
	if (t.word == W_ENABLE)
		return (struct status_clause){SCHEDULE_ON, t.at, t.at + t.n};
	if (t.word != W_DISABLE)
		return (struct status_clause){first == W_ALTER ? SCHEDULE_UNCHANGED : SCHEDULE_ON,
					      t.at, t.at};
	if (my_lexer_next(&l).word != W_ON)
		return (struct status_clause){SCHEDULE_OFF, t.at, t.at + t.n};
	struct my_token replica = my_lexer_next(&l);
	return (struct status_clause){SCHEDULE_OF_REPLICA, t.at, replica.at + replica.n};
}

enum schedule_status dictionary_text_status(const struct stored_object *event)
{
	return find_status(event).status;
}

void dictionary_text_put_switch(const struct stored_object *event, bool guarded, struct buf *b)
{
	struct parse_options options = dictionary_text_options(event->sql_mode);
	struct my_lexer l = my_lexer_of(slice_str(event->sql), &options);
	struct my_token t = my_lexer_next(&l);
	size_t from = t.at + t.n;

	while (t.word > S_BAD && t.word != W_ON)
		t = my_lexer_next(&l);
	buf_printf(b, "ALTER%.*s%s", (int)(t.at - from), event->sql + from,
		   guarded ? GUARD_STATUS : "ENABLE");
}

bool dictionary_text_put_guarded(const struct stored_object *o, struct buf *b)
{
	struct status_clause c = {0};

	if (o->kind == STORED_TRIGGER) {
		size_t body = find_body(o);
		buf_printf(b, "%.*s" GUARD_BEGIN "%s" GUARD_END, (int)body, o->sql, o->sql + body);
		return body > 0;
	}
	if (o->kind == STORED_EVENT)
		c = find_status(o);
	if (c.status == SCHEDULE_ON || c.status == SCHEDULE_OF_REPLICA)
		buf_printf(b, "%.*s " GUARD_STATUS " %s", (int)c.at, o->sql, o->sql + c.end);
	else
		buf_put_text(b, o->sql);
	return true;
}

/* `text` is not longer than what it replaces. */
static void replace(char *from, const char *end, const char *text)
{
	memmove(mempcpy(from, text, strlen(text)), end, strlen(end) + 1);
}

void dictionary_text_unguard(struct stored_object *o)
{
	if (o->kind == STORED_EVENT) {
		struct status_clause c = find_status(o);
		o->guarded = c.status == SCHEDULE_OF_REPLICA;
		if (o->guarded)
			replace(o->sql + c.at, o->sql + c.end, "ENABLE");
		return;
	}
	char *body = o->sql + find_body(o);
	struct slice rest = slice_str(body);

	o->guarded = slice_take(&rest, GUARD_BEGIN) && slice_ends(rest, GUARD_END);
	if (o->guarded) {
		body[strlen(body) - strlen(GUARD_END)] = '\0';
		replace(body, body + strlen(GUARD_BEGIN), "");
	}
}

bool dictionary_text_is_sqlite(const struct stored_object *o)
{
	struct parse_options options = dictionary_text_options(o->sql_mode);
	struct my_lexer l = my_lexer_of(slice_str(o->sql), &options), last = l;

	while (my_lexer_next(&l).word > S_BAD)
		last = l;
	return my_lexer_comment(&last, "/*!999999 SQLITE").p ||
	       (o->sql_mode && strstr(o->sql_mode, "SQLITE"));
}

/* The option AUTO_INCREMENT=N, which SHOW CREATE TABLE puts after the engine. */
static const char *skip_counter(const char *sql)
{
	static const char option[] = " AUTO_INCREMENT=";

	if (strncmp(sql, option, strlen(option)) != 0)
		return sql;
	return sql + strlen(option) + strspn(sql + strlen(option), "0123456789");
}

bool dictionary_text_is_same(const char *a, const char *b)
{
	for (;; a++, b++) {
		a = skip_counter(a);
		b = skip_counter(b);
		if (*a != *b || !*a)
			return *a == *b;
	}
}

/* A foreign key would create its own index in place of a missing one. */
static bool may_be_added_later(const struct ast *table, const struct ast *key, const char *sql)
{
	if (key->word != W_KEY || !slice_ends(slice_of(sql, key->at), KEY_SEPARATOR) ||
	    !strchr(",\n", sql[key->at + key->n]))
		return false;
	for (const struct ast *x = key->first; x; x = x->next) {
		if (x->kind == AST_PART && x->first->kind != AST_COLUMN)
			return false;
	}
	struct slice column = ast_find(key, AST_PART)->first->text;

	for (const struct ast *x = table->first; x; x = x->next) {
		if ((x->kind == AST_FOREIGN &&
		     my_name_eq(ast_find(x, AST_NAMES)->first->text, column)) ||
		    (x->kind == AST_COLUMN_DEF && my_name_eq(x->text, column) &&
		     ast_option(x, W_AUTO_INCREMENT)))
			return false;
	}
	return true;
}

struct slice dictionary_text_last_keys(const struct stored_object *table, struct buf *alter)
{
	struct parse_options options = dictionary_text_options(NULL);
	struct ast_memory memory = {0};
	const struct ast *first = NULL;
	struct ast *tree;
	size_t at = 0;
	int rc = parse_statement(slice_str(table->sql), &options, &at, &memory, &tree,
				 &(struct err){0});

	for (const struct ast *x = rc == 1 ? tree->first : NULL; x; x = x->next) {
		if (x->kind == AST_KEY && !may_be_added_later(tree, x, table->sql))
			first = NULL;
		else if (x->kind == AST_KEY && !first)
			first = x;
	}
	size_t from = first ? first->at - strlen(KEY_SEPARATOR) : 0, end = from;

	if (alter)
		remote_format(alter, "ALTER TABLE %N", table->name);
	for (const struct ast *x = first; x && x->kind == AST_KEY; x = x->next) {
		if (alter)
			buf_printf(alter, "%s ADD %.*s", x == first ? "" : ",", (int)x->n,
				   table->sql + x->at);
		end = x->at + x->n;
	}
	ast_release(&memory);
	return slice_of(table->sql + from, end - from);
}
