#include "agent/store/schema/text.h"

#include "agent/store/functions/zones.h"

bool define_replaces(struct slice text)
{
	return slice_begins(text, DEFINE_REPLACE);
}

int define_unlock_schema(struct connection *c)
{
	int defensive = 0;

	sqlite3_db_config(c->db, SQLITE_DBCONFIG_DEFENSIVE, -1, &defensive);
	sqlite3_db_config(c->db, SQLITE_DBCONFIG_DEFENSIVE, 0, NULL);
	sqlite3_db_config(c->db, SQLITE_DBCONFIG_WRITABLE_SCHEMA, 1, NULL);
	return defensive;
}

void define_lock_schema(struct connection *c, int defensive)
{
	sqlite3_db_config(c->db, SQLITE_DBCONFIG_WRITABLE_SCHEMA, 0, NULL);
	sqlite3_db_config(c->db, SQLITE_DBCONFIG_DEFENSIVE, defensive, NULL);
}

struct define_settings define_settings_begin(struct connection *c, struct slice text)
{
	struct define_settings s = {.renames = slice_begins(text, MARK_AS_WRITTEN),
				    .replaces = define_replaces(text)};

	zones_begin(text, ZONES_APPLY);
	if (s.renames)
		sqlite3_db_config(c->db, SQLITE_DBCONFIG_LEGACY_ALTER_TABLE, 1, NULL);
	if (s.replaces)
		s.defensive = define_unlock_schema(c);
	return s;
}

int define_raise_version(struct connection *c, struct err *e)
{
	char sql[64];
	int64_t version = 0;
	int code = connection_int(c, "PRAGMA schema_version", 0, &version, e);

	if (code)
		return code;
	sqlite3_snprintf(sizeof sql, sql, "PRAGMA schema_version=%d",
			 (int)(((uint32_t)version + 1) & INT32_MAX));
	return connection_exec(c, sql, e);
}

int define_settings_end(struct connection *c, const struct define_settings *s, int code,
			struct err *e)
{
	zones_end();
	if (s->renames)
		sqlite3_db_config(c->db, SQLITE_DBCONFIG_LEGACY_ALTER_TABLE, 0, NULL);
	if (s->replaces) {
		if (!code)
			code = define_raise_version(c, e);
		define_lock_schema(c, s->defensive);
	}
	return code;
}
