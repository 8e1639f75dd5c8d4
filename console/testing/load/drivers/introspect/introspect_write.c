/* Writes the schema file, and reads it again to be sure that it can be used. */
#include "console/testing/load/drivers/introspect/introspect_found.h"

#include "console/testing/load/datagen/key_part.h"

#include <ctype.h>
#include <inttypes.h>

#define ROWS_TRIED 100000000 /* a table that cannot hold so many rows gets a maximum */

/* --- which tables --- */

static void choose(struct found_database *d, struct found_table *t)
{
	t->chosen = true;
	for (const struct found_key *k = t->keys; k; k = k->next) {
		if (!k->parent || k->parent->chosen)
			continue;
		introspect_note(d, &k->parent->notes,
				introspect_text(d, "included because %s refers to it", t->name));
		choose(d, k->parent);
	}
}

static int choose_all(struct found_database *d, const char *only, struct err *e)
{
	if (!d->tables)
		return err_set(e, ERR_NOT_FOUND,
			       "the database has no tables, or does not exist; check its name in "
			       "the address");
	if (only && !*only)
		return err_set(e, ERR_INVALID, "--tables names no table");
	for (const char *at = only; at && *at;) {
		size_t n = strcspn(at, ",");
		struct found_table *t = introspect_table(d, introspect_text(d, "%.*s", (int)n, at));
		if (!t)
			return err_set(e, ERR_NOT_FOUND,
				       "--tables: the database has no table '%.*s'", (int)n, at);
		t->chosen = true;
		at += n + (at[n] == ',');
	}
	for (struct found_table *t = d->tables; t; t = t->next)
		t->chosen |= !only;
	for (struct found_table *t = d->tables; t; t = t->next) {
		if (t->chosen)
			choose(d, t);
	}
	return 0;
}

/* --- the text --- */

/* Names and definitions may hold anything, but must not end a comment or drive a terminal. */
static void put_line(struct buf *b, const char *before, const char *table, const char *text)
{
	size_t from = b->len;

	buf_printf(b, "%s%s%s%s", before, table, *table ? ": " : "", text);
	for (uint8_t *c = b->data + from; buf_ok(b) && c < b->data + b->len; c++) {
		size_t left = (size_t)(b->data + b->len - c);
		if (*c < ' ' || *c == 0x7f)
			*c = ' ';
		else if (left >= 2 && *c == 0xc2 && c[1] < 0xa0)
			memset(c, ' ', 2);
		else if (left >= 3 && *c == 0xe2 && c[1] == 0x80 && (c[2] | 1) == 0xa9)
			memset(c, ' ', 3); /* U+2028 and U+2029 end a line in YAML */
	}
	buf_put_text(b, "\n");
}

static void put_names(struct buf *b, const struct found_key *k, bool referenced)
{
	buf_put_text(b, "[");
	for (uint32_t i = 0; k && i < k->n; i++) {
		buf_put_text(b, i ? ", " : "");
		introspect_put_word(b, referenced ? k->referenced[i] : k->columns[i]->name);
	}
	buf_put_text(b, "]");
}

/* Whether a foreign key determines the column. SQLite allows its type to differ from the parent's;
 * put_column then omits the type, so that the column inherits the parent's. */
static bool refers(const struct found_table *t, const struct found_column *c, bool *ret_same_type)
{
	for (const struct found_key *k = t->keys; k; k = k->next) {
		for (uint32_t i = 0; k->kind == FOUND_FOREIGN && !*k->obstacle && i < k->n; i++) {
			const struct found_column *other =
				introspect_column(k->parent, k->referenced[i]);
			if (k->columns[i] != c || other == c)
				continue;
			*ret_same_type = strcmp(c->type, other->type) == 0;
			return true;
		}
	}
	return false;
}

