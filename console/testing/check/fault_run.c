#include "console/testing/check/fault_run.h"

#include "common/clock.h"
#include "common/prng.h"
#include "common/version.h"
#include "console/testing/check/fault_show.h"
#include "console/cluster/make_cluster.h"
#include "console/cluster/status_proxies.h"
#include "console/data/verify/digest.h"
#include "console/text/output.h"
#include "console/cli/cli.h"
#include "console/text/text.h"

#include <errno.h>
#include <inttypes.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#define START_MS 30000
#define LIVE_MS 60000 /* time to become healthy and to progress after healing */
#define DIGEST_MS 60000
#define LOOK_MS 100
#define CLIENTS 4
#define TXN_PAUSE_MS 4	       /* short, so that interactive transactions overlap */
#define PROXY_TIMEOUT_MS 60000 /* the proxy must respond, whatever happens to the nodes */
#define KEEP_SALT UINT64_C(0x6b656570)

struct fault_run {
	struct fault_plan *plan;
	struct nemesis *nemesis;
	struct fault_show *show;
	struct client *clients[CLIENTS];
	struct workloads *workloads;
	char mysql[PLAN_NODES_MAX + 1][SOURCE_ADDRESS_MAX]; /* the replica too */
	bool working; /* between workloads_start and workloads_stop */
	uint64_t start_ms;
	struct workload_counts under_faults[WORKLOADS];
	json_int_t replays; /* by the proxy */
	bool judged;
	struct workload_verdict verdicts[WORKLOADS];
	char histories[CONF_PATH_MAX + 16];
};

static int make_show(struct check *c, struct err *e)
{
	char path[CONF_PATH_MAX + 32], head[300];

	snprintf(path, sizeof path, "%s/timeline.txt", c->testbed->dir);
	snprintf(head, sizeof head,
		 "# drover %s check --faults %" PRIu64
		 " --duration %ums --nodes %u --shards %u%s%s%s\n"
		 "# seconds into the run, and what was done\n",
		 DROVER_VERSION, c->seed, c->duration_ms, c->nodes, c->shards,
		 c->proxy ? " --proxy" : "", c->isolation ? " --isolation " : "",
		 c->isolation ? history_isolation_name(c->isolation) : "");
	return fault_show_new(&c->faults->show, c->list->progress, path, head, e);
}

#define ALLOW_DAMAGE "[node]\ndamage_faults = yes\n"

const char *fault_run_settings(uint64_t seed)
{
	static const char *const kept[] = {
		ALLOW_DAMAGE "[wal]\nsegment_mb = 1\nkeep_mb = 4\nkeep_entries = 20\n",
		ALLOW_DAMAGE "[wal]\nsegment_mb = 1\nkeep_mb = 4\nkeep_entries = 1000\n",
		ALLOW_DAMAGE "[wal]\nsegment_mb = 1\nkeep_mb = 8\nkeep_entries = 3000\n",
	};
	struct prng prng = {seed ^ KEEP_SALT};

	return kept[prng_below(&prng, sizeof kept / sizeof kept[0])];
}

static int make_plan(const struct check *c, struct fault_plan **ret_plan, struct err *e)
{
	int rc = fault_plan_new(ret_plan, c->seed, c->duration_ms, c->nodes, c->shards, e);

	if (rc < 0)
		return rc;
	if (c->proxy)
		fault_plan_for_proxy(*ret_plan);
	fault_plan_with_disk_faults(*ret_plan);
	if (!c->proxy)
		fault_plan_with_replica(*ret_plan);
	return 0;
}

int fault_run_begin(struct check *c, struct err *e)
{
	struct fault_run *r = calloc(1, sizeof *r);
	int rc;

	c->faults = r;
	if (!r)
		return err_set(e, ERR_NOMEM, "no memory for the fault run");
	rc = make_plan(c, &r->plan, e);
	if (!rc)
		rc = make_show(c, e);
	for (size_t i = 0; i < CLIENTS && !rc; i++)
		rc = testbed_client(c->testbed, 1, &r->clients[i], e);
	snprintf(r->histories, sizeof r->histories, "%s/histories", c->testbed->dir);
	if (!rc && mkdir(r->histories, 0700))
		rc = err_sys(e, ERR_IO, errno, "%s", r->histories);
	return rc;
}

void fault_run_end(struct check *c)
{
	struct fault_run *r = c->faults;

	if (!r)
		return;
	nemesis_free(r->nemesis);
	testbed_kill_proxy(c->testbed); /* its clients may be waiting */
	for (size_t i = 0; i < WORKLOADS && r->judged; i++)
		judgement_done(&r->verdicts[i].judgement);
	workloads_free(r->workloads);
	for (size_t i = 0; i < CLIENTS; i++)
		client_free(r->clients[i]);
	fault_show_free(r->show);
	fault_plan_free(r->plan);
	free(r);
	c->faults = NULL;
}

