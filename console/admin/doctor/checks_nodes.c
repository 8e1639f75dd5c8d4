#include "console/admin/doctor/checks_parts.h"

#include "console/cluster/settings.h"
#include "console/cluster/status_proxies.h"
#include "console/cluster/status_upkeep.h"
#include "console/cluster/voters.h"
#include "console/text/text.h"

#include <string.h>

#define MYSQL_COMPAT_LEVEL 4
#define COMMAND_BYTES_MAX (LINK_NAME_MAX + 64)

void checks_health(struct check_outcome *o, const struct facts *f)
{
	json_t *proxies = status_proxies_json(f->view);
	char command[COMMAND_BYTES_MAX];

	if (!f->view->serves_well)
		checks_add(
			o,
			(struct finding){CHECK_FAILED, .remedy = "'drover status' has the details"},
			"%s", f->view->verdict);
	for (const struct cluster_node *n = f->view->nodes; n < f->view->nodes + f->view->n; n++) {
		if (n->state != NODE_DOWN && n->state != NODE_PAUSED)
			continue;
		snprintf(command, sizeof command, "drover %s %s",
			 n->state == NODE_DOWN ? "start" : "resume", n->conf->name);
		checks_add(o,
			   (struct finding){CHECK_FAILED, n->conf->name, "bring it back", command},
			   "the agent is %s", node_state_name(n->state));
	}
	for (size_t i = 0; i < json_array_size(proxies); i++) {
		const json_t *proxy = json_array_get(proxies, i);
		struct finding silent = {CHECK_WARNING, json_field_text(proxy, "name"),
					 "check its process and log", NULL};
		if (strcmp(json_field_text(proxy, "state"), "silent") == 0)
			checks_add(o, silent, "the proxy has stopped reporting");
	}
	json_decref(proxies);
	if (f->network.code)
		checks_add(o, (struct finding){CHECK_WARNING, .remedy = f->network.text},
			   "the containers' addresses are not reserved");
}

void checks_voters(struct check_outcome *o, const struct facts *f)
{
	unsigned voters = voters_count(f->view->conf);
	char drawback[VOTERS_TEXT_MAX];
	struct finding found = {voters < 3 ? CHECK_FAILED : CHECK_WARNING,
				.remedy = voters_explain_even(voters, drawback)};

	/* cluster.ini alone may be out of date. */
	if (!checks_leader_field(o, f, "members"))
		return;
	if (found.remedy) {
		checks_add(o, found, "%s", drawback);
	} else if (voters == 1) {
		found.remedy = "add two with 'drover member add NAME --ssh HOST'";
		checks_add(o, found, "the cluster stops if its only voter fails");
	}
}

/* Reports each machine or zone that holds several voters, and without which there is no majority.
 * places[i] is that of node i; "": it is unknown, or the node has no vote. */
static void find_crowded(struct check_outcome *o, const struct cluster_view *view,
			 const char *const *places, const char *kind, struct finding found)
{
	unsigned spare = voters_count(view->conf) - cluster_majority(view->conf);

	for (uint32_t i = 0; i < view->n; i++) {
		char names[CONF_VOTERS_MAX * (LINK_NAME_MAX + 2)];
		struct text list = text_in(names, sizeof names);
		unsigned together = 0;
		for (uint32_t k = 0; places[i][0] && k < view->n; k++)
			if (strcmp(places[i], places[k]) == 0)
				text_put(&list, "%s%s", together++ ? ", " : "",
					 view->nodes[k].conf->name);
		if (together > 1 && together > spare)
			checks_add(o, found, "%s share a %s, whose loss stops the cluster", names,
				   kind);
	}
}

void checks_placement(struct check_outcome *o, const struct facts *f)
{
	const json_t *members = checks_leader_field(o, f, "members");
	const char *machines[CONF_NODES_MAX] = {0}, *zones[CONF_NODES_MAX] = {0};
	struct finding found = {
		CHECK_FAILED,
		.remedy = "add voters elsewhere with 'drover member add NAME --ssh HOST', then "
			  "remove the surplus with 'drover member remove NAME'"};

	if (!members)
		return;
	for (uint32_t i = 0; i < f->view->n; i++) {
		const struct cluster_node *n = &f->view->nodes[i];
		machines[i] = zones[i] = "";
		if (n->conf->role != CONF_VOTER)
			continue;
		zones[i] = json_field_text(json_find(members, "id", n->conf->id), "zone");
		if (checks_node_field(o, n, "machine"))
			machines[i] = json_field_text(n->status, "machine");
	}
	find_crowded(o, f->view, machines, "machine", found);
	found.result = CHECK_WARNING;
	find_crowded(o, f->view, zones, "zone", found);
	if (voters_count(f->view->conf) < 3 && o->result != CHECK_FAILED)
		checks_add(o, (struct finding){CHECK_FAILED, .remedy = "see the check 'voters'"},
			   "the voters are on fewer than three machines");
}

