/* drover backup enable, disable, now and status */
#include "console/data/repository/control_command.h"

#include "common/client_json.h"
#include "common/clock.h"
#include "common/proto/legacy.h"
#include "console/cli/cli.h"
#include "console/cluster/cluster.h"
#include "console/cluster/leader_call.h"
#include "console/data/repository/access.h"
#include "console/data/repository/compared.h"
#include "console/text/progress.h"

#include <inttypes.h>
#include <string.h>
#include <unistd.h>

#define ASK_MS 3000
#define TARGET_MS 60000 /* for a request that waits for the repository */
#define QUORUM_WAIT_MS 5000
#define POLL_MS 100
#define DISABLE_WAIT_MS 10000
#define BODY_BYTES_MAX (2u << 20)
#define DURATION_MIN_MS 1000
#define UNTIL_ENABLED                                                                          \
	"the cluster is degraded until 'drover backup enable URL', or 'drover backup disable " \
	"--permanent' if it needs none"

struct control_session {
	struct cli *cli;
	uint32_t leader; /* of group 0; 0: to be found */
	json_t *status;	 /* the last response */
};

struct control_rpc {
	struct control_session *session;
	uint32_t node; /* 0: the leader */
	const json_t *request;
};

static int call_node(void *ctx, uint32_t leader, struct err *e)
{
	const struct control_rpc *call = ctx;
	struct control_session *c = call->session;
	struct buf body;
	json_t *response;

	buf_init(&body, BODY_BYTES_MAX);
	json_put(&body, call->request);
	int rc = client_call_json(
		c->cli->client, call->node ? call->node : leader, RPC_BACKUP, buf_slice(&body),
		json_object_get(call->request, "target") ? TARGET_MS : ASK_MS, &response, e);
	if (!rc) {
		json_decref(c->status);
		c->status = response;
		if (!json_object_get(c->status, "enabled"))
			rc = err_set(e, ERR_BUSY, "the node is still starting");
	}
	if (rc && legacy_lacks_method(e))
		err_set(e, rc,
			"continuous backup needs drover 0.3.0 on every node; upgrade the cluster "
			"first");
	buf_done(&body);
	return rc;
}

/* Every request may be repeated. node 0: the leader of group 0. */
static int call(struct control_session *c, uint32_t node, json_t *take_request, struct err *e)
{
	int rc = leader_call(c->cli, &c->leader, call_node,
			     &(struct control_rpc){c, node, take_request}, e);

	json_decref(take_request);
	return rc;
}

static int begin(struct control_session *c, struct err *e)
{
	if (cli_connect(c->cli))
		return (*e = c->cli->err).code;
	int rc = cluster_await_quorum(c->cli, QUORUM_WAIT_MS, e);
	return rc ? rc : call(c, 0, json_pack("{s:s}", "op", "status"), e);
}

static bool is_enabled(const struct control_session *c)
{
	return json_is_true(json_object_get(c->status, "enabled"));
}

/* A time after the present comes from a clock that has since been set back. */
static bool has_reached(const struct control_session *c, const char *key, json_int_t time_us)
{
	json_int_t reached_us = json_field_int(c->status, key);

	return time_us <= reached_us && reached_us <= json_field_int(c->status, "time_us");
}

/* Waits until the time of the last response is restorable. It gives up after `patience_ms` of
 * errors, but not on an upload that is merely slow, unless `limited`. */
static int wait_shipped(struct control_session *c, bool base, uint64_t patience_ms, bool limited,
			struct err *e)
{
	json_int_t time_us = json_field_int(c->status, "time_us");
	uint64_t good_ms = clock_mono_ms(), begun_ms = good_ms;
	struct progress progress;
	bool reported = false;
	int rc;

