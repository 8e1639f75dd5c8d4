#include "agent/request/report/table_sizes.h"

#include "agent/members/namespace_list.h"
#include "agent/request/base/local_api.h"
#include "agent/request/base/service.h"
#include "agent/executor/executor.h"
#include "agent/sql/private.h"
#include "agent/stream/own_filters.h"
#include "common/clock.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#define SCHEMA_BYTES_MAX (16u << 20)
#define SINGLY_MAX 100 /* trees of a namespace; then all of them are counted in one pass */
#define PREFIX_BYTES_MAX 256

static const char view[] =
	"CREATE VIEW system.table_sizes AS WITH n AS MATERIALIZED (SELECT name, "
	"substr(name, 1, instr(name || '~', '~') - 1) AS shown FROM namespaces) "
	"SELECT shown AS namespace, table_name, t.name AS name, type, rows, bytes, exact "
	"FROM n CROSS JOIN trees(n.name) t";

/* The virtual table `trees` has the tables and indexes of one namespace. */
static const char columns[] =
	"CREATE TABLE x(table_name, name, type, rows, bytes, exact, namespace HIDDEN, "
	"PRIMARY KEY(namespace, name)) WITHOUT ROWID";
enum { TREE_TABLE, TREE_NAME, TREE_TYPE, TREE_ROWS, TREE_BYTES, TREE_EXACT, TREE_NAMESPACE };
enum { ALL_TABLES, ONE_TABLE, LISTED_TABLES }; /* its plans */

/* For each, its table's name and its own, both followed by a NUL. */
#define LIST_TREES                                                              \
	"SELECT group_concat(tbl_name || char(0) || name, char(0)) || char(0) " \
	"FROM sqlite_schema WHERE tbl_name LIKE '%q%%' AND rootpage"

struct sizes {
	sqlite3_vtab base;
	struct service *service;
	const struct system_asker *who;
	uint64_t until_ms, give_up_ms;
	json_t *counted;		   /* by "namespace.name" */
	char namespace[SQL_NAMESPACE_MAX]; /* the namespace counted last */
	unsigned singly;		   /* how many of its trees were counted one by one */
	struct buf sql, results, key;
};

struct tree_cursor {
	sqlite3_vtab_cursor base;
	char namespace[SQL_NAMESPACE_MAX];
	bool wants_many;	  /* the query lists more than SINGLY_MAX tables */
	struct buf list;	  /* the result of LIST_TREES */
	struct slice rest;	  /* of the list */
	const char *table, *name; /* of the current row; NULL after the last one */
	const json_t *size;	  /* "[rows,bytes,exact]" or null; NULL: not counted yet */
};

/* Takes a string that ends with a NUL. NULL: there is none. */
static const char *take(struct slice *list)
{
	const uint8_t *text = list->p, *end = list->n ? memchr(text, 0, list->n) : NULL;

	if (!end)
		return NULL;
	*list = slice_from(*list, (size_t)(end - text) + 1);
	return (const char *)text;
}

/* --- counting --- */

/* Returns the query's only value, or NULL if this node or this user does not have the namespace. A
 * failure sets the virtual table's error. */
static struct value ask(struct sizes *s, const char *namespace, const char *sql)
{
	struct slice name = slice_str(namespace);
	struct sql_result r;
	struct err e;
	uint64_t id;
	uint32_t group;

	if (s->base.zErrMsg || !local_namespace(s->service, name, &id, &group) ||
	    !own_filters_pass(s->service->conf, name) ||
	    !local_privileges(s->service, s->who->user, name, s->who->role))
		return value_null();
	buf_clear(&s->results);
	if (s->who->read(s->who->reader, group, id, sql, &s->results, &e)) {
		s->base.zErrMsg = sqlite3_mprintf("%s", e.text);
		return value_null();
	}

	return sql_first_result(
		       &(struct sql_answer){.results_n = 1, .results = buf_slice(&s->results)},
		       &r) && r.rows_n == 1
		       ? value_get(&r.values)
		       : value_null();
}

static unsigned left_ms(const struct sizes *s)
{
	uint64_t now_ms = clock_mono_ms();

	return now_ms < s->until_ms ? (unsigned)(s->until_ms - now_ms) : 0;
}

static const char *key_of(struct sizes *s, const char *namespace, const char *name)
{
	buf_clear(&s->key);
	buf_put_text(&s->key, namespace);
	buf_put_text(&s->key, ".");
	buf_put_text(&s->key, name);
	return buf_str(&s->key);
}

/* Counts the trees that one pass reaches in half of the remaining time. */
static void count_all(struct sizes *s, const char *namespace)
{
	buf_clear(&s->sql);
	buf_printf(&s->sql, "SELECT drover_sizes(%u)", left_ms(s) / 2);
	struct value v = ask(s, namespace, buf_str(&s->sql));
	struct slice all = v.type == VALUE_BLOB ? v.s : slice_str("");
	for (const char *name, *size; (name = take(&all)) && (size = take(&all));) {
		const char *key = key_of(s, namespace, name);
		if (!json_object_get(s->counted, key))
			json_object_set_new_nocheck(s->counted, key, json_string_nocheck(size));
	}
}