static void put_column(struct buf *b, const struct found_database *d, const struct found_table *t,
		       const struct found_column *c)
{
	bool same_type = true, foreign = refers(t, c, &same_type);

	buf_put_text(b, "      - {name: ");
	introspect_put_word(b, c->name);
	if (same_type || d->dialect != SQL_OF_DROVER)
		buf_printf(b, ", type: %s%s", c->type, c->is_unsigned ? ", unsigned: true" : "");
	buf_put_text(b, c->nullable ? "" : ", nullable: false");
	buf_put_text(b, c->always_null ? ", nulls: 1" : c->unique ? ", unique: true" : "");
	if (c->generator && !foreign)
		buf_printf(b, ", generator: %s", c->generator);
	buf_put_text(b, "}\n");
}

/* RESTRICT and NO ACTION are the defaults of MySQL and of the others. */
static void put_action(struct buf *b, const struct found_database *d, const char *key,
		       const char *action)
{
	if (!*action || strcmp(action, "NO ACTION") == 0 ||
	    (d->dialect == SQL_OF_MYSQL && strcmp(action, "RESTRICT") == 0))
		return;
	buf_printf(b, ", %s: ", key);
	for (; *action; action++)
		buf_printf(b, "%c", tolower(*action));
}

static void put_foreign(struct buf *b, const struct found_database *d, const struct found_key *k)
{
	const struct found_key *primary = introspect_primary(k->parent);
	bool usual = primary && !*primary->obstacle && primary->n == k->n;

	buf_put_text(b, ", references: ");
	introspect_put_word(b, k->parent->name);
	for (uint32_t i = 0; i < k->n && usual; i++)
		usual = primary->columns[i]->name == k->referenced[i];
	if (!usual) {
		buf_put_text(b, ", referenced_columns: ");
		put_names(b, k, true);
	}
	put_action(b, d, "on_delete", k->on_delete);
	put_action(b, d, "on_update", k->on_update);
}

static void put_keys(struct buf *b, const struct found_database *d, const struct found_table *t,
		     bool foreign)
{
	const char *heading = foreign ? "    foreign_keys:\n" : "    indexes:\n";

	for (const struct found_key *k = t->keys; k; k = k->next) {
		if (*k->obstacle || k->kind == FOUND_PRIMARY ||
		    (k->kind == FOUND_FOREIGN) != foreign)
			continue;
		buf_printf(b, "%s      - {columns: ", heading);
		heading = "";
		put_names(b, k, false);
		if (foreign)
			put_foreign(b, d, k);
		buf_put_text(b, k->kind == FOUND_UNIQUE ? ", unique: true}\n" : "}\n");
	}
}

static void put_table(struct buf *b, const struct found_database *d, const struct found_table *t)
{
	const struct found_key *primary = introspect_primary(t);

	buf_put_text(b, "\n  - name: ");
	introspect_put_word(b, t->name);
	buf_put_text(b, "\n");
	for (const struct found_note *n = t->notes; n; n = n->next)
		put_line(b, "    # ", "", n->text);
	if (t->rows_max)
		buf_printf(b, "    rows: {max: %" PRIu64 "}\n", t->rows_max);
	buf_put_text(b, "    primary_key: ");
	put_names(b, primary && !*primary->obstacle ? primary : NULL, false);
	buf_put_text(b, "\n    columns:\n");
	for (const struct found_column *c = t->columns; c; c = c->next) {
		if (!c->omitted)
			put_column(b, d, t, c);
	}
	put_keys(b, d, t, false);
	put_keys(b, d, t, true);
}

static void put_file(struct buf *b, const struct found_database *d)
{
	buf_clear(b);
	buf_put_text(b, "# Written by 'drover load schema'. drover-load-schemas(7) describes the "
			"format.\n");
	for (const struct found_note *n = d->notes; n; n = n->next)
		put_line(b, "# ", "", n->text);
	buf_put_text(b, "plausible: true\ntables:");
	for (const struct found_table *t = d->tables; t; t = t->next) {
		if (t->chosen)
			put_table(b, d, t);
	}
}