/* --- the steps --- */

static int start(struct check *c, struct err *e)
{
	int rc = testbed_start(c->testbed, testbed_all(c->testbed), e);

	if (!rc)
		rc = testbed_leader(c->testbed, START_MS, &c->leader, e);
	if (!rc)
		check_tell(c, "%u nodes and a replica, %u data group%s", c->nodes, c->shards,
			   text_plural(c->shards));
	return rc;
}

static int use_proxy(struct check *c, const char *password, struct workload_options *o,
		     struct err *e)
{
	char address[CONF_ADDRESS_MAX] = "";
	int rc = testbed_start_proxy(c->testbed, address, e);

	snprintf(o->mysql[0], sizeof o->mysql[0], "mysql://checker:%s@%s/?ssl-mode=DISABLED",
		 password, address);
	o->mysql_n = 1;
	o->proxy = true;
	o->timeout_ms = PROXY_TIMEOUT_MS;
	/* Short, so that faults find writes in flight, but the histories must not fill up. */
	o->pause_ms = 1 + c->duration_ms / 30000;
	return rc;
}

/* Creates a user, because a cluster with TLS accepts no login without a password. */
static int use_mysql(struct check *c, struct workload_options *o, struct err *e)
{
	char http[CONF_ADDRESS_MAX], mysql[CONF_ADDRESS_MAX];
	uint8_t secret[16];
	char password[2 * sizeof secret + 1], sql[128];

	randombytes_buf(secret, sizeof secret);
	sodium_bin2hex(password, sizeof password, secret, sizeof secret);
	snprintf(sql, sizeof sql, "CREATE USER IF NOT EXISTS checker PASSWORD '%s' ROLE admin",
		 password);
	int rc = testbed_sql(c->testbed, sql, START_MS, e);
	o->isolation = c->isolation;
	o->mysql = c->faults->mysql;
	if (!rc && c->proxy)
		return use_proxy(c, password, o, e);
	/* A node of a new cluster has the isolation levels only once it has the feature level. */
	if (!rc)
		rc = testbed_features(c->testbed, e);
	o->mysql_n = c->testbed->nodes;
	o->pause_ms = TXN_PAUSE_MS;
	for (uint32_t i = 0; i < o->mysql_n && !rc; i++) {
		make_cluster_listeners(testbed_node(c->testbed, i + 1), http, mysql);
		int n = snprintf(o->mysql[i], sizeof o->mysql[i], "mysql://checker:%s@%s/%s%s",
				 password, mysql, c->tls ? "?ssl-mode=VERIFY_IDENTITY&ssl-ca=" : "",
				 c->tls ? c->testbed->cli.conf->tls.ca : "");
		if (n >= (int)sizeof o->mysql[i])
			rc = err_set(e, ERR_LIMIT, "the path of the CA certificate is too long");
	}
	return rc;
}

static int prepare(struct check *c, struct err *e)
{
	struct fault_run *r = c->faults;
	/* With a short timeout, more operations have an unknown outcome, which tests the judges
	 * more. */
	static const uint32_t patience_ms[] = {800, 2500, 6000};
	struct workload_options o = {.seed = c->seed,
				     .dir = r->histories,
				     .timeout_ms = patience_ms[c->seed % 3],
				     .session_percent = 15,
				     .stale_percent = 15};
	/* The order of a cluster's ports is: peer, RPC, HTTP. */
	for (uint32_t id = 1; id <= c->nodes && o.http_n < WORKLOAD_PORTS_MAX; id++)
		o.http[o.http_n++] =
			(uint16_t)(conf_address_port(testbed_node(c->testbed, id)->peer) + 2);
	int rc = c->isolation ? use_mysql(c, &o, e) : 0;

	if (!rc)
		rc = workloads_new(&r->workloads, &o, r->clients, CLIENTS, e);
	if (!rc)
		check_tell(c, "histories in %s; requests time out after %u ms", r->histories,
			   o.timeout_ms);
	return rc;
}

static uint32_t now_ms(const struct fault_run *r)
{
	return (uint32_t)(clock_mono_ms() - r->start_ms);
}

static uint64_t all_ok(const struct workload_counts counts[WORKLOADS], uint64_t *ret_unknown)
{
	uint64_t ok = 0;

	*ret_unknown = 0;
	for (size_t i = 0; i < WORKLOADS; i++) {
		ok += counts[i].ok;
		*ret_unknown += counts[i].unknown;
	}
	return ok;
}

