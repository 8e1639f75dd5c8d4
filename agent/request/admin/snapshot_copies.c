#include "agent/request/admin/snapshot_copies.h"

#include "agent/request/base/events.h"
#include "agent/request/base/service.h"

#include <jansson.h>
#include <stdlib.h>

/* An RPC_SNAPSHOT; it is answered when the slowest group is done. */
struct snapshot_gather {
	struct job *job;
	pthread_mutex_t lock;
	unsigned left;
	json_t *list;
	struct err why; /* of the first failure */
};

static void gather_end(struct snapshot_gather *g)
{
	char *text = g->why.code == 0 ? json_dumps(g->list, JSON_COMPACT) : NULL;

	/* The log is compacted only up to what is durable in the files, so make a checkpoint
	 * soon. */
	struct service *svc = g->job->service;
	svc->ports.checkpoint(svc->ports.ctx);
	if (g->why.code != 0)
		job_fail_err(g->job, &g->why);
	else if (text)
		job_reply(g->job, slice_str(text));
	else
		job_fail(g->job, ERR_NOMEM, "no memory for the response");
	free(text);
	json_decref(g->list);
	pthread_mutex_destroy(&g->lock);
	free(g);
}

static void gather_one_less(struct snapshot_gather *g)
{
	pthread_mutex_lock(&g->lock);
	bool last = --g->left == 0;
	pthread_mutex_unlock(&g->lock);
	if (last)
		gather_end(g);
}

static void made(void *ctx, const struct snapshot_made *m, const struct err *e)
{
	struct snapshot_gather *g = ctx;
	char name[32];

	if (m)
		events_record(g->job->service, job_user(g->job), "took a snapshot of %s",
			      core_group_name(m->group, name, sizeof name));
	pthread_mutex_lock(&g->lock);
	if (m)
		json_array_append_new(
			g->list,
			json_pack("{s:i,s:s,s:I,s:I,s:I,s:I}", "group", (int)m->group, "name",
				  core_group_name(m->group, name, sizeof name), "index",
				  (json_int_t)m->index, "bytes", (json_int_t)m->bytes, "files",
				  (json_int_t)m->files, "ms", (json_int_t)m->ms));
	else if (g->why.code == 0)
		g->why = *e;
	pthread_mutex_unlock(&g->lock);
	gather_one_less(g);
}

void snapshot_copies_make(struct job *take_job)
{
	struct service *svc = take_job->service;
	struct snapshot_gather *g = calloc(1, sizeof *g);
	struct rd r = rd_of(take_job->call && !take_job->command ? rpc_call_body(take_job->call)
								 : slice_str(""));
	uint32_t first = 0, n = svc->groups_n;

	if (rd_left(&r) > 0) {
		uint64_t only = rd_varint(&r);
		if (!rd_end(&r) || only >= n) {
			free(g);
			job_fail(take_job, ERR_INVALID, "malformed request, or no such group");
			return;
		}
		first = (uint32_t)only;
		n = first + 1;
	}
	if (!g) {
		job_fail(take_job, ERR_NOMEM, "no memory for the request");
		return;
	}
	g->job = take_job;
	g->list = json_array();
	g->left = n - first + 1;
	pthread_mutex_init(&g->lock, NULL);
	for (uint32_t i = first; i < n; i++)
		snapshot_source_make(snapshots_source(svc->snapshots), i, made, g);
	gather_one_less(g);
}
