/* drover alerts */
#include "common/client_json.h"
#include "common/clock.h"
#include "common/encoding.h"
#include "common/file.h"
#include "common/proto/legacy.h"
#include "console/cli/cli.h"
#include "console/cluster/cluster.h"
#include "console/cluster/leader_call.h"

#define ASK_MS 3000
#define CALL_MS 15000
#define TEST_MS 40000 /* a node waits 10 s for each URL */
#define QUORUM_WAIT_MS 5000
#define FILE_BYTES_MAX (512u << 10)
#define BODY_BYTES_MAX (4u << 20)
#define HEADER_NAME "Authorization:"
#define TOO_OLD "alerts need drover 0.4.0 on every node; upgrade the cluster first"

static void print_settings(const json_t *status)
{
	const json_t *ignore = json_object_get(status, "ignore");
	const char *name;

	if (!json_field_flag(status, "enabled")) {
		puts("alerts are disabled");
		return;
	}
	printf("alerts are enabled, with a delay of %g s and %s heartbeat",
	       json_field_real(status, "delay_ms") / 1e3,
	       json_field_flag(status, "heartbeat") ? "a" : "no");
	for (size_t i = 0; (name = json_string_value(json_array_get(ignore, i))); i++)
		printf("%s %s", i ? "," : "; ignored:", name);
	putchar('\n');
}

/* --- enable and disable --- */

struct call {
	struct cli *cli;
	struct slice body;
	json_t **ret_status;
};

static int call_node(void *ctx, uint32_t node, struct err *e)
{
	const struct call *c = ctx;
	int rc = client_call_json(c->cli->client, node, RPC_ALERTS, c->body, CALL_MS, c->ret_status,
				  e);

	return rc && legacy_lacks_method(e) ? err_set(e, rc, TOO_OLD) : rc;
}

static int call_leader(struct cli *cli, struct slice body, json_t **ret_status, struct err *e)
{
	uint32_t leader = 0;

	if (cluster_await_quorum(cli, QUORUM_WAIT_MS, e))
		return e->code;
	return leader_call(cli, &leader, call_node, &(struct call){cli, body, ret_status}, e);
}

static int change(struct cli *cli, json_t *take_request)
{
	json_t *status = NULL;
	struct err e = {0};
	struct buf body;

	buf_init(&body, BODY_BYTES_MAX);
	json_put(&body, take_request);
	int rc = call_leader(cli, buf_slice(&body), &status, &e);
	if (!rc)
		print_settings(status);
	if (json_field_flag(status, "enabled"))
		fputs("Run 'drover alerts test' to check that every node can deliver them.\n",
		      stderr);
	buf_done(&body);
	json_decref(status);
	json_decref(take_request);
	return rc ? cli_fail(cli, &e) : EXIT_DONE;
}

static json_t *secret_value(const char *key, struct slice text)
{
	text = encoding_trim(text);
	if (strcmp(key, "authorization") == 0 && slice_begins_nocase(text, HEADER_NAME))
		text = encoding_trim(slice_from(text, strlen(HEADER_NAME)));
	return json_text(text);
}

/* Sets a key to `text` or to the contents of the flag's file, if either is given. */
static int add_secret(struct cli *cli, json_t *target, const char *key, const char *text,
		      const char *flag, struct err *e)
{
	const char *path = cli_text(cli, flag);
	struct buf b;
	int rc = 0;

	if (text && path)
		return err_set(e, ERR_INVALID, "give either the URL or --%s", flag);
	if (!text && !path)
		return 0;
	buf_init(&b, FILE_BYTES_MAX);
	buf_put_text(&b, text ? text : "");
	int sys = path ? file_read(path, &b) : 0;
	if (sys)
		rc = err_sys(e, ERR_INVALID, sys, "cannot read the file of --%s", flag);
	else if (!buf_ok(&b) || encoding_to_utf8(&b, NULL, key, e) ||
		 json_object_set_new(target, key, secret_value(key, buf_slice(&b))))
		rc = err_set(e, ERR_INVALID, "the %s must be text of at most 512 KiB", key);
	buf_done(&b);
	return rc;
}

static json_t *ignored_conditions(const struct cli *cli)
{
	json_t *names = json_array();
	const char *list;

	for (size_t at = 0; (list = cli_next(cli, "ignore", &at));) {
		do {
			size_t n = strcspn(list, ",");
			json_array_append_new(names, json_text(slice_of(list, n)));
			list += n;
		} while (*list++);
	}
	return names;
}