static int show_until_over(struct check *c, struct err *e)
{
	struct fault_run *r = c->faults;
	int rc = 0;

	while (!rc && !nemesis_is_over(r->nemesis)) {
		workloads_counts(r->workloads, r->under_faults);
		fault_show_counts(r->show, now_ms(r), r->under_faults);
		cli_sleep_ms(LOOK_MS);
		rc = cli_interrupted() ? err_set(e, ERR_REFUSED, "interrupted")
				       : workloads_error(r->workloads, e);
	}
	fault_show_end(r->show);
	return rc;
}

static int work_under_faults(struct check *c, struct err *e)
{
	struct fault_run *r = c->faults;
	struct nemesis_options o = {
		.testbed = c->testbed, .plan = r->plan, .tell = fault_show_action, .ctx = r->show};
	uint64_t unknown;

	int rc = nemesis_new(&r->nemesis, &o, e);
	if (!rc)
		rc = workloads_start(r->workloads, e);
	r->working = !rc;
	r->start_ms = clock_mono_ms();
	if (!rc)
		rc = nemesis_start(r->nemesis, e);
	if (!rc)
		rc = show_until_over(c, e);
	int failed = nemesis_stop(r->nemesis, rc ? NULL : e);
	rc = rc ? rc : failed;
	if (rc)
		return rc;
	workloads_counts(r->workloads, r->under_faults);
	for (size_t i = 0; c->isolation && i < workloads_n(r->workloads); i++) {
		if (r->under_faults[i].ok == 0)
			return err_set(e, ERR_TIMEOUT,
				       "the %s workload committed nothing under the faults",
				       r->under_faults[i].name);
	}
	uint64_t ok = all_ok(r->under_faults, &unknown);
	check_tell(c, "%u faults; %" PRIu64 " operations done, %" PRIu64 " with unknown outcome",
		   r->plan->n, ok, unknown);
	return 0;
}

static int judge(struct check *c, struct err *e)
{
	struct fault_run *r = c->faults;
	int rc = workloads_judge(r->workloads, r->verdicts, e);

	if (rc)
		return rc;
	r->judged = true;
	for (size_t i = 0; i < workloads_n(r->workloads); i++) {
		const struct workload_verdict *v = &r->verdicts[i];
		if (v->judgement.verdict == VERDICT_HOLDS)
			continue;
		/* A violation is more important than an undecided verdict. */
		if (v->judgement.verdict == VERDICT_VIOLATED)
			rc = err_set(e, ERR_CORRUPT, "%s: %.400s", v->name, v->judgement.summary);
		else if (rc == 0)
			rc = err_set(e, ERR_LIMIT, "%s: undecided: %.400s", v->name,
				     v->judgement.summary);
		if (v->judgement.explanation)
			fprintf(stderr, "\n%s (%s):\n%s\n", v->name, v->path,
				v->judgement.explanation);
	}
	if (!rc && c->isolation)
		check_tell(c, "%sappend and predicate are valid at %s",
			   c->proxy ? "autocommit, " : "", history_isolation_name(c->isolation));
	else if (!rc)
		check_tell(c, "register, append, bank, set and counter are valid");
	return rc;
}

/* If the run fails, a violation that happened before is still the more important result. Does not
 * wait for anything. */
static int judge_failed(struct check *c, int rc, struct err *e)
{
	struct fault_run *r = c->faults;
	struct err violated = {0}, failed = *e;

	if (!rc || !r->working || cli_interrupted())
		return rc;
	r->working = false;
	workloads_stop(r->workloads, 0, NULL);
	if (judge(c, &violated) != ERR_CORRUPT)
		return rc;
	return err_set(e, ERR_CORRUPT, "%.240s; and %.240s", violated.text, failed.text);
}

/* Prints its lines below the step's name, and the result in the same place as for other steps. */
static int suffer(struct check *c, struct err *e)
{
	if (!c->list->narrow)
		fputs("\n", c->list->progress);
	int rc = judge_failed(c, work_under_faults(c, e), e);
	if (!c->list->narrow)
		fprintf(c->list->progress, "%*s", STEP_RESULT_COLUMN, "");
	return rc;
}

