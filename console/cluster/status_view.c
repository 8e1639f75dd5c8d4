#include "console/cluster/status_view.h"

#include "common/proto/incarnation.h"
#include "common/tls/cert.h"
#include "console/cluster/absent.h"
#include "console/cluster/placement/leaders.h"
#include "console/cluster/problems.h"
#include "console/cluster/settings.h"
#include "console/cluster/status_proxies.h"
#include "console/cluster/status_replicas.h"
#include "console/cluster/status_upkeep.h"
#include "console/text/output.h"

#include <string.h>

static const struct column node_columns[] = {
	{"state", "", ALIGN_LEFT},
	{"name", "NODE", ALIGN_LEFT},
	{"pid", "PID", ALIGN_RIGHT},
	{"role", "ROLE", ALIGN_LEFT},
	{"term", "TERM", ALIGN_RIGHT},
	{"committed", "COMMITTED", ALIGN_RIGHT},
	{"applied", "APPLIED", ALIGN_RIGHT},
	{"lag_entries", "LAG", ALIGN_RIGHT},
	{"lag_ms", "LAG MS", ALIGN_RIGHT},
	{"writes_per_s", "WRITES/S", ALIGN_RIGHT},
	{"reads_per_s", "READS/S", ALIGN_RIGHT},
	{"uptime_s", "UPTIME", ALIGN_RIGHT},
	{"rpc", "RPC", ALIGN_LEFT},
	/* TSV only, to keep the table narrow */
	{"peer", "", ALIGN_LEFT},
	{"sync_state", "", ALIGN_LEFT},
	{"source", "", ALIGN_LEFT},
	{"retries", "", ALIGN_LEFT},
	{"seq", "", ALIGN_LEFT},
	{"source_seq", "", ALIGN_LEFT},
};

/* Additional columns for people, if the terminal is wide enough. */
static const struct column address_columns[] = {
	{"http", "HTTP", ALIGN_LEFT},
	{"mysql", "MYSQL", ALIGN_LEFT},
};

static const struct column group_columns[] = {
	{"state", "", ALIGN_LEFT},
	{"name", "NODE", ALIGN_LEFT},
	{"group", "GROUP", ALIGN_RIGHT},
	{"group_name", "NAME", ALIGN_LEFT},
	{"role", "ROLE", ALIGN_LEFT},
	{"leader_id", "LEADER", ALIGN_LEFT},
	{"term", "TERM", ALIGN_RIGHT},
	{"first_index", "FIRST", ALIGN_RIGHT},
	{"last_index", "LAST", ALIGN_RIGHT},
	{"durable", "DURABLE", ALIGN_RIGHT},
	{"committed", "COMMITTED", ALIGN_RIGHT},
	{"applied", "APPLIED", ALIGN_RIGHT},
	{"snapshot_index", "SNAPSHOT", ALIGN_RIGHT},
	{"lag_entries", "LAG", ALIGN_RIGHT},
	{"lag_ms", "LAG MS", ALIGN_RIGHT},
	/* TSV only: */
	{"sync_state", "", ALIGN_LEFT},
	{"source", "", ALIGN_LEFT},
	{"retries", "", ALIGN_LEFT},
	{"seq", "", ALIGN_LEFT},
	{"source_seq", "", ALIGN_LEFT},
};

#define COUNT(array) (sizeof(array) / sizeof(array)[0])
#define GROUP_COLUMNS (COUNT(group_columns) - REPLICA_CELLS) /* columns in the table for people */
#define NODE_COLUMNS (COUNT(node_columns) - REPLICA_CELLS - 1)
#define NUMBERS_WIDTH 92 /* width of a node's line without its name and addresses */

static enum tint state_tint(enum node_state state)
{
	return state == NODE_UP ? TINT_GOOD : state == NODE_DOWN ? TINT_BAD : TINT_WARN;
}

