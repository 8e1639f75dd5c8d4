#include "common/proto/change_match.h"

#include "common/clock.h"
#include "common/json.h"
#include "common/proto/user_shard.h"

#include <ctype.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

struct change_terms change_match_terms(const json_t *query)
{
	return (struct change_terms){.table = json_field_text(query, "table"),
				     .key = json_field_text(query, "key"),
				     .op = json_field_text(query, "op"),
				     .user = json_field_text(query, "user"),
				     .since = json_field_text(query, "since"),
				     .until = json_field_text(query, "until"),
				     .words = json_object_get(query, "words"),
				     .rows = json_field_count(query, "rows")};
}

static bool equals(struct slice name, const char *text, size_t n)
{
	return name.n == n && n > 0 && strncasecmp((const char *)name.p, text, n) == 0;
}

/* Accepts x'00ff', as it is printed, and the number of a BIGINT UNSIGNED that is stored as a blob.
 */
static bool blob_is(struct slice blob, const char *text)
{
	bool is_hex = strlen(text) == 2 * blob.n + 3 && strncasecmp(text, "x'", 2) == 0;
	char digits[24];
	uint64_t number = 0;

	for (size_t i = 0; is_hex && i < blob.n; i++) {
		snprintf(digits, sizeof digits, "%02x", blob.p[i]);
		is_hex = strncasecmp(text + 2 + 2 * i, digits, 2) == 0;
	}
	if (is_hex || blob.n != sizeof number)
		return is_hex;
	for (size_t i = 0; i < blob.n; i++)
		number = number << 8 | blob.p[i];
	snprintf(digits, sizeof digits, "%" PRIu64, number);
	return number > INT64_MAX && strcmp(digits, text) == 0;
}

static bool value_is(struct value v, const char *text)
{
	char *end;

	if (v.type == VALUE_INT)
		return strtoll(text, &end, 10) == v.i && !*end && end > text;
	if (v.type == VALUE_REAL)
		return strtod(text, &end) == v.r && !*end && end > text;
	if (v.type == VALUE_BLOB && blob_is(v.s, text))
		return true;
	return v.type != VALUE_NULL && slice_eq(v.s, slice_str(text));
}

/* "7" is the value of any key column, "name=7" that of this column. */
static bool column_matches(const char *key, struct slice name, struct value v, bool is_key)
{
	size_t n = strcspn(key, "=");

	return (is_key && value_is(v, key)) ||
	       (key[n] && equals(name, key, n) && value_is(v, key + n + 1));
}

static bool row_matches(const char *key, const struct record_table *t, const struct value *row)
{
	for (uint32_t i = 0; row && i < record_whole_n(t); i++)
		if (column_matches(key, record_table_column(t, i), row[i], false))
			return true;
	return false;
}

static bool key_matches(const char *key, const struct change_line *l)
{
	const struct record *r = l->record;

	if (!r || !r->table)
		return false;
	bool match = r->table->rowid_name.n &&
		     (column_matches(key, r->table->rowid_name, value_int(r->rowid), true) ||
		      (r->kind == RECORD_UPDATE &&
		       column_matches(key, r->table->rowid_name, value_int(r->new_rowid), true)));
	for (const struct record_value *v = l->values; v && v < l->values + l->values_n; v++)
		match |= column_matches(key, record_table_column(r->table, v->column), v->value,
					change_is_key(r, v));
	match = match || row_matches(key, r->table, l->before) ||
		row_matches(key, r->table, l->after);
	return match;
}

/* Returns the term without "NAMESPACE.", if it begins with that. */
static const char *unqualified(const char *term, const struct change_line *l)
{
	size_t n = strcspn(term, ".");
	struct slice own = slice_str(l->namespace);

	return term[n] && (equals(own, term, n) || equals(user_shard_parent(own), term, n))
		       ? term + n + 1
		       : term;
}

typedef bool name_test(const char *term, const struct change_line *l, struct slice table);

static bool is_table(const char *term, const struct change_line *l, struct slice table)
{
	return change_name_matches(table, term) || change_name_matches(table, unqualified(term, l));
}

static bool has_word(const char *word, const struct change_line *l, struct slice table)
{
	char text[SQL_NAMESPACE_MAX + LOGGED_NAME_BYTES];

	snprintf(text, sizeof text, "%s.%.*s", l->namespace, (int)table.n,
		 table.n ? (const char *)table.p : "");
	return strcasestr(text, word);
}

/* Tests the table's name at this change, and then each name that it got afterwards. */
static bool any_name(const struct change_terms *t, const struct change_line *l, struct slice table,
		     name_test *test, const char *term)
{
	bool match = test(term, l, table);

	for (size_t i = json_array_size(t->renames); !match && i-- > 0;) {
		const json_t *r = json_array_get(t->renames, i);
		uint64_t seq = json_field_count(r, "seq");
		if (!slice_eq_nocase(table, slice_str(json_field_text(r, "from"))) ||
		    json_field_count(r, "namespace_id") != l->namespace_id ||
		    seq < l->entry->index ||
		    (seq == l->entry->index && json_field_count(r, "n") < l->n))
			continue;
		table = slice_str(json_field_text(r, "to"));
		match = test(term, l, table);
	}
	return match;
}

bool change_match_names(const struct change_terms *t, const struct change_line *l,
			const char *table)
{
	for (size_t i = 0; !t->table[0] && i < json_array_size(t->words); i++) {
		const char *word = json_string_value(json_array_get(t->words, i));
		if (word && !has_word(word, l, slice_str("")) &&
		    any_name(t, l, slice_str(table), has_word, word))
			return true;
	}
	return any_name(t, l, slice_str(table), is_table, t->table);
}