/* Waits until every workload, while still running, has completed more operations. */
static int wait_for_progress(struct check *c, const struct workload_counts *before, struct err *e)
{
	struct fault_run *r = c->faults;
	struct workload_counts now[WORKLOADS];
	uint64_t deadline_ms = clock_mono_ms() + LIVE_MS;

	for (size_t i = 0; i < workloads_n(r->workloads);) {
		int rc = workloads_error(r->workloads, e);
		if (rc)
			return rc;
		workloads_counts(r->workloads, now);
		if (now[i].ok > before[i].ok) {
			i++;
			continue;
		}
		if (cli_interrupted())
			return err_set(e, ERR_REFUSED, "interrupted");
		if (clock_mono_ms() >= deadline_ms)
			return err_set(e, ERR_TIMEOUT,
				       "LIVENESS LOST: all faults are healed and the cluster looks "
				       "healthy, but for %d s no request of the %s workload got a "
				       "response",
				       LIVE_MS / 1000, now[i].name);
		cli_sleep_ms(LOOK_MS);
	}
	return 0;
}

static int heal_all(struct check *c, struct err *e)
{
	struct fault_run *r = c->faults;
	struct cluster_view *view = calloc(1, sizeof *view);
	uint64_t from_ms = clock_mono_ms();
	int rc = view ? nemesis_heal(r->nemesis, e)
		      : err_set(e, ERR_NOMEM, "no memory to query the cluster");

	if (!rc) {
		rc = life_wait_healthy(&c->testbed->cli, LIVE_MS, view, e);
		cluster_view_done(view);
		if (rc == ERR_TIMEOUT)
			err_wrap(e, "LIVENESS LOST although all faults are healed");
	}
	free(view);
	uint64_t healthy_ms = clock_mono_ms() - from_ms;
	workloads_counts(r->workloads, r->under_faults);
	if (!rc)
		rc = wait_for_progress(c, r->under_faults, e);
	if (!rc)
		check_tell(c, "healthy after %.1f s, all workloads continue",
			   (double)healthy_ms / 1000);
	return rc;
}

static int heal(struct check *c, struct err *e)
{
	return judge_failed(c, heal_all(c, e), e);
}

static int count_replays(struct check *c, struct err *e)
{
	struct cluster_view *view = cluster_look(&c->testbed->cli, DIGEST_MS, e);

	if (!view)
		return e->code;
	json_t *proxies = status_proxies_json(view);
	c->faults->replays = json_field_int(json_array_get(proxies, 0), "replays");
	json_decref(proxies);
	cluster_view_free(view);
	return 0;
}

static int read_all(struct check *c, struct err *e)
{
	struct fault_run *r = c->faults;
	struct workload_counts counts[WORKLOADS];
	uint64_t unknown;

	r->working = false;
	int rc = workloads_stop(r->workloads, LIVE_MS, e);
	workloads_counts(r->workloads, counts);
	uint64_t ok = all_ok(counts, &unknown);
	char replays[48] = "";
	if (!rc && c->proxy && !(rc = count_replays(c, e)))
		snprintf(replays, sizeof replays, ", %lld replayed", (long long)c->faults->replays);
	check_tell(c, "%" PRIu64 " operations in total, %" PRIu64 " with unknown outcome%s", ok,
		   unknown, replays);
	return rc;
}

static int compare_group(struct check *c, uint32_t group, struct digest_group *g, struct err *e)
{
	const struct conf_node *nodes[CONF_NODES_MAX] = {0};
	uint32_t n = c->testbed->nodes;

	for (uint32_t id = 1; id <= n; id++)
		nodes[id - 1] = testbed_node(c->testbed, id);
	int rc = digest_ask(c->faults->clients[0], nodes, n, group, DIGEST_MS, cli_interrupted, g,
			    e);
	if (rc)
		return rc;
	for (uint32_t i = 0; !rc && i < n; i++) {
		if (!g->nodes[i].namespaces)
			rc = err_set(e, g->nodes[i].code, "%s returned no digest for group %u: %s",
				     nodes[i]->name, group, g->nodes[i].why);
	}
	if (!rc && g->differs)
		rc = err_set(e, ERR_CORRUPT, "the nodes' data differ in group %u at entry %" PRIu64,
			     group, g->index);
	digest_group_done(g);
	return rc;
}

/* Counts the entries that some node no longer has in its log, over all groups. */
static int count_cut(struct check *c, int64_t *ret_cut, struct err *e)
{
	struct cluster_view *view = cluster_look(&c->testbed->cli, DIGEST_MS, e);

	*ret_cut = 0;
	for (uint32_t group = 0; view && group <= c->shards; group++) {
		int64_t most = 0;
		for (uint32_t i = 0; i < view->n; i++) {
			const struct group_status *g = node_group(&view->nodes[i], group);
			int64_t cut = g ? (int64_t)g->first - 1 : 0;
			most = cut > most ? cut : most;
		}
		*ret_cut += most;
	}
	cluster_view_free(view);
	return view ? 0 : e->code;
}

