/* What the agent asks the cluster for its own work on chunks: the file systems' metadata, and the
 * chunks of other nodes.
 *
 * Metadata are read linearizably, and written with this node's identity. All calls block, for up to
 * the deadline of a request.
 *
 * Threads: any; a `struct chunk_asker` belongs to one.
 */
#ifndef DROVER_AGENT_CHUNKS_CLUSTER_H
#define DROVER_AGENT_CHUNKS_CLUSTER_H

#include "common/client.h"
#include "common/proto/fs.h"

struct chunk_cluster;
struct service;

/* It exists until the process ends. */
int chunk_cluster_new(struct chunk_cluster **ret_cluster, struct service *service, struct err *e);

/* Returns the underlying client, after updating its list of members. */
struct client *chunk_cluster_client(struct chunk_cluster *c);

/* Sends a request to a node and appends its answer. ERR_NOT_FOUND may also mean that this node is
 * not a member. */
int chunk_cluster_ask(struct chunk_cluster *c, uint32_t node, const struct chunk_request *r,
		      struct buf *answer, struct err *e);

/* The same for many at once, whose answers are not needed. */
struct chunk_task {
	uint32_t node;
	struct chunk_request request;
	struct err result; /* code 0: done */
};
#define CHUNK_TASKS_MAX 16
void chunk_cluster_do(struct chunk_cluster *c, struct chunk_task *tasks, size_t n);

struct chunk_asker {
	struct chunk_cluster *cluster;
	struct caller *caller;
	struct buf body; /* of the last answer; replies point into it */
};
int chunk_asker_init(struct chunk_asker *a, struct chunk_cluster *c, struct err *e);

/* Runs operations on the file system in a namespace. Returns 0 with a reply for each, which have
 * errors of their own. ERR_NOT_FOUND: there is certainly no such file system. */
int chunk_asker_files(struct chunk_asker *a, const char *namespace, const struct fs_op *ops,
		      size_t n, struct fs_reply *ret_replies, struct err *e);
/* The same for one; its reply's error is returned as ERR_REFUSED. */
int chunk_asker_file(struct chunk_asker *a, const char *namespace, const struct fs_op *op,
		     struct fs_reply *ret_reply, struct err *e);
/* Calls found() with the name of every namespace that the cluster has. */
int chunk_asker_namespaces(struct chunk_asker *a,
			   int (*found)(void *ctx, const char *name, struct err *e), void *ctx,
			   struct err *e);

#endif
