#include "agent/store/sqlite/require.h"

#include "agent/store/functions/local.h"

#include <stdio.h>
#include <xxhash.h>

static struct slice namespace_of(const struct store_request *r)
{
	return r->sql->namespace.n ? r->sql->namespace : slice_str("main");
}

static bool lookup(void *request, struct slice account, struct slice database, struct slice table,
		   uint32_t *ret_privileges)
{
	const struct store_request *r = request;
	const struct sql_request *q = r->sql;

	if (account.n)
		return r->lookup && r->lookup(r->users, account, database, table, ret_privileges);
	*ret_privileges = PRIVILEGES_WRITER & ~q->lacks;
	*ret_privileges |= privileges_on_table(q->table_grants, table);
	return true;
}

int require_check(const struct store_request *r, struct slice list, struct err *e)
{
	struct permission_checker checker = {
		.lookup = lookup, .ctx = (void *)r, .database = namespace_of(r)};

	return permission_check_list(list, &checker, e);
}

static void require(sqlite3_context *context, int n, sqlite3_value **values)
{
	struct connection *c = sqlite3_user_data(context);
	const void *bytes = sqlite3_value_blob(values[0]);
	struct slice list = slice_of(bytes, (size_t)sqlite3_value_bytes(values[0]));
	uint64_t hash = XXH3_64bits_withSeed(list.p, list.n, (uintptr_t)c);
	uint64_t *accepted = &c->required[hash % (sizeof c->required / sizeof c->required[0])];
	struct err e;

	(void)n;
	if (c->request && *accepted != hash && require_check(c->request, list, &e)) {
		c->refusal_code = e.code;
		snprintf(c->refusal, sizeof c->refusal, "%.230s, in a trigger", e.text);
		sqlite3_result_error(context, c->refusal, -1);
		return;
	}
	*accepted = hash;
	sqlite3_result_int(context, 0);
}

const struct store_request *require_for(struct connection *c, const struct store_request *r)
{
	const struct store_request *previous = c->request;

	c->request = r;
	local_set_replicates(r && r->sql->flags & SQL_REPLICATES);
	memset(c->required, 0, sizeof c->required);
	return previous;
}

int require_register(struct connection *c, struct err *e)
{
	if (sqlite3_create_function(c->db, "my_require", 1, SQLITE_UTF8 | SQLITE_INNOCUOUS, c,
				    require, NULL, NULL) != SQLITE_OK)
		return err_set(e, ERR_NOMEM, "no memory for SQL functions");
	return 0;
}
