#include "console/data/migrate/feed/cluster_log.h"

#include "common/json.h"
#include "console/data/feed/namespaces.h"

#include <inttypes.h>

static int read_latest(const struct side *cluster, const char *database, const char *sql,
		       struct recent *ret_recent, struct err *e)
{
	const struct client_statement statement = {.text = slice_str(sql)};
	const struct client_request request = {.namespace = database,
					       .mode = SQL_READ,
					       .level = SQL_LINEARIZABLE,
					       .statements = &statement,
					       .statements_n = 1};
	struct sql_answer answer;
	struct caller *caller;
	struct buf body;
	int rc = caller_new(&caller, cluster->cli->client, e);

	if (rc)
		return rc;
	buf_init(&body, SQL_ANSWER_BYTES_MAX);
	rc = client_wait(caller, &request, &body, &answer, e);
	if (rc == 0)
		*ret_recent = (struct recent){caller_last_node(caller), answer.index};
	buf_done(&body);
	caller_free(caller);
	return rc;
}

int cluster_log_recent(const struct migration *m, size_t database, struct recent *ret_recent,
		       struct err *e)
{
	int rc = read_latest(m->source, m->databases[database], "SELECT 1", ret_recent, e);

	return rc == ERR_NOT_FOUND ? (e->code = ERR_REFUSED) : rc;
}

static int find_one(const json_t *list, const char *name, uint64_t id,
		    struct cluster_database *ret_database, struct err *e)
{
	const json_t *found = namespaces_find(list, name, e);

	if (!found)
		return err_set(e, ERR_REFUSED, "the cluster has no database %s", name);
	const struct namespace_options options = namespaces_options(found);
	*ret_database = (struct cluster_database){
		.id = (uint64_t)json_field_int(found, "id"),
		.keep_log_after = options.keep_log_after,
		.group = (uint32_t)json_field_int(found, "group"),
		.whole_rows = options.of[OPTION_FEED_ROWS] == FEED_ROWS_FULL,
	};
	if (id && id != ret_database->id)
		return err_set(e, ERR_REFUSED,
			       "database %s was dropped and created again in the cluster; copy it "
			       "again with --restart",
			       name);
	if (options.of[OPTION_USER_SHARDS])
		return err_set(e, ERR_REFUSED,
			       "database %s has user shards, which MySQL lacks; copy its data into "
			       "an ordinary database, and export that",
			       name);
	return 0;
}

int cluster_log_find(const struct migration *m, const struct positions *at,
		     struct cluster_database ret_databases[MIGRATION_DATABASES_MAX], struct err *e)
{
	struct recent meta = {0};
	json_t *list = NULL;
	int rc = read_latest(m->source, NULL, "SHOW NAMESPACES", &meta, e);

	if (rc == 0)
		rc = namespaces_ask_node(m->source->cli->client, meta.node, &list, e);
	for (size_t i = 0; i < m->databases_n && rc == 0; i++)
		rc = find_one(list, m->databases[i], at ? at->of[i].stamp : 0, &ret_databases[i],
			      e);
	json_decref(list);
	return rc;
}

void cluster_log_reader_init(struct log_reader *r, const struct side *cluster)
{
	const struct cluster_conf *conf = cluster->cli->conf;
	const struct conf_node *nodes[CONF_NODES_MAX] = {0};

	for (uint32_t i = 0; i < conf->nodes_n; i++)
		nodes[i] = &conf->nodes[i];
	log_reader_init(r, cluster->cli->client, 0, nodes, conf->nodes_n);
	log_reader_renew(r);
}

int cluster_log_identify(struct remote *source, char ret_identity[MIGRATION_IDENTITY_SIZE],
			 struct err *e)
{
	struct log_reader reader;
	struct log_page page;

	cluster_log_reader_init(&reader, source->side);
	int rc = log_reader_fetch(&reader, UINT64_MAX, 0, 0, &page, e);
	if (rc == 0 && !page.incarnation)
		rc = err_set(e, ERR_BUSY, "the cluster does not know its incarnation yet");
	if (rc == 0)
		snprintf(ret_identity, MIGRATION_IDENTITY_SIZE, "cluster %s, incarnation %" PRIu64,
			 source->side->cli->conf->id, page.incarnation);
	log_reader_done(&reader);
	return rc;
}

int cluster_log_end(const struct migration *m, struct remote *source, struct positions *ret_end,
		    struct err *e)
{
	struct cluster_database databases[MIGRATION_DATABASES_MAX];
	struct positions end = {0};
	struct recent data = {0};

	(void)source;
	if (cluster_log_find(m, NULL, databases, e))
		return e->code;
	for (size_t i = 0; i < m->databases_n; i++) {
		if (cluster_log_recent(m, i, &data, e))
			return e->code;
		end.of[i] =
			(struct source_position){.offset = data.index, .stamp = databases[i].id};
	}
	*ret_end = end;
	return 0;
}

/* A snapshot's index is that of its database's last change, which may have left the log long ago.
 * Then the earlier end of the group's log, in *at, stands for the same state. */
static int locate_snapshot(struct remote *source, const char *database, struct source_position *at,
			   struct err *e)
{
	struct remote_rows index;

	/* With many databases, it is this query that takes the snapshot. */
	if (remote_run(source, e, "SHOW TABLES FROM %N LIKE ''", database) ||
	    remote_query(source, &index, e, "SELECT DROVER_SNAPSHOT_INDEX(%Q)", database))
		return e->code;
	bool exists = remote_cell(&index, 0, 0).p;
	if (remote_number(&index, 0, 0) > at->offset)
		at->offset = remote_number(&index, 0, 0);
	remote_rows_done(&index);
	return exists ? 0
		      : err_set(e, ERR_BUSY, "the cluster cannot hold a snapshot of %s now",
				database);
}

int cluster_log_snapshot(const struct migration *m, struct remote *source, struct positions *ret_at,
			 struct err *e)
{
	struct positions at;

	if (cluster_log_end(m, source, &at, e) ||
	    remote_run(source, e,
		       "SET TRANSACTION ISOLATION LEVEL REPEATABLE READ; "
		       "START TRANSACTION WITH CONSISTENT SNAPSHOT, READ ONLY"))
		return e->code;
	for (size_t i = 0; i < m->databases_n; i++) {
		if (locate_snapshot(source, m->databases[i], &at.of[i], e))
			return e->code;
	}
	*ret_at = at;
	return 0;
}

int cluster_log_retain(const struct migration *m, struct remote *source,
		       const struct positions *from, struct err *e)
{
	struct cluster_database databases[MIGRATION_DATABASES_MAX];
	int rc = cluster_log_find(m, from, databases, e);

	for (size_t i = 0; i < m->databases_n && rc == 0; i++) {
		const struct cluster_database *d = &databases[i];
		uint64_t after = from ? from->of[i].offset : 0;
		/* After an interrupted ALTER, the option may be set but not yet in effect. */
		if (from && !(d->whole_rows && d->keep_log_after))
			rc = remote_run(source, e, "ALTER NAMESPACE %N WITH (FEED_ROWS = 'FULL')",
					m->databases[i]);
		if (rc == 0 && after != d->keep_log_after)
			rc = remote_run(source, e, "ALTER NAMESPACE %N WITH (KEEP_LOG_AFTER = %U)",
					m->databases[i], after);
	}
	return rc;
}
