#include "agent/chunks/last_copies.h"

#include "agent/chunks/nodes.h"
#include "agent/chunks/owners.h"
#include "agent/request/admin/member.h"
#include "agent/request/base/service.h"
#include "common/thread.h"

#include <pthread.h>
#include <stdlib.h>

#define PAGE 5000

struct last_copies {
	struct service *service;
	atomic_bool running; /* the thread that sets it owns the fields below */
	struct chunk_asker asker;
	struct chunk_nodes nodes;
	struct job *job;
	uint64_t members_us;
};

static bool has_other_copy(const struct last_copies *l, const struct fs_chunk *c)
{
	for (size_t k = 0; k < l->nodes.n; k++) {
		const struct decide_node *node = &l->nodes.list[k];
		if (node->state != DECIDE_UP || node->id == l->job->member->id)
			continue;
		for (uint32_t i = 0; i < c->nodes_n; i++) {
			if (c->copies[i].node == node->id && c->copies[i].state == FS_COPY_GOOD)
				return true;
		}
	}
	return false;
}

static int check_volume(struct last_copies *l, const char *name, struct err *e)
{
	const struct member_request *r = l->job->member;
	struct fs_op op = {.verb = FS_CHUNKS, .to = r->id, .length = PAGE};
	struct fs_reply reply = {.more = true};
	unsigned long long last = 0;
	struct fs_chunk c;

	while (reply.more) {
		if (chunk_asker_file(&l->asker, name, &op, &reply, e) < 0)
			return ERR_BUSY;
		for (struct rd rd = rd_of(reply.data); fs_chunk_next(&rd, &c);) {
			last += !c.gone && !has_other_copy(l, &c);
			op.session = c.session;
			op.number = c.number;
		}
	}
	if (last == 0)
		return 0;
	return err_set(
		e, ERR_REFUSED,
		"%s was not removed: it has the last available copy of %llu chunks of file "
		"system %s; run 'drover member remove %s' (0.3.0 or later), which moves them "
		"or lists the files that would be lost",
		r->name, last, name, r->name);
}

static int check(struct last_copies *l, struct err *e)
{
	struct chunk_owners owners = {0};
	int rc = chunk_owners_find(&owners, &l->asker, e) < 0 || !owners.all ? ERR_BUSY : 0;

	chunk_nodes_look(&l->nodes, l->service);
	for (size_t i = 0; i < owners.n && rc == 0; i++)
		rc = check_volume(l, owners.list[i].name, e);
	chunk_owners_done(&owners);
	if (rc == ERR_BUSY)
		err_set(e, rc,
			"cannot check whether %s has the last copies of files, because a namespace "
			"cannot be read; see 'drover status' and try again",
			l->job->member->name);
	return rc;
}

static void *run(void *arg)
{
	struct last_copies *l = arg;
	struct job *job = l->job;
	uint64_t members_us = l->members_us;
	struct err e = {0};
	int rc = check(l, &e);

	if (rc == 0 && atomic_load(l->service->stopping))
		rc = err_set(&e, ERR_BUSY, "this node is stopping; try again");
	atomic_store(&l->running, false);
	if (rc < 0)
		job_fail_err(job, &e);
	else
		member_checked(job, members_us);
	return NULL;
}

void last_copies_check(struct last_copies *l, struct job *take_job, uint64_t members_us)
{
	pthread_t thread;

	if (atomic_exchange(&l->running, true)) {
		job_fail(take_job, ERR_BUSY, "another removal is being checked; try again");
		return;
	}
	l->job = take_job;
	l->members_us = members_us;
	if (thread_start(&thread, "chunk-remove", run, l) != 0) {
		atomic_store(&l->running, false);
		job_fail(take_job, ERR_NOMEM, "cannot start a thread to check the node's chunks");
		return;
	}
	pthread_detach(thread);
}

int last_copies_new(struct last_copies **ret_check, struct service *service,
		    struct chunk_cluster *cluster, struct err *e)
{
	struct last_copies *l = calloc(1, sizeof *l);

	if (!l)
		return err_set(e, ERR_NOMEM, "no memory to check removals");
	l->service = service;
	int rc = chunk_asker_init(&l->asker, cluster, e);
	if (rc < 0) {
		free(l);
		return rc;
	}
	*ret_check = l;
	return 0;
}
