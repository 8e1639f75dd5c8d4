#include "common/tls/cert_renewal.h"
#include "common/clock.h"
#include "console/cluster/logs/log_removed.h"
#include "console/admin/member/add_node.h"
#include "console/admin/member/member_remove.h"
#include "console/cluster/boot.h"
#include "console/cluster/cluster_edit.h"
#include "console/cluster/compose.h"
#include "console/cluster/control/container.h"
#include "console/cluster/half_added.h"
#include "console/cluster/lifecycle.h"
#include "console/cluster/members.h"
#include "console/cluster/placement/leaders.h"
#include "console/cluster/voters.h"
#include "console/text/output.h"
#include "console/cli/cli.h"

#include <string.h>

static const struct flag flags[] = {
	{"learner", 'l', FLAG_BOOL, NULL, NULL, "add: as a learner, which does not vote"},
	{"replica", 0, FLAG_BOOL, NULL, NULL,
	 "add: as a read replica, which streams changes and joins no group"},
	{"peer", 0, FLAG_TEXT, "HOST:PORT", NULL, "add: its address for other nodes"},
	{"rpc", 0, FLAG_TEXT, "HOST:PORT", NULL, "add: its address for clients"},
	{"ssh", 0, FLAG_TEXT, "[USER@]HOST[:PORT]", NULL,
	 "add: on this host, which ssh must reach without a password"},
	{"dir", 0, FLAG_TEXT, "DIR", NULL,
	 "add --ssh: its directory, if not like the other nodes'"},
	{"insecure", 0, FLAG_BOOL, NULL, NULL,
	 "add --ssh: allow unencrypted traffic on a trusted network"},
	{"priority", 0, FLAG_NUMBER, "N", NULL,
	 "add, set: 0 to 100, at first 1; the voters with the highest lead"},
	{"zone", 0, FLAG_TEXT, "NAME", NULL,
	 "add, set: its rack or availability zone; '' for none"},
	{"for", 0, FLAG_DURATION, "TIME", "1h", "token: validity period"},
	{"certify", 0, FLAG_TEXT, "KEYS", NULL,
	 "token: include a certificate for the keys that 'droverd --join' printed"},
	{"force", 0, FLAG_BOOL, NULL, NULL,
	 "remove: even if files, copies or offline writes are lost"},
	{"no-wait", 0, FLAG_BOOL, NULL, NULL, "do not wait for every group to finish"},
	{"timeout", 't', FLAG_DURATION, "TIME", "10m",
	 "time limit; applies to moving chunks only if given"},
	{0},
};

static int wait_for(struct cli *cli, uint32_t id, const char *name, const char *wanted)
{
	if (cli_flag(cli, "no-wait"))
		return EXIT_DONE;
	return members_wait(cli, id, name, wanted, cli_duration_ms(cli, "timeout"));
}

static void say(struct cli *cli, uint32_t id, const char *name, const char *did, const char *text)
{
	if (cli->output == OUTPUT_JSON)
		output_json(stdout,
			    json_pack("{s:i,s:s,s:s}", "id", (int)id, "name", name, "did", did));
	else if (cli->output == OUTPUT_TSV)
		printf("id\tname\tdid\n%u\t%s\t%s\n", id, name, did);
	else
		printf("%s: %s\n", name, text);
}

/* After a change to one member, which cli->conf may not show yet. */
static void review_voters(const struct cli *cli, uint32_t id, bool votes)
{
	unsigned voters = votes;

	for (uint32_t i = 0; i < cli->conf->nodes_n; i++)
		voters += cli->conf->nodes[i].id != id && cli->conf->nodes[i].role == CONF_VOTER;
	voters_warn_if_even(voters);
}

/* --- list --- */

/* Describes the state of this member only. Returns true if it is as wanted. */
static bool put_state(const json_t *m, bool removed, const struct member_progress *p,
		      char *ret_text, size_t size)
{
	bool down = !removed && json_is_false(json_object_get(m, "up"));

	if (!p->known)
		snprintf(ret_text, size, "unknown: no leader was reached");
	else if (p->placed == p->groups)
		snprintf(ret_text, size, "%s",
			 removed ? "gone"
			 : down	 ? "in place, down"
				 : "in place");
	else if (removed)
		snprintf(ret_text, size, "going: out of %u of %u groups", p->placed, p->groups);
	else
		snprintf(ret_text, size, "coming: %.1f %%, %lld entries to go, %u of %u groups%s%s",
			 p->percent, (long long)p->entries, p->placed, p->groups,
			 p->snapshot ? ", copying" : "", down ? ", down" : "");
	return p->known && p->placed == p->groups && !down;
}