static bool table_matches(const struct change_terms *t, const struct change_line *l,
			  const struct logged_sql *c)
{
	if (!c || c->table[0] || !c->object[0])
		return any_name(t, l, c ? slice_str(c->table) : l->table, is_table, t->table);
	for (const char *dot = c->object; (dot = strchr(dot, '.')); dot++) {
		if (any_name(t, l, slice_of(c->object, (size_t)(dot - c->object)), is_table,
			     t->table))
			return true;
	}
	return !strchr(c->object, '.') && !strchr(unqualified(t->table, l), '.');
}

/* Ignores case, and the quotes around names. */
static bool has_phrase(struct slice sql, const char *phrase)
{
	for (size_t from = 0; from < sql.n; from++) {
		const char *rest = phrase;
		for (size_t i = from; *rest && i < sql.n; i++) {
			if (tolower(sql.p[i]) == tolower((unsigned char)*rest))
				rest++;
			else if (i == from || (sql.p[i] != '`' && sql.p[i] != '"'))
				break;
		}
		if (!*rest)
			return true;
	}
	return false;
}

static bool drops_namespace(const struct change_line *l)
{
	return l->group == 0 && l->record && l->record->kind == RECORD_DELETE &&
	       slice_is(l->table, "namespaces");
}

struct slice change_dropped_namespace(const struct change_line *l)
{
	struct record_value name;

	return drops_namespace(l) && record_old_next(&(struct record_old){0}, l->record, &name)
		       ? name.value.s
		       : slice_str("");
}

void change_put_statement(struct buf *b, const struct change_line *l)
{
	const struct logged_statement *s = l->statement;
	struct slice dropped = change_dropped_namespace(l);
	const char *separator = "";
	struct column_change c;

	if (dropped.n)
		buf_printf(b, "DROP DATABASE %.*s", (int)dropped.n, (const char *)dropped.p);
	if (logged_statement_is(s, TABLE_EMPTIED))
		buf_printf(b, "TRUNCATE TABLE %s", s->sql.table);
	if (!s || !s->rebuilds)
		return;
	buf_printf(b, "ALTER TABLE %s", s->sql.table);
	for (struct rd r = s->event.change.columns; column_change_next(&r, &c); separator = ",") {
		struct slice name = c.from.n ? c.from : c.to;
		buf_printf(b, "%s %s COLUMN %.*s", separator,
			   !c.from.n ? "ADD"
			   : !c.to.n ? "DROP"
				     : "CHANGE",
			   (int)name.n, (const char *)name.p);
	}
}

static bool word_matches(const struct change_terms *t, const char *word,
			 const struct change_line *l, const struct logged_sql *c)
{
	/* The log has the SQLite translation of a statement, so also match MySQL's keywords. */
	static const struct {
		enum logged_verb verb;
		const char *words;
	} spellings[] = {{VERB_TRUNCATE, "TRUNCATE"},
			 {VERB_DROP_TABLE, "DROP TABLE"},
			 {VERB_DROP_VIEW, "DROP TABLE"},
			 {VERB_REDEFINE, "ALTER TABLE"},
			 {VERB_RENAME_TABLE, "RENAME TABLE"}};
	char text[SQL_NAMESPACE_MAX + LOGGED_NAME_BYTES];
	struct buf statement;

	for (size_t i = 0; c && i < sizeof spellings / sizeof spellings[0]; i++) {
		snprintf(text, sizeof text, "%s %s", spellings[i].words, c->table);
		if (c->verb == spellings[i].verb && strcasestr(text, word))
			return true;
	}
	if (drops_namespace(l) &&
	    (strcasestr("DROP DATABASE", word) || strcasestr("DROP NAMESPACE", word)))
		return true;
	buf_init(&statement, SIZE_MAX);
	change_put_statement(&statement, l);
	bool match = has_phrase(buf_slice(&statement), word) || has_phrase(l->sql, word);
	buf_done(&statement);
	return match || strcasestr(l->op, word) ||
	       any_name(t, l, c ? slice_str(c->table) : l->table, has_word, word);
}

static bool time_matches(const struct change_terms *t, uint64_t time_us)
{
	char time[CLOCK_TEXT_BYTES];

	if (!t->since[0] && !t->until[0])
		return true;
	clock_format_us(time_us, time);
	return strncmp(time, t->since, strcspn(t->since, "Z")) >= 0 &&
	       strncmp(time, t->until, strlen(t->until)) <= 0;
}

bool change_match(const struct change_terms *t, const struct change_line *l)
{
	const struct logged_statement *s = l->statement;
	const struct logged_sql *c = s ? &s->sql : NULL;

	/* Skip AUTOINCREMENT counters unless requested: they would be every second result. */
	if (!l->namespace ||
	    (t->op[0] ? strcasecmp(t->op, l->op) != 0 : strcmp(l->op, "sequence") == 0) ||
	    (t->user[0] && !change_name_matches(l->user, t->user)))
		return false;
	if (s && s->rebuilds && c->verb != VERB_CREATE_TABLE)
		return false;
	if (s && t->rows && c->verb != VERB_DROP_VIEW && !logged_statement_is(s, TABLE_DROPPED) &&
	    !logged_statement_is(s, TABLE_EMPTIED))
		return false;
	if (t->table[0] && !table_matches(t, l, c))
		return false;
	for (size_t i = 0; i < json_array_size(t->words); i++) {
		const char *word = json_string_value(json_array_get(t->words, i));
		if (!word || !word_matches(t, word, l, c))
			return false;
	}
	return (!t->key[0] || key_matches(t->key, l)) && time_matches(t, l->hlc_us);
}