	progress_init(&progress);
	for (unsigned i = 1;
	     !(rc = call(c, 0,
			 json_pack("{s:s,s:I,s:b}", "op", "now", "time_us", time_us, "base", base),
			 e));
	     i++) {
		const char *error = json_field_text(
			c->status, json_field_text(c->status, "error")[0] ? "error" : "base_error");
		/* A base copy that follows a failed one may take longer than the patience. */
		bool recovering = !limited && !json_field_text(c->status, "error")[0] &&
				  json_is_true(json_object_get(c->status, "copying"));
		if (has_reached(c, "until_us", time_us) &&
		    (!base || has_reached(c, "base_us", time_us)))
			break;
		if (!error[0] && !limited)
			good_ms = clock_mono_ms();
		if (!is_enabled(c))
			rc = err_set(e, ERR_REFUSED,
				     "continuous backup is not enabled; see 'drover backup enable "
				     "--help'");
		else if (cli_interrupted())
			rc = err_set(e, ERR_CLOSED,
				     "interrupted; the cluster continues the backup");
		else if (!recovering && clock_mono_ms() > good_ms + patience_ms)
			rc = err_set(e, ERR_TIMEOUT, "the backup is not up to date: %s",
				     error[0] ? error : "it is still uploading");
		if (rc)
			break;
		if (error[0] && !reported) {
			progress_end(&progress);
			fprintf(stderr, "drover %s: retrying for %" PRIu64 " s: %s\n",
				c->cli->command->name, patience_ms / 1000, error);
			reported = true;
		}
		progress_tell(&progress, "%s (%" PRIu64 " s)", error[0] ? "retrying" : "uploading",
			      (clock_mono_ms() - begun_ms) / 1000);
		if (i % (1000 / POLL_MS) == 0)
			c->leader = 0;
		cli_sleep_ms(POLL_MS);
	}
	progress_end(&progress);
	return rc;
}

/* --- output --- */

static const struct {
	const char *key, *title;
	enum { TEXT, TIME, DURATION, INTERVAL, COUNT, WARNING, VOTERS } kind;
	bool bad; /* a value other than empty or 0 indicates a problem */
} rows[] = {
	{"url", "repository", TEXT, false},
	{"node", "shipped by", TEXT, false},
	{"from_us", "restorable from", TIME, false},
	{"until_us", "restorable until", TIME, false},
	{"gaps", "gaps", COUNT, false},
	{"lag_ms", "lag", DURATION, false},
	{"base_us", "last base copy", TIME, false},
	{"base_compared_with", "", VOTERS, false},
	{"verified_us", "last verification", TIME, false},
	{"max_lag_ms", "--max-lag", DURATION, false},
	{"base_every_ms", "--base-every", DURATION, false},
	{"retain_ms", "--retain", DURATION, false},
	{"verify_every_ms", "--verify-every", INTERVAL, false},
	{"missing_chunks", "missing file chunks", COUNT, true},
	{"error", "error", TEXT, true},
	{"base_error", "error", TEXT, true},
	{"prune_error", "error", TEXT, true},
	{"verify_error", "verification failed", TEXT, true},
	{"schedule_error", "error", TEXT, true},
	{"bucket_warning", "warning", WARNING, false},
};
#define ROWS_N (sizeof rows / sizeof rows[0])

static bool is_set(const json_t *status, const char *key)
{
	return json_field_int(status, key) || json_field_text(status, key)[0];
}

/* Whether continuous backup is off, although nobody has declared that permanent. */
static bool is_missed(const struct control_session *c)
{
	return is_set(c->status, "off") &&
	       strcmp(json_field_text(c->status, "off"), "permanent") != 0;
}

