/* A request on its way through the node.
 *
 * A job is made when a call arrives, and exactly one part owns it at a time: the service routes it,
 * the loop confirms its read, an executor queues it, executes it or holds it until its index is
 * applied, a worker of the pool reads for it. The owner ends it once, with job_reply or job_fail.
 */
#ifndef DROVER_AGENT_EXECUTOR_JOB_H
#define DROVER_AGENT_EXECUTOR_JOB_H

#include "agent/base/mailbox.h"
#include "agent/consensus/core.h"
#include "agent/store/store.h"
#include "common/rpc.h"

enum job_kind {
	JOB_SQL,
	JOB_BARRIER,
	JOB_DIGEST,
	JOB_WAL,
	JOB_STATUS,
	JOB_NAMESPACES,
	JOB_GROUPS,
	JOB_TRANSFER,
	JOB_MEMBER,
	JOB_JOIN,
	JOB_SNAPSHOT,
	JOB_CERT,
	JOB_OBSERVE,
};

/* Where the job goes once the index it waits for is applied. */
enum job_next {
	JOB_TO_POOL,	/* run by a worker */
	JOB_TO_RESOLVE, /* look up its namespace again */
	JOB_TO_ANSWER,	/* its results are complete: reply */
};

/* See agent/request/read/read_lease.h. */
enum job_lease { JOB_LEASE_NONE, JOB_LEASE_UNCHECKED, JOB_LEASE_ENDED };

struct job;
struct parsed_command;
struct service;
struct local_request;

/* The next steps and the ends of a job, set by the code that made it (request/answer.h). Each
 * function takes ownership. */
struct job_ports {
	void (*reply_sql)(struct job *take_job, uint64_t index);
	void (*reply)(struct job *take_job, struct slice body);
	void (*fail)(struct job *take_job, const struct err *e);
	void (*fail_not_leader)(struct job *take_job);
	void (*ready)(struct job *take_job);   /* the index it waited for is applied */
	void (*read)(struct job *take_job);    /* it needs a reader */
	void (*prepare)(struct job *take_job); /* it has AWAITS_PREPARATION */
};

struct job {
	struct mail mail; /* must be first: links the job in mailboxes and lists */
	struct core_read read;
	enum job_kind kind;
	enum job_next next;
	enum job_lease lease;
	/* Who gets the answer. Both NULL: the node's own job, without an answer. */
	struct rpc_call *call;
	const struct local_request *local;
	const struct job_ports *ports;
	struct service *service; /* the service that handles it */
	uint32_t group;
	uint64_t ns;
	uint64_t index;	     /* must be applied (WAL: committed) before the job continues */
	uint64_t arrived_us; /* monotonic, like deadline_ms */
	uint64_t deadline_ms;
	/* If the request was sent again (common/proto/resend.h): the time from its first attempt to
	 * its arrival here. Otherwise 0. */
	uint32_t age_ms;
	bool resolved; /* the namespace was looked up in an up-to-date namespace list */
	/* Its namespace seemed to have ACCESS = 'LOADING' (request/base/loading.h), so the job is
	 * not forwarded until it is `resolved`. */
	bool may_be_loading;
	bool unplaced;	   /* its statements may name another namespace than sql.namespace */
	bool linearizable; /* a read for which the namespace's name must be current too */
	void (*again)(struct job *take_job); /* JOB_TO_RESOLVE: the step that looks it up */
	struct sql_request sql;
	bool reads_detail;	  /* the sender can decode sql_answer.detail */
	struct buf own;		  /* holds a rewritten request; sql points into it */
	struct sql_writer writer; /* into `own` */
	struct buf restated;	  /* if it is not empty, it replaces the request that arrived */
	struct buf table_grants;  /* of `sql` */
	/* CREATE, ALTER and DROP NAMESPACE: */
	struct {
		bool create_or_drop;	      /* it was rewritten, so errors are translated back */
		char name[SQL_NAMESPACE_MAX]; /* also that of a FLUSH */
		/* Until an ALTER or DROP is in effect (executor_options.h): the group that it waits
		 * for next, and for which version. */
		uint32_t options_group;
		uint64_t options_version;
		bool drops; /* a DROP that waits until it is in effect */
	} change;
	struct slice files; /* its file operations; .p NULL: it is another request */
	bool formats;	    /* the request creates a file system */
	struct store_request request;
	bool alone;		  /* a long read: a reader does not combine it with others */
	uint64_t locked_until_ms; /* end of its wait for an open transaction; 0: it did not wait */
	uint64_t locked_since_us,
		lock_wait_us;	  /* start of the current wait; sum of those that ended */
	struct presence *watched; /* job_watch_sender() */
	struct {
		uint64_t from, count, bytes_max;
		bool optional_items; /* the requester can read them */
	} wal;
	/* A query of system.tables waits for each namespace to become readable, in order of id.
	 * This is the id of the last one that it has waited for. */
	uint64_t last_sized;
	/* TRANSFER: */
	uint32_t target;
	/* MEMBER, JOIN: owned */
	struct member_request *member;
	/* SQL that is one of drover's own statements (command.h): owned */
	struct parsed_command *command;
	/* The request before its per-user tables were resolved (agent/request/per_user/route.h). */
	struct sql_request asked;
	struct {
		struct buf body; /* `sql` may point into it */
		/* A bit for each table that is read as empty, being newer than the snapshot. */
		uint32_t empty_tables;
		/* If the request was redirected to a user shard, its response has this position
		 * instead of the shard's. parent_group 0: it was not redirected. */
		uint32_t parent_group;
		uint64_t parent_index;
	} per_user;
	unsigned tries; /* how often it has begun again */
	bool rewritten; /* it is forwarded as `sql` has it, not as it arrived */
	/* At a replica (agent/request/offline/offline.h): */
	struct {
		bool may_queue;
		bool passed;	/* the offline queue has declined it, so it is routed normally */
		bool returned;	/* forwarding it has failed, */
		bool forwarded; /* … and it may have been executed */
		bool writes;
		bool queued; /* the write is in the offline queue; the response says so */
	} offline;
	void (*on_end)(void *watcher); /* job_watch() */
	void *watcher;
};

