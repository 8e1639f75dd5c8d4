/* The service: what a node serves requests from, and the steps that all kinds of request share.
 *
 * Threads: any.
 */
#ifndef DROVER_AGENT_REQUEST_BASE_SERVICE_H
#define DROVER_AGENT_REQUEST_BASE_SERVICE_H

#include "agent/base/environment.h"
#include "agent/base/log_tail.h"
#include "agent/base/problems.h"
#include "agent/members/features.h"
#include "agent/members/namespace_list.h"
#include "agent/members/trust.h"
#include "agent/net/peers.h"
#include "agent/executor/executor.h"
#include "agent/snapshot/snapshots.h"
#include "agent/stream/group_view.h"
#include "agent/stream/source.h"

#define SERVICE_REJOINING "this node is rejoining the cluster"

struct read_pool;
struct sessions;
struct forwarder;
struct neighbours;
struct offline;

/* Latencies of the writes that this node answered as leader, from arrival until they were
 * committed. */
struct commit_times {
	uint64_t count, p50_us, p99_us, max_us;
};

/* Functions of the node that requests need. Any thread. */
struct service_ports {
	void (*put_metrics)(void *ctx, struct buf *b);
	struct commit_times (*commit_times)(void *ctx); /* of the last complete interval */
	void (*checkpoint)(void *ctx);			/* makes a checkpoint soon */
	void *ctx;
};

/* Metrics of another part (metrics_text.h); put() may be called until the process ends. */
#define METRICS_SOURCES_MAX 8
struct metrics_source {
	void (*put)(void *ctx, struct buf *b);
	void *ctx;
};

/* Forwards a job to the node that can serve it (forward.h); answers and frees it, now or later. */
typedef void service_pass_on(struct service *svc, struct job *take_job, int status,
			     const char *why);

/* The contents of files (agent/chunks/). Any thread; `take` must not wait. */
struct service_chunks {
	void (*take)(void *ctx, struct rpc_call *take_call); /* a RPC_CHUNK */
	json_t *(*status)(void *ctx);			     /* for RPC_STATUS */
	/* Fails a MEMBER_REMOVE that would lose files, else calls member_checked(). Does not wait.
	 */
	void (*check_removal)(void *ctx, struct job *take_job, uint64_t members_us);
	void *ctx;
};

/* The continuous backup (agent/backup/). Any thread; none of these waits. */
struct service_backup {
	void (*take)(void *ctx, struct rpc_call *take_call); /* a RPC_BACKUP */
	json_t *(*status)(void *ctx);			     /* for RPC_STATUS */
	/* The last entry of the group that the backup has shipped; it needs the log from there on.
	 * 0: not known; UINT64_MAX: no backup. */
	uint64_t (*needs)(void *ctx, uint32_t group);
	/* The backup's lag: changes that are younger than this may not have been shipped yet. 0: no
	 * backup; UINT64_MAX: not known. */
	uint64_t (*lag_ms)(void *ctx);
	bool (*copies)(void *ctx); /* is this node making a base copy? */
	void *ctx;
};

/* Alerts (agent/alerts/). Any thread; neither waits. */
struct service_alerts {
	void (*take)(void *ctx, struct rpc_call *take_call); /* a RPC_ALERTS */
	json_t *(*status)(void *ctx);			     /* for RPC_STATUS */
	void *ctx;
};

/* How this node's digests of a group compare with the voters', at the newest barrier. */
struct service_comparison {
	uint64_t index;
	bool settled;	  /* another voter's digest matches, or all reachable voters have replied */
	bool differs;	  /* from a majority */
	bool disputed;	  /* from some voter */
	uint32_t same_as; /* a voter with the same digests; 0: none */
};

/* Repairs (agent/repair/). Any thread; neither waits. */
struct service_repair {
	void (*take)(void *ctx, struct rpc_call *take_call); /* a RPC_REPAIR */
	struct service_comparison (*comparison)(void *ctx, uint32_t group);
	void *ctx;
};

/* Everything that requests are served from: the lower layers, and modules that only requests use.
 * The node creates it; all of it exists until the process ends. */
struct service {
	const struct agent_conf *conf;
	const struct environment *env;
	uint32_t groups_n;
	uint64_t started_ms;
	const atomic_bool *stopping;
	/* Set after `droverd recover`, until the member list has only this node. */
	const atomic_bool *recovered;
	struct service_ports ports;

	struct hub *hub;
	struct peers *peers;
	struct faults *faults;
	struct wal *wal;
	struct loop *loop;
	struct pace *pace;
	struct replica *replica; /* NULL: this node is no replica */
	struct stream_source *stream;
	struct snapshots *snapshots;
	struct executors *executors;
	struct namespace_list *namespace_list;
	struct member_list *members;
	struct preferences *preferences;
	struct users *users;
	struct features *features;
	struct trust *trust;
	struct problems *problems;
	struct log_tail *log_tail;

