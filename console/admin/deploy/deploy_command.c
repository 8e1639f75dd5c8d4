/* deploy and upgrade. */
#include "console/admin/deploy/deploy_command.h"

#include "common/version.h"
#include "console/cluster/admin_lock.h"
#include "console/cluster/deploy.h"
#include "console/cluster/far_certificates.h"
#include "console/cluster/far_host.h"
#include "console/cluster/restart_nodes.h"
#include "console/admin/deploy/upgrade_containers.h"
#include "console/cluster/standing.h"
#include "console/admin/deploy/upgrade_proxies.h"
#include "console/cluster/control/ssh.h"
#include "console/cli/cli.h"
#include "console/cluster/cluster.h"

#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>

static const struct flag deploy_flags[] = {
	{"insecure", 0, FLAG_BOOL, NULL, NULL,
	 "set 'insecure = yes': allow unencrypted traffic on a trusted network"},
	{"no-systemd", 0, FLAG_BOOL, NULL, NULL,
	 "install no systemd unit; cron starts the agent at boot"},
	{"no-start", 0, FLAG_BOOL, NULL, NULL, "only copy the files"},
	{"dry-run", 'n', FLAG_BOOL, NULL, NULL, "only show what would change"},
	{"timeout", 't', FLAG_DURATION, "TIME", "30s", "time limit for the start"},
	{0},
};

static const struct flag upgrade_flags[] = {
	{"rolling", 'r', FLAG_BOOL, NULL, NULL,
	 "one node at a time, waiting until the cluster is healthy and has caught up"},
	{"timeout", 't', FLAG_DURATION, "TIME", "30s", "time limit for each step"},
	{"image", 0, FLAG_TEXT, "IMAGE", CONF_IMAGE ":" DROVER_VERSION, "new image for containers"},
	{0},
};

struct deploying {
	const struct cluster_conf *conf;
	struct deploy_options options;
	bool would_start;
	struct outcomes outcomes;
};

/* The files that a running agent reads only at its start. */
static const char unread[] = "unread droverd agent.ini node.key ca.crt\n";

static void deploy_one(void *ctx, size_t i)
{
	char boot_text[BOOT_TEXT_MAX];
	struct deploying *d = ctx;
	struct outcome *o = &d->outcomes.items[i];
	struct deploy_notes notes = {0};
	struct deploy_options options = d->options;
	struct err e = {0};
	struct boot boot;

	options.notes = &notes;
	int rc = deploy_node(d->conf, o->node, &options, &boot, &e);
	boot_describe(&boot, "start", boot_text, sizeof boot_text);
	bool changed = notes.changes[0] != 0;
	o->code = rc == 0 ? EXIT_DONE : cli_exit_code(rc);
	o->did = rc		   ? "failed"
		 : options.dry_run ? changed ? "would_deploy" : "unchanged"
				   : "deployed";
	if (rc)
		snprintf(o->text, sizeof o->text, "%s", e.text);
	else if (options.dry_run)
		snprintf(o->text, sizeof o->text, "%s%s",
			 changed ? "would change: " : "already up to date", notes.changes);
	else
		snprintf(o->text, sizeof o->text, "its files are in %s%s%s", o->node->dir,
			 changed ? "" : " already", boot_text);
}

/* Adds a note if the agent runs with older files, or would after this deploy. */
static void tell_unread(void *ctx, size_t i)
{
	struct deploying *d = ctx;
	struct outcome *o = &d->outcomes.items[i];
	size_t n = strlen(o->text);
	char line[64];

	if (o->code || strcmp(o->did, "started") == 0)
		return;
	int rc = ssh_ask(o->node, unread, line, sizeof line, NULL);
	if (rc && rc != ERR_NOT_FOUND)
		return;
	bool runs = rc == 0 && strcmp(line, "down") != 0;
	bool would = strcmp(o->did, "would_deploy") == 0;
	if (runs && (line[0] || would))
		snprintf(o->text + n, sizeof o->text - n,
			 "; it %s its previous files until 'drover restart %s'",
			 would ? "would use" : "uses", o->node->name);
	else if (!runs && d->options.dry_run && d->would_start)
		snprintf(o->text + n, sizeof o->text - n, "; it would be started");
}

static void tell_all_unread(struct deploying *d)
{
	const struct conf_node *nodes[CONF_NODES_MAX];

	for (uint32_t i = 0; i < d->outcomes.n; i++)
		nodes[i] = d->outcomes.items[i].node;
	control_each(nodes, d->outcomes.n, tell_unread, d);
}