/* call NULL: a job of the local API (set job->local) or of the node itself. Returns NULL without
 * memory. */
struct job *job_new(const struct job_ports *ports, struct service *svc, struct rpc_call *call,
		    enum job_kind kind, uint64_t default_ms, uint64_t answer_bytes_max);
/* Only for its ports, once they have answered. */
void job_free(struct job *job);

/* Appends a statement of the node's own, with as many of `params` as its highest ?N says. */
void job_add(struct job *job, const char *sql, const struct value *params);
/* Replaces the request's statements by those that were added. false: there was no memory for them,
 * and the job has failed. */
bool job_rewrite(struct job *job);

/* Forgets the outcome of its request, which is to run again. */
void job_restart(struct job *job);

/* Has on_end() called once: when the job is freed, or gets another watcher. */
void job_watch(struct job *job, void (*on_end)(void *watcher), void *watcher);

/* The job may keep others waiting, so it is to be cancelled soon if its sender falls silent. */
void job_watch_sender(struct job *job);

/* Tells the client whether the job is being worked on (then it need not ask elsewhere) or waits;
 * see rpc_call_works. */
void job_works(struct job *job, bool works);
/* The job may take all the time its client allows, not only one attempt's (common/client.h). */
void job_takes_long(struct job *job);

/* Answers with the results in job->request, as of `index`. Frees the job. */
void job_reply_sql(struct job *job, uint64_t index);
/* Answers with any other body. Frees the job. */
void job_reply(struct job *job, struct slice body);
/* Answers with an error; NOT_LEADER names the leader if it is known. Frees the job. */
void job_fail(struct job *job, int status, const char *fmt, ...)
	__attribute__((format(printf, 3, 4)));
void job_fail_err(struct job *job, const struct err *e);
void job_fail_not_leader(struct job *job);
void job_ready(struct job *take_job);
void job_read(struct job *take_job);

/* The time since its first attempt, here or at another node. */
uint64_t job_age_us(const struct job *job);

/* Call it last before an answer is encoded for the client. */
static inline void job_put_position(const struct job *job, struct sql_answer *a)
{
	if (job->per_user.parent_group) {
		a->group = job->per_user.parent_group;
		a->index = job->per_user.parent_index;
	}
}

static inline struct job *job_of_mail(struct mail *m)
{
	return (struct job *)m;
}

static inline struct job *job_of_read(struct core_read *r)
{
	return (struct job *)((char *)r - offsetof(struct job, read));
}

/* A queue of jobs, first in first out. */
struct job_list {
	struct job *first;
	struct job **last;
	size_t n;
};
void job_list_init(struct job_list *l);
void job_list_add(struct job_list *l, struct job *job);
void job_list_insert(struct job_list *l, struct job *job); /* by the time of arrival */
void job_list_remove(struct job_list *l, struct job *job);
struct job *job_list_take(struct job_list *l); /* NULL: empty */

#endif