/* The state as a circle. Full: up; half: running, but not answering; empty: not running. */
static void state_cell(struct output_table *t, enum output form, enum node_state state)
{
	static const char *const glyphs[2][4] = {
		{"*", "o", "-", "-"},
		{"\xe2\x97\x8f", "\xe2\x97\x8b", "\xe2\x97\x90", "\xe2\x97\x90"},
	};

	if (form == OUTPUT_TSV)
		table_cell(t, TINT_PLAIN, "%s", node_state_name(state));
	else
		table_cell(t, state_tint(state), "%s", glyphs[output_utf8()][state]);
}

/* Unknown values are "-" for people and empty in TSV. */
static void unknown_cells(struct output_table *t, enum output form, size_t n)
{
	while (n--)
		table_cell(t, TINT_DIM, "%s", form == OUTPUT_TSV ? "" : "-");
}

/* The data groups of one node, combined. */
struct summary {
	unsigned groups, leads;
	const char *role; /* of group 1 */
	int64_t term;	  /* of group 1 */
	int64_t committed, applied, lag_entries;
	double lag_ms;
};

static void summarize(const struct cluster_node *node, unsigned shards, struct summary *ret_sum)
{
	struct summary s = {.role = json_field_text(cluster_group(node, 1), "role")};

	s.term = json_field_int(cluster_group(node, 1), "term");
	for (unsigned group = 1; group <= shards; group++) {
		const json_t *at = cluster_group(node, group);
		if (!at)
			continue;
		s.groups++;
		s.leads += strcmp(json_field_text(at, "role"), "leader") == 0;
		s.committed += json_field_int(at, "committed");
		s.applied += json_field_int(at, "applied");
		if (json_field_int(at, "lag_entries") > s.lag_entries)
			s.lag_entries = json_field_int(at, "lag_entries");
		if (json_field_real(at, "lag_ms") > s.lag_ms)
			s.lag_ms = json_field_real(at, "lag_ms");
	}
	*ret_sum = s;
}

static enum tint role_tint(const char *role)
{
	if (strcmp(role, "leader") == 0)
		return TINT_HEAD;
	return strcmp(role, "candidate") == 0 ? TINT_WARN : TINT_PLAIN;
}

static void role_cell(struct output_table *t, enum output form, const struct summary *s)
{
	if (s->groups > 1 && s->leads && form != OUTPUT_TSV)
		table_cell(t, TINT_HEAD, "leader %u/%u", s->leads, s->groups);
	else if (s->groups > 1)
		table_cell(t, TINT_PLAIN, "%s", s->leads ? "leader" : s->role);
	else
		table_cell(t, role_tint(s->role), "%s", s->role);
}

static void up_cells(struct output_table *t, enum output form, const struct cluster_node *node,
		     unsigned shards)
{
	double uptime = json_field_real(node->status, "uptime_s");
	char text[32];
	struct summary s;

	summarize(node, shards, &s);
	role_cell(t, form, &s);
	/* Terms of different groups are unrelated, but the sum of their indexes shows progress. */
	if (s.groups > 1)
		unknown_cells(t, form, 1);
	else
		table_cell(t, TINT_PLAIN, "%lld", (long long)s.term);
	table_cell(t, TINT_PLAIN, "%lld", (long long)s.committed);
	table_cell(t, TINT_PLAIN, "%lld", (long long)s.applied);
	enum tint lag = s.lag_entries > CLUSTER_LAG_ENTRIES ? TINT_WARN : TINT_PLAIN;
	table_cell(t, lag, "%lld", (long long)s.lag_entries);
	table_cell(t, lag, "%.1f", s.lag_ms);
	table_cell(t, TINT_PLAIN, "%.1f", json_field_real(node->status, "writes_per_s"));
	table_cell(t, TINT_PLAIN, "%.1f", json_field_real(node->status, "reads_per_s"));
	if (form == OUTPUT_TSV)
		snprintf(text, sizeof text, "%.1f", uptime);
	else
		output_uptime(uptime, text, sizeof text);
	table_cell(t, TINT_PLAIN, "%s", text);
}

static const char *address_of(const struct cluster_node *node, size_t column)
{
	return json_field_text(json_object_get(node->status, "addresses"),
			       address_columns[column].key);
}