	struct read_pool *pool;
	struct sessions *sessions;     /* of HTTP and MySQL */
	struct neighbours *neighbours; /* NULL: other members are not asked */
	struct forwarder *forward;
	struct offline *offline;
	struct directories *directories;
	struct statement_stats *statements;
	struct status_history *history;
	struct proxies *proxies;
	struct key_logins *key_logins;
	service_pass_on *_Atomic pass_on; /* NULL: requests that need another node fail */
	const struct service_chunks *_Atomic chunks; /* NULL: this node keeps none */
	const struct service_backup *_Atomic backup; /* NULL: not started */
	const struct service_alerts *_Atomic alerts; /* NULL: not started */
	const struct service_repair *repair;
	atomic_bool
		comparison_wanted; /* digests have differed since the last scheduled comparison */
	struct metrics_source metrics[METRICS_SOURCES_MAX];
	atomic_uint metrics_n;
	atomic_bool serving;			    /* every protocol serves clients */
	atomic_uint_fast64_t reads;		    /* requests answered by reads */
	atomic_uint_fast64_t slow;		    /* number of slow statements: slow.h */
	atomic_uint_fast64_t passed_on, passing_on; /* requests forwarded: ever, and now */
	_Atomic double writes_per_s, reads_per_s;   /* in the last second */
	atomic_uint_fast64_t disk_full_s;	    /* forecast; 0: the disk is not filling */
	/* Expiry of the certificates in use for HTTPS and from mysql.crt; 0: there is none. */
	atomic_uint_fast64_t https_until_s, mysql_until_s;
	_Atomic uint8_t mysql_print[32]; /* SHA-256 of the MySQL port's certificate */
	atomic_bool disk_hung;		 /* only this node's disk hangs: send requests elsewhere */
	atomic_bool draining; /* the node is about to stop, and proxies should leave it */
	atomic_uint_fast64_t lease_reads[CORE_GROUPS_MAX]; /* reads that the lease has confirmed */
};

/* The state of a group as this node knows it. Any thread. */
static inline void service_view(const struct service *svc, uint32_t group,
				struct core_view *ret_view)
{
	group_view(&(struct group_views){svc->loop, svc->replica, svc->wal}, group, ret_view);
}

/* Only for the thread that starts the protocols, one after another. */
void service_add_metrics(struct service *svc, struct metrics_source source);

/* A client got an answer with the state at this index (executor_saw). */
void service_saw(struct service *svc, uint64_t group, uint64_t index);

/* For a namespace that is not known here, since another node may have just created it: calls
 * `again` with job->resolved set, once this node's namespace list is certainly up to date. */
void service_resolve(struct job *take_job, void (*again)(struct job *take_job));
/* Finds a namespace. false: the job was taken; it has failed, or comes to `again` as above. */
bool service_find(struct job *job, struct slice name, void (*again)(struct job *take_job),
		  struct namespace_list_row *ret_row);
/* Does the caller's role allow writing? */
bool service_may_write(const struct job *job);

/* Waits for a feature, which a new cluster has a moment after it starts. Returns as
 * features_missing() does. Only for workers of the pool. */
int service_await_feature(const struct job *job, enum feature feature, const char *what,
			  struct err *e);
/* Has the leader of group 0, which this node should be, execute the statements of job_add(). */
void service_write_meta(struct job *take_job, uint32_t flags);
void job_reply_json(struct job *take_job, json_t *take_json); /* NULL: no memory */

/* Runs one read on a namespace of this node; *results has the form of an answer. */
typedef int system_read(void *reader, uint32_t group, uint64_t ns, const char *sql,
			struct buf *results, struct err *e);

struct system_asker {
	const char *user;
	enum link_role role; /* for all namespaces; 0: none */
	bool admin;	     /* sees all users, and the log */
	system_read *read;
	void *reader;
	const json_t *activity; /* activity_join(), if the statement needs it */
};

/* For a job with a client: the request's bytes, and the client's role and user. */
struct slice job_body(const struct job *job);
enum link_role job_role(const struct job *job);
const char *job_user(const struct job *job); /* the account (common/proto/account.h) */
/* The account whose privileges apply: the user's, or that of a routine's definer. */
const char *job_account(const struct job *job);
/* The namespace of job->sql; USERS_EVERYWHERE if another node may have to determine it. */
struct slice job_namespace(const struct job *job);
/* The privileges (common/proto/privileges.h) of job_account() in job_namespace().
 * job_privileges_within() also includes those on any of the namespace's tables. */
uint32_t job_privileges(const struct job *job);
uint32_t job_privileges_within(const struct job *job);
/* Whether the protocol has checked the privileges for the statements. */
bool job_is_checked(const struct job *job);
/* Sets sql.user, sql.lacks and sql.table_grants, unless another node has. */
void job_put_grants(struct job *job);
/* Like job_fail, but never forwards the request to another node (forward.h). */
void job_fail_finally(struct job *job, int status, const char *text);

/* Callbacks that return a job to the top layer of agent/request. Filled in by calls.c. */
extern const struct service_hooks {
	const struct job_ports *ports; /* for job_new() */
	/* The functions of routing.h. */
	void (*sql)(struct job *take_job);
	void (*route)(struct job *take_job);
	void (*route_to)(struct job *take_job, const struct namespace_list_row *row);
	void (*write)(struct job *take_job);
	/* Runs a job other than a query on a worker of the pool. */
	void (*work)(struct job *take_job, system_read *read, void *reader);
	void (*fail_finally)(struct job *take_job, const struct err *e);
	void (*recall)(struct service *svc, bool (*wanted)(const struct job *job)); /* forward.h */
} service_hooks;

#endif
