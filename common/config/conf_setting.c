#include "common/config/conf_setting.h"

#include "common/config/conf_parse.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

/* The settings that apply without a restart, besides those of [log]. Their fields are atomic, and
 * the agent reads them again for each use. */
#define LIVE                                                                                  \
	"wal.keep_entries|wal.keep_mb|store.flush_ms|store.flush_rows|store.verify_every_ms|" \
	"store.batches_inflight|store.files_heal_mb|limits.statement_ms|limits.busy_ms|"      \
	"limits.slow_ms|limits.rows|transactions.open|transactions.idle_ms|"                  \
	"transactions.total_ms|transactions.lock_wait_ms|transactions.mysql_defaults|"        \
	"raft.balance|raft.balance_settle_ms|raft.balance_lag_ms|raft.balance_hold_s|"        \
	"store.online_rows|store.compact_mb|limits.write_ms|limits.write_mb|"                 \
	"store.files_compact_s|wal.unshipped_mb|limits.slow_link_ms|limits.statement_stats|"  \
	"limits.statement_mb|store.statistics|raft.lease_ms|transactions.mysql_compat|"       \
	"transactions.mysql_checks|store.auto_repair|store.scrub_mb"

static struct conf_setting setting_of(const struct conf_key *row)
{
	struct conf_setting s = {.row = row};

	snprintf(s.name, sizeof s.name, "%s.%s", row->section, row->key);
	s.live = strcmp(row->section, "log") == 0 || conf_choice_index(LIVE, s.name) >= 0;
	return s;
}

/* NULL: it is cluster-wide. */
static const char *why_per_node(const struct conf_key *row)
{
	static const char *const reasons[][2] = {
		{"shards", "it is fixed when the cluster is created"},
		{"initial_mysql_defaults", "it applies to a new cluster only; set mysql_defaults"},
		{"initial_mysql_compat", "it applies to a new cluster only; set mysql_compat"},
		{"sessions",
		 "it must not differ between running nodes, even during a rolling restart"},
		{"segment_mb", "a node without disk space for a segment could not start"},
		{"mysql_loops", "a node whose open file limit is too low for it could not start"},
		{"readers", "a node whose open file limit is too low for it could not start"},
	};

	for (size_t i = 0; i < sizeof reasons / sizeof reasons[0]; i++) {
		if (strcmp(row->key, reasons[i][0]) == 0)
			return reasons[i][1];
	}
	if (strcmp(row->section, "replica") == 0)
		return "it describes one replica";
	if (conf_choice_index("log|raft|wal|store|limits|transactions", row->section) < 0)
		return "a node needs it before it can reach the cluster";
	return NULL;
}

const char *conf_setting_variable(const char *name)
{
	size_t n = strlen(SETTING_VARIABLE_PREFIX);

	return strncmp(name, SETTING_VARIABLE_PREFIX, n) == 0 ? name + n : NULL;
}

bool conf_setting_is_shared(const struct conf_key *row)
{
	return !why_per_node(row);
}

bool conf_setting_next(struct conf_setting *s)
{
	size_t n;
	const struct conf_key *rows = parse_rows("agent.ini", &n);

	for (const struct conf_key *row = s->row ? s->row + 1 : rows; row < rows + n; row++) {
		if (conf_setting_is_shared(row)) {
			*s = setting_of(row);
			return true;
		}
	}
	return false;
}

int conf_setting_find(const char *name, struct conf_setting *ret_setting, struct err *e)
{
	size_t n;
	const struct conf_key *rows = parse_rows("agent.ini", &n);
	struct conf_setting found = {0};

	for (size_t i = 0; i < n; i++) {
		struct conf_setting s = setting_of(&rows[i]);
		if (strchr(s.name, '*') ||
		    (strcasecmp(name, s.name) != 0 && strcasecmp(name, rows[i].key) != 0))
			continue;
		if (found.row)
			return err_set(e, ERR_INVALID, "'%s' is ambiguous; use %s or %s", name,
				       found.name, s.name);
		found = s;
	}
	if (!found.row)
		return err_set(e, ERR_INVALID,
			       "unknown setting '%.60s'; see 'drover config list', or write "
			       "mysql.NAME for a MySQL variable",
			       name);
	const char *why = why_per_node(found.row);
	if (why)
		return err_set(e, ERR_INVALID, "%s belongs in each node's agent.ini: %s",
			       found.name, why);
	*ret_setting = found;
	return 0;
}

const char *conf_setting_value(const struct conf_setting *s, const json_t *first,
			       const json_t *second)
{
	const char *value = json_string_value(json_object_get(first, s->name));

	if (!value)
		value = json_string_value(json_object_get(second, s->name));
	return value ? value : s->row->fallback;
}

