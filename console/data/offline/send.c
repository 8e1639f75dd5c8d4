#include "console/data/offline/send.h"

#include "common/client_json.h"
#include "common/clock.h"
#include "common/proto/incarnation.h"
#include "common/proto/legacy_done.h"
#include "common/proto/merge.h"
#include "console/cli/cli.h"
#include "console/cluster/settings.h"
#include "console/data/offline/queues.h"
#include "console/data/feed/namespaces.h"

#include <strings.h>

#define BATCH_BYTES (128u << 10)
#define ASK_MS 2000

static bool is_own(const struct queue_sending *s, uint64_t ns, uint64_t origin)
{
	const struct queue_contents *c = s->contents;

	return strcasecmp(c->namespace, s->namespace) == 0 && (c->ns ? c->ns == ns : s->is_live) &&
	       (!c->origin || !origin || c->origin == origin);
}

/* Returns a batch of at least one transaction. Placeholders for unreadable transactions go into
 * batches of their own, for which *ret_counts is false. */
static struct slice next_batch(struct rd r, size_t bytes_max, bool *ret_counts)
{
	struct slice batch = slice_of(r.p, 0);

	for (struct queued t; queued_next(&r, &t); batch.n = (size_t)(r.p - batch.p)) {
		if (batch.n &&
		    (*ret_counts != (t.time_us > 0) || (size_t)(r.p - batch.p) > bytes_max))
			break;
		*ret_counts = t.time_us > 0;
	}
	return batch;
}

static int send_batch(struct caller *k, const struct queue_sending *s, struct slice batch,
		      struct merge_result *ret_result, struct err *e)
{
	const struct value params[MERGE_PARAMS_MAX] = {
		value_int(MERGE_QUEUE), value_int(s->contents->node),
		value_text(slice_str(s->node_name)), value_int((int64_t)s->contents->queue),
		/* With 0, the leader merges only into a namespace that was restored from a
		 * backup. */
		value_int(s->trusts_namespace ? (int64_t)s->ns : 0),
		value_int((int64_t)clock_wall_us() + s->ahead_us), value_blob(batch)};
	const struct client_statement statement = {slice_str(MERGE_STATEMENT), params,
						   MERGE_PARAMS_MAX};
	const struct client_request r = {.namespace = s->namespace,
					 .mode = SQL_WRITE,
					 .no_sequence = true,
					 .statements = &statement,
					 .statements_n = 1};
	struct sql_answer answer;
	struct buf body;

	buf_init(&body, SIZE_MAX);
	int rc = client_wait(k, &r, &body, &answer, e);
	if (rc == 0 && !legacy_done_get_merge(&answer, ret_result))
		rc = err_set(e, ERR_PROTOCOL, "the leader's response is malformed");
	buf_done(&body);
	return rc;
}

/* Release 0.4.0 merged into any namespace, so an upgraded cluster only warns. */
static int trust_or_refuse(struct cli *cli, struct queue_sending *s, struct err *e)
{
	static const char doubt[] =
		"is neither the queue's namespace nor restored from a backup, so its data may "
		"include some of these writes already, as after loading a dump";
	struct cluster_view *view = cluster_look(cli, ASK_MS, e);

	if (!view)
		return e->code;
	s->trusts_namespace = !settings_reject(view);
	cluster_view_free(view);
	if (!s->trusts_namespace)
		return err_set(e, ERR_REFUSED,
			       "%s %s; compare it with 'drover offline show', and add --from with "
			       "the first transaction that it lacks",
			       s->namespace, doubt);
	fprintf(stderr,
		"warning: %s %s; they are then repeated (with mysql_checks = reject, such a merge "
		"needs --from)\n",
		s->namespace, doubt);
	return 0;
}

/* Only the leader knows whether the namespace was restored. An empty batch changes nothing. */
static int check_restored(struct cli *cli, struct queue_sending *s, struct err *e)
{
	struct merge_result result;
	struct caller *k;

	if (caller_new(&k, cli->client, e))
		return e->code;
	int rc = send_batch(k, s, slice_str(""), &result, e);
	caller_free(k);
	return rc == ERR_NOT_FOUND ? trust_or_refuse(cli, s, e) : rc;
}

int send_prepare(struct cli *cli, struct queue_sending *s, struct err *e)
{
	uint32_t leader = cluster_ask_leader(cli, 0, ASK_MS);
	json_t *all, *one;
	size_t i;

	if (!leader)
		return err_set(e, ERR_NO_QUORUM,
			       "a merge needs the cluster's leader; see 'drover status'");
	/* For other users and older versions, a merge would be a syntax error. */
	if (queues_list(cli, leader, &all, e))
		return e->code;
	uint64_t origin = incarnation_of_status(all).origin;
	json_decref(all);
	if (client_call_json(cli->client, leader, RPC_NAMESPACES, slice_str(""), ASK_MS, &all, e))
		return e->code;
	json_array_foreach(all, i, one)
	{
		if (strcasecmp(json_field_text(one, "name"), s->namespace) == 0 &&
		    namespaces_options(one).of[OPTION_CONFLICTS] == CONFLICTS_MERGE)
			s->ns = json_field_count(one, "id");
	}
	json_decref(all);
	if (!s->ns)
		return err_set(e, ERR_REFUSED,
			       "there is no namespace %s with CONFLICTS = 'MERGE'; restore it, "
			       "create it with its tables, or name another with --into",
			       s->namespace);
	s->trusts_namespace |= is_own(s, s->ns, origin);
	return s->trusts_namespace || !s->contents->transactions.len ? 0
								     : check_restored(cli, s, e);
}

static int send_with(struct caller *k, struct queue_sending *s, struct err *e)
{
	struct rd rest = rd_of(buf_slice(&s->contents->transactions));
	size_t bytes_max = BATCH_BYTES;
	struct queued t = {0};

	while (rd_left(&rest)) {
		struct merge_result result = {0};
		bool counts = false;
		if (cli_interrupted())
			return err_set(e, ERR_CLOSED, "interrupted");
		int rc = send_batch(k, s, next_batch(rest, bytes_max, &counts), &result, e);
		/* A batch needs all its rows unlocked at once. */
		if (rc == ERR_LOCKED && (bytes_max /= 32))
			continue;
		if (rc)
			return rc;
		uint64_t n = 0;
		while (t.number < result.position && queued_next(&rest, &t))
			n++;
		if (n == 0)
			return err_set(e, ERR_REFUSED,
				       "the namespace was replaced during the merge");
		if (!counts)
			continue;
		s->listed += result.listed;
		s->applied += result.merged - result.listed;
		s->merged_before += n - result.merged;
	}
	return 0;
}

int send_all(struct cli *cli, struct queue_sending *s, struct err *e)
{
	struct caller *k;

	if (caller_new(&k, cli->client, e))
		return e->code;
	int rc = send_with(k, s, e);
	caller_free(k);
	return rc;
}