/* The absence of a problem counts only if the node has had the time to find it. */
static void require_settled(struct check_outcome *o, const struct cluster_view *view)
{
	for (const struct cluster_node *n = view->nodes; n < view->nodes + view->n; n++) {
		struct finding early = {CHECK_NOT_CHECKED, n->conf->name, "try again later", NULL};
		if (checks_node_field(o, n, "problems") &&
		    (json_field_real(n->status, "uptime_s") < FACTS_SETTLED_S ||
		     json_is_false(json_object_get(n->status, "serving"))))
			checks_add(o, early, "the agent is still starting");
	}
}

void checks_clocks(struct check_outcome *o, const struct facts *f)
{
	require_settled(o, f->view);
	if (f->view->n == 1)
		checks_add(o,
			   (struct finding){CHECK_NOT_CHECKED,
					    .remedy = "run 'timedatectl' on its host"},
			   "a single node has no other clock to compare with");
	for (const struct host_facts *h = f->hosts; h < f->hosts + f->hosts_n; h++) {
		struct finding drifts = {
			CHECK_WARNING, h->conf->name,
			"run 'timedatectl set-ntp true' on the host, or install chrony", NULL};
		if (h->unsynchronized)
			checks_add(o, drifts, "the clock is not synchronized with a time server");
	}
}

void checks_disk(struct check_outcome *o, const struct facts *f)
{
	require_settled(o, f->view);
}

static void compare_version(struct check_outcome *o, const struct facts *f, const json_t *other,
			    bool is_proxy)
{
	const char *version = json_field_text(other, "version"),
		   *wanted = json_field_text(f->leader, "version");
	struct finding differs = {CHECK_WARNING, json_field_text(other, "name"),
				  "finish the upgrade",
				  checks_upgrade_command(f->view->conf->nodes)};

	if (is_proxy && f->view->conf->nodes->control != CONF_CONTROL_SSH) {
		differs.remedy =
			"install the new program where the proxy runs, and run 'drover proxy "
			"reload PID' there";
		differs.command = NULL;
	}
	if (other && strcmp(version, wanted) != 0)
		checks_add(o, differs, "%sdrover %s, while the leader has %s",
			   is_proxy ? "the proxy has " : "", version, wanted);
}

void checks_versions(struct check_outcome *o, const struct facts *f)
{
	if (!checks_leader_field(o, f, "version"))
		return;
	json_t *sqlite = status_upkeep_sqlite(f->view), *proxies = status_proxies_json(f->view);
	bool reported = o->result != CHECK_OK;

	for (const struct cluster_node *n = f->view->nodes; n < f->view->nodes + f->view->n; n++) {
		checks_node_field(o, n, "sqlite");
		if (!reported)
			compare_version(o, f, n->status, false);
	}
	for (size_t i = 0; i < json_array_size(proxies); i++)
		compare_version(o, f, json_array_get(proxies, i), true);
	if (json_is_true(json_object_get(sqlite, "differ")))
		checks_add(o,
			   (struct finding){CHECK_WARNING,
					    .remedy = "finish upgrading the hosts; see 'drover "
						      "status' and drover-runbooks(7)"},
			   "the SQLite versions differ, and the oldest is %s",
			   json_field_text(sqlite, "oldest"));
	json_decref(proxies);
	json_decref(sqlite);
}

