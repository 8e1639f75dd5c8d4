/* In a new or unfinished directory, `regain` replaces the keys of all members. In a finished one it
 * only adds the hosts that were missed. */
#include "common/file.h"
#include "console/admin/regain/admin_dir.h"
#include "console/admin/regain/replacement.h"
#include "console/admin/regain/review.h"
#include "console/cli/cli.h"
#include "console/cli/event.h"
#include "console/cluster/init_hosts.h"
#include "console/cluster/make_cluster.h"
#include "console/cluster/members.h"
#include "console/text/text.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define QUORUM_MS 30000

struct regain_attempt {
	struct cli *cli;
	struct host_survey survey;
	struct node_replacement todo;
	const struct found_dir *model; /* the node with the newest member list */
};

static int open_directory(struct regain_attempt *a, struct err *e)
{
	struct cli *cli = a->cli;
	struct cluster_conf *c = cli->conf;
	const char *dir = cli->argv[0], *cluster = cli_text(cli, "cluster"),
		   *user = cli_text(cli, "user");
	bool unfinished = file_exists_in(dir, ADMIN_DIR_UNFINISHED);

	if (!conf_user_is_valid(user) || strcmp(user, "ca") == 0 || strcmp(user, "backup") == 0)
		return err_set(e, ERR_INVALID, "--user: '%s' cannot be the name of an admin", user);
	snprintf(c->dir, sizeof c->dir, "%s", dir);
	snprintf(c->user, sizeof c->user, "%s", user);
	snprintf(c->id, sizeof c->id, "%s", cluster ? cluster : "");
	if (!file_exists_in(dir, "cluster.ini"))
		return unfinished || file_has_entries(dir) <= 0
			       ? 0
			       : err_set(e, ERR_REFUSED, "%s is not empty; name a new directory",
					 dir);
	a->todo.rejoins = !unfinished;
	int rc = cluster_conf_load(admin_dir_path(c, 0, "cluster.ini").text, c, e);
	if (rc == 0 && ((cluster && strcmp(cluster, c->id)) ||
			(cli_given(cli, "user") && strcmp(user, c->user))))
		rc = err_set(e, ERR_INVALID, "%s is for the user %s of cluster %s", dir, c->user,
			     c->id);
	return rc;
}

static int learn_members(struct regain_attempt *a, struct err *e)
{
	json_t *list = NULL;

	if (a->todo.rejoins) {
		int rc = members_list(a->cli, &list, e);
		json_decref(list);
		return rc ? err_wrap(e, "if the keys in %s are out of date, name a new directory",
				     a->cli->argv[0])
			  : 0;
	}
	for (size_t i = 0; i < a->survey.n; i++) {
		const struct found_dir *f = a->survey.all[i];
		if (f->at.id && !f->list)
			fprintf(stderr, "%s does not respond: %s\n", f->at.name, f->why.text);
		if (f->list &&
		    (!list || json_field_int(f->list, "index") > json_field_int(list, "index"))) {
			list = f->list;
			a->model = f;
		}
	}
	if (!list)
		return err_set(e, ERR_NO_QUORUM,
			       "no agent responds; start them on their hosts, and let this machine "
			       "reach their rpc addresses");
	a->cli->conf->nodes_n = a->cli->conf->proxies_n = 0;
	members_merge(a->cli->conf, json_object_get(list, "members"));
	return 0;
}

/* Prints what was found. */
static void choose_nodes(struct regain_attempt *a)
{
	const struct cluster_conf *c = a->cli->conf;

	for (const struct conf_node *node = c->nodes; node < c->nodes + c->nodes_n; node++) {
		struct found_dir *f = survey_node(&a->survey, node->id);
		if (node->removed ||
		    (a->todo.rejoins && !admin_dir_has(c, node->id, ADMIN_DIR_UNFINISHED)))
			continue;
		/* Another cluster may have the same name. */
		if (!f || (strcmp(f->at.rpc, node->rpc) &&
			   memcmp(f->at.key, node->key, sizeof node->key))) {
			printf("%s (%s): not found, so it is shut out until you repeat the command "
			       "with its host\n",
			       node->name, node->rpc);
			continue;
		}
		printf("%s: in %s on %s%s\n", node->name, f->at.dir, f->at.ssh,
		       f->outdated ? ", needs an upgrade and a restart" : "");
		a->todo.nodes[a->todo.n++] = f;
	}
	for (size_t i = 0; i < a->survey.n; i++) {
		const struct conf_node *at = &a->survey.all[i]->at;
		if (!at->id)
			printf("proxy %s: in %s on %s\n", at->name, at->dir, at->ssh);
	}
	fflush(stdout);
}

