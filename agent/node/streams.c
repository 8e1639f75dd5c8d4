#include "agent/node/streams.h"

#include "agent/base/fatal.h"
#include "agent/members/announcement.h"
#include "agent/members/identity.h"
#include "agent/node/node.h"
#include "agent/snapshot/source.h"
#include "common/mark.h"
#include "common/proto/user_shard.h"

#include <stdlib.h>
#include <string.h>

static struct incarnation incarnation(void *ctx)
{
	struct node *n = ctx;

	return identity_get(n->identity);
}

/* --- source --- */

static void view(void *ctx, uint32_t group, struct stream_view *ret_view)
{
	struct node *n = ctx;
	struct core_view v;

	service_view(&n->service, group, &v);
	/* A replica can only send what is in its log, not all that it knows to be committed. */
	*ret_view = (struct stream_view){
		.committed = n->service.replica ? v.last_index : v.commit,
		.term = v.term,
		.leader = v.leader,
		.hops = n->service.replica ? replica_hops(n->service.replica) : 0};
}

static enum stream_passes passes(void *ctx, uint64_t ns, const struct stream_names *names)
{
	struct node *n = ctx;
	char name[SQL_NAMESPACE_MAX];

	if (namespace_list_name(n->service.namespace_list, ns, name, sizeof name))
		return stream_names_have(names, user_shard_parent(slice_str(name)))
			       ? STREAM_PASSES
			       : STREAM_PASSES_NOT;
	return namespace_list_dropped(n->service.namespace_list, ns) ? STREAM_PASSES_NOT
								     : STREAM_PASSES_LATER;
}

/* A replica can only serve followers whose filters need nothing that its own filter excludes; they
 * would mistake the gaps for the complete data. */
static int check_filter(struct node *n, const struct stream_filter *filter, struct err *e)
{
	struct stream_filter *own = malloc(sizeof *own);
	int rc = own ? 0 : err_set(e, ERR_NOMEM, "no memory for the filters");

	if (rc == 0)
		rc = stream_names_parse(&own->namespaces, n->service.conf->replica_namespaces, e);
	if (rc == 0)
		rc = stream_names_parse(&own->tables, n->service.conf->replica_tables, e);
	if (rc == 0 && (!stream_names_cover(&own->namespaces, &filter->namespaces) ||
			!stream_names_cover(&own->tables, &filter->tables))) {
		MARK(stream_wants_more_than_its_source);
		rc = err_set(e, ERR_REFUSED,
			     "%s is a filtered replica (namespaces = %.60s, tables = %.60s) and "
			     "lacks data that this replica needs; use the same or narrower "
			     "filters, or another source",
			     n->service.conf->name, n->service.conf->replica_namespaces,
			     n->service.conf->replica_tables);
	}
	free(own);
	return rc;
}

static int may_follow(void *ctx, uint32_t node, unsigned understands,
		      const struct stream_filter *filter, struct err *e)
{
	struct node *n = ctx;
	struct member_row row;

	if (!member_list_find(n->service.members, node, &row) || row.role == MEMBER_REMOVED)
		return err_set(e, ERR_AUTH,
			       "node %u is not a member; stop its agent, or add it again as a new "
			       "node (drover member add)",
			       node);
	if (understands != 0 && understands < features_level(n->service.features))
		return err_set(e, ERR_UNSUPPORTED,
			       "%s is excluded: the cluster is at feature level %u, but its drover "
			       "supports only levels up to %u; install drover %s or later there",
			       row.name, features_level(n->service.features), understands,
			       announcement_since(features_level(n->service.features)));
	return filter && agent_conf_is_replica(n->service.conf) ? check_filter(n, filter, e) : 0;
}

static void snapshot(void *ctx, struct slice request,
		     void (*answer)(void *answer_ctx, struct slice body), void *answer_ctx)
{
	struct node *n = ctx;

	snapshot_source_ask(snapshots_source(n->service.snapshots), request, answer, answer_ctx);
}

int streams_new_source(struct node *n, struct err *e)
{
	struct stream_source_options o = {.wal = n->service.wal,
					  .groups_n = n->service.groups_n,
					  .faults = n->service.faults,
					  .view = view,
					  .passes = passes,
					  .may_follow = may_follow,
					  .incarnation = incarnation,
					  .snapshot = snapshot,
					  .ctx = n};

	return stream_source_new(&n->service.stream, &o, e);
}

/* --- replica --- */

