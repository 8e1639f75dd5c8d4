/* The internals of contents: jobs, which are one chunk on its way to nodes or from one, and what is
 * known about the nodes. Private to console/fs.
 *
 * content_job.c decides what a job does next, content_wire.c talks to nodes and cluster for it,
 * content_nodes.c finds the nodes and their space, content.c is the interface.
 *
 * One lock guards everything. It is not held while requests are started or `done` is called. All
 * network callbacks call content_enter before they use the volume. content_free waits for those
 * that have entered, and later calls of content_enter fail. So it need not wait for nodes that do
 * not answer. Reference counts keep the memory until the last request has ended.
 */
#ifndef DROVER_CONSOLE_FS_CONTENT_STATE_H
#define DROVER_CONSOLE_FS_CONTENT_STATE_H

#include "console/fs/content.h"
#include "console/fs/distribution.h"
#include "console/fs/volume_state.h"

#define CONTENT_STORES_MAX 8	 /* concurrent chunk stores; more are queued */
#define CONTENT_LOADS_MAX 16	 /* concurrent chunk loads; more are queued */
#define CONTENT_WAITING_MAX 1024 /* queued jobs; more fail with ERR_BUSY */
#define CONTENT_LIMIT_MS 30000	 /* timeout of a whole job */
#define CONTENT_ANSWER_MS 10000	 /* timeout of one request to one node */
#define CONTENT_GIVEN_UP_BYTES_MAX (64u << 10)
#define CONTENT_REPORTED 64
#define CONTENT_STATUS_BYTES_MAX (4u << 20)

struct content_node {
	uint32_t id;
	bool near, member; /* not a member: only known from a piece's list of nodes */
	bool full;
	uint32_t zone;
	struct chunk_space space; /* as last reported */
	unsigned owes;		  /* number of unanswered requests */
	uint64_t silent_us;	  /* since when it has had requests and not responded */
	bool late;		  /* its last answer did not come in time */
};

struct content_job {
	struct content_job *prev, *next;
	struct fs_content *content;
	atomic_uint refs; /* one for the job lists until it is over, and one for each request */
	bool stores, over;
	bool fresh;	   /* just moved from `waiting` to `running`; pump() starts it */
	unsigned pending;  /* requests to nodes */
	uint64_t live;	   /* nodes from which an answer is soon expected; a bit for each of
			      content.nodes, as in the other sets */
	uint64_t among;	   /* loads: nodes that have a copy */
	uint64_t placed;   /* stores: nodes that have a copy, or are getting one */
	uint64_t tried;	   /* nodes that were asked in this round, i.e. this pass over the nodes */
	uint64_t barred;   /* will not be asked again */
	bool knows_where;  /* the cluster was asked in this round which nodes have copies now */
	bool unused;	   /* the cluster has said that no file refers to the chunk any more */
	uint64_t asked_us; /* the last request */
	uint64_t due_us;   /* 0, or the next round begins then */
	uint64_t created_us, end_us;
	struct err why;
	struct fs_piece piece;

	struct blob *bytes; /* to store */
	struct buf head;
	uint32_t from, n; /* to load: of the chunk */
	content_stored *stored;
	content_loaded *loaded;
	void *ctx;
};

struct content_jobs {
	struct content_job *first, *last;
	unsigned n;
};

struct fs_content {
	atomic_uint refs;
	struct volume *volume; /* only inside of content_enter and content_leave */
	struct client *client;
	uint64_t volume_number;
	uint32_t copies;
	struct hub_timer tick;

	pthread_mutex_t lock;
	pthread_cond_t changed;
	bool closing;
	unsigned inside;
	struct prng random;
	struct content_jobs running[2], waiting[2]; /* [0] loads, [1] stores */
	struct content_node nodes[DISTRIBUTION_NODES_MAX];
	unsigned nodes_n;
	bool space_known;
	bool space_wanted;	 /* a job needs newer figures before it fails */
	uint64_t space_heard_us; /* when the current figures were requested */
	unsigned space_pending;
	uint64_t space_us, members_us; /* when they were last asked for; 0: never */
	struct buf status;	       /* an answer with the members, for content_tick */
	bool ticking, deferred;
	bool pumping;			     /* a thread starts fresh jobs */
	struct buf given_up;		     /* ids, for FS_GIVE_UP */
	uint64_t given_up_from;		     /* their session */
	uint64_t reported[CONTENT_REPORTED]; /* copies whose damage is known to the cluster */
	unsigned reported_n;
};

bool content_enter(struct fs_content *c); /* false: it is being closed */
void content_leave(struct fs_content *c);
void content_unref(struct fs_content *c);
void content_send_given_up(struct fs_content *c); /* the lock must not be held */

/* content_job.c */
/* On failure the job is freed. */
int content_job_start(struct content_job *take_job, struct err *e);
/* Starts what the job needs now, or ends it. The lock must not be held. */
void content_job_go(struct content_job *job);
void content_job_unref(struct content_job *job);
/* A node's answer; `bytes` are those that were asked for. */
void content_job_answer(struct content_job *job, unsigned node, int status, struct slice bytes,
			const struct err *why);
/* The same for the cluster's response with bytes that are stored in the metadata. */
void content_job_inline(struct content_job *job, int status, struct slice bytes,
			const struct err *why);
/* Which nodes have copies now. */
void content_job_where(struct content_job *job, uint64_t among, bool unused);
/* The lock is held: makes the timer's thread continue all jobs now. */
void content_job_defer(struct fs_content *c);
void content_keep_ticking(struct fs_content *c); /* the lock is held */
void content_job_stop(struct fs_content *c);	 /* ends all, with ERR_CLOSED */
void content_tick(void *ctx);			 /* the timer's */

/* content_wire.c */
void content_wire_try(struct content_job *job, unsigned node);
void content_wire_where(struct content_job *job);
/* Asks the cluster for bytes that are in the metadata. */
void content_wire_inline(struct content_job *job);
/* Tells the cluster of a damaged copy. */
void content_wire_report(struct content_job *job, uint32_t node_id);

/* content_nodes.c. The lock is held unless said otherwise. */
unsigned content_node(struct fs_content *c, uint32_t id); /* DISTRIBUTION_NODES_MAX: too many */
uint64_t content_members(const struct fs_content *c);
void content_nodes_for_distribution(struct fs_content *c, struct distribution_node *ret_nodes);
bool content_node_is_silent(const struct content_node *node, uint64_t now_us);
bool content_any_late(const struct fs_content *c);
void content_node_asked(struct fs_content *c, unsigned node);
void content_node_heard(struct fs_content *c, unsigned node, int status);
/* Without the lock: requests members and free space, unless that was done a moment ago. */
void content_nodes_refresh(struct fs_content *c);
/* Without the lock: fetches the member list; blocks. */
int content_nodes_find(struct fs_content *c, struct err *e);
/* Without the lock, and not in a network callback: updates the members from c->status. */
void content_nodes_learn(struct fs_content *c);

#endif
