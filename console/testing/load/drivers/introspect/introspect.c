#include "console/testing/load/drivers/introspect/introspect.h"

#include "console/testing/load/drivers/introspect/introspect_found.h"

#include <stdio.h>
#include <stdlib.h>
#include <strings.h>

#define ATTEMPTS 3 /* a catalog query can fail when another connection drops a table */

const char *introspect_text(struct found_database *d, const char *fmt, ...)
{
	char *text, *copy = NULL;
	va_list ap;

	va_start(ap, fmt);
	int n = vasprintf(&text, fmt, ap);
	va_end(ap);
	if (n >= 0) {
		copy = pool_copy(&d->pool, text, (size_t)n);
		free(text);
	}
	d->no_memory |= !copy;
	return copy ? copy : "";
}

static void *take(struct found_database *d, size_t size_bytes)
{
	void *p = pool_take(&d->pool, size_bytes);

	d->no_memory |= !p;
	return p;
}

void introspect_note(struct found_database *d, struct found_note **notes, const char *text)
{
	while (*notes)
		notes = &(*notes)->next;
	if ((*notes = take(d, sizeof **notes)))
		(*notes)->text = text;
}

struct found_table *introspect_table(const struct found_database *d, const char *name)
{
	struct found_table *similar = NULL;

	for (struct found_table *t = d->tables; t; t = t->next) {
		if (strcmp(t->name, name) == 0)
			return t;
		if (d->dialect != SQL_OF_POSTGRESQL && strcasecmp(t->name, name) == 0)
			similar = t;
	}
	return similar;
}

struct found_column *introspect_column(const struct found_table *t, const char *name)
{
	struct found_column *c = t->columns;

	while (c && strcasecmp(c->name, name) != 0)
		c = c->next;
	return c;
}

struct found_key *introspect_primary(const struct found_table *t)
{
	struct found_key *k = t->keys;

	while (k && k->kind != FOUND_PRIMARY)
		k = k->next;
	return k;
}

/* --- rows of the catalog --- */

static const char *field(const json_t *row, size_t i)
{
	const char *text = json_string_value(json_array_get(row, i));

	return text ? text : "";
}

static const char *keep(struct found_database *d, const json_t *row, size_t i)
{
	return introspect_text(d, "%s", field(row, i));
}

static void read_mark(struct found_database *d, const json_t *row)
{
	struct found_table *t = introspect_table(d, field(row, 0));

	if (t && strcmp(t->name, field(row, 0)) == 0)
		t->marked |= strcmp(field(row, 1), SQL_MARK) == 0 ||
			     strcmp(field(row, 1), SQL_KEY_FOLLOWS) == 0;
}

static void read_table(struct found_database *d, const json_t *row)
{
	struct found_table **end = &d->tables;

	while (*end)
		end = &(*end)->next;
	if ((*end = take(d, sizeof **end)))
		**end = (struct found_table){.name = keep(d, row, 0), .commented = *field(row, 1)};
	read_mark(d, row);
}

static void read_column(struct found_database *d, const json_t *row)
{
	struct found_table *t = introspect_table(d, field(row, 0));
	const char *flags = field(row, 3);

	if (!t || strcmp(t->name, field(row, 0)) != 0)
		return;
	struct found_column **end = &t->columns;
	while (*end)
		end = &(*end)->next;
	if (!(*end = take(d, sizeof **end)))
		return;
	**end = (struct found_column){.name = keep(d, row, 1),
				      .declared = keep(d, row, 2),
				      .nullable = strchr(flags, 'n'),
				      .has_default = strchr(flags, 'd'),
				      .counts = strchr(flags, 'c'),
				      .generated = strchr(flags, 'g'),
				      .lenient = strchr(flags, 'l'),
				      .narrow = strchr(flags, 'x')};
	introspect_type(d, *end);
}