/* Whether the addresses for HTTP and MySQL clients fit into the table without breaking a line. */
static bool is_wide(const struct cluster_view *view)
{
	size_t widest = 0;

	for (uint32_t i = 0; i < view->n; i++) {
		const struct cluster_node *node = &view->nodes[i];
		size_t width = strlen(node->conf->name) + strlen(node->conf->rpc);
		for (size_t k = 0; k < COUNT(address_columns); k++)
			width += 2 + strlen(address_of(node, k));
		widest = width > widest ? width : widest;
	}
	return NUMBERS_WIDTH + widest <= output_columns(stdout);
}

static bool has_trouble(const struct cluster_view *view)
{
	char text[TROUBLE_TEXT_MAX];

	for (uint32_t i = 0; i < view->n; i++)
		if (trouble_of(view, &view->nodes[i], text)[0])
			return true;
	return false;
}

/* more: at most as many columns as address_columns. */
static struct output_table *table_with(const struct column *more, size_t n)
{
	/* It must outlive the table. */
	static struct column columns[NODE_COLUMNS + COUNT(address_columns)];

	memcpy(columns, node_columns, NODE_COLUMNS * sizeof columns[0]);
	memcpy(columns + NODE_COLUMNS, more, n * sizeof *more);
	return table_new(columns, NODE_COLUMNS + n);
}

static void node_row(struct output_table *t, enum output form, const struct cluster_view *view,
		     const struct cluster_node *node, bool wide)
{
	state_cell(t, form, node->state);
	table_cell(t, tint_of_node(node->conf->id), "%s", node->conf->name);
	if (node->pid)
		table_cell(t, TINT_PLAIN, "%d", (int)node->pid);
	else
		unknown_cells(t, form, 1);
	if (node->state == NODE_UP) {
		up_cells(t, form, node, view->conf->shards);
	} else {
		table_cell(t, state_tint(node->state), "%s",
			   form == OUTPUT_TSV ? "" : node_state_name(node->state));
		unknown_cells(t, form, 8);
	}
	table_cell(t, TINT_PLAIN, "%s", node->conf->rpc);
	for (size_t k = 0; k < COUNT(address_columns) && wide; k++)
		table_cell(t, TINT_PLAIN, "%s", address_of(node, k)[0] ? address_of(node, k) : "-");
	if (form != OUTPUT_TSV)
		return;
	table_cell(t, TINT_PLAIN, "%s", node->conf->peer);
	status_replica_cells(t, view, node, REPLICA_ALL_GROUPS);
}

static void group_row(struct output_table *t, enum output form, const struct cluster_view *view,
		      const struct cluster_node *node, const json_t *at)
{
	static const char *const numbers[] = {"term",	       "first_index", "last_index",
					      "durable",       "committed",   "applied",
					      "snapshot_index"};
	const char *role = json_field_text(at, "role");
	int64_t leader = json_field_int(at, "leader_id");
	bool lags = json_field_int(at, "lag_entries") > CLUSTER_LAG_ENTRIES;

	state_cell(t, form, node->state);
	table_cell(t, tint_of_node(node->conf->id), "%s", node->conf->name);
	table_cell(t, TINT_PLAIN, "%lld", (long long)json_field_int(at, "group"));
	table_cell(t, TINT_PLAIN, "%s", json_field_text(at, "name"));
	table_cell(t, role_tint(role), "%s", role);
	if (form == OUTPUT_TSV)
		table_cell(t, TINT_PLAIN, "%lld", (long long)leader);
	else
		table_cell(t, leader ? TINT_PLAIN : TINT_WARN, "%s",
			   cluster_node_name(view, leader));
	for (size_t i = 0; i < COUNT(numbers); i++)
		table_cell(t, TINT_PLAIN, "%lld", (long long)json_field_int(at, numbers[i]));
	table_cell(t, lags ? TINT_WARN : TINT_PLAIN, "%lld",
		   (long long)json_field_int(at, "lag_entries"));
	table_cell(t, lags ? TINT_WARN : TINT_PLAIN, "%.1f", json_field_real(at, "lag_ms"));
	if (form == OUTPUT_TSV)
		status_replica_cells(t, view, node, (int)json_field_int(at, "group"));
}

