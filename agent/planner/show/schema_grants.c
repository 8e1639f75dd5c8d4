/* The tables that list accounts and their privileges, and SHOW PRIVILEGES. */
#include "agent/planner/show/schema.h"

#include "agent/planner/expr/typed.h"
#include "agent/planner/show/mysql_database.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define ADMIN "Server Admin"

/* In the order of SHOW GRANTS. Those of admins cannot be granted singly. */
static const struct privilege_row {
	uint32_t bit;
	const char *name, *column, *context, *comment;
} privileges[] = {
	{PRIVILEGE_SELECT, "Select", "Select_priv", "Tables", "Read rows and their changes"},
	{PRIVILEGE_INSERT, "Insert", "Insert_priv", "Tables", "Add rows"},
	{PRIVILEGE_UPDATE, "Update", "Update_priv", "Tables", "Change rows"},
	{PRIVILEGE_DELETE, "Delete", "Delete_priv", "Tables", "Remove rows"},
	{PRIVILEGE_CREATE, "Create", "Create_priv", "Databases,Tables,Indexes",
	 "Create tables and databases"},
	{PRIVILEGE_DROP, "Drop", "Drop_priv", "Databases,Tables",
	 "Drop tables, views and databases"},
	{PRIVILEGE_AS_ADMIN, "Process", "Process_priv", NULL, NULL},
	{PRIVILEGE_REFERENCES, "References", "References_priv", "Databases,Tables",
	 "Name a table in a foreign key"},
	{PRIVILEGE_INDEX, "Index", "Index_priv", "Tables", "Create and drop indexes"},
	{PRIVILEGE_ALTER, "Alter", "Alter_priv", "Tables", "Change the definition of a table"},
	{PRIVILEGE_AS_ADMIN, "Show databases", "Show_db_priv", NULL, NULL},
	{PRIVILEGE_AS_ADMIN, "Super", "Super_priv", NULL, NULL},
	{PRIVILEGE_TEMPORARY, "Create temporary tables", "Create_tmp_table_priv", "Databases",
	 "Create and use temporary tables"},
	{PRIVILEGE_LOCK_TABLES, "Lock tables", "Lock_tables_priv", "Databases",
	 "Lock tables that the user may read"},
	{PRIVILEGE_EXECUTE, "Execute", "Execute_priv", "Functions,Procedures", "Call routines"},
	{PRIVILEGE_CREATE_VIEW, "Create view", "Create_view_priv", "Tables", "Create views"},
	{PRIVILEGE_SHOW_VIEW, "Show view", "Show_view_priv", "Tables", "Run SHOW CREATE VIEW"},
	{PRIVILEGE_CREATE_ROUTINE, "Create routine", "Create_routine_priv", "Databases",
	 "Create routines"},
	{PRIVILEGE_ALTER_ROUTINE, "Alter routine", "Alter_routine_priv", "Functions,Procedures",
	 "Replace and drop routines"},
	{PRIVILEGE_AS_ADMIN, "Create user", "Create_user_priv", NULL, NULL},
	{PRIVILEGE_EVENT, "Event", "Event_priv", ADMIN, "Create, change and drop events"},
	{PRIVILEGE_TRIGGER, "Trigger", "Trigger_priv", "Tables", "Create and drop triggers"},
	{0, "Usage", "", ADMIN, "Log in, and nothing else"},
	{0},
};

void schema_show_privileges(struct emit *m)
{
	/* Adminer's page for an account fails without this row. */
	emit_put(m, "SELECT 'File' AS Privilege,'File access on server' AS Context,"
		    "'Not supported: nobody can use the files of a node' AS Comment");
	for (const struct privilege_row *p = privileges; p->name; p++)
		if (p->context)
			emit_printf(m, " UNION ALL SELECT '%s','%s','%s'", p->name, p->context,
				    p->comment);
	emit_put(m, " ORDER BY 1");
	emit_end_statement(m);
}

void schema_column_privileges(struct schema_rows *r, struct slice table)
{
	/* The tables of information_schema and mysql have no catalog. */
	uint32_t held = r->catalog ? plan_privileges(r->m->c->session, r->catalog->database, table)
				   : PRIVILEGE_SELECT;
	char text[40] = "";

	snprintf(text, sizeof text, "%s%s%s%s", held & PRIVILEGE_SELECT ? ",select" : "",
		 held & PRIVILEGE_INSERT ? ",insert" : "", held & PRIVILEGE_UPDATE ? ",update" : "",
		 held & PRIVILEGE_REFERENCES ? ",references" : "");
	schema_word(r, text + 1);
}