/* Whether an agent runs, but cannot work: the others do not reach it at its listening address, or
 * too few nodes know the addresses needed to elect a leader. A changed agent.ini that it has not
 * read may fix this, and a restart does no harm. */
static bool is_stuck(const struct cluster_view *view, const struct outcome *o)
{
	char line[64];

	if (strcmp(o->did, "already_running") != 0)
		return false;
	for (uint32_t i = 0; i < view->n; i++) {
		if (view->nodes[i].conf == o->node && view->nodes[i].state == NODE_UP &&
		    view->health != HEALTH_NO_QUORUM)
			return false;
	}
	return ssh_ask(o->node, "unread agent.ini\n", line, sizeof line, NULL) == 0 &&
	       strcmp(line, "agent.ini") == 0;
}

static void restart_stuck(struct cli *cli, struct outcomes *o)
{
	const struct control_restart how = {.timeout_ms = cli_duration_ms(cli, "timeout")};
	struct cluster_view *view = calloc(1, sizeof *view);
	struct outcomes *again = calloc(1, sizeof *again);
	struct outcome *whose[CONF_NODES_MAX];
	struct node_set stuck = {0};
	struct err e;
	bool any = false;

	for (uint32_t i = 0; i < o->n; i++)
		any |= strcmp(o->items[i].did, "already_running") == 0;
	if (any && view && again && cluster_ask(cli, 1000, view, &e) == 0) {
		for (uint32_t i = 0; i < o->n; i++) {
			whose[stuck.n] = &o->items[i];
			if (is_stuck(view, &o->items[i]))
				stuck.nodes[stuck.n++] = o->items[i].node;
		}
		cluster_view_done(view);
		if (stuck.n && life_restart(cli, &stuck, &how, again, &e) == 0) {
			for (uint32_t i = 0; i < stuck.n; i++)
				*whose[i] = again->items[i];
		}
	}
	free(again);
	free(view);
}

/* Waits until the cluster is healthy, since a user who deploys all nodes wants to use it next. */
static int await_health(struct cli *cli)
{
	struct cluster_view *view = calloc(1, sizeof *view);
	struct err e = {0};

	if (!view)
		return EXIT_FAILED;
	int rc = life_wait_healthy(cli, cli_duration_ms(cli, "timeout"), view, &e);
	int code = rc ? cli_fail(cli, &e) : EXIT_DONE;
	if (rc == ERR_TIMEOUT && view->health != HEALTH_HEALTHY)
		code = health_exit_code(view->health);
	cluster_view_free(view);
	return cli_interrupted() ? EXIT_INTERRUPTED : code;
}

/* Failed nodes have been reported already. */
static void drop_failed(struct outcomes *o)
{
	uint32_t n = 0;

	for (uint32_t i = 0; i < o->n; i++) {
		if (o->items[i].code == EXIT_DONE)
			o->items[n++] = o->items[i];
	}
	o->n = n;
}

/* Starts the nodes that have their files. A host that is down does not delay the others. */
static int start_deployed(struct cli *cli, struct deploying *d)
{
	struct outcomes *started = calloc(1, sizeof *started);
	struct node_set set = {0};
	struct err e = {0};
	int rc = started ? 0 : err_set(&e, ERR_NOMEM, "out of memory to start nodes");

	for (uint32_t i = 0; i < d->outcomes.n; i++) {
		if (d->outcomes.items[i].code == EXIT_DONE)
			set.nodes[set.n++] = d->outcomes.items[i].node;
	}
	if (rc == 0 && set.n)
		rc = life_start(cli, &set, cli_duration_ms(cli, "timeout"), started, &e);
	if (rc) {
		free(started);
		return cli_fail(cli, &e);
	}
	restart_stuck(cli, started);
	for (uint32_t i = 0, k = 0; i < d->outcomes.n && k < started->n; i++) {
		if (d->outcomes.items[i].node == started->items[k].node)
			d->outcomes.items[i] = started->items[k++];
	}
	free(started);
	return EXIT_DONE;
}

