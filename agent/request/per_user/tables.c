#include "agent/request/per_user/tables.h"

#include "agent/sql/shard_route.h"
#include "common/sql_token.h"

#include <stdio.h>
#include <string.h>

/* Does the stored name begin with `name@`? */
static bool belongs_to(struct slice stored, const char *name)
{
	size_t n = strlen(name);

	return stored.n > n && stored.p[n] == '@' &&
	       slice_eq_nocase(slice_of(stored.p, n), slice_str(name));
}

/* Appends a table's name, and what follows that in CREATE TABLE or CREATE INDEX. */
static void put_target(struct buf *b, const char *table, struct slice sql)
{
	size_t at = 0;

	token_seek(sql, &at, "(");
	buf_put_quoted(b, '"', slice_str(table));
	buf_append(b, sql.p + at - 1, sql.n - at + 1);
}

/* A definition has indexes after it was restored from a MySQL dump, in which UNIQUE keys become
 * indexes. */
static void put_index(struct buf *b, const char *own, size_t definition_n, struct slice name,
		      struct slice sql)
{
	bool prefixed = name.n > definition_n && memcmp(name.p, own, definition_n) == 0;
	struct slice rest = slice_from(name, prefixed ? definition_n : 0);
	struct buf own_name;
	size_t at = 0;

	token_next(sql, &at);
	buf_printf(b, ";CREATE %sINDEX IF NOT EXISTS ",
		   token_is_word(token_next(sql, &at), "unique") ? "UNIQUE " : "");
	buf_init(&own_name, SQL_REQUEST_BYTES_MAX);
	buf_printf(&own_name, "%s%s%.*s", own, prefixed ? "" : ".", (int)rest.n,
		   (const char *)rest.p);
	buf_put_quoted(b, '"', buf_slice(&own_name));
	b->failed |= !buf_ok(&own_name);
	buf_done(&own_name);
	buf_put_text(b, " ON ");
	put_target(b, own, sql);
}

void per_user_put_create(const struct user_directory *d, const char *name, const char *user,
			 const char *failure, struct buf *sql)
{
	char own[SHARD_ROUTE_NAME_BYTES + LINK_NAME_MAX];
	struct rd values = d->definitions.values;

	snprintf(own, sizeof own, "%s@%s", name, user);
	for (uint64_t i = 0; i < d->definitions.rows_n; i++) {
		struct slice table = value_get(&values).s, object = value_get(&values).s,
			     text = value_get(&values).s;
		if (table.n != strlen(name) + 1 || !belongs_to(table, name))
			continue;
		if (!slice_eq(table, object)) {
			put_index(sql, own, table.n, object, text);
			continue;
		}
		buf_printf(
			sql,
			"SELECT CASE count(*) WHEN 0 THEN %s END FROM sqlite_schema WHERE sql = ",
			failure);
		buf_put_quoted(sql, '\'', text);
		buf_put_text(sql, ";CREATE TABLE IF NOT EXISTS ");
		put_target(sql, own, text);
	}
}

void per_user_put_drop(const struct user_directory *d, const char *name, struct buf *sql)
{
	for (size_t i = 0; i < d->tables_n; i++) {
		if (!belongs_to(d->tables[i], name))
			continue;
		buf_put_text(sql, "DROP TABLE IF EXISTS ");
		buf_put_quoted(sql, '"', d->tables[i]);
		buf_put_text(sql, ";");
	}
}