static int run_enable(struct cli *cli)
{
	struct err e = {0};

	if (!cli->argc && !cli_given(cli, "url-file"))
		return cli_usage(cli, "give the webhook's URL, or --url-file");
	json_t *target =
		json_pack("{s:I,s:o}", "delay_ms", (json_int_t)cli_duration_ms(cli, "delay"),
			  "ignore", ignored_conditions(cli));
	if (add_secret(cli, target, "url", cli->argc ? cli->argv[0] : NULL, "url-file", &e) ||
	    add_secret(cli, target, "heartbeat", cli_text(cli, "heartbeat"), "heartbeat-file",
		       &e) ||
	    add_secret(cli, target, "authorization", NULL, "authorization-file", &e) ||
	    add_secret(cli, target, "ca", NULL, "ca-file", &e)) {
		json_decref(target);
		return cli_fail(cli, &e);
	}
	return change(cli, json_pack("{s:s,s:o}", "op", "enable", "target", target));
}

static int run_disable(struct cli *cli)
{
	return change(cli, json_pack("{s:s}", "op", "disable"));
}

/* --- status and test --- */

/* The nodes that may send alerts. */
struct senders {
	size_t n, called_n; /* those that are up come first */
	struct cluster_call calls[CONF_NODES_MAX];
	json_t *status; /* borrowed: the leader's response, or else any */
};

static void add_senders(struct senders *s, const struct cluster_view *view, bool up,
			const char *request)
{
	for (const struct cluster_node *n = view->nodes; n < view->nodes + view->n; n++) {
		if (n->conf->role == CONF_REPLICA || (n->state == NODE_UP) != up)
			continue;
		struct cluster_call *call = &s->calls[s->n++];
		*call = (struct cluster_call){
			.node = n->conf, .body = slice_str(request), .code = ERR_UNREACHABLE};
		snprintf(call->why, sizeof call->why, "the node is %s", node_state_name(n->state));
		s->called_n += up;
	}
}

/* Fails unless some node has responded. */
static int call_senders(struct cli *cli, bool test, struct senders *s, struct err *e)
{
	const char *request = test ? "{\"op\":\"test\"}" : "{\"op\":\"status\"}";
	struct cluster_view *view = cluster_look(cli, ASK_MS, e);

	if (!view)
		return e->code;
	const struct cluster_node *leader = cluster_leader(view, 0);
	add_senders(s, view, true, request);
	add_senders(s, view, false, request);
	int rc = s->called_n ? cluster_call_all(cli, RPC_ALERTS, s->calls, s->called_n,
						test ? TEST_MS : CALL_MS, e)
			     : err_set(e, ERR_UNREACHABLE, "%s", view->verdict);
	for (const struct cluster_call *c = s->calls; c < s->calls + s->n; c++) {
		if (c->answer && (!s->status || (leader && c->node == leader->conf)))
			s->status = c->answer;
	}
	cluster_view_free(view);
	if (rc || s->status)
		return rc;
	return err_set(e, s->calls[0].code, "%s",
		       s->calls[0].code == ERR_UNSUPPORTED ? TOO_OLD : s->calls[0].why);
}

/* Returns "" if there is none. */
static const char *error_of(const struct cluster_call *c, bool test)
{
	return c->answer ? json_field_text(c->answer, test ? "failure" : "error") : c->why;
}

static void print_senders(const struct cli *cli, const struct senders *s, bool test)
{
	static const struct column columns[] = {{"node", "NODE", ALIGN_LEFT},
						{"delivery", "DELIVERY", ALIGN_LEFT}};
	const char *fine = test ? "delivered" : "no failure";
	struct output_table *t = table_new(columns, 2);

	for (const struct cluster_call *c = s->calls; t && c < s->calls + s->n; c++) {
		const char *error = error_of(c, test);
		table_cell(t, TINT_PLAIN, "%s", c->node->name);
		table_cell(t, error[0] ? TINT_BAD : TINT_PLAIN, "%s",
			   error[0]				   ? error
			   : json_field_flag(c->answer, "enabled") ? fine
								   : "disabled");
	}
	if (t)
		table_print(t, stdout, cli->output, cli->color, "\n");
	table_free(t);
}

static void print_incidents(const json_t *status)
{
	const json_t *incidents = json_object_get(status, "incidents");
	char since[CLOCK_TEXT_BYTES];

	for (size_t i = 0; i < json_array_size(incidents); i++) {
		const json_t *o = json_array_get(incidents, i);
		clock_format(json_field_count(o, "since_us"), since);
		if (!json_field_int(o, "closed"))
			printf("incident %s, since %.19sZ: %s: %s\n", json_field_text(o, "id"),
			       since, json_field_text(o, "node"), json_field_text(o, "detail"));
	}
	if (json_field_int(status, "unsent"))
		printf("unsent messages: %lld\n", (long long)json_field_int(status, "unsent"));
}