static json_t *count_singly(struct sizes *s, const struct tree_cursor *c)
{
	if (s->singly > SINGLY_MAX && clock_mono_ms() >= s->give_up_ms)
		return json_null();
	buf_clear(&s->sql);
	buf_put_text(&s->sql, "SELECT drover_size(");
	buf_put_quoted(&s->sql, '\'', slice_str(c->name));
	/* One large table leaves time for the others. */
	buf_printf(&s->sql, ", %u)", left_ms(s) * 3 / 4);
	struct value v = ask(s, c->namespace, buf_str(&s->sql));
	return v.type == VALUE_TEXT ? json_stringn((const char *)v.s.p, v.s.n) : json_null();
}

/* A tree has the same size wherever the query sees it. NULL: no memory. */
static const json_t *count(struct sizes *s, const struct tree_cursor *c)
{
	json_t *size = json_object_get(s->counted, key_of(s, c->namespace, c->name));

	if (size)
		return size;
	if (strcmp(s->namespace, c->namespace) != 0) {
		snprintf(s->namespace, sizeof s->namespace, "%s", c->namespace);
		s->singly = 0;
	}
	if (c->wants_many && s->singly < SINGLY_MAX)
		s->singly = SINGLY_MAX;
	if (s->singly++ == SINGLY_MAX)
		count_all(s, c->namespace);
	const char *key = key_of(s, c->namespace, c->name);
	if (!json_object_get(s->counted, key))
		json_object_set_new_nocheck(s->counted, key, count_singly(s, c));
	return json_object_get(s->counted, key);
}

/* --- the virtual table --- */

static int on_connect(sqlite3 *db, void *sizes, int argc, const char *const *argv,
		      sqlite3_vtab **ret_table, char **ret_error)
{
	(void)argc, (void)argv, (void)ret_error;
	*ret_table = sizes;
	sqlite3_vtab_config(db, SQLITE_VTAB_INNOCUOUS);
	return sqlite3_declare_vtab(db, columns);
}

static int on_disconnect(sqlite3_vtab *table)
{
	(void)table; /* it belongs to the module */
	return SQLITE_OK;
}

/* Takes the namespace, and constant names of tables. SQLite still compares those itself. */
static int on_plan(sqlite3_vtab *table, sqlite3_index_info *info)
{
	int namespace = -1;
	sqlite3_value *constant;

	(void)table;
	for (int i = 0; i < info->nConstraint; i++) {
		const struct sqlite3_index_constraint *c = &info->aConstraint[i];
		if (!c->usable || c->op != SQLITE_INDEX_CONSTRAINT_EQ)
			continue;
		if (c->iColumn == TREE_NAMESPACE)
		namespace = i;
		if (c->iColumn != TREE_TABLE || info->idxNum != ALL_TABLES ||
		    sqlite3_stricmp(sqlite3_vtab_collation(info, i), "RTRIM") == 0)
			continue;
		if (sqlite3_vtab_in(info, i, 1))
			info->idxNum = LISTED_TABLES;
		else if (sqlite3_vtab_rhs_value(info, i, &constant) == SQLITE_OK)
			info->idxNum = ONE_TABLE;
		info->aConstraintUsage[i].argvIndex = info->idxNum != ALL_TABLES ? 2 : 0;
	}
	if (namespace < 0)
		return SQLITE_CONSTRAINT;
	info->aConstraintUsage[namespace].argvIndex = 1;
	info->aConstraintUsage[namespace].omit = true;
	info->estimatedCost = info->idxNum == ALL_TABLES ? 1000 : 10;
	return SQLITE_OK;
}

static int on_open(sqlite3_vtab *table, sqlite3_vtab_cursor **ret_cursor)
{
	struct tree_cursor *c = calloc(1, sizeof *c);

	(void)table;
	if (!c)
		return SQLITE_NOMEM;
	buf_init(&c->list, SCHEMA_BYTES_MAX);
	*ret_cursor = &c->base;
	return SQLITE_OK;
}

static int on_close(sqlite3_vtab_cursor *cursor)
{
	buf_done(&((struct tree_cursor *)cursor)->list);
	free(cursor);
	return SQLITE_OK;
}

/* A name that ends with @ is only the definition of a per-user table. */
static bool is_shown(const struct system_asker *who, struct slice table)
{
	return !slice_begins(table, "sqlite_") && !slice_begins(table, "drover_") &&
	       !slice_ends(table, "@") && (who->admin || !private_is_others(who->user, table));
}

static int on_next(sqlite3_vtab_cursor *cursor)
{
	const struct system_asker *who = ((struct sizes *)cursor->pVtab)->who;
	struct tree_cursor *c = (struct tree_cursor *)cursor;

	c->size = NULL;
	do {
		c->table = take(&c->rest);
		c->name = take(&c->rest);
	} while (c->name && !is_shown(who, slice_str(c->table)));
	return SQLITE_OK;
}