static void print_rows(const struct control_session *c)
{
	bool tsv = c->cli->output == OUTPUT_TSV;

	if (tsv)
		printf("field\tvalue\nenabled\t%d\n", is_enabled(c));
	else if (!is_enabled(c))
		printf("continuous backup is disabled%s\n", is_missed(c) ? "; " UNTIL_ENABLED
							    : is_set(c->status, "off")
								    ? " permanently"
								    : "");
	if (tsv && is_set(c->status, "off"))
		printf("off\t%s\n", json_field_text(c->status, "off"));
	for (size_t i = 0; i < ROWS_N && is_enabled(c); i++) {
		uint64_t n = json_field_count(c->status, rows[i].key);
		const json_t *field = json_object_get(c->status, rows[i].key);
		char text[COMPARED_TEXT_MAX] = "none";
		if (rows[i].kind == VOTERS && !json_is_array(field))
			continue;
		if (rows[i].kind == VOTERS)
			compared_text(field, text);
		else if (tsv || rows[i].kind == COUNT)
			snprintf(text, sizeof text, "%" PRIu64, n);
		else if (rows[i].kind == DURATION || (rows[i].kind == INTERVAL && n))
			output_uptime((double)n / 1e3, text, sizeof text);
		else if (n)
			clock_format_us(n, text);
		bool warns = rows[i].kind == WARNING;
		const char *value = rows[i].kind == TEXT || warns
					    ? json_field_text(c->status, rows[i].key)
					    : text;
		if (tsv)
			printf("%s\t%s\n", rows[i].key, value);
		else if (!(rows[i].bad || warns) || is_set(c->status, rows[i].key))
			printf("%-21s%s\n", rows[i].title, value);
	}
}

/* Prints the status or the error, and returns the exit code. */
static int finish(struct control_session *c, int rc, const struct err *e)
{
	int code = rc ? cli_fail(c->cli, e) : EXIT_DONE;

	for (size_t i = 0; i < ROWS_N && !rc; i++) {
		if (rows[i].bad && is_set(c->status, rows[i].key))
			code = EXIT_DEGRADED;
	}
	if (!rc && c->cli->output == OUTPUT_JSON)
		output_json(stdout, json_incref(c->status));
	else if (!rc)
		print_rows(c);
	json_decref(c->status);
	return code;
}

/* --- enable --- */

/* Any member may become the one that ships. */
static int check_members(struct control_session *c, json_t *target, struct err *e)
{
	struct cluster_view *view = cluster_look(c->cli, ASK_MS, e);
	int rc = 0;

	if (!view)
		return e->code;
	for (const struct cluster_node *n = view->nodes; n < view->nodes + view->n && !rc; n++) {
		if (n->conf->role == CONF_REPLICA)
			continue;
		if (n->state != NODE_UP)
			fprintf(stderr,
				"drover backup enable: %s is not up, so its access to the "
				"repository was not checked\n",
				n->conf->name);
		else if ((rc = call(c, n->conf->id,
				    json_pack("{s:s,s:O}", "op", "check", "target", target), e)))
			err_wrap(e,
				 "every node must reach the same repository (a directory must be "
				 "shared, as with NFS), but %s does not",
				 n->conf->name);
	}
	cluster_view_free(view);
	return rc;
}

/* Returns the values for settings that are not given, or NULL for the defaults. A repository that
 * is used again keeps its own, because a shorter retention would delete its history. */
static const json_t *inherited(const struct control_session *c, const json_t *target)
{
	const json_t *previous = json_object_get(c->status, "previous");

	if (previous &&
	    !json_equal(json_object_get(c->status, "url"), json_object_get(target, "url")))
		return previous;
	return is_enabled(c) ? c->status : NULL;
}

static int add_settings(const struct control_session *c, json_t *target, struct err *e)
{
	static const char *const settings[][2] = {{"max-lag", "max_lag_ms"},
						  {"retain", "retain_ms"},
						  {"base-every", "base_every_ms"},
						  {"verify-every", "verify_every_ms"}};
	const json_t *values = inherited(c, target);

	for (size_t i = 0; i < sizeof settings / sizeof settings[0]; i++) {
		const char *flag = settings[i][0], *key = settings[i][1],
			   *text = cli_text(c->cli, flag);
		uint64_t ms = values && !cli_given(c->cli, flag) ? json_field_count(values, key)
								 : cli_duration_ms(c->cli, flag);
		bool off = !ms && strcmp(flag, "verify-every") == 0;
		/* Require a unit: "--retain 30" (seconds) would delete a month's backups. */
		if (cli_given(c->cli, flag) && !off &&
		    (ms < DURATION_MIN_MS || !strpbrk(text, "dhms")))
			return err_set(e, ERR_INVALID,
				       "--%s takes at least 1s, with a unit: 10s, 5m, 12h or 30d",
				       flag);
		json_object_set_new(target, key, json_integer((json_int_t)ms));
	}
	return 0;
}