static void group_rows(struct output_table *t, enum output form, const struct cluster_view *view,
		       const struct cluster_node *node)
{
	const json_t *groups = json_object_get(node->status, "groups");

	for (size_t i = 0; i < json_array_size(groups); i++)
		group_row(t, form, view, node, json_array_get(groups, i));
	if (json_array_size(groups))
		return;
	/* A node has a line even if nothing is known about its groups. */
	state_cell(t, form, node->state);
	table_cell(t, tint_of_node(node->conf->id), "%s", node->conf->name);
	unknown_cells(t, form, 2);
	table_cell(t, state_tint(node->state), "%s",
		   form == OUTPUT_TSV ? "" : node_state_name(node->state));
	unknown_cells(t, form, GROUP_COLUMNS - 5);
	if (form == OUTPUT_TSV)
		unknown_cells(t, form, REPLICA_CELLS);
}

/* If the table has no room for the addresses, prints those of one node, which is enough to
 * connect. */
static void print_addresses(const struct cluster_view *view, FILE *f, const char *eol)
{
	for (uint32_t i = 0; i < view->n; i++) {
		const char *http = address_of(&view->nodes[i], 0);
		const char *mysql = address_of(&view->nodes[i], 1);
		if (!http[0] && !mysql[0])
			continue;
		fprintf(f, "%s serves %s%s%s%s%s%s", view->nodes[i].conf->name,
			http[0] ? "HTTP at " : "", http, http[0] && mysql[0] ? " and " : "",
			mysql[0] ? "MySQL at " : "", mysql, eol);
		return;
	}
}

/* One line if the nodes agree, else one for each node. */
static void print_incarnation(const struct cluster_view *view, FILE *f, const char *eol)
{
	uint64_t first = 0;
	bool differ = false;

	for (uint32_t i = 0; i < view->n; i++) {
		uint64_t id = incarnation_of_status(view->nodes[i].status).id;
		differ |= first && id && id != first;
		first = first ? first : id;
	}
	if (first && !differ)
		fprintf(f, "cluster %s, incarnation %llu%s", view->conf->id,
			(unsigned long long)first, eol);
	for (uint32_t i = 0; differ && i < view->n; i++) {
		uint64_t id = incarnation_of_status(view->nodes[i].status).id;
		if (id)
			fprintf(f, "%s has incarnation %llu%s", view->nodes[i].conf->name,
				(unsigned long long)id, eol);
	}
}

static void print_age(FILE *f, const json_t *backup, const char *key, const char *what,
		      const char *never)
{
	int64_t then_us = json_field_int(backup, key),
		age_us = json_field_int(backup, "time_us") - then_us;
	char age[32];

	output_uptime(age_us > 0 ? (double)age_us / 1e6 : 0, age, sizeof age);
	if (then_us)
		fprintf(f, ", %s %s ago", what, age);
	else
		fprintf(f, ", %s", never);
}

static void print_backup(const struct cluster_view *view, FILE *f, const char *eol)
{
	const struct cluster_node *leader = cluster_leader(view, 0);
	const json_t *backup = leader ? json_object_get(leader->status, "backup") : NULL;
	char lag[32];

	for (uint32_t i = 0; i < view->n && !json_is_object(backup); i++)
		backup = json_object_get(view->nodes[i].status, "backup");
	if (json_field_text(backup, "off")[0])
		fprintf(f, "backup: off (%s)%s", json_field_text(backup, "off"), eol);
	if (!json_is_true(json_object_get(backup, "enabled")))
		return;
	output_uptime(json_field_real(backup, "lag_ms") / 1e3, lag, sizeof lag);
	fprintf(f, "backup: %s behind", lag);
	print_age(f, backup, "base_us", "base copy", "no known base copy");
	print_age(f, backup, "verified_us",
		  json_field_text(backup, "verify_error")[0] ? "verification FAILED" : "verified",
		  "not verified");
	if (json_field_text(backup, "bucket_warning")[0])
		fputs("; the bucket needs attention: see 'drover backup status'", f);
	fputs(eol, f);
}