static void list_row(struct output_table *t, const json_t *list, const json_t *m, const char *none)
{
	const char *role = json_field_text(m, "role"), *zone = json_field_text(m, "zone");
	struct member_progress p;
	char state[128];
	bool removed = strcmp(role, "removed") == 0;
	bool replica = strcmp(role, "replica") == 0;

	members_progress(list, (uint32_t)json_field_int(m, "id"), replica ? "removed" : role, &p);
	bool good = put_state(m, removed, &p, state, sizeof state);
	table_cell(t, TINT_PLAIN, "%lld", (long long)json_field_int(m, "id"));
	table_cell(t, TINT_PLAIN, "%s", json_field_text(m, "name"));
	table_cell(t, removed ? TINT_DIM : TINT_PLAIN, "%s", role);
	table_cell(t, good ? TINT_GOOD : TINT_WARN, "%s", state);
	table_cell(t, TINT_PLAIN, "%s", json_field_text(m, "peer"));
	table_cell(t, TINT_PLAIN, "%s", json_field_text(m, "rpc"));
	if (removed || replica || !json_object_get(m, "priority"))
		table_cell(t, TINT_DIM, "%s", none);
	else
		table_cell(t, TINT_PLAIN, "%lld", (long long)json_field_int(m, "priority"));
	table_cell(t, TINT_PLAIN, "%s", zone[0] ? zone : none);
}

static int member_answer_list(struct cli *cli)
{
	static const struct column columns[] = {
		{"id", "ID", ALIGN_RIGHT},
		{"name", "NAME", ALIGN_LEFT},
		{"role", "ROLE", ALIGN_LEFT},
		{"state", "STATE", ALIGN_LEFT},
		{"peer", "PEER", ALIGN_LEFT},
		{"rpc", "RPC", ALIGN_LEFT},
		{"priority", "PRIORITY", ALIGN_RIGHT},
		{"zone", "ZONE", ALIGN_LEFT},
	};
	json_t *list;
	struct err e = {0};

	if (members_list(cli, &list, &e))
		return cli_fail(cli, &e);
	if (cli->output == OUTPUT_JSON) {
		output_json(stdout, list);
		return EXIT_DONE;
	}
	struct output_table *t = table_new(columns, sizeof columns / sizeof columns[0]);
	const json_t *members = json_object_get(list, "members");
	for (size_t i = 0; i < json_array_size(members); i++)
		list_row(t, list, json_array_get(members, i), cli->output == OUTPUT_TSV ? "" : "-");
	table_print(t, stdout, cli->output, cli->color, "\n");
	table_free(t);
	json_decref(list);
	return EXIT_DONE;
}

/* --- add, set --- */

static bool has_placement(const struct cli *cli)
{
	return cli_given(cli, "priority") || cli_given(cli, "zone");
}

static int check_placement(struct cli *cli, const char *what)
{
	bool sets = strcmp(what, "set") == 0;

	if (sets && !has_placement(cli))
		return cli_usage(cli, "member set takes --priority or --zone");
	if (has_placement(cli) && !sets && (strcmp(what, "add") != 0 || cli_flag(cli, "replica")))
		return cli_usage(cli, "--priority and --zone are only for member add and member "
				      "set, and not for replicas");
	if (cli_given(cli, "priority") &&
	    (cli_number(cli, "priority") < 0 || cli_number(cli, "priority") > MEMBER_PRIORITY_MAX))
		return cli_usage(cli, "--priority takes 0 to %d", MEMBER_PRIORITY_MAX);
	if (cli_given(cli, "zone") && !member_zone_is_valid(cli_text(cli, "zone")))
		return cli_usage(cli, MEMBER_ZONE_RULE);
	return EXIT_DONE;
}

static int set_placement(struct cli *cli, const char *name, struct err *e)
{
	int priority = cli_given(cli, "priority") ? (int)cli_number(cli, "priority") : -1;

	return leaders_set_node(cli, name, priority, cli_text(cli, "zone"), e);
}

static int member_set(struct cli *cli)
{
	struct err e = {0};
	json_t *list;
	int rc = 0;

	if (members_list(cli, &list, &e))
		return cli_fail(cli, &e);
	const json_t *m = members_named(list, cli->argv[1]);
	const char *name = json_field_text(m, "name");
	if (!m)
		rc = err_set(&e, ERR_INVALID, "no member named '%s' (drover member list)",
			     cli->argv[1]);
	else if (cli->dry_run)
		printf("would change the placement of %s\n", name);
	else if ((rc = set_placement(cli, name, &e)) == 0)
		say(cli, json_field_count32(m, "id"), name, "changed", "changed");
	json_decref(list);
	return rc ? cli_fail(cli, &e) : EXIT_DONE;
}