static int create_repository(struct control_session *c, const struct access *a, struct err *e)
{
	int rc = add_settings(c, a->target, e);

	if (!rc)
		rc = call(c, 0,
			  json_pack("{s:s,s:O,s:b}", "op", "create", "target", a->target,
				    "same_key", !cli_given(c->cli, "key-file")),
			  e);
	/* After other errors a repository with this key may exist. */
	if (a->key_is_new && (rc == ERR_INVALID || rc == ERR_REFUSED))
		unlink(a->key_path);
	if (!rc && json_field_count(a->target, "verify_every_ms") &&
	    !json_is_true(json_object_get(c->status, "schedules")))
		rc = err_set(e, ERR_REFUSED,
			     "the nodes' version lacks --verify-every; upgrade the cluster first");
	/* Only now are the repository's own settings known. */
	return rc ? rc : add_settings(c, a->target, e);
}

static int run_enable(struct cli *cli)
{
	struct control_session c = {.cli = cli};
	struct access a = {0};
	struct err e = {0};
	int rc = begin(&c, &e);

	if (!rc)
		rc = access_read(cli, cli->argv[0], true, &a, &e);
	if (!rc && access_key_is_lost(cli->conf, &a))
		fprintf(stderr,
			"drover backup enable: warning: the key in %s was lost before 'drover "
			"regain', and whoever has it can read this backup; to replace it, enable a "
			"new repository with --key-file and a file that does not exist yet\n",
			a.key_path);
	if (!rc)
		rc = create_repository(&c, &a, &e);
	if (!rc)
		rc = check_members(&c, a.target, &e);
	if (!rc)
		rc = call(&c, 0, json_pack("{s:s,s:O}", "op", "enable", "target", a.target), &e);
	json_decref(a.target);
	if (rc)
		return finish(&c, rc, &e);
	fprintf(stderr,
		"Continuous backup is enabled, and encrypted with the %skey in %s\n"
		"Copy that file to a password manager or another place that outlives this machine "
		"and the\n"
		"cluster, but not into the repository. Without it, nothing can be restored.\n",
		a.key_is_new ? "new " : "", a.key_path);
	return finish(&c, wait_shipped(&c, false, cli_duration_ms(cli, "timeout"), false, &e), &e);
}

/* --- the others --- */

static int run_disable(struct cli *cli)
{
	struct control_session c = {.cli = cli};
	struct err e = {0};
	int rc = begin(&c, &e);
	bool permanent = cli_flag(cli, "permanent");

	if (rc || (!is_enabled(&c) && !permanent))
		return finish(&c, rc, &e);
	if (is_enabled(&c))
		rc = wait_shipped(&c, false, DISABLE_WAIT_MS, true, &e);
	if (rc == ERR_TIMEOUT)
		fprintf(stderr, "drover backup disable: warning: %s\n", e.text);
	if (!rc || rc == ERR_TIMEOUT)
		rc = call(&c, 0, json_pack("{s:s,s:b}", "op", "disable", "permanent", permanent),
			  &e);
	return finish(&c, rc, &e);
}

static int run_now(struct cli *cli)
{
	struct control_session c = {.cli = cli};
	struct err e = {0};
	int rc = begin(&c, &e);

	if (!rc)
		rc = wait_shipped(&c, cli_flag(cli, "base"), cli_duration_ms(cli, "timeout"), false,
				  &e);
	return finish(&c, rc, &e);
}

static int run_status(struct cli *cli)
{
	struct control_session c = {.cli = cli};
	struct err e = {0};
	int rc = begin(&c, &e);
	bool missed = is_missed(&c);
	int code = finish(&c, rc, &e);

	return code == EXIT_DONE && missed ? EXIT_DEGRADED : code;
}