/* --- information_schema: a row for each privilege --- */

static void put_privileges(struct schema_rows *r, const struct grant *g)
{
	struct slice grantee = term_print(
		r->m, TERM(r->m, "'%'@'%'", account_name(g->user), account_host(g->user)));

	for (const struct privilege_row *p = privileges; p->name; p++) {
		char name[32] = "";
		if (p->bit ? !(g->set & p->bit) : g->set != 0)
			continue;
		for (size_t i = 0; p->name[i]; i++)
			name[i] = (char)toupper((unsigned char)p->name[i]);
		schema_row(r);
		schema_text(r, grantee);
		schema_word(r, "def");
		if (g->place[0] != '*')
			schema_text(r, privileges_namespace_of(g->place));
		if (privileges_table_of(g->place)[0])
			schema_word(r, privileges_table_of(g->place));
		schema_word(r, name);
		schema_word(r, g->set & PRIVILEGE_AS_ADMIN ? "YES" : "NO");
	}
}

/* --- mysql: a row for each grant --- */

static struct slice names_of(struct emit *m, uint32_t set)
{
	size_t at = m->out->len;

	for (const struct privilege_row *p = privileges; p->name; p++)
		if (set & p->bit) /* phpMyAdmin depends on this capital V */
			emit_printf(m, "%s%s", m->out->len > at ? "," : "",
				    p->bit == PRIVILEGE_CREATE_VIEW ? "Create View" : p->name);
	return emit_take(m, at);
}

static bool is_granted(struct slice column, uint32_t set)
{
	for (const struct privilege_row *p = privileges; p->name; p++)
		if (slice_is(column, p->column))
			return set & p->bit;
	return slice_is(column, "Grant_priv") && set & PRIVILEGE_AS_ADMIN;
}

/* Password hashes are shown to nobody, and the time and author of a grant are not recorded. */
static void put_column(struct schema_rows *r, struct slice name, const struct grant *g)
{
	if (slice_is(name, "Host"))
		schema_word(r, account_host(g->user));
	else if (slice_is(name, "User"))
		schema_text(r, account_name(g->user));
	else if (slice_is(name, "Db"))
		schema_text(r, privileges_namespace_of(g->place));
	else if (slice_is(name, "Table_name"))
		schema_word(r, privileges_table_of(g->place));
	else if (slice_is(name, "Table_priv"))
		schema_text(r, names_of(r->m, g->set));
	else if (slice_is(name, "Column_priv") || slice_is(name, "Grantor") ||
		 slice_begins(name, "ssl_") || slice_begins(name, "x509_"))
		schema_word(r, "");
	else if (slice_ends(name, "_priv") || slice_is(name, "password_expired") ||
		 slice_is(name, "account_locked"))
		schema_word(r, is_granted(name, g->set) ? "Y" : "N");
	else if (slice_begins(name, "max_"))
		schema_number(r, 0);
	else
		schema_word(r, slice_is(name, "plugin") ? "mysql_native_password" : NULL);
}

/* `level`: the table of the database mysql that has these grants. */
static void put_grants(struct schema_rows *r, const char *level)
{
	const struct plan_session *s = r->m->c->session;
	size_t n = 0;

	if (!s->grants || !schema_may_query(r))
		return;
	struct grant *all = s->grants(s->ctx, level, &n);
	if (!all)
		emit_fail(r->m, 1037, "HY001", "Out of memory for the rows of %s", r->source->name);
	for (struct grant *g = all; all && g < all + n && emit_ok(r->m); g++) {
		bool global = g->place[0] == '*';
		if (strcmp(level, global			     ? "user"
				  : privileges_table_of(g->place)[0] ? "tables_priv"
								     : "db") != 0)
			continue;
		g->set = privileges_effective(g->set) | (global ? g->set & PRIVILEGE_AS_ADMIN : 0);
		if (!slice_begins(slice_str(r->source->name), MYSQL_PREFIX)) {
			put_privileges(r, g);
			continue;
		}
		schema_row(r);
		for (uint32_t i = 0; i < r->scope->columns_n; i++)
			put_column(r, r->scope->columns[i].name, g);
	}
	free(all);
}

void schema_user_grants(struct schema_rows *r)
{
	put_grants(r, "user");
}

void schema_database_grants(struct schema_rows *r)
{
	put_grants(r, "db");
}

void schema_table_grants(struct schema_rows *r)
{
	put_grants(r, "tables_priv");
}