static json_t *senders_json(const struct senders *s, bool test)
{
	json_t *o = test ? json_object() : json_copy(s->status), *nodes = json_array();

	for (const struct cluster_call *c = s->calls; c < s->calls + s->n; c++)
		json_array_append_new(nodes, json_pack("{s:s,s:o}", "name", c->node->name, "error",
						       json_text(slice_str(error_of(c, test)))));
	json_object_del(o, "error");
	json_object_set_new(o, "nodes", nodes);
	return o;
}

static int report(struct cli *cli, bool test)
{
	struct senders s = {0};
	struct err e = {0};
	size_t failed = 0;

	if (call_senders(cli, test, &s, &e))
		return cli_fail(cli, &e);
	if (cli->output == OUTPUT_JSON) {
		output_json(stdout, senders_json(&s, test));
	} else if (test || cli->output == OUTPUT_TSV) {
		print_senders(cli, &s, test);
	} else {
		print_settings(s.status);
		print_senders(cli, &s, false);
		print_incidents(s.status);
	}
	for (size_t i = 0; i < s.n; i++) {
		failed += error_of(&s.calls[i], test)[0] != 0;
		json_decref(s.calls[i].answer);
	}
	return !failed ? EXIT_DONE : test && failed == s.n ? EXIT_FAILED : EXIT_DEGRADED;
}

static int run_status(struct cli *cli)
{
	return report(cli, false);
}

static int run_test(struct cli *cli)
{
	return report(cli, true);
}

static const struct flag enable_flags[] = {
	{"url-file", 0, FLAG_TEXT, "FILE", NULL, "read the webhook's URL from this file"},
	{"authorization-file", 0, FLAG_TEXT, "FILE", NULL,
	 "the value of the webhook's Authorization header, such as 'Bearer TOKEN'"},
	{"ca-file", 0, FLAG_TEXT, "FILE", NULL, "also trust these certificate authorities (PEM)"},
	{"heartbeat", 0, FLAG_TEXT, "URL", NULL, "post to this URL every minute"},
	{"heartbeat-file", 0, FLAG_TEXT, "FILE", NULL, "read that URL from this file"},
	{"delay", 0, FLAG_DURATION, "TIME", "15s",
	 "how long a node must be down; all other intervals change in proportion"},
	{"ignore", 0, FLAG_TEXT, "CONDITION,...", NULL, "open no incidents for these conditions"},
	{0},
};

static const struct command enable_command = {
	.name = "alerts enable",
	.arguments = "[URL]",
	.arguments_max = 1,
	.traits = COMMAND_NEEDS_CLUSTER,
	.help = "post to a webhook when a problem starts and ends",
	.details =
		"Replaces all earlier settings. Give a secret URL in a file, because other users "
		"of this machine can see arguments.",
	.flags = enable_flags,
	.run = run_enable,
};

static const struct command disable_command = {
	.name = "alerts disable",
	.arguments = "",
	.traits = COMMAND_NEEDS_CLUSTER,
	.help = "stop alerts and the heartbeat, and discard unsent messages",
	.run = run_disable,
};

static const struct command test_command = {
	.name = "alerts test",
	.arguments = "",
	.traits = COMMAND_NEEDS_CLUSTER | COMMAND_OUTPUT,
	.help = "send a test message from every voter and learner",
	.details =
		"Also tests the heartbeat URL. Exit codes: 0 all nodes delivered, 3 some, 1 none.",
	.run = run_test,
};

static const struct command status_command = {
	.name = "alerts status",
	.arguments = "",
	.traits = COMMAND_NEEDS_CLUSTER | COMMAND_OUTPUT | COMMAND_READS,
	.help = "show the settings, delivery failures and open incidents",
	.details = "Exits with status 3 if a node fails to deliver, or does not respond.",
	.run = run_status,
};

static const struct command *const parts[] = {&enable_command, &disable_command, &test_command,
					      &status_command, NULL};

const struct command command_alerts = {
	.name = "alerts",
	.arguments = "enable|disable|test|status",
	.arguments_min = 1,
	.arguments_max = -1,
	.help = "have the cluster report problems to a webhook",
	.details = "For admins. See drover-alerts(7).",
	.parts = parts,
};
