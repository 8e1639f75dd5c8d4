#include "console/admin/doctor/checks.h"

#include "console/admin/doctor/checks_parts.h"

#include <stdarg.h>
#include <string.h>

#define DETAIL_BYTES_MAX 2048
#define KINDS_MAX 5

static const struct {
	const char *id, *requirement;
	void (*run)(struct check_outcome *o, const struct facts *f);
	/* The kinds of node problems that this check reports. The first check gets all unlisted
	 * kinds. */
	const char *kinds[KINDS_MAX];
} checks[] = {
	{"health", "all nodes are up and working", checks_health, {0}},
	{"voters", "there is an odd number of voters, and at least three", checks_voters, {0}},
	{"placement",
	 "a majority survives the loss of any machine or declared zone",
	 checks_placement,
	 {0}},
	{"tls",
	 "TLS is required, and no certificate is about to expire",
	 checks_tls,
	 {"certificate"}},
	{"accounts",
	 "every client must log in, and no admin password works from everywhere",
	 checks_accounts,
	 {0}},
	{"clocks", "the nodes' clocks agree", checks_clocks, {"clock"}},
	{"disk",
	 "no disk is slow or running out of space",
	 checks_disk,
	 {"disk_full", "disk_hung", "disk_nearly_full", "disk_low", "disk_slow"}},
	{"versions",
	 "all nodes have the same drover and SQLite",
	 checks_versions,
	 {"version", "incompatible"}},
	{"boot", "all nodes and installed proxies start at boot", checks_boot, {0}},
	{"backup",
	 "the continuous backup is enabled and current",
	 checks_backup,
	 {"backup", "backup_gap"}},
	{"verification",
	 "the backup was verified recently, and is on a schedule",
	 checks_verification,
	 {0}},
	{"keys", "a copy of each secret key was seen on another file system", checks_keys, {0}},
	{"alerts",
	 "a webhook and a heartbeat are set, and no delivery is failing",
	 checks_alerts,
	 {"alerts"}},
	{"mysql", "every MySQL port has the recommended defaults", checks_mysql, {0}},
	{"undo",
	 "every database logs old values for undo, or has turned that off",
	 checks_undo,
	 {0}},
};
static_assert(sizeof checks / sizeof checks[0] == CHECKS_N, "CHECKS_N counts the checks");

const char *checks_id(unsigned index)
{
	return checks[index].id;
}

const char *checks_result_name(enum check_result result)
{
	static const char *const names[] = {"ok", "skipped", "warning", "not_checked", "failed"};

	return names[result];
}

int checks_find(const char *id)
{
	for (int i = 0; i < CHECKS_N; i++)
		if (strcmp(checks[i].id, id) == 0)
			return i;
	return -1;
}

static json_t *find_same(const json_t *findings, const struct finding *finding, const char *detail)
{
	for (size_t i = 0; i < json_array_size(findings); i++) {
		json_t *row = json_array_get(findings, i);
		if (strcmp(json_field_text(row, "detail"), detail) == 0 &&
		    strcmp(json_field_text(row, "remedy"), finding->remedy) == 0 &&
		    strcmp(json_field_text(row, "command"),
			   finding->command ? finding->command : "") == 0)
			return row;
	}
	return NULL;
}

void checks_add(struct check_outcome *o, struct finding finding, const char *detail, ...)
{
	char text[DETAIL_BYTES_MAX];
	va_list ap;

	va_start(ap, detail);
	vsnprintf(text, sizeof text, detail, ap);
	va_end(ap);
	if (finding.result > o->result)
		o->result = finding.result;
	json_t *row = find_same(o->findings, &finding, text);
	if (!row) {
		row = json_pack("{s:s,s:[],s:o,s:o,s:s?}", "result",
				checks_result_name(finding.result), "nodes", "detail",
				json_text(slice_str(text)), "remedy",
				json_text(slice_str(finding.remedy)), "command", finding.command);
		if (json_array_append_new(o->findings, row))
			return;
	}
	if (finding.node)
		json_array_append_new(json_object_get(row, "nodes"), json_string(finding.node));
}

const char *checks_upgrade_command(const struct conf_node *node)
{
	if (node->control == CONF_CONTROL_LOCAL)
		return "drover restart --rolling all";
	return node->control == CONF_CONTROL_SSH ? "drover upgrade --rolling all" : NULL;
}

static const json_t *field(struct check_outcome *o, const json_t *status, const char *name,
			   const char *key, const char *upgrade)
{
	const json_t *value = json_object_get(status, key);
	struct finding missing = {CHECK_NOT_CHECKED, name, "see the check 'health'", NULL};

	if (value && !json_is_null(value))
		return value;
	if (!status) {
		checks_add(o, missing, "%s", name ? "no response" : "no leader responds");
	} else if (value || json_is_false(json_object_get(status, "serving"))) {
		missing.remedy = "try again later, or check this yourself";
		checks_add(o, missing, "the agent does not know its '%s'", key);
	} else {
		missing.remedy = "upgrade the nodes";
		missing.command = upgrade;
		checks_add(o, missing, "drover %s does not report this",
			   json_field_text(status, "version"));
	}
	return NULL;
}

const json_t *checks_node_field(struct check_outcome *o, const struct cluster_node *node,
				const char *key)
{
	return field(o, node->status, node->conf->name, key, checks_upgrade_command(node->conf));
}

const json_t *checks_leader_field(struct check_outcome *o, const struct facts *f, const char *key)
{
	return field(o, f->leader, NULL, key, checks_upgrade_command(f->view->conf->nodes));
}

static unsigned check_for(const char *kind)
{
	/* Skip these: the checks report them in more detail from the backup's status. */
	if (strcmp(kind, "backup_bucket") == 0 || strcmp(kind, "backup_unverified") == 0)
		return CHECKS_N;
	for (unsigned i = 0; i < CHECKS_N; i++)
		for (unsigned k = 0; k < KINDS_MAX && checks[i].kinds[k]; k++)
			if (strcmp(checks[i].kinds[k], kind) == 0)
				return i;
	return 0;
}

static void add_problems(struct check_outcome *o, unsigned index, const struct cluster_node *node)
{
	const json_t *problems = json_object_get(node->status, "problems");

	for (size_t i = 0; i < json_array_size(problems); i++) {
		const json_t *p = json_array_get(problems, i);
		const char *kind = json_field_text(p, "kind");
		/* A problem with alerts is only a note for the cluster's health, but fails the
		 * check. */
		bool note = strcmp(json_field_text(p, "grade"), "note") == 0 &&
			    strcmp(kind, "alerts") != 0;
		struct finding found = {note ? CHECK_WARNING : CHECK_FAILED, node->conf->name,
					json_field_text(p, "remedy"), NULL};
		if (check_for(kind) == index)
			checks_add(o, found, "%s", json_field_text(p, "detail"));
	}
}

struct check_outcome checks_run(unsigned index, const struct facts *f)
{
	struct check_outcome o = {CHECK_OK, checks[index].requirement, json_array()};

	for (uint32_t i = 0; i < f->view->n; i++)
		add_problems(&o, index, &f->view->nodes[i]);
	checks[index].run(&o, f);
	return o;
}
