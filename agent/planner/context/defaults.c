#include "agent/planner/context/defaults.h"

#include "common/version.h"

#include <string.h>

/* Each table ends with a NULL name. */
struct named {
	const char *name, *value;
};

static const struct named of_compat[] = {
	{"innodb_version", "8.4.2"},
	{"version", "8.4.2-drover-" DROVER_VERSION},
	{NULL, NULL},
};

static const struct named of_mysql[] = {
	{"collation_connection", MYSQL_COLLATION},
	{"collation_database", MYSQL_COLLATION},
	{"collation_server", MYSQL_COLLATION},
	{"cte_max_recursion_depth", "1000"},
	{"default_collation_for_utf8mb4", MYSQL_COLLATION},
	{"innodb_snapshot_isolation", "OFF"},
	{"sql_mode", "ONLY_FULL_GROUP_BY,STRICT_TRANS_TABLES,NO_ZERO_IN_DATE,NO_ZERO_DATE,"
		     "ERROR_FOR_DIVISION_BY_ZERO,NO_ENGINE_SUBSTITUTION"},
	{NULL, NULL},
};

static const struct named of_mysql_voter[] = {
	{"drover_read_consistency", "linearizable"},
	{"wsrep_sync_wait", "1"},
	{NULL, NULL},
};

static const char *find(const struct named *table, const char *name)
{
	while (table->name && strcmp(table->name, name) != 0)
		table++;
	return table->value;
}

static const char *of_node(const struct node_variables *node, const char *name)
{
	const struct named table[] = {
		{"basedir", node->basedir},
		{"datadir", node->datadir},
		{"innodb_buffer_pool_size", node->cache_bytes},
		{"innodb_log_buffer_size", node->tail_bytes},
		{"innodb_log_file_size", node->segment_bytes},
		{"innodb_read_io_threads", node->readers},
		{"max_connections", node->max_connections},
		{"port", node->port},
		{"require_secure_transport", node->insecure ? "OFF" : "ON"},
		{"server_id", node->server_id},
		{"server_uuid", node->server_uuid},
		{"socket", node->socket},
		{"thread_stack", node->stack_bytes},
		{"version_compile_machine", node->machine},
		{NULL, NULL},
	};

	return find(table, name);
}

const char *defaults_of(const struct variables *v, const struct setting *s)
{
	const char *value = v->defaults.compat ? find(of_compat, s->name) : NULL;

	if (strcmp(s->name, "innodb_lock_wait_timeout") == 0 ||
	    strcmp(s->name, "lock_wait_timeout") == 0)
		return v->lock_wait_text;
	if (v->defaults.event_scheduler && strcmp(s->name, "event_scheduler") == 0)
		return "ON";
	if (v->defaults.no_replay && strcmp(s->name, "drover_transaction_replay") == 0)
		return "OFF";
	if (!value && v->defaults.mysql)
		value = find(of_mysql, s->name);
	if (!value && v->defaults.mysql && !v->defaults.replica)
		value = find(of_mysql_voter, s->name);
	if (!value && v->node && s->kind == SETTING_FIXED)
		value = of_node(v->node, s->name);
	return value ? value : s->fallback;
}