/* Nodes on this machine have their files already. */
static int check_remote(const struct node_set *set, struct err *e)
{
	for (uint32_t i = 0; i < set->n; i++) {
		if (set->nodes[i]->control != CONF_CONTROL_SSH)
			return err_set(e, ERR_INVALID,
				       "%s is not controlled over ssh; set 'control = ssh' in "
				       "cluster.ini, or for local nodes install the programs here "
				       "and run 'drover restart all --rolling'",
				       set->nodes[i]->name);
	}
	return 0;
}

static int run_deploy(struct cli *cli)
{
	struct deploying *d = calloc(1, sizeof *d);
	struct node_set set;
	struct err e = {0};
	int code = EXIT_FAILED;

	if (!d)
		return code;
	bool dry_run = cli_flag(cli, "dry-run");
	bool founded = false;
	/* Members that cluster.ini does not list are added to it once a node responds. */
	uint32_t listed_n = cli->conf->nodes_n;
	if (cli_nodes(cli, cli->argc, cli->argv, &set, &e) || check_remote(&set, &e) ||
	    standing_check(cli, &set, &founded, &e) ||
	    (!dry_run && admin_lock_take(cli->conf, &set, &e))) {
		code = cli_fail(cli, &e);
		goto out;
	}
	d->conf = cli->conf;
	d->options = (struct deploy_options){.insecure = cli_flag(cli, "insecure"),
					     .no_systemd = cli_flag(cli, "no-systemd"),
					     .founded = founded,
					     .dry_run = dry_run};
	d->would_start = !cli_flag(cli, "no-start");
	outcomes_begin(&d->outcomes, &set);
	control_each(set.nodes, set.n, deploy_one, d);
	bool start = d->would_start && !dry_run;
	int failed = outcomes_code(&d->outcomes);
	/* Programs get a single document, at the end. People also see this result now. */
	if (start && cli->output == OUTPUT_TABLE) {
		outcomes_print(cli, &d->outcomes);
		drop_failed(&d->outcomes);
	}
	code = start ? start_deployed(cli, d) : EXIT_DONE;
	if (code)
		goto out;
	tell_all_unread(d);
	outcomes_print(cli, &d->outcomes);
	code = failed ? failed : outcomes_code(&d->outcomes);
	if (start && code == EXIT_DONE && set.n >= listed_n)
		code = await_health(cli);
out:
	admin_lock_release();
	free(d);
	return code;
}

struct deploy_finding {
	const struct cluster_conf *conf;
	const struct node_set *set;
	bool missing[CONF_NODES_MAX];
};

/* A host that does not respond is reported when its node is started. After `init --hosts`, a node
 * that has never run is deployed again, in case that was interrupted. */
static void find_missing(void *ctx, size_t i)
{
	struct deploy_finding *f = ctx;
	const char *test =
		far_host_model(f->conf)
			? "[ -e agent.ini ] && [ -e droverd.log -o -e members ] || exit 3"
			: "[ -e agent.ini ] || exit 3";

	f->missing[i] = f->set->nodes[i]->control == CONF_CONTROL_SSH &&
			ssh_run(f->set->nodes[i], test, NULL, NULL) == ERR_NOT_FOUND;
}

int deploy_missing(struct cli *cli, const struct node_set *set, struct outcomes *ret_outcomes,
		   struct err *e)
{
	struct deploy_finding f = {.conf = cli->conf, .set = set};
	struct node_set missing = {0};

	control_each(set->nodes, set->n, find_missing, &f);
	for (uint32_t i = 0; i < set->n; i++) {
		if (f.missing[i])
			missing.nodes[missing.n++] = set->nodes[i];
	}
	ret_outcomes->n = 0;
	if (missing.n == 0)
		return 0;
	struct deploying *d = calloc(1, sizeof *d);
	if (!d)
		return err_set(e, ERR_NOMEM, "no memory to deploy");
	int rc = standing_check(cli, &missing, &d->options.founded, e);
	if (rc == 0)
		rc = admin_lock_take(cli->conf, &missing, e);
	if (rc == 0) {
		d->conf = cli->conf;
		outcomes_begin(&d->outcomes, &missing);
		control_each(missing.nodes, missing.n, deploy_one, d);
		*ret_outcomes = d->outcomes;
	}
	admin_lock_release();
	free(d);
	return rc;
}