static const char *text_of(sqlite3_value *v)
{
	const unsigned char *text =
		sqlite3_value_type(v) == SQLITE_TEXT ? sqlite3_value_text(v) : NULL;

	return text ? (const char *)text : "";
}

/* Shortens the prefix to the ASCII that the name begins with too, in any case. */
static void keep_common(char *prefix, const char *name)
{
	for (; *prefix && isascii(*name) && tolower(*name) == tolower((unsigned char)*prefix);
	     name++)
		prefix++;
	*prefix = 0;
}

static int on_filter(sqlite3_vtab_cursor *cursor, int plan, const char *unused, int n,
		     sqlite3_value **values)
{
	struct sizes *s = (struct sizes *)cursor->pVtab;
	struct tree_cursor *c = (struct tree_cursor *)cursor;
	sqlite3_value *name = plan == ONE_TABLE ? values[1] : NULL;
	int rc = plan == LISTED_TABLES ? sqlite3_vtab_in_first(values[1], &name) : SQLITE_OK;
	char prefix[PREFIX_BYTES_MAX];
	unsigned names_n = 0;

	(void)unused, (void)n;
	snprintf(prefix, sizeof prefix, "%s", name ? text_of(name) : "");
	for (; rc == SQLITE_OK && name; names_n++) {
		keep_common(prefix, text_of(name));
		rc = plan == LISTED_TABLES ? sqlite3_vtab_in_next(values[1], &name) : SQLITE_DONE;
	}
	if (rc != SQLITE_OK && rc != SQLITE_DONE)
		return rc;
	c->wants_many = names_n > SINGLY_MAX;
	snprintf(c->namespace, sizeof c->namespace, "%s", text_of(values[0]));

	char *sql = sqlite3_mprintf(LIST_TREES, prefix);
	if (!sql)
		return SQLITE_NOMEM;
	struct value list = ask(s, c->namespace, sql);
	sqlite3_free(sql);
	buf_clear(&c->list);
	if (list.type == VALUE_TEXT)
		buf_append(&c->list, list.s.p, list.s.n);
	c->rest = buf_slice(&c->list);
	return s->base.zErrMsg ? SQLITE_ERROR : buf_ok(&c->list) ? on_next(cursor) : SQLITE_NOMEM;
}

static int on_eof(sqlite3_vtab_cursor *cursor)
{
	return !((struct tree_cursor *)cursor)->name;
}

static int on_column(sqlite3_vtab_cursor *cursor, sqlite3_context *result, int column)
{
	struct sizes *s = (struct sizes *)cursor->pVtab;
	struct tree_cursor *c = (struct tree_cursor *)cursor;

	if (column < TREE_ROWS || column == TREE_NAMESPACE) {
		const char *text = column == TREE_NAMESPACE		? c->namespace
				   : column == TREE_TABLE		? c->table
				   : column == TREE_NAME		? c->name
				   : strcasecmp(c->name, c->table) == 0 ? "table"
									: "index";
		/* Users know their own per-user tables by the name before the @. */
		bool own =
			column == TREE_TABLE && !private_is_others(s->who->user, slice_str(text));
		sqlite3_result_text(result, text, (int)strcspn(text, own ? "@" : ""),
				    SQLITE_TRANSIENT);
		return SQLITE_OK;
	}
	if (!c->size && !(c->size = count(s, c)))
		return SQLITE_NOMEM;
	const char *number = json_string_value(c->size);
	for (int i = TREE_ROWS; number && i < column; i++)
		number = strchr(number + 1, ',');
	if (number)
		sqlite3_result_int64(result, strtoll(number + 1, NULL, 10));
	return s->base.zErrMsg ? SQLITE_ERROR : SQLITE_OK;
}

static void sizes_free(void *ctx)
{
	struct sizes *s = ctx;

	json_decref(s->counted);
	buf_done(&s->key);
	buf_done(&s->sql);
	buf_done(&s->results);
	free(s);
}

int table_sizes_define(sqlite3 *db, struct service *svc, const struct system_asker *who)
{
	static const sqlite3_module module = {.xConnect = on_connect,
					      .xBestIndex = on_plan,
					      .xDisconnect = on_disconnect,
					      .xOpen = on_open,
					      .xClose = on_close,
					      .xFilter = on_filter,
					      .xNext = on_next,
					      .xEof = on_eof,
					      .xColumn = on_column};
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
	buf_init(&s->key, SCHEMA_BYTES_MAX);
	buf_init(&s->sql, SCHEMA_BYTES_MAX);
	buf_init(&s->results, SCHEMA_BYTES_MAX);
	int rc = sqlite3_create_module_v2(db, "trees", &module, s, sizes_free);
	/* The first use of a function declares its table, which the authorizer would refuse later.
	 */
	if (!rc)
		rc = sqlite3_exec(db, "SELECT * FROM json_each(NULL), trees('')", NULL, NULL, NULL);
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