static void judge_ssh_boot(struct check_outcome *o, const struct host_facts *h)
{
	const char *name = h->conf->name;
	char command[COMMAND_BYTES_MAX];

	snprintf(command, sizeof command, "drover %s %s",
		 h->conf->id ? "deploy" : "proxy install --name", name);
	if (h->boot == HOST_BOOT_UNKNOWN)
		checks_add(o,
			   (struct finding){CHECK_NOT_CHECKED, name,
					    "run this where ssh reaches the host", NULL},
			   "%s", h->error.text);
	else if (h->boot == HOST_BOOT_MISSING)
		checks_add(o,
			   (struct finding){CHECK_FAILED, name,
					    "with systemd and root, or with cron, this sets it up",
					    command},
			   "there is no enabled unit or crontab line");
	else if (h->boot == HOST_BOOT_NO_CRON)
		checks_add(o,
			   (struct finding){CHECK_NOT_CHECKED, name,
					    "make sure that the host runs cron", NULL},
			   "there is a crontab line, but no cron process is visible");
	else if (h->boot == HOST_BOOT_CRON)
		checks_add(o,
			   (struct finding){CHECK_WARNING, name,
					    "install it with a login that has root or sudo, on a "
					    "host with systemd",
					    NULL},
			   "cron starts it at boot, but nothing restarts it after a crash");
}

void checks_boot(struct check_outcome *o, const struct facts *f)
{
	static const struct {
		enum check_result result;
		const char *detail, *remedy;
	} others[] = {
		[CONF_CONTROL_LOCAL] = {CHECK_FAILED,
					"drover does not start local processes at boot",
					"create the cluster with 'drover init --hosts', or use the "
					"unit droverd@.service with control = none"},
		[CONF_CONTROL_NONE] = {CHECK_NOT_CHECKED, "not started by drover (control = none)",
				       "make sure that Kubernetes or an enabled unit runs it, then "
				       "use --skip boot"},
		[CONF_CONTROL_CONTAINER] = {CHECK_NOT_CHECKED,
					    "this depends on the container engine",
					    "make sure that the containers return after a reboot, "
					    "then use --skip boot"},
	};

	for (const struct host_facts *h = f->hosts; h < f->hosts + f->hosts_n; h++) {
		enum conf_control c = h->conf->control;
		if (c == CONF_CONTROL_SSH)
			judge_ssh_boot(o, h);
		else
			checks_add(o,
				   (struct finding){others[c].result, h->conf->name,
						    others[c].remedy, NULL},
				   "%s", others[c].detail);
	}
}

static void judge_mysql_compat(struct check_outcome *o, const struct cluster_node *n)
{
	static const char setting[] = "transactions.mysql_compat";
	const json_t *running = settings_of(n, "running");
	struct finding found = {CHECK_WARNING, n->conf->name,
				"if applications use MySQL, test them with this setting",
				"drover config set mysql_compat=8.4"};

	if (strcmp(json_field_text(running, setting), "8.4") == 0)
		return;
	if (json_object_get(settings_of(n, "overrides"), setting)) {
		found.remedy =
			"remove mysql_compat from agent.ini, then deploy and restart the node";
		found.command = NULL;
	} else if (json_field_int(json_object_get(n->status, "features"), "level") <
		   MYSQL_COMPAT_LEVEL) {
		found.remedy = "upgrade all nodes, then set mysql_compat = 8.4";
		found.command = NULL;
	}
	bool defaults = strcmp(json_field_text(running, "transactions.mysql_defaults"), "yes") == 0;
	checks_add(o, found, "mysql_compat is off, so %s",
		   defaults ? "metadata and error numbers differ from MySQL's"
			    : "comparisons are case-sensitive, and a read can miss a write "
			      "through another node");
}

static void judge_mysql_checks(struct check_outcome *o, const struct cluster_node *n)
{
	static const char setting[] = "transactions.mysql_checks";
	struct finding found = {CHECK_WARNING, n->conf->name,
				"change the statements that get such a warning, then reject them",
				"drover config set mysql_checks=reject"};

	if (strcmp(json_field_text(settings_of(n, "running"), setting), "warn") != 0)
		return;
	if (json_object_get(settings_of(n, "overrides"), setting)) {
		found.remedy =
			"remove mysql_checks from agent.ini, then deploy and restart the node";
		found.command = NULL;
	}
	checks_add(o, found,
		   "mysql_checks is warn, so some statements that a new cluster rejects only get a "
		   "warning");
}

/* An open port counts as use, because no application has connected yet before a launch. */
void checks_mysql(struct check_outcome *o, const struct facts *f)
{
	for (const struct cluster_node *n = f->view->nodes; n < f->view->nodes + f->view->n; n++) {
		if (json_is_null(
			    json_object_get(json_object_get(n->status, "addresses"), "mysql")) ||
		    !checks_node_field(o, n, "settings"))
			continue;
		judge_mysql_compat(o, n);
		judge_mysql_checks(o, n);
	}
}
