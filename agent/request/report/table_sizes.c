#include "agent/request/report/table_sizes.h"

#include "agent/members/namespace_list.h"
#include "agent/request/base/local_api.h"
#include "agent/request/base/service.h"
#include "agent/executor/executor.h"
#include "agent/sql/private.h"
#include "agent/stream/own_filters.h"
#include "common/clock.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define SCHEMA_BYTES_MAX (16u << 20)
#define SINGLY_MAX 100 /* trees of a namespace; then all of them are counted in one pass */

static const char view[] =
	"CREATE VIEW system.table_sizes AS SELECT namespace, table_name, name, type, size ->> 0 AS "
	"rows, size ->> 1 AS bytes, size ->> 2 AS exact FROM (SELECT "
	"substr(n.name, 1, instr(n.name || '~', '~') - 1) AS namespace, "
	"own_name(t.value ->> 0) AS table_name, t.value ->> 1 AS name, t.value ->> 2 AS type, "
	"size(n.name, t.value ->> 1) AS size FROM namespaces n CROSS JOIN json_each(trees(n.name)) "
	"t WHERE table_name NOTNULL)";

/* A name that ends with @ is only the definition of a per-user table. */
static const char list_trees[] = "SELECT json_group_array(json_array(tbl_name, name, type)) FROM "
				 "sqlite_schema WHERE rootpage AND tbl_name NOT GLOB 'sqlite_*' "
				 "AND tbl_name NOT GLOB 'drover_*' AND tbl_name NOT GLOB '*@'";

struct sizes {
	struct service *service;
	const struct system_asker *who;
	uint64_t until_ms, give_up_ms;
	json_t *counted;		   /* by "namespace.name" */
	char namespace[SQL_NAMESPACE_MAX]; /* the namespace counted last */
	unsigned singly;		   /* how many of its trees were counted one by one */
	json_t *all;			   /* its result of drover_sizes(), or NULL */
	struct buf sql, results;
};

/* Returns the query's only value, or NULL if this node or this user does not have the namespace. */
static struct value ask(sqlite3_context *c, const char *namespace, const char *sql)
{
	struct sizes *s = sqlite3_user_data(c);
	struct slice name = slice_str(namespace);
	struct sql_result r;
	struct err e;
	uint64_t id;
	uint32_t group;

	if (!local_namespace(s->service, name, &id, &group) ||
	    !own_filters_pass(s->service->conf, name) ||
	    !local_privileges(s->service, s->who->user, name, s->who->role))
		return value_null();
	buf_clear(&s->results);
	if (s->who->read(s->who->reader, group, id, sql, &s->results, &e)) {
		sqlite3_result_error(c, e.text, -1);
		return value_null();
	}

	return sql_first_result(
		       &(struct sql_answer){.results_n = 1, .results = buf_slice(&s->results)},
		       &r) && r.rows_n == 1
		       ? value_get(&r.values)
		       : value_null();
}

static const char *text_of(sqlite3_value *v)
{
	return sqlite3_value_text(v) ? (const char *)sqlite3_value_text(v) : "";
}

static void trees(sqlite3_context *c, int n, sqlite3_value **values)
{
	struct value v = ask(c, text_of(values[0]), list_trees);

	(void)n;
	if (v.type == VALUE_TEXT)
		sqlite3_result_text(c, (const char *)v.s.p, (int)v.s.n, SQLITE_TRANSIENT);
}

/* The name by which the user knows a table; NULL: it is another user's. */
static void own_name(sqlite3_context *c, int n, sqlite3_value **values)
{
	const struct sizes *s = sqlite3_user_data(c);
	const char *name = text_of(values[0]);

	(void)n;
	if (!private_is_others(s->who->user, slice_str(name)))
		sqlite3_result_text(c, name, (int)strcspn(name, "@"), SQLITE_TRANSIENT);
	else if (s->who->admin)
		sqlite3_result_value(c, values[0]);
}

static unsigned left_ms(const struct sizes *s)
{
	uint64_t now_ms = clock_mono_ms();

	return now_ms < s->until_ms ? (unsigned)(s->until_ms - now_ms) : 0;
}

/* Returns a new reference, or NULL if the pass over all trees has not begun or not reached it. */
static json_t *count_with_all(sqlite3_context *c, const char *namespace, const char *name)
{
	struct sizes *s = sqlite3_user_data(c);

	if (strcmp(s->namespace, namespace) != 0) {
		snprintf(s->namespace, sizeof s->namespace, "%s", namespace);
		json_decref(s->all);
		s->all = NULL;
		s->singly = 0;
	}
	if (s->singly++ == SINGLY_MAX) {
		buf_clear(&s->sql);
		buf_printf(&s->sql, "SELECT drover_sizes(%u)", left_ms(s) / 2);
		struct value v = ask(c, namespace, buf_str(&s->sql));
		if (v.type == VALUE_TEXT)
			s->all = json_loadb((const char *)v.s.p, v.s.n, 0, NULL);
	}
	buf_clear(&s->sql);
	buf_put_hex(&s->sql, slice_str(name));
	return json_incref(json_object_get(s->all, buf_str(&s->sql)));
}