static void compare_one(void *ctx, size_t i)
{
	static const struct {
		const char *did, *text;
	} needs[] = {
		[DEPLOY_NOTHING] = {"unchanged", "already runs this program and would be skipped"},
		[DEPLOY_RESTART] = {"would_restart",
				    "has this program and would be restarted to run it"},
		[DEPLOY_PROGRAM] = {"would_upgrade", "would be upgraded and restarted"},
	};
	struct outcome *o = &((struct outcomes *)ctx)->items[i];
	enum deploy_need need;
	struct err e = {0};
	int rc = deploy_next_program(o->node, true, &need, &e);

	o->code = rc ? cli_exit_code(rc) : EXIT_DONE;
	o->did = rc ? "failed" : needs[need].did;
	snprintf(o->text, sizeof o->text, "%s", rc ? e.text : needs[need].text);
}

/* Shows the effect on each node and on the cluster. */
static int show_upgrade(struct cli *cli, const struct node_set *set)
{
	struct outcomes o = {.n = set->n};
	struct node_set stopped = {0};

	for (uint32_t i = 0; i < set->n; i++)
		o.items[i].node = set->nodes[i];
	control_each(set->nodes, set->n, compare_one, &o);
	outcomes_print(cli, &o);
	for (uint32_t i = 0; i < set->n; i++) {
		if (strncmp(o.items[i].did, "would", 5) == 0)
			stopped.nodes[stopped.n++] = set->nodes[i];
	}
	if (outcomes_code(&o) || cli_flag(cli, "rolling") ||
	    !life_loses_quorum(cli->conf, &stopped))
		return outcomes_code(&o);
	fprintf(stderr, "the cluster would lose its quorum during the upgrade; use --rolling\n");
	return EXIT_NO_QUORUM;
}

struct upgrading {
	const struct cluster_conf *conf;
	const struct node_set *set;
	atomic_bool failed;
};

/* A node that an older version has deployed lacks the renewals of its certificate. The upgrade
 * itself does not depend on them. */
static void update_certificates(void *ctx, size_t i)
{
	struct upgrading *u = ctx;
	const struct conf_node *node = u->set->nodes[i];
	struct err e = {0};
	bool changed;

	if (far_certificates_update(u->conf, node, &(struct far_update){.purpose = FAR_UPGRADE},
				    &changed, &e) == 0)
		return;
	u->failed = true;
	fprintf(stderr, "drover upgrade: the certificates of %s were not updated: %s\n", node->name,
		e.text);
}

static int upgrade(struct cli *cli, struct node_set *set)
{
	struct err e = {0};

	if (set->n > 0 && set->nodes[0]->control == CONF_CONTROL_CONTAINER)
		return upgrade_containers(cli, set, cli_text(cli, "image"));
	if (check_remote(set, &e))
		return cli_fail(cli, &e);
	if (cli->dry_run)
		return show_upgrade(cli, set);
	struct upgrading u = {.conf = cli->conf, .set = set};
	if (conf_tls_on(&cli->conf->tls))
		control_each(set->nodes, set->n, update_certificates, &u);
	int code = restart_nodes(cli, set, "upgrade", true);
	return code == EXIT_DONE && u.failed ? EXIT_FAILED : code;
}

static int run_upgrade(struct cli *cli)
{
	return upgrade_with_proxies(cli, upgrade);
}

const struct command command_deploy = {
	.name = "deploy",
	.arguments = "NODE...",
	.arguments_min = 1,
	.arguments_max = -1,
	.traits = COMMAND_NEEDS_CLUSTER | COMMAND_OUTPUT,
	.help = "copy agent, settings and keys to hosts over ssh and start the nodes",
	.details = "Uses the nodeN directories next to cluster.ini and the addresses in "
		   "cluster.ini. It is safe to repeat: data is kept, only changed files are "
		   "copied, and a running agent uses them from its next start. Also use it after a "
		   "host has moved, was replaced or lost its disk.",
	.flags = deploy_flags,
	.run = run_deploy,
};

const struct command command_upgrade = {
	.name = "upgrade",
	.arguments = "NODE|PROXY...",
	.arguments_min = 1,
	.arguments_max = -1,
	.traits = COMMAND_NEEDS_CLUSTER | COMMAND_OUTPUT | COMMAND_DESTRUCTIVE,
	.help = "copy the local droverd to hosts over ssh and restart the nodes",
	.details = "Nodes in containers get a new image instead. The new program is tested on the "
		   "host before the agent is stopped, and is rolled back if it fails to serve. "
		   "Nodes that already run it are skipped. 'all' includes the installed proxies, "
		   "which get this drover after the nodes.",
	.flags = upgrade_flags,
	.run = run_upgrade,
};