static int member_add(struct cli *cli)
{
	struct node_added added;
	struct err e = {0};
	int code = add_node(cli, &added);

	if (code == EXIT_DONE && !cli->dry_run && has_placement(cli) &&
	    set_placement(cli, added.name, &e)) {
		err_wrap(&e, "%s was added, but without priority and zone (drover member set)",
			 added.name);
		return cli_fail(cli, &e);
	}
	if (code == EXIT_DONE && !cli->dry_run) {
		review_voters(cli, added.id,
			      !cli_flag(cli, "learner") && !cli_flag(cli, "replica"));
		say(cli, added.id, added.name, "added", added.text);
	}
	return code;
}

/* --- promote, demote, remove --- */

static int change(struct cli *cli, enum member_op op, const json_t *m, struct err *e)
{
	struct member_request r = {.op = op, .id = (uint32_t)json_field_int(m, "id")};
	json_t *answer = NULL;
	int rc = members_change(cli, &r, &answer, e);

	json_decref(answer);
	return rc;
}

/* The node is no longer a member: stops its agent and removes it from cluster.ini. */
static int retire(struct cli *cli, uint32_t id, const char *name)
{
	struct node_set set = {0};
	struct outcomes o;
	struct err e = {0};
	char why[160], when[40], text[CONF_PATH_MAX + 200];

	for (uint32_t i = 0; i < cli->conf->nodes_n; i++) {
		if (cli->conf->nodes[i].id == id)
			set.nodes[set.n++] = &cli->conf->nodes[i];
	}
	if (set.n == 0 || set.nodes[0]->control == CONF_CONTROL_NONE) {
		say(cli, id, name, "removed",
		    "no longer a member; stop its agent on its host, where its data remains");
		return EXIT_DONE;
	}
	life_stop(&set, 30000, &o);
	bool gone = outcomes_code(&o) == EXIT_UNREACHABLE;
	if (outcomes_code(&o) && !gone) {
		fprintf(stderr, "drover member: %s is no longer a member, but: %s\n", name,
			o.items[0].text);
		return outcomes_code(&o);
	}
	if (!gone && set.nodes[0]->control == CONF_CONTROL_SSH && boot_clear(set.nodes[0], &e) &&
	    e.code != ERR_NOT_FOUND) {
		err_wrap(&e,
			 "%s is no longer a member, but still starts at boot; repeat the command",
			 name);
		return cli_fail(cli, &e);
	}
	if (!gone && log_removed_save(cli->conf, set.nodes[0], &e))
		fprintf(stderr, "warning: the events of %s were not saved: %s\n", name, e.text);
	clock_format(clock_wall_us(), when);
	snprintf(why, sizeof why, "%s was removed from the cluster, %.10s:", name, when);
	if (set.nodes[0]->control == CONF_CONTROL_CONTAINER &&
	    (container_remove(set.nodes[0], &e) ||
	     compose_change(cli->conf, set.nodes[0], COMPOSE_REMOVE, &e)))
		return cli_fail(cli, &e);
	if (cluster_edit_remove(cli->conf, id, why, &e))
		return cli_fail(cli, &e);
	if (gone)
		snprintf(text, sizeof text,
			 "no longer a member; its host does not respond, and its agent will be "
			 "rejected if it returns");
	else
		snprintf(text, sizeof text,
			 "no longer a member, agent stopped; its data remains in %s",
			 set.nodes[0]->dir);
	say(cli, id, name, "removed", text);
	return EXIT_DONE;
}