/* --- how many rows fit --- */

static int try_rows(struct data_schema *s, uint32_t table, uint64_t n, struct err *e)
{
	struct rows_options o = {.schema = s, .rows_n = ROWS_TRIED};
	struct rows *rows = NULL;

	s->tables[table].rows = n;
	int rc = rows_new(&rows, &o, table, e);
	rows_free(rows);
	return rc;
}

static int limit_rows(struct found_database *d, struct data_schema *s, uint32_t table,
		      struct err *e)
{
	struct found_table *t = introspect_table(d, s->tables[table].name);
	uint64_t fits = 1, too_many = schema_rows(&s->tables[table], ROWS_TRIED);

	if (try_rows(s, table, too_many, NULL) == 0)
		return 0;
	while (too_many - fits > 1) {
		uint64_t middle = fits + (too_many - fits) / 2;
		*(try_rows(s, table, middle, NULL) == 0 ? &fits : &too_many) = middle;
	}
	int rc = try_rows(s, table, fits, e);
	if (rc)
		return rc;
	t->rows_max = fits;
	t->rows_reason = "its keys allow";
	return 0;
}

/* The parent of a link needs a row for each row of the link's scope (key_part.h). If a parent of t
 * has too few, this limits the scope's table and returns true. */
static bool limit_scope(struct found_database *d, struct data_schema *s, const struct data_table *t)
{
	for (const struct key_part *p = t->parts; p; p = p->next) {
		if (!p->scope || p->parent == t || p->parent->rows >= p->scope->parent->rows)
			continue;
		struct data_table *scope = &s->tables[p->scope->parent - s->tables];
		struct found_table *found = introspect_table(d, scope->name);
		found->rows_max = scope->rows = p->parent->rows;
		found->rows_reason = introspect_text(
			d, "%s needs a row of %s for each of its rows, which allows", t->name,
			p->parent->name);
		return true;
	}
	return false;
}

static int check_file(struct found_database *d, const struct buf *file, const char *path,
		      struct err *e)
{
	struct data_schema *s = NULL;
	int rc = schema_parse(&s, buf_slice(file), path, e);

	/* Parents first. A new limit for a scope affects the tables that refer to it, so all are
	 * tried again. That ends, because limits only fall. */
	for (uint32_t rank = 1; !rc && rank <= s->tables_n; rank++) {
		uint32_t i = 0;
		while (s->tables[i].rank != rank)
			i++;
		if (limit_scope(d, s, &s->tables[i]))
			rank = 0;
		else
			rc = limit_rows(d, s, i, e);
	}
	for (struct found_table *t = d->tables; t; t = t->next) {
		if (t->rows_max)
			introspect_note(d, &t->notes,
					introspect_text(d, "%s at most %" PRIu64 " generated rows",
							t->rows_reason, t->rows_max));
	}
	schema_free(s);
	return rc;
}

int introspect_write(struct found_database *d, const char *only, const char *path, struct buf *file,
		     struct buf *notes, struct err *e)
{
	struct err why = {0};
	int rc = choose_all(d, only, e);

	if (rc)
		return rc;
	introspect_adapt(d);
	put_file(file, d);
	rc = check_file(d, file, path, &why);
	put_file(file, d);
	for (const struct found_note *n = d->notes; n; n = n->next)
		put_line(notes, "", "", n->text);
	for (const struct found_table *t = d->tables; t; t = t->next) {
		for (const struct found_note *n = t->notes; n && t->chosen; n = n->next)
			put_line(notes, "", t->name, n->text);
	}
	if (d->no_memory || !buf_ok(file) || !buf_ok(notes))
		return err_set(e, ERR_LIMIT, "the schema is too large; choose some with --tables");
	return rc ? err_set(e, ERR_UNSUPPORTED, "edit the schema before you use it: %s", why.text)
		  : 0;
}
