#include "console/data/backup/target.h"

#include "common/client_json.h"
#include "common/clock.h"
#include "common/mysql/marks.h"
#include "common/proto/user_shard.h"
#include "common/rpc.h"
#include "common/sqlite/stored_schema.h"
#include "console/data/backup/ask.h"
#include "console/data/backup/restore.h"
#include "console/data/backup/sender.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <time.h>

#define TIMEOUT_MS 60000
#define SEEN_MS 10000 /* after this time all nodes know a new namespace */
#define PAUSE_MS 50
#define STATUS_MS 5000
#define SQL_BYTES_MAX (64u << 20)

#define NOT_OURS \
	" name NOT LIKE 'drover\\_%' ESCAPE '\\' AND name NOT LIKE 'sqlite\\_%' ESCAPE '\\'"
#define OBJECTS_BUT(name)                                                                         \
	"SELECT iif(type = 'view', 'VIEW', 'TABLE'), name FROM pragma_table_list WHERE schema = " \
	"'main' AND type <> 'shadow' AND name <> '" name "' AND" NOT_OURS " ORDER BY type DESC"

static const char *const mark[] = {"CREATE VIEW IF NOT EXISTS " RESTORE_UNFINISHED
				   " AS SELECT '' AS backup_time"};

static int ask(struct client *c, const char *namespace, const char *sql, struct buf *body,
	       struct sql_result *ret_rows, struct err *e)
{
	const struct client_statement statement = {.text = slice_str(sql)};
	struct caller *k = NULL;
	int rc = caller_new(&k, c, e);

	if (!rc)
		rc = ask_rows(k, namespace, &statement, body, ret_rows, e);
	caller_free(k);
	return rc;
}

int target_look(struct client *c, const char *namespace, struct restore_target *ret_target,
		struct err *e)
{
	struct restore_target t = {.client = c, .namespace = namespace};
	struct sql_result rows;
	struct err why = {0};
	struct buf body;

	buf_init(&body, SQL_ANSWER_BYTES_MAX);
	int rc = ask(c, namespace, "SELECT count(*) FROM sqlite_schema WHERE" NOT_OURS, &body,
		     &rows, &why);
	if (!rc) {
		struct value n = value_get(&rows.values);
		t.exists = true;
		t.objects = n.type == VALUE_INT ? (uint64_t)n.i : 0;
	} else if (rc == ERR_NOT_FOUND) {
		rc = 0;
	} else if (e) {
		*e = why;
	}
	buf_done(&body);
	if (!rc)
		*ret_target = t;
	return rc;
}

void target_warn_suspended(struct client *c, const char *namespace)
{
	struct sql_result rows;
	struct err e = {0};
	struct buf body;

	buf_init(&body, SQL_ANSWER_BYTES_MAX);
	int rc = ask(c, namespace,
		     "SELECT group_concat(name, ', ') FROM sqlite_schema WHERE sql GLOB "
		     "'" SUSPENDED_VERB "*'",
		     &body, &rows, &e);
	struct value names = rc ? value_null() : value_get(&rows.values);
	if (rc)
		fprintf(stderr,
			"drover restore: warning: %s: all rows are restored, but the check for "
			"suspended indexes failed: %s; 'drover status' lists them\n",
			namespace, e.text);
	else if (names.type == VALUE_TEXT)
		fprintf(stderr,
			"drover restore: warning: %s: all rows are restored, but under the "
			"cluster's SQLite some do not fit these indexes: %.*s; see 'drover "
			"status'\n",
			namespace, (int)names.s.n, (const char *)names.s.p);
	buf_done(&body);
}

int target_user_shards(const struct restore_target *t, unsigned *ret_n, struct err *e)
{
	struct slice parent = user_shard_parent(slice_str(t->namespace));
	struct sql_result rows;
	struct buf body, sql;

	buf_init(&body, SQL_ANSWER_BYTES_MAX);
	buf_init(&sql, 1024);
	buf_put_text(&sql, "SELECT count(*) FROM system.namespaces WHERE lower(name) GLOB lower(");
	buf_put_quoted(&sql, '\'', parent);
	buf_put_text(&sql, ") || '~*'");
	int rc = ask(t->client, "main", buf_str(&sql), &body, &rows, e);
	if (!rc)
		*ret_n = (unsigned)value_get(&rows.values).i;
	buf_done(&sql);
	buf_done(&body);
	return rc;
}

