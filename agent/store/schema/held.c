#include "agent/store/schema/held.h"

#include "agent/store/schema/relations.h"
#include "agent/store/sqlite/connection.h"
#include "agent/store/sqlite/own_sql.h"
#include "common/array.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#define TEXT "SELECT sql FROM main.sqlite_schema WHERE rowid=%lld"

static bool is_part(uint8_t byte)
{
	return isalnum(byte) || byte == '_' || byte == '$' || byte >= 0x80;
}

static bool names(struct slice sql, const char *table)
{
	size_t n = strlen(table);

	for (size_t i = 0; i + n <= sql.n; i++)
		if (strncasecmp((const char *)sql.p + i, table, n) == 0 &&
		    (i == 0 || !is_part(sql.p[i - 1])) &&
		    (i + n == sql.n || !is_part(sql.p[i + n])))
			return true;
	return false;
}

/* `kind`: 'r', 'w' or 'a'. */
static int add(struct schema *s, char kind, const char *table, uint64_t client, struct err *e)
{
	char *name = *table && ARRAY_GROW(s->held, s->held_n) ? strdup(table) : NULL;

	if (!name)
		return err_set(e, ERR_NOMEM, "no memory for locked tables");
	s->held[s->held_n++] = (struct held){.name = name,
					     .table = table_hash(name),
					     .client = client,
					     .alone = kind == 'w',
					     .all = kind == 'a'};
	return 0;
}

static bool is_held(const struct schema *s, const char *table, const struct held *like)
{
	uint64_t hash = table_hash(table);

	for (uint32_t i = 0; i < s->held_n; i++)
		if (s->held[i].table == hash && s->held[i].client == like->client &&
		    !s->held[i].all && s->held[i].alone >= like->alone)
			return true;
	return false;
}

/* Extends a lock to the tables that hold its rows: all of them, those that a view's text names, or
 * the shadow tables of a virtual table. `view`: that text, or NULL. */
static int add_parts(struct schema *s, struct held h, const char *view, struct err *e)
{
	const struct listing *l = &s->listing;
	size_t n = strlen(h.name);
	int code = 0;

	for (const struct listed *row = l->rows; row < l->rows + l->n && !code; row++) {
		const char *name = row->name;
		if (!(row->flags & (LISTED_TABLE | LISTED_VIEW)) || !(row->flags & LISTED_CLIENTS))
			continue;
		bool part = h.all || (view ? names(slice_str(view), name)
					   : strncasecmp(name, h.name, n) == 0 && name[n] == '_');
		if (part && !is_held(s, name, &h))
			code = add(s, h.alone ? 'w' : 'r', name, h.client, e);
	}
	return code;
}

static int add_view_parts(struct schema *s, struct held h, int64_t rowid, struct err *e)
{
	char *sql = NULL;
	int code = own_sql_string(s->connection, &sql, e, TEXT, (long long)rowid);

	if (!code)
		code = sql ? add_parts(s, h, sql, e)
			   : err_set(e, ERR_SQL, "cannot read the locked view %s", h.name);
	sqlite3_free(sql);
	return code;
}

/* Extends the locks from `from` to before `to` that are on views and virtual tables. */
static int extend(struct schema *s, uint32_t from, uint32_t to, struct err *e)
{
	const struct listing *l = &s->listing;
	int code = 0;

	for (const struct listed *row = l->rows; row < l->rows + l->n && !code; row++) {
		if (!(row->flags & (LISTED_VIEW | LISTED_VIRTUAL)) ||
		    !(row->flags & LISTED_CLIENTS))
			continue;
		for (uint32_t i = from; i < to && !code; i++)
			if (s->held[i].table == row->name_hash)
				code = row->flags & LISTED_VIEW
					       ? add_view_parts(s, s->held[i], row->rowid, e)
					       : add_parts(s, s->held[i], NULL, e);
	}
	return code;
}

static int extend_all(struct schema *s, struct err *e)
{
	int code = 0;

	/* A view may name another view. */
	for (uint32_t from = 0, to; !code && from < (to = s->held_n); from = to)
		code = extend(s, from, to, e);
	for (uint32_t i = 0; i < s->held_n && !code; i++)
		if (s->held[i].all)
			code = add_parts(s, s->held[i], NULL, e);
	return code;
}

/* The first column is the client, the others are "r table", "w table" or "a *" (all tables). */
static int add_listed(struct schema *s, const char *table, struct err *e)
{
	struct table_description d;
	int code = own_sql_describe(s->connection, table, DESCRIBE_COLUMNS, &d, e);

	for (uint32_t i = 1; i < d.columns_n && !code; i++) {
		const char *name = d.columns[i].name;
		code = add(s, name[0], strlen(name) > 2 ? name + 2 : "",
			   strtoull(d.columns[0].name, NULL, 16), e);
	}
	describe_done(&d);
	return code;
}

int held_load(struct schema *s, struct err *e)
{
	const struct listing *l = &s->listing;
	struct connection *c = s->connection;
	bool before = c->internal;
	int code = 0;

	held_forget(s);
	if (!(l->flags & LISTED_LOCKS))
		return 0;
	c->internal = true;
	for (size_t i = 0; i < l->n && !code; i++)
		if (l->rows[i].flags & LISTED_LOCKS)
			code = add_listed(s, l->rows[i].name, e);
	if (!code)
		code = extend_all(s, e);
	c->internal = before;
	return code;
}

void held_forget(struct schema *s)
{
	for (uint32_t i = 0; i < s->held_n; i++)
		free(s->held[i].name);
	free(s->held);
	s->held = NULL;
	s->held_n = 0;
}

int held_refuse(const struct held *h, struct err *e)
{
	if (h->all)
		return err_set(e, ERR_LOCKED, "another client has locked all tables");
	return err_set(e, ERR_LOCKED, "another client has locked table %s", h->name);
}

int held_check_query(struct schema *s, uint64_t table, uint64_t client, struct err *e)
{
	int code = schema_load(s, e);

	for (uint32_t i = 0; i < s->held_n && !code; i++)
		if (s->held[i].client != client && s->held[i].table == table && s->held[i].alone)
			code = held_refuse(&s->held[i], e);
	return code;
}

bool held_by_others(const struct schema *s, uint64_t client)
{
	uint32_t i = 0;

	while (i < s->held_n && s->held[i].client == client)
		i++;
	return i < s->held_n;
}

int held_check_text(const struct schema *s, struct slice sql, uint64_t client, struct err *e)
{
	for (uint32_t i = 0; i < s->held_n; i++)
		if (s->held[i].client != client && (s->held[i].all || names(sql, s->held[i].name)))
			return held_refuse(&s->held[i], e);
	return 0;
}