static void add_source(const struct member_row *row, struct conf_node *ret_nodes, size_t *count,
		       size_t max)
{
	if (*count == max || row->role == MEMBER_REMOVED)
		return;
	struct conf_node *node = &ret_nodes[(*count)++];
	*node = (struct conf_node){.id = row->id};
	memcpy(node->name, row->name, sizeof node->name);
	memcpy(node->peer, row->peer, sizeof node->peer);
	memcpy(node->rpc, row->rpc, sizeof node->rpc);
	memcpy(node->key, row->key, sizeof node->key);
}

static size_t any_source(struct node *n, struct conf_node *ret_nodes, size_t max)
{
	struct member_row *rows;
	size_t rows_n, count = 0;

	if (member_list_all(n->service.members, &rows, &rows_n) < 0)
		return 0;
	for (size_t i = 0; i < rows_n; i++) {
		if (rows[i].role == MEMBER_VOTER || rows[i].role == MEMBER_LEARNER)
			add_source(&rows[i], ret_nodes, &count, max);
	}
	free(rows);
	return count;
}

static size_t sources(void *ctx, struct conf_node *ret_nodes, size_t max)
{
	struct node *n = ctx;
	const char *at = n->service.conf->replica_source;
	char item[CONF_LIST_MAX];
	struct member_row row;
	size_t count = 0;

	if (strcmp(at, "any") == 0)
		return any_source(n, ret_nodes, max);
	while (conf_list_next(&at, item, sizeof item)) {
		if (member_list_find(n->service.members, (uint32_t)strtoul(item, NULL, 10), &row))
			add_source(&row, ret_nodes, &count, max);
	}
	return count;
}

static void kick_log(void *ctx)
{
	struct node *n = ctx;

	wal_writer_kick(n->writer);
}

static void commit(void *ctx, uint32_t group, uint64_t index)
{
	struct node *n = ctx;

	executor_commit(n->executors.of[group], index);
	stream_source_committed(n->service.stream, group, index);
}

static uint64_t applied(void *ctx, uint32_t group)
{
	struct node *n = ctx;

	return executor_applied(n->executors.of[group]);
}

static void fatal(void *ctx, const struct err *e)
{
	(void)ctx;
	agent_fatal("stream", e);
}

/* Whether to fetch this namespace of a snapshot. Fails if its name is not known yet, as when a
 * source that has just started is behind in group 0 only. If it were fetched anyway, an excluded
 * namespace would stay here for ever, without its later entries. */
static int wants(void *ctx, uint64_t ns, struct err *e)
{
	struct node *n = ctx;
	struct stream_names names;

	if (stream_names_parse(&names, n->service.conf->replica_namespaces, NULL) < 0 ||
	    names.n == 0)
		return 1;
	enum stream_passes answer = passes(n, ns, &names);
	if (answer == STREAM_PASSES_LATER)
		return err_set(
			e, ERR_BUSY,
			"its snapshot has a namespace that its list of namespaces lacks so far");
	return answer == STREAM_PASSES;
}

static void install(void *ctx, uint32_t group, const char *dir, const struct manifest *m)
{
	struct node *n = ctx;
	struct err e;

	if (executor_install(n->executors.of[group], dir, m, &e) < 0)
		agent_fatal("stream", &e);
}

int streams_new_replica(struct node *n, struct err *e)
{
	struct replica_options o = {.conf = n->service.conf,
				    .hub = n->service.hub,
				    .faults = n->service.faults,
				    .wal = n->service.wal,
				    .disk = n->env.disk,
				    .groups_n = n->service.groups_n,
				    .seed = n->env.random(n->env.random_ctx),
				    .chunk_bytes = n->env.snapshot_chunk_bytes,
				    .credit_bytes = n->env.stream_credit_bytes,
				    .sources = sources,
				    .kick_log = kick_log,
				    .commit = commit,
				    .applied = applied,
				    .wants = wants,
				    .install = install,
				    .incarnation = incarnation,
				    .fatal = fatal,
				    .ctx = n};

	return agent_conf_is_replica(n->service.conf) ? replica_new(&n->service.replica, &o, e) : 0;
}

int streams_run(struct node *n, struct err *e)
{
	int rc = stream_source_run(n->service.stream, e);

	if (rc == 0 && n->service.replica)
		rc = replica_run(n->service.replica, e);
	return rc;
}

void streams_stop(struct node *n)
{
	replica_stop(n->service.replica);
	stream_source_stop(n->service.stream);
}