static int run(struct restore_target *t, const char *namespace, const char *const *texts, size_t n,
	       struct err *e)
{
	struct sender_options o = {
		.client = t->client,
		.namespace = namespace,
		.window = 1,
		.flags = SQL_NO_FOREIGN_KEYS,
		.timeout_ms = TIMEOUT_MS,
	};
	struct sender *s;
	int rc = sender_new(&s, &o, e);

	if (rc)
		return rc;
	rc = sender_run(s, texts, n, e);
	sender_free(s);
	return rc;
}

/* Sends CREATE, ALTER or DROP NAMESPACE to main. */
static int run_on_name(struct restore_target *t, const char *verb, const char *options,
		       struct err *e)
{
	char text[512];
	const char *texts[] = {text};

	snprintf(text, sizeof text, options[0] ? "%s %s WITH (%s)" : "%s %s", verb, t->namespace,
		 options);
	return run(t, "main", texts, 1, e);
}

/* Drops everything in one request, so completely or not at all: virtual tables, views, then tables.
 * Without foreign keys, no rows are deleted first and no trigger runs. */
static int drop_objects(struct restore_target *t, const char *query, struct err *e)
{
	struct sql_result rows = {0};
	struct buf body, script;

	buf_init(&body, SQL_ANSWER_BYTES_MAX);
	buf_init(&script, SQL_BYTES_MAX);
	int rc = ask(t->client, t->namespace, query, &body, &rows, e);
	for (uint64_t i = 0; !rc && i < rows.rows_n; i++) {
		struct value kind = value_get(&rows.values), name = value_get(&rows.values);
		buf_printf(&script, "DROP %.*s IF EXISTS ", (int)kind.s.n, (const char *)kind.s.p);
		buf_put_quoted(&script, '"', name.s);
		buf_append(&script, "", 1);
	}
	const char **texts = rc ? NULL : calloc(rows.rows_n + 1, sizeof *texts);
	if (!rc && (!texts || !buf_ok(&script)))
		rc = err_set(e, ERR_NOMEM, "no memory for the tables' names");
	const char *at = (const char *)script.data;
	for (size_t i = 0; !rc && i < rows.rows_n; i++, at += strlen(at) + 1)
		texts[i] = at;
	if (!rc && rows.rows_n)
		rc = run(t, t->namespace, texts, rows.rows_n, e);
	free(texts);
	buf_done(&script);
	buf_done(&body);
	return rc;
}

int target_empty(struct restore_target *t, struct err *e)
{
	int rc;

	if (strcasecmp(t->namespace, "main") == 0 || user_shard_number(t->namespace)) {
		rc = run(t, t->namespace, mark, 1, e);
		if (!rc)
			rc = drop_objects(t, OBJECTS_BUT(RESTORE_UNFINISHED), e);
	} else {
		rc = run_on_name(t, "DROP NAMESPACE IF EXISTS", "", e);
		t->exists = t->exists && rc;
	}
	if (!rc)
		t->objects = 0;
	return rc;
}

int target_make(struct restore_target *t, struct err *e)
{
	static const char *const first[] = {"PRAGMA user_version = 0"};
	uint64_t end_ms = clock_mono_ms() + SEEN_MS;
	const struct namespace_options_text options = namespace_options_text(&t->options);
	char shard[SQL_NAMESPACE_MAX];
	int rc = 0;

	if (!t->exists || options.text[0])
		rc = run_on_name(t,
				 t->exists ? "ALTER NAMESPACE" : "CREATE NAMESPACE IF NOT EXISTS",
				 options.text, e);
	while (!rc) {
		rc = run(t, t->namespace, first, 1, e);
		if (rc != ERR_NOT_FOUND || clock_mono_ms() > end_ms)
			break;
		nanosleep(&(struct timespec){.tv_nsec = PAUSE_MS * 1000000}, NULL);
		rc = 0;
	}
	t->exists = t->exists || !rc;
	for (unsigned i = 1; i <= t->options.of[OPTION_USER_SHARDS] && !rc; i++) {
		user_shard_name(t->namespace, i, shard);
		rc = run(t, shard, mark, 1, e);
	}
	return rc;
}

static int check_members(void *members, const struct sqlite_need *need, struct err *e)
{
	return sqlite_need_check_members(members, need, e);
}

int target_check_sqlite(struct client *client, sqlite3 *db, struct err *e)
{
	json_t *status = client_get_json(client, 0, RPC_STATUS, STATUS_MS);
	json_t *members = json_object_get(json_object_get(status, "sqlite"), "members");
	int rc = members ? stored_schema_scan(db, check_members, members, e) : 0;

	json_decref(status);
	return rc;
}
