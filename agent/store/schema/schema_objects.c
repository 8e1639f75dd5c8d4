/* Finds tables by root page or by hash. */
#include "agent/store/schema/schema.h"

#include "agent/store/schema/relations.h"
#include "agent/store/sqlite/connection.h"
#include "agent/store/sqlite/own_sql.h"
#include "common/array.h"

#include <stdlib.h>
#include <string.h>

#define OBJECTS                                                                                \
	"WITH v AS MATERIALIZED (SELECT name FROM sqlite_schema WHERE type='table' AND "       \
	"rootpage=0) "                                                                         \
	"SELECT tbl_name, rootpage, type='index', EXISTS(SELECT 1 FROM v WHERE tbl_name LIKE " \
	"v.name||'%') FROM sqlite_schema WHERE type<>'trigger'"

void schema_forget_objects(struct schema *s)
{
	while (s->objects_n)
		free(s->objects[--s->objects_n].name);
	free(s->objects);
	s->objects = NULL;
}

static int add(struct schema *s, sqlite3_stmt *row, struct err *e)
{
	const char *text = (const char *)sqlite3_column_text(row, 0);
	char *name = text && ARRAY_GROW(s->objects, s->objects_n) ? strdup(text) : NULL;

	if (!name)
		return err_set(e, ERR_NOMEM, "no memory for table names");
	s->objects[s->objects_n++] = (struct schema_object){.name = name,
							    .table = table_hash(name),
							    .root = sqlite3_column_int64(row, 1),
							    .index = sqlite3_column_int(row, 2),
							    .shadow = sqlite3_column_int(row, 3)};
	return 0;
}

int schema_load_objects(struct schema *s, struct err *e)
{
	sqlite3_stmt *stmt = NULL;

	if (s->objects)
		return 0;
	int code = connection_prepare(s->connection, OBJECTS, &stmt, e);
	while (own_sql_next(s->connection, stmt, &code, e))
		code = add(s, stmt, e);
	sqlite3_finalize(stmt);
	if (code)
		schema_forget_objects(s);
	return code;
}

const struct schema_object *schema_object(const struct schema *s, uint64_t table)
{
	for (size_t i = 0; i < s->objects_n; i++)
		if (s->objects[i].table == table && !s->objects[i].index)
			return &s->objects[i];
	return NULL;
}