static int member_change(struct cli *cli, enum member_op op, const char *wanted, const char *did)
{
	struct err e = {0};
	char text[160];
	json_t *list;
	int code;

	if (members_list(cli, &list, &e))
		return cli_fail(cli, &e);
	const json_t *m = members_named(list, cli->argv[1]);
	if (!m && op == MEMBER_REMOVE && !cli->dry_run &&
	    half_added_clear(cli, list, cli->argv[1])) {
		json_decref(list);
		return EXIT_DONE;
	}
	if (!m) {
		json_decref(list);
		err_set(&e, ERR_INVALID, "no member named '%s' (drover member list)", cli->argv[1]);
		return cli_fail(cli, &e);
	}
	uint32_t id = (uint32_t)json_field_int(m, "id");
	char name[LINK_NAME_MAX];
	snprintf(name, sizeof name, "%s", json_field_text(m, "name"));
	if (cli->dry_run) {
		printf(op == MEMBER_REMOVE ? "would remove %s\n" : "would make %s a %s\n", name,
		       wanted);
		fflush(stdout);
		code = op == MEMBER_REMOVE ? member_remove(cli, list, m) : EXIT_DONE;
		json_decref(list);
		return code;
	}
	if (op == MEMBER_REMOVE &&
	    !cli_confirm(
		    cli,
		    "Remove %s from the cluster permanently? Its id and name cannot be reused.",
		    name)) {
		json_decref(list);
		return EXIT_REFUSED;
	}
	if (op == MEMBER_REMOVE)
		code = member_remove(cli, list, m);
	else
		code = change(cli, op, m, &e) ? cli_fail(cli, &e) : EXIT_DONE;
	json_decref(list);
	if (code == EXIT_DONE)
		code = wait_for(cli, id, name, wanted);
	if (code == EXIT_DONE)
		review_voters(cli, id, op == MEMBER_PROMOTE);
	if (code == EXIT_DONE && op == MEMBER_REMOVE && !cli_flag(cli, "no-wait"))
		return retire(cli, id, name);
	if (code == EXIT_DONE && cli_flag(cli, "no-wait"))
		snprintf(text, sizeof text,
			 "being %s in the background (see 'drover member list')%s", did,
			 op == MEMBER_REMOVE ? "; repeat the command to stop its agent" : "");
	else
		snprintf(text, sizeof text, "%s", did);
	if (code == EXIT_DONE)
		say(cli, id, name, did, text);
	return code;
}

/* --- token --- */

/* Adds a certificate, so that the holder of the token can complete the TLS handshake, and the
 * authority's, so that the holder can verify the cluster. */
static int certify_token(const struct cluster_conf *conf, uint64_t for_s,
			 struct member_token *token, struct err *e)
{
	struct cert_request r = {.kind = LINK_USER, .name = MEMBER_JOIN_USER, .for_s = for_s};
	uint8_t authority[LINK_SECRET_BYTES], key[LINK_KEY_BYTES];
	char ca[CERT_CHAIN_MAX];
	int rc = key_load(conf->tls.ca_key, authority, key, e);

	memcpy(r.key, token->key, sizeof r.key);
	if (rc == 0)
		rc = cert_tls_key(token->secret, r.tls_key, e);
	if (rc == 0)
		rc = cert_issue(conf->id, authority, &r, token->cert, e);
	if (rc == 0)
		rc = cert_load(conf->tls.ca, ca, e);
	explicit_bzero(authority, sizeof authority);
	if (rc == 0 && strlen(ca) >= sizeof token->ca)
		return err_set(e, ERR_LIMIT,
			       "%s holds more than one certificate; a token can carry only one",
			       conf->tls.ca);
	if (rc == 0)
		strcpy(token->ca, ca);
	return rc;
}

/* Adds the certificate of the node itself, which members cannot sign. The name in it is only
 * informative. */
static int certify_node(struct cli *cli, struct member_token *token, struct err *e)
{
	const struct cluster_conf *conf = cli->conf;
	uint8_t authority[LINK_SECRET_BYTES], key[LINK_KEY_BYTES];
	char ca[CERT_CHAIN_MAX];
	struct cert_request r;
	int rc = conf_tls_on(&conf->tls)
			 ? cert_wish_parse(cli_text(cli, "certify"), &r, e)
			 : err_set(e, ERR_REFUSED,
				   "this cluster has no certificates: its connections are not "
				   "encrypted (drover-security(7))");

	if (rc == 0)
		rc = cert_load(conf->tls.ca, ca, e);
	if (rc)
		return rc;
	/* No member can renew this certificate, and renewals do not fit into a token. So it is
	 * valid until the authority's certificate expires, as the renewals would be. */
	uint64_t now_s = clock_wall_us() / 1000000, end_s = cert_bundle_read(ca).last_until_s;
	r.for_s = end_s > now_s + CERT_S ? end_s - now_s : CERT_S;
	r.hosts[0] = cli_text(cli, "peer");
	r.hosts[1] = cli_text(cli, "rpc");
	r.names = conf->tls.names;
	snprintf(r.name, sizeof r.name, "joined");
	rc = key_load(conf->tls.ca_key, authority, key, e);
	if (rc == 0)
		rc = cert_issue(conf->id, authority, &r, token->node_cert, e);
	explicit_bzero(authority, sizeof authority);
	return rc;
}