static int parse_value(const struct conf_setting *s, const char *value, uint64_t *ret_number,
		       struct err *e)
{
	if (value && conf_scalar_parse(s->row, value, ret_number))
		return 0;
	return err_set(e, ERR_INVALID, "%s = %.60s is not allowed; use %s", s->name,
		       value ? value : "(not a string)", s->row->allowed);
}

static json_t *format_value(const struct conf_key *row, uint64_t number)
{
	const char *word = row->allowed;

	if (row->type == CONF_NUMBER)
		return json_sprintf("%" PRIu64, number / row->unit);
	for (; number > row->least; number--)
		word += strcspn(word, "|") + 1;
	return json_stringn(word, strcspn(word, "|"));
}

int conf_setting_apply(const struct conf_setting *s, const char *value, struct agent_conf *c,
		       struct err *e)
{
	uint64_t number = 0;
	int rc = parse_value(s, value, &number, e);

	if (rc == 0)
		conf_store_number((char *)c + s->row->offset, s->row->size, number);
	return rc;
}

json_t *conf_setting_overrides(const struct agent_conf *c)
{
	size_t n;
	const struct conf_key *rows = parse_rows("agent.ini", &n);
	json_t *values = json_object();

	for (struct conf_setting s = {0}; conf_setting_next(&s);) {
		uint64_t number = conf_fetch_number((const char *)c + s.row->offset, s.row->size);
		if (c->overrides[s.row - rows])
			json_object_set_new(values, s.name, format_value(s.row, number));
	}
	return values;
}

/* Lower values can keep the nodes from electing a leader or from serving the request that would
 * undo the change. In agent.ini they can be undone without the cluster. */
static int check_floor(const struct conf_setting *s, uint64_t number, struct err *e)
{
	static const struct {
		const char *name;
		uint64_t least;
	} floors[] = {{"raft.election_ms", 100},
		      {"limits.connections", 256},
		      {"limits.queued_requests", 64},
		      {"limits.request_ms", 1000},
		      {"limits.silence_ms", 2000}};

	for (size_t i = 0; i < sizeof floors / sizeof floors[0]; i++) {
		if (strcmp(s->name, floors[i].name) == 0 && number < floors[i].least)
			return err_set(e, ERR_INVALID,
				       "%s below %" PRIu64 " could make the cluster unreachable; "
				       "set such a value in agent.ini",
				       s->name, floors[i].least);
	}
	return 0;
}

/* A write waits for a lock during at most three quarters of its request's time. */
static int check_lock_wait(const json_t *values, struct err *e)
{
	const char *wait = json_field_text(values, "transactions.lock_wait_ms");
	struct conf_setting request = {0};

	if (conf_setting_find("limits.request_ms", &request, e))
		return ERR_INVALID;
	unsigned long long needed_ms = (strtoull(wait, NULL, 10) * 4 + 2) / 3;
	if (needed_ms <= strtoull(conf_setting_value(&request, values, NULL), NULL, 10))
		return 0;
	return err_set(
		e, ERR_INVALID,
		"transactions.lock_wait_ms = %s needs limits.request_ms = %llu or more; set both",
		wait, needed_ms);
}

int conf_setting_merge(json_t *values, json_t *changes, struct err *e)
{
	const char *name;
	json_t *value;

	json_object_foreach(changes, name, value)
	{
		struct conf_setting s = {0};
		uint64_t number = 0;
		if (conf_setting_variable(name))
			continue;
		if (conf_setting_find(name, &s, e))
			return ERR_INVALID;
		if (json_is_null(value))
			json_object_del(values, s.name);
		else if (parse_value(&s, json_string_value(value), &number, e) ||
			 check_floor(&s, number, e))
			return ERR_INVALID;
		else if (json_object_set_new(values, s.name, format_value(s.row, number)))
			return err_set(e, ERR_NOMEM, "no memory for the settings");
	}
	return check_lock_wait(values, e);
}

int conf_setting_check(const json_t *overrides, const json_t *stored, struct err *e)
{
	struct agent_conf *c = calloc(1, sizeof *c);
	int rc = 0;

	if (!c)
		return err_set(e, ERR_NOMEM, "no memory to check the settings");
	for (struct conf_setting s = {0}; rc == 0 && conf_setting_next(&s);)
		rc = conf_setting_apply(&s, conf_setting_value(&s, overrides, stored), c, e);
	if (rc == 0)
		rc = agent_conf_check_raft(c, e);
	free(c);
	return rc;
}