/* A line for each data group whose leader is set to use a lease. */
static void print_leases(const struct cluster_view *view, FILE *f, const char *eol)
{
	for (unsigned g = 1; g <= view->conf->shards; g++) {
		const struct cluster_node *leader = cluster_leader(view, g);
		const json_t *at = leader ? cluster_group(leader, g) : NULL;
		const char *state = json_field_text(at, "lease");
		if (state[0] && strcmp(state, "off") != 0)
			fprintf(f, "lease of %s on %s: %s, %lld reads%s",
				json_field_text(at, "name"), leader->conf->name, state,
				(long long)json_field_int(at, "lease_reads"), eol);
	}
}

static void print_verdict(const struct cluster_view *view, FILE *f, bool color, const char *eol)
{
	static const enum tint tints[] = {TINT_GOOD, TINT_WARN, TINT_BAD};
	enum tint tint = tints[view->health];

	fprintf(f, "%s%s%s%s", tint_on(color, tint), view->verdict, tint_off(color, tint), eol);
	problems_print(view, f, color, eol);
	settings_print_notes(view, f, eol);
	for (uint32_t i = 0; i < view->n; i++) {
		const struct cluster_node *node = &view->nodes[i];
		const json_t *cert = json_object_get(node->status, "certificate");
		const json_t *days = json_object_get(cert, "days_left");
		/* Older agents do not report this as a problem. */
		if (json_is_integer(days) && json_integer_value(days) < CERT_WARN_DAYS &&
		    !node_has_problem(node, "certificate"))
			fprintf(f,
				"%sthe certificate of %s expires in %lld days: drover cert renew "
				"%s%s%s",
				tint_on(color, TINT_WARN), node->conf->name,
				(long long)json_integer_value(days), node->conf->name,
				tint_off(color, TINT_WARN), eol);
	}
	status_proxies_warn(view, f, color, eol);
	absent_print(view, f, eol);
}

void status_print(const struct cli *cli, const struct cluster_view *view, bool groups, FILE *f,
		  const char *eol)
{
	struct output_table *t;

	if (cli->output == OUTPUT_JSON) {
		json_t *root = cluster_json(view), *proxies = status_proxies_json(view);
		json_object_set_new(root, "user_certificate",
				    status_upkeep_user_certificate(view->conf));
		json_object_set_new(root, "sqlite", status_upkeep_sqlite(view));
		if (json_array_size(proxies) > 0)
			json_object_set(root, "proxies", proxies);
		json_decref(proxies);
		output_json(f, root);
		return;
	}
	bool tsv = cli->output == OUTPUT_TSV, trouble = !tsv && !groups && has_trouble(view);
	bool wide = !tsv && !groups && !trouble && is_wide(view);
	char text[TROUBLE_TEXT_MAX];
	t = trouble  ? table_with(&(struct column){"trouble", "PROBLEM", ALIGN_LEFT}, 1)
	    : wide   ? table_with(address_columns, COUNT(address_columns))
	    : groups ? table_new(group_columns, tsv ? COUNT(group_columns) : GROUP_COLUMNS)
		     : table_new(node_columns, tsv ? COUNT(node_columns) : NODE_COLUMNS);
	for (uint32_t i = 0; t && i < view->n; i++) {
		if (groups)
			group_rows(t, cli->output, view, &view->nodes[i]);
		else
			node_row(t, cli->output, view, &view->nodes[i], wide);
		if (trouble)
			table_cell(t, TINT_WARN, "%s",
				   trouble_of(view, &view->nodes[i], text)[0] ? text : "-");
	}
	if (t)
		table_print(t, f, cli->output, cli->color, eol);
	table_free(t);
	if (tsv) {
		print_verdict(view, stderr, false, "\n");
		return;
	}
	status_replicas_print(view, groups, f, cli->color, eol);
	status_proxies_print(view, f, cli->color, eol);
	print_incarnation(view, f, eol);
	leaders_print(view, f, eol);
	print_leases(view, f, eol);
	print_backup(view, f, eol);
	status_upkeep_print(view, f, eol);
	if (!wide && !groups)
		print_addresses(view, f, eol);
	print_verdict(view, f, cli->color, eol);
}