static int member_token(struct cli *cli)
{
	uint64_t for_s = cli_duration_ms(cli, "for") / 1000;
	struct member_request r = {.op = MEMBER_TOKEN, .for_s = (uint32_t)for_s};
	struct member_token token = {0};
	char text[MEMBER_TOKEN_TEXT_MAX];
	json_t *answer = NULL;
	struct err e = {0};

	if (for_s == 0 || for_s > MEMBER_TOKEN_S_MAX)
		return cli_usage(cli, "--for must be 1s to %us", MEMBER_TOKEN_S_MAX);
	snprintf(token.cluster_id, sizeof token.cluster_id, "%s", cli->conf->id);
	int rc = key_generate(token.secret, r.key, &e);
	memcpy(token.key, r.key, sizeof token.key);
	if (rc == 0 && conf_tls_on(&cli->conf->tls))
		rc = certify_token(cli->conf, for_s, &token, &e);
	if (rc == 0 && cli_given(cli, "certify"))
		rc = certify_node(cli, &token, &e);
	if (rc == 0)
		rc = members_change(cli, &r, &answer, &e);
	json_decref(answer);
	if (rc)
		return cli_fail(cli, &e);
	member_token_format(&token, text);
	if (cli->output == OUTPUT_JSON)
		output_json(stdout,
			    json_pack("{s:s,s:I}", "token", text, "for_s", (json_int_t)for_s));
	else
		printf("%s%s\n", cli->output == OUTPUT_TSV ? "token\n" : "", text);
	explicit_bzero(&token, sizeof token);
	explicit_bzero(text, sizeof text);
	return EXIT_DONE;
}

static int run_member(struct cli *cli)
{
	const char *what = cli->argv[0];
	bool alone = strcmp(what, "list") == 0 || strcmp(what, "token") == 0;

	if (alone && cli->argc == 2)
		return cli_usage(cli, "member %s takes no node", what);
	if (cli_flag(cli, "force") && strcmp(what, "remove") != 0)
		return cli_usage(cli, "--force is only for member remove");
	int code = check_placement(cli, what);
	if (code != EXIT_DONE)
		return code;
	if (strcmp(what, "list") == 0)
		return member_answer_list(cli);
	if (strcmp(what, "token") == 0)
		return cli->dry_run ? cli_usage(cli, "token" CLI_NO_DRY_RUN) : member_token(cli);
	if (strcmp(what, "add") != 0 && strcmp(what, "set") != 0 && strcmp(what, "promote") != 0 &&
	    strcmp(what, "demote") != 0 && strcmp(what, "remove") != 0)
		return cli_usage(
			cli,
			"unknown subcommand '%s'; use list, add, set, promote, demote, remove or "
			"token",
			what);
	if (cli->argc < 2)
		return cli_usage(cli, "member %s takes a node", what);
	if (strcmp(what, "add") == 0)
		return member_add(cli);
	if (strcmp(what, "set") == 0)
		return member_set(cli);
	if (strcmp(what, "promote") == 0)
		return member_change(cli, MEMBER_PROMOTE, "voter", "promoted");
	if (strcmp(what, "demote") == 0)
		return member_change(cli, MEMBER_DEMOTE, "learner", "demoted");
	return member_change(cli, MEMBER_REMOVE, "removed", "removed");
}

const struct command command_member = {
	.name = "member",
	.arguments = "list|add|set|promote|demote|remove|token [NODE]",
	.arguments_min = 1,
	.arguments_max = 2,
	.traits = COMMAND_NEEDS_CLUSTER | COMMAND_OUTPUT | COMMAND_DESTRUCTIVE,
	.help = "list, add, change and remove cluster members",
	.details = "add NODE creates a node on this machine, or with --ssh on another host, starts "
		   "it, and waits until it has caught up and votes in every group (unless "
		   "--learner or --replica is given). remove NODE moves its file chunks to other "
		   "nodes, waits until it has left every group, stops its agent and comments out "
		   "its section in cluster.ini; its data is kept. If files would be lost, it lists "
		   "them and requires --force, as it does for a replica that may have offline "
		   "writes. Only one change runs at a time. set NODE changes its priority or zone; "
		   "see drover-placement(7). token prints a secret for 'droverd --join' on a host "
		   "without ssh access. To replace a dead node, add the new one, then remove the "
		   "dead one; see drover-membership(7).",
	.flags = flags,
	.reads = "list",
	.run = run_member,
};