static int check_majority(const struct regain_attempt *a, struct err *e)
{
	unsigned voters = 0, needed = cluster_majority(a->cli->conf);
	bool restarts = false;

	for (size_t i = 0; i < a->todo.n; i++) {
		const struct found_dir *f = a->todo.nodes[i];
		const char *role = json_field_text(members_find(a->model->list, f->at.id), "role");
		voters += f->list && members_role(role) == CONF_VOTER;
		restarts |= f->outdated;
	}
	if (restarts && voters == needed)
		printf("Writes may pause during each restart, because no spare voter was found.\n");
	if (voters >= needed)
		return 0;
	return err_set(e, ERR_REFUSED,
		       "a majority of %u running voters is needed, but these hosts have %u; name "
		       "more hosts, or start their agents; nothing was changed",
		       needed, voters);
}

static int check_programs(const struct regain_attempt *a, struct err *e)
{
	for (size_t i = 0; i < a->todo.n; i++) {
		const struct found_dir *f = a->todo.nodes[i];
		if (f->outdated && !(f->deployed && cli_flag(a->cli, "upgrade")))
			return err_set(e, ERR_REFUSED,
				       "the agent of %s is too old; %s; nothing was changed",
				       f->at.name,
				       f->deployed ? "add --upgrade to install this release, one "
						     "node at a time (drover-upgrades(7))"
						   : "install this release's droverd on its host, "
						     "and restart it");
	}
	return 0;
}

/* Whoever has the lost keys could add a member until the last step. */
static int check_members(struct cli *cli, struct err *e)
{
	uint32_t known = cli->conf->nodes_n;
	json_t *list = NULL;
	int rc = members_list(cli, &list, e);

	json_decref(list);
	if (rc == 0 && cli->conf->nodes_n > known)
		return err_set(e, ERR_BUSY, "the member %s was added meanwhile",
			       cli->conf->nodes[known].name);
	return rc;
}

static int rebuild(struct regain_attempt *a, struct err *e)
{
	struct cli *cli = a->cli;
	struct cluster_conf *c = cli->conf;
	bool first = !a->todo.rejoins;

	if (first &&
	    (make_cluster_dir(cli->argv[0], c->dir, e) || admin_dir_create(c, a->model, e) ||
	     cluster_conf_load(admin_dir_path(c, 0, "cluster.ini").text, c, e)))
		return e->code;
	if (a->todo.n && (replacement_upgrade(&a->todo, e) || replacement_run(&a->todo, e)))
		return e->code;
	for (size_t i = 0; i < a->survey.n; i++) {
		if (!a->survey.all[i]->at.id && admin_dir_add_proxy(c, a->survey.all[i], e))
			return e->code;
	}
	if (first && (check_members(cli, e) || cluster_await_quorum(cli, QUORUM_MS, e)))
		return e->code;
	if (a->todo.n)
		event_record(cli, "regained control of %zu node%s, and replaced the keys",
			     a->todo.n, text_plural(a->todo.n));
	if (review_cluster(cli, first, e) || review_ssh_keys(&a->survey, e))
		return e->code;
	return admin_dir_delete(c, 0, ADMIN_DIR_UNFINISHED, e);
}

static void print_remaining(const struct cluster_conf *c)
{
	printf("%s controls the cluster. The old keys of %s and of the nodes, and all HTTP and "
	       "join tokens, are revoked.\n"
	       "Whoever has the lost directory or its machine may still use (drover-runbooks(7)):\n"
	       "- ssh keys, with which they can undo all this: remove them from the hosts\n"
	       "- passwords, such as that in keys/app.password: drover user passwd NAME\n"
	       "- keys of other users and of proxies: drover key rotate NAME\n"
	       "- the backup key and S3 credentials: drover backup enable NEW_URL --key-file "
	       "NEW_FILE, with new credentials\n",
	       c->path, c->user);
	if (conf_tls_on(&c->tls))
		printf("- the old CA, to pose as a node to clients: give them keys/ca.crt, then "
		       "run drover cert retire\n");
	else
		printf("Users with keys need their new NAME.ini, which has the nodes' new keys.\n");
	printf("Keep a copy of the new directory elsewhere; 'drover doctor --keys-copy PATH' "
	       "checks it.\n");
}