static json_t *count_singly(sqlite3_context *c, const char *namespace, const char *name)
{
	struct sizes *s = sqlite3_user_data(c);

	if (s->singly > SINGLY_MAX && clock_mono_ms() >= s->give_up_ms)
		return json_null();
	buf_clear(&s->sql);
	buf_put_text(&s->sql, "SELECT drover_size(");
	buf_put_quoted(&s->sql, '\'', slice_str(name));
	/* One large table leaves time for the others. */
	buf_printf(&s->sql, ", %u)", left_ms(s) * 3 / 4);
	struct value v = ask(c, namespace, buf_str(&s->sql));
	return v.type == VALUE_TEXT ? json_stringn((const char *)v.s.p, v.s.n) : NULL;
}

static void size(sqlite3_context *c, int n, sqlite3_value **values)
{
	struct sizes *s = sqlite3_user_data(c);
	const char *namespace = text_of(values[0]), *name = text_of(values[1]);
	char *key = sqlite3_mprintf("%s.%s", namespace, name);

	(void)n;
	if (!json_object_get(s->counted, key)) {
		json_t *counted = count_with_all(c, namespace, name);
		json_object_set_new_nocheck(s->counted, key,
					    counted ? counted : count_singly(c, namespace, name));
	}

	if (json_is_string(json_object_get(s->counted, key)))
		sqlite3_result_text(c, json_string_value(json_object_get(s->counted, key)), -1,
				    SQLITE_TRANSIENT);
	sqlite3_free(key);
}

static void sizes_free(void *ctx)
{
	struct sizes *s = ctx;

	json_decref(s->counted);
	json_decref(s->all);
	buf_done(&s->sql);
	buf_done(&s->results);
	free(s);
}

int table_sizes_define(sqlite3 *db, struct service *svc, const struct system_asker *who)
{
	const int flags = SQLITE_UTF8 | SQLITE_INNOCUOUS | SQLITE_DETERMINISTIC;
	uint32_t allowed_ms = svc->conf->statement_ms / 4;
	struct sizes *s = malloc(sizeof *s);

	if (!s)
		return SQLITE_NOMEM;
	*s = (struct sizes){.service = svc,
			    .who = who,
			    .counted = json_object(),
			    .until_ms =
				    clock_mono_ms() +
				    (allowed_ms < TABLE_SIZES_MS ? allowed_ms : TABLE_SIZES_MS)};
	s->give_up_ms = clock_mono_ms() + 2 * (uint64_t)allowed_ms;
	buf_init(&s->sql, SCHEMA_BYTES_MAX);
	buf_init(&s->results, SCHEMA_BYTES_MAX);
	if (sqlite3_create_function_v2(db, "size", 2, flags, s, size, NULL, NULL, sizes_free) ||
	    sqlite3_create_function(db, "trees", 1, flags, s, trees, NULL, NULL) ||
	    sqlite3_create_function(db, "own_name", 1, flags, s, own_name, NULL, NULL))
		return SQLITE_NOMEM;
	/* The first use of json_each declares a table, which the authorizer would refuse later. */
	int rc = sqlite3_exec(db, "SELECT * FROM json_each(NULL)", NULL, NULL, NULL);
	return rc ? rc : sqlite3_exec(db, view, NULL, NULL, NULL);
}

bool table_sizes_wait(struct job *job)
{
	struct namespace_list_row *rows, next = {.id = UINT64_MAX};
	struct executor *const *executors = job->service->executors->of;
	size_t n;

	if (namespace_list_list(job->service->namespace_list, &rows, &n) < 0)
		return false;
	for (size_t i = 0; i < n; i++) {
		struct executor *s = executors[rows[i].group];
		uint64_t index = executor_seen(s) > executor_applied(s) ? executor_seen(s)
									: executor_applied(s);
		if (rows[i].id > job->last_sized && rows[i].id < next.id &&
		    !store_readable(executor_store(s), rows[i].id, index)) {
			next = rows[i];
			job->index = index;
		}
	}

	free(rows);
	if (next.id == UINT64_MAX)
		return false;
	job->last_sized = job->ns = next.id;
	job->group = next.group;
	executor_read_comes(executors[next.group], clock_mono_us());
	executor_wait(executors[next.group], job);
	return true;
}