void backup_control_restored(struct cli *cli)
{
	struct control_session c = {.cli = cli};
	struct err e = {0};
	int rc = begin(&c, &e);

	if (!rc && !is_enabled(&c) && !is_set(c.status, "off"))
		rc = call(&c, 0, json_pack("{s:s}", "op", "restored"), &e);
	if (!is_enabled(&c))
		fputs("A restore does not enable continuous backup. For a new cluster, run 'drover "
		      "backup enable' with a new directory or prefix.\n",
		      stderr);
	if (rc)
		fprintf(stderr, "warning: 'drover status' may not remind you of that: %s\n",
			e.text);
	else if (is_missed(&c))
		fputs("Note that " UNTIL_ENABLED ".\n", stderr);
	json_decref(c.status);
}

#define TIMEOUT_FLAG                                                                  \
	{                                                                             \
		"timeout", 't', FLAG_DURATION, "TIME", "60s",                         \
			"stop waiting when the backup has been failing for this long" \
	}

static const struct flag enable_flags[] = {
	ACCESS_FLAGS,
	{"max-lag", 0, FLAG_DURATION, "TIME", "10s",
	 "how long an acknowledged write may be missing from the repository"},
	{"retain", 0, FLAG_DURATION, "TIME", "7d", "how far back a restore can go"},
	{"base-every", 0, FLAG_DURATION, "TIME", "24h", "time between base copies"},
	{"verify-every", 0, FLAG_DURATION, "TIME", "0",
	 "time between verifications by the cluster itself; 0: none"},
	TIMEOUT_FLAG,
	{0},
};

const struct command command_backup_enable = {
	.name = "backup enable",
	.arguments = "URL",
	.arguments_min = 1,
	.arguments_max = 1,
	.traits = COMMAND_NEEDS_CLUSTER | COMMAND_OUTPUT,
	.help = "start continuous backup to a directory or an S3 bucket",
	.details = "From then on the cluster itself ships all namespaces, users, settings and file "
		   "contents, compressed and encrypted. URL is a directory that all nodes share, "
		   "or s3://BUCKET/PREFIX, with "
		   "?endpoint=https://HOST:PORT&region=REGION&style=virtual as needed. The key "
		   "file is created if it does not exist; keep a copy. The command waits for the "
		   "first base copy. Repeat it to change the credentials or a setting; the other "
		   "settings stay. See drover-backup(7).",
	.flags = enable_flags,
	.run = run_enable,
};

static const struct flag disable_flags[] = {
	{"permanent", 0, FLAG_BOOL, NULL, NULL,
	 "the cluster needs no backup, so do not report it as degraded"},
	{0},
};

const struct command command_backup_disable = {
	.name = "backup disable",
	.arguments = "",
	.traits = COMMAND_NEEDS_CLUSTER | COMMAND_OUTPUT,
	.help = "stop continuous backup",
	.details = "First ships the last writes, waiting up to 10 seconds. The repository is kept, "
		   "and nothing in it expires any more.",
	.flags = disable_flags,
	.run = run_disable,
};

static const struct flag now_flags[] = {
	{"base", 0, FLAG_BOOL, NULL, NULL, "also take a new base copy"},
	TIMEOUT_FLAG,
	{0},
};

const struct command command_backup_now = {
	.name = "backup now",
	.arguments = "",
	.traits = COMMAND_NEEDS_CLUSTER | COMMAND_OUTPUT,
	.help = "wait until every write so far is in the continuous backup",
	.details = "Then shows the status. Exit status 3 means that the writes were shipped, but "
		   "the status has an error, such as a verification that failed earlier.",
	.flags = now_flags,
	.run = run_now,
};

const struct command command_backup_status = {
	.name = "backup status",
	.arguments = "",
	.traits = COMMAND_NEEDS_CLUSTER | COMMAND_OUTPUT | COMMAND_READS,
	.help = "show the continuous backup's lag, settings and errors",
	.details = "Exits with status 3 if it shows an error, or the backup is off by 'disable' or "
		   "a restore, unless that is permanent.",
	.run = run_status,
};