static int conclude(const struct regain_attempt *a)
{
	const struct cluster_conf *c = a->cli->conf;
	bool complete = a->survey.failed_hosts == 0;

	printf("\n");
	if (!a->todo.rejoins)
		print_remaining(c);
	else if (!a->todo.n)
		printf("No keys were replaced. To replace all of them, name a new directory.\n");
	for (size_t i = 0; i < a->todo.n; i++) {
		const struct found_dir *f = a->todo.nodes[i];
		if (!f->list)
			printf("%s has its new key, but did not respond: drover start %s\n",
			       f->at.name, f->at.name);
		else if (a->todo.rejoins)
			printf("%s has its new key, and is back in the cluster.\n", f->at.name);
		if (!f->deployed)
			printf("%s was not installed by 'drover deploy'; if its host starts it, "
			       "set control = none in cluster.ini\n",
			       f->at.name);
	}
	for (const struct conf_node *node = c->nodes; node < c->nodes + c->nodes_n; node++) {
		if (node->removed || !admin_dir_has(c, node->id, ADMIN_DIR_UNFINISHED))
			continue;
		complete = false;
		printf("%s is shut out, and the old keys can still read its data. Repeat this "
		       "command with its host, or run: drover member remove %s\n",
		       node->name, node->name);
	}
	return complete ? EXIT_DONE : EXIT_DEGRADED;
}

/* cli_fail would try to explain the error with keys that are not in effect yet. */
static int fail(struct cli *cli, const struct err *e)
{
	cli_done(cli);
	return cli_fail(cli, e);
}

static int attempt(struct regain_attempt *a)
{
	struct cli *cli = a->cli;
	const char *hosts = cli_text(cli, "hosts");
	struct err e = {0};
	int64_t hosts_n;

	if (init_hosts_count(hosts, &hosts_n, &e) || open_directory(a, &e))
		return fail(cli, &e);
	memcpy(a->survey.cluster_id, cli->conf->id, CONF_ID_MAX);
	if (survey_hosts(&a->survey, hosts, cli_text(cli, "dir"), &e) || learn_members(a, &e))
		return fail(cli, &e);
	choose_nodes(a);
	if ((!a->todo.rejoins && check_majority(a, &e)) || check_programs(a, &e))
		return fail(cli, &e);
	const char *what =
		a->todo.rejoins
			? "add what was found to"
			: "replace the admin's and the nodes' keys, revoke all tokens, and write";
	if (cli->dry_run) {
		printf("would %s %s\n", what, cli->argv[0]);
		return EXIT_DONE;
	}
	if (!cli_confirm(cli, "For the cluster %s, this will %s %s.", a->survey.cluster_id, what,
			 cli->argv[0]))
		return EXIT_REFUSED;
	if (rebuild(a, &e) == 0)
		return conclude(a);
	int code = fail(cli, &e);
	fprintf(stderr, "drover regain: not finished; keep %s, and repeat the command\n",
		cli->argv[0]);
	return code;
}

static int run_regain(struct cli *cli)
{
	struct regain_attempt a = {.cli = cli};

	if (!cli_given(cli, "hosts") || !cli_text(cli, "hosts")[0])
		return cli_usage(cli, "--hosts must name the hosts of a majority of the voters");
	a.todo.conf = cli->conf = calloc(1, sizeof *cli->conf);
	if (!cli->conf)
		return cli_fail(cli, &(struct err){.code = ERR_NOMEM});
	int code = attempt(&a);
	survey_done(&a.survey);
	return code;
}

static const struct flag flags[] = {
	{"hosts", 0, FLAG_TEXT, "LIST", NULL, "hosts of nodes and proxies: [USER@]HOST[:PORT],..."},
	{"dir", 0, FLAG_TEXT, "LIST", "/var/lib/drover",
	 "their directories, or the parents of these"},
	{"cluster", 0, FLAG_TEXT, "ID", NULL, "the cluster, if the hosts have several"},
	{"user", 0, FLAG_TEXT, "NAME", "admin", "the admin whose key was lost"},
	{"upgrade", 0, FLAG_BOOL, NULL, NULL, "first upgrade agents that are too old for this"},
	{0},
};

const struct command command_regain = {
	.name = "regain",
	.arguments = "DIR",
	.arguments_min = 1,
	.arguments_max = 1,
	.traits = COMMAND_DESTRUCTIVE,
	.help = "rebuild a lost administrator's directory over ssh",
	.details = "Needs root on the hosts of a majority of the voters. Replaces the keys of the "
		   "admin and the nodes while the cluster runs, and adds a new CA. Repeat it to "
		   "finish an interrupted run, or to add a host that was down.",
	.flags = flags,
	.run = run_regain,
};