static void read_key(struct found_database *d, const json_t *row)
{
	struct found_table *t = introspect_table(d, field(row, 0));
	enum found_key_kind kind = (enum found_key_kind)field(row, 2)[0];

	if (!t)
		return;
	struct found_key **at = &t->keys;
	while (*at && ((*at)->kind != kind || strcmp((*at)->name, field(row, 1)) != 0))
		at = &(*at)->next;
	if (!*at && (*at = take(d, sizeof **at)))
		**at = (struct found_key){
			.kind = kind,
			.name = keep(d, row, 1),
			.obstacle = "",
			.detail = "",
			.definition = keep(d, row, 6),
			.parent = kind == FOUND_FOREIGN ? introspect_table(d, field(row, 7)) : NULL,
			.on_delete = keep(d, row, 9),
			.on_update = keep(d, row, 10)};
	struct found_key *k = *at;
	if (!k || k->n == FOUND_KEY_MAX)
		return;
	if (*field(row, 4))
		k->obstacle = keep(d, row, 4);
	if (*field(row, 5))
		k->detail = keep(d, row, 5);
	k->columns[k->n] = introspect_column(t, field(row, 3));
	k->referenced[k->n++] = keep(d, row, 8);
}

/* MariaDB's JSON is a LONGTEXT with this check. */
static bool read_json_check(struct found_database *d, struct found_table *t, const char *text)
{
	char check[400];

	for (struct found_column *c = t->columns; c; c = c->next) {
		struct buf name;
		buf_init(&name, sizeof check);
		sql_put_name(&name, SQL_OF_MYSQL, c->name);
		snprintf(check, sizeof check, "CHECK (json_valid(%.300s))", buf_str(&name));
		buf_done(&name);
		if (strcmp(text, check) == 0) {
			c->declared = "json";
			introspect_type(d, c);
			return true;
		}
	}
	return false;
}

static void read_other(struct found_database *d, const json_t *row)
{
	struct found_table *t = introspect_table(d, field(row, 0));

	if (t && *field(row, 2))
		t->distant_child = keep(d, row, 2);
	else if (t ? !read_json_check(d, t, field(row, 1)) : !*field(row, 0))
		introspect_note(d, t ? &t->notes : &d->notes,
				introspect_text(d, "%s is left out", field(row, 1)));
}

static int read_rows(struct found_database *d, struct source *s, const char *query,
		     void (*each)(struct found_database *d, const json_t *row), struct err *e)
{
	json_t *rows = NULL;
	int rc = query ? s->kind->sql(s, query, &rows, e) : 0;

	for (size_t i = 0; i < json_array_size(rows); i++)
		each(d, json_array_get(rows, i));
	json_decref(rows);
	return rc;
}

static int read_all(struct found_database *d, struct source *s, struct err *e)
{
	const struct found_queries *q = &introspect_queries[d->dialect];
	int rc = read_rows(d, s, q->tables, read_table, e);

	if (rc || !d->tables)
		return rc == ERR_NOT_FOUND ? 0 : rc;
	rc = read_rows(d, s, q->columns, read_column, e);
	for (size_t i = 0; i < sizeof q->keys / sizeof q->keys[0] && !rc; i++)
		rc = read_rows(d, s, q->keys[i], read_key, e);
	for (size_t i = 0; i < sizeof q->others / sizeof q->others[0] && !rc; i++)
		rc = read_rows(d, s, q->others[i], read_other, e);
	/* drover, addressed as MySQL, may refuse this. It has no keys between databases. */
	if (!rc && (rc = read_rows(d, s, q->distant, read_other, e)) == ERR_UNSUPPORTED)
		rc = 0;
	/* Another worker may have replaced a table meanwhile. */
	if (!rc)
		rc = read_rows(d, s, q->tables, read_mark, e);
	return rc || !d->no_memory ? rc : err_set(e, ERR_NOMEM, "out of memory");
}

int introspect_read(struct found_database **ret_database, struct source *s, struct err *e)
{
	int rc = ERR_REFUSED;

	for (int i = 0; i < ATTEMPTS && (rc == ERR_REFUSED || rc == ERR_NOT_FOUND); i++) {
		struct found_database *d = calloc(1, sizeof *d);
		if (!d)
			return err_set(e, ERR_NOMEM, "out of memory");
		d->dialect = s->kind->dialect;
		rc = read_all(d, s, e);
		if (rc)
			introspect_free(d);
		else
			*ret_database = d;
	}
	return rc && e ? err_wrap(e, "cannot read the definitions of the tables") : rc;
}

void introspect_free(struct found_database *d)
{
	if (d)
		pool_done(&d->pool);
	free(d);
}
