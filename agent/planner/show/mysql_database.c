#include "agent/planner/show/mysql_database.h"

#include "agent/planner/ddl/database.h"
#include "agent/planner/show/schema.h"

#include <stdio.h>

bool mysql_database_is(const struct emit *m, struct slice name)
{
	return my_name_eq(name, slice_str("mysql")) && !database_is_known(m, name);
}

bool mysql_database_is_dumped(const struct emit *m)
{
	const struct variables *v = m->c->session->variables;
	struct value timeout;

	/* mysqldump begins its session with these settings. */
	return variables_is_set(v, "information_schema_stats_expiry") &&
	       variables_get(v, slice_str("net_read_timeout"), &timeout) &&
	       (timeout.i == 86400 || !v->modes) && mysql_database_is(m, slice_str("mysql"));
}

static void resolve_table(struct emit *m, struct ast *table, bool writes)
{
	struct ast *database = ast_find(table, AST_QUALIFIER);
	char name[80];

	if (!mysql_database_is(m, database ? database->text : slice_str(m->c->session->database)))
		return;
	snprintf(name, sizeof name, MYSQL_PREFIX "%.*s", (int)table->text.n, table->text.p);
	const struct schema_source *source = schema_source_named(slice_str(name));
	if (source && writes) {
		emit_fail(m, 1044, "42000",
			  "Access denied: only queries can use '%s'; change accounts with CREATE "
			  "USER, ALTER USER, GRANT and REVOKE",
			  name);
		return;
	}
	if (!source && database)
		emit_fail(m, 1146, "42S02", "Table '%s' doesn't exist", name);
	if (source && !database && (database = emit_memory(m, sizeof *database))) {
		*database = (struct ast){.kind = AST_QUALIFIER, .next = table->first};
		table->first = database;
	}
	if (source && database) {
		database->text = slice_str("information_schema");
		table->text = slice_str(source->name);
	}
}

static void resolve(struct emit *m, struct ast *x, bool writes)
{
	if (x->kind == AST_TABLE)
		resolve_table(m, x, writes);
	for (x = x->first; x; x = x->next)
		if (x->kind != AST_ROWS) /* which can be many */
			resolve(m, x, writes);
}

void mysql_database_resolve(struct emit *m, struct ast *statement)
{
	bool writes = statement->kind == AST_INSERT || statement->kind == AST_UPDATE ||
		      statement->kind == AST_DELETE;

	if (writes || ast_is_query(statement) || statement->kind == AST_SET)
		resolve(m, statement, writes);
}