static int compare(struct check *c, struct err *e)
{
	struct digest_group *g = calloc(1, sizeof *g);
	int rc = g ? 0 : err_set(e, ERR_NOMEM, "no memory for the digests");
	int64_t cut;

	for (uint32_t group = 0; !rc && group <= c->shards; group++)
		rc = compare_group(c, group, g, e);
	free(g);
	if (!rc)
		rc = count_cut(c, &cut, e);
	if (!rc)
		check_tell(c,
			   "the same on %u nodes and the replica, in %u groups; %" PRId64
			   " log entries were truncated",
			   c->nodes, c->shards + 1, cut);
	return rc;
}

static const struct step steps[] = {
	{"start a cluster", start},
	{"create the workloads' tables", prepare},
	{"work while nodes are killed, paused, restarted and cut off", suffer},
	{"heal everything: the cluster recovers and work continues", heal},
	{"stop, and read everything once more", read_all},
	{"check the clients' histories", judge},
	{"compare the nodes' data", compare},
	{0},
};

const struct act fault_act = {.name = "FAULTS", .faults = true, .steps = steps};

/* --- results --- */

int fault_run_print_plan(const struct check *c, enum output output, struct err *e)
{
	struct fault_plan *plan;
	char text[240];
	int rc = make_plan(c, &plan, e);

	if (rc)
		return rc;
	json_t *faults = json_array();
	if (output == OUTPUT_TABLE)
		printf("seed %" PRIu64 ": %u faults in %.0f s on %u nodes with %u data group%s\n",
		       plan->seed, plan->n, (double)plan->duration_ms / 1000, plan->nodes,
		       plan->groups, text_plural(plan->groups));
	for (uint32_t i = 0; i < plan->n; i++) {
		plan_fault_text(&plan->faults[i], text, sizeof text);
		if (output == OUTPUT_JSON)
			json_array_append_new(faults, plan_fault_json(&plan->faults[i]));
		else if (output == OUTPUT_TABLE)
			printf("%7.1f s  %s\n", (double)plan->faults[i].at_ms / 1000, text);
		else
			printf("%u\t%s\n", plan->faults[i].at_ms, text);
	}
	if (output == OUTPUT_JSON)
		output_json(stdout,
			    json_pack("{s:I,s:f,s:i,s:i,s:O}", "seed", (json_int_t)plan->seed,
				      "duration_s", (double)plan->duration_ms / 1000, "nodes",
				      (int)plan->nodes, "shards", (int)plan->groups, "faults",
				      faults));
	json_decref(faults);
	fault_plan_free(plan);
	return 0;
}

static json_t *workload_json(struct fault_run *r, size_t i, const struct workload_counts *now)
{
	const struct judgement *j = r->judged ? &r->verdicts[i].judgement : NULL;

	return json_pack("{s:s,s:I,s:I,s:I,s:I,s:o,s:o}", "name", now->name, "ok",
			 (json_int_t)now->ok, "failed", (json_int_t)now->failed, "unknown",
			 (json_int_t)now->unknown, "ok_under_faults",
			 (json_int_t)r->under_faults[i].ok, "verdict",
			 j ? json_string(verdict_name(j->verdict)) : json_null(), "summary",
			 j ? json_string(j->summary) : json_null());
}

void fault_run_json(const struct check *c, json_t *object)
{
	struct fault_run *r = c->faults;
	struct workload_counts now[WORKLOADS] = {{0}};
	json_t *workloads = json_array();

	json_object_set_new(object, "seed", json_integer((json_int_t)c->seed));
	json_object_set_new(object, "duration_s", json_real((double)c->duration_ms / 1000));
	json_object_set_new(object, "nodes", json_integer(c->nodes));
	json_object_set_new(object, "shards", json_integer(c->shards));
	if (c->isolation)
		json_object_set_new(object, "isolation",
				    json_string(history_isolation_name(c->isolation)));
	if (c->proxy)
		json_object_set_new(object, "proxy", json_true());
	if (r && c->proxy)
		json_object_set_new(object, "replays", json_integer(r->replays));
	if (r && r->show)
		json_object_set_new(object, "faults", fault_show_actions(r->show));
	if (r && r->workloads)
		workloads_counts(r->workloads, now);
	for (size_t i = 0; i < WORKLOADS && now[i].name; i++)
		json_array_append_new(workloads, workload_json(r, i, &now[i]));
	json_object_set_new(object, "workloads", workloads);
}
