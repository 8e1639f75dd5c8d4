/* The state of the cluster over time, which every view of the console draws.
 *
 * The model is fed with news (news.h). Views ask for a moment: "what was known at `at_us`". That is
 * the present in a live session, or the time that the user has moved to. The model does not depend
 * on terminals, networks or clocks.
 *
 * The history of a node is a list of samples: one for each status that arrived, and one for each
 * look at the process that found a change. At MODEL_SAMPLES_MAX samples, neighbouring ones are
 * merged, more of them the older they are: the newest minute keeps a resolution of tenths of a
 * second, while hours fit into bounded memory. Counters only grow and maxima are kept, so merging
 * loses no peak. Samples are not merged across a change of a state, a role, a leader or a cut.
 * Events, log lines and log entries are kept in rings, which drop the oldest.
 *
 * Threads: one. Returned pointers are valid until the next model_take().
 */
#ifndef DROVER_CONSOLE_WATCH_MODEL_MODEL_H
#define DROVER_CONSOLE_WATCH_MODEL_MODEL_H

#include "common/log.h"
#include "console/cluster/cluster.h"
#include "console/cluster/problems.h"
#include "console/watch/model/news.h"

#define MODEL_SAMPLES_MAX 4096		     /* for each node */
#define MODEL_SAMPLES_BYTES_MAX (256u << 20) /* for all nodes: large clusters keep fewer */
#define MODEL_EVENTS_MAX 10000
#define MODEL_LINES_MAX 50000
#define MODEL_LINES_BYTES_MAX (32u << 20)
#define MODEL_ENTRIES_MAX 5000
#define MODEL_LOADS_MAX 7200 /* seconds of load tests */
#define MODEL_LOADS_BYTES_MAX (16u << 20)
#define MODEL_ENTRIES_BYTES_MAX (32u << 20) /* as JSON text */
/* If a node has sent nothing for this time, its numbers are shown as unknown. */
#define MODEL_STALE_US 3000000u

struct sample {
	uint64_t at_us;
	enum node_state state;
	bool reported; /* the agent reported the numbers below recently */
	bool unknown;  /* begins a gap in the agents' history; model_at returns NULL there */
	enum control_lacks lacks;
	pid_t pid;
	double uptime_s;
	double writes_per_s, reads_per_s;
	uint64_t writes, reads, sent_bytes, received_bytes; /* since the agent's start */
	uint64_t rss_bytes;
	uint64_t log_bytes;
	uint32_t commits; /* number of commits in the interval of the next three values */
	uint32_t commit_p50_us, commit_p99_us;
	uint64_t syncs;			   /* of the log, since the agent's start */
	uint32_t sync_p50_us, sync_p99_us; /* of the newest syncs */
	char sync_state[16];		   /* "leader", "synced", … */
	uint32_t source;		   /* id of the node that a replica follows; 0: none */
	uint32_t retries;
	const char *error; /* why a replica follows no node; "" */
	json_t *problems;  /* as the agent reports them; NULL: none, or the agent is too old */
	json_t *files;	   /* its chunks and file systems; NULL: the agent is too old */
	uint32_t groups_n, links_n, faults_n;
	const struct group_status *groups; /* in ascending order of group */
	const struct link_status *links;   /* in ascending order of peer */
	const struct fault_status *faults;
};

struct model_node {
	uint32_t id;
	char name[LINK_NAME_MAX];
	char role[16]; /* current role: "voter", "learner", "replica", "removed" */
	char peer[CONF_ADDRESS_MAX], rpc[CONF_ADDRESS_MAX];
	char why[160]; /* why it is unreachable; "" if it is reachable */
	bool cut_off;  /* its container was disconnected from the cluster's network */
};

struct model;
struct model *model_new(void);
void model_free(struct model *m);

/* Adds a piece of news (borrowed). News must be added in order of time; an older one gets the time
 * of the newest. If memory runs out, it is dropped. */
void model_take(struct model *m, const struct news *r);

/* The first and the last known moment; 0 if there is none. */
uint64_t model_begin_us(const struct model *m);
uint64_t model_end_us(const struct model *m);
/* The time of the first news. What is known of earlier times comes from the agents (past.h). */
uint64_t model_opened_us(const struct model *m);
/* Changes when samples or log lines are added before the newest ones. */
uint64_t model_past_version(const struct model *m);
/* Whether anything is known about any node at that time. */
bool model_knows(const struct model *m, uint64_t at_us);

const char *model_cluster_id(const struct model *m);
unsigned model_data_groups(const struct model *m);
/* Number of nodes, in ascending order of id. A removed node stays while anything is known about
 * it. */
size_t model_nodes(const struct model *m);
const struct model_node *model_node(const struct model *m, size_t i);
/* Returns -1 if there is no such node. */
int model_node_index(const struct model *m, uint32_t id);
const char *model_node_name(const struct model *m, uint32_t id); /* "-" for none */

/* Returns what was known about node i at that moment; NULL: nothing yet. `reported` is false if its
 * last status was older than MODEL_STALE_US then, or its process had ended. */
const struct sample *model_at(const struct model *m, size_t i, uint64_t at_us);
/* Returns the first sample after that moment; NULL: there is none yet. */
const struct sample *model_after(const struct model *m, size_t i, uint64_t at_us);
/* Finds a group in a sample; NULL: it is not there. */
const struct group_status *sample_group(const struct sample *s, unsigned group);
const struct link_status *sample_link(const struct sample *s, uint32_t peer);
/* How long a write takes at this node: its commits as a leader, or if that is longer, a sync of its
 * log plus the round trip to its nearest peer. NAN: it has not written recently. */
double sample_latency_ms(const struct sample *s, bool p99);
/* Lists the faults of messages to `peer`, or of the node itself (0): "delay 100ms, loss 5%"; "" if
 * there are none. Returns the time until the last of them ends. */
uint32_t sample_faults(const struct sample *s, uint32_t peer, char *ret_text, size_t size);

/* Judges the cluster as `drover status` does, with its current members. ret_verdict may be NULL if
 * size is 0. */
enum health model_health(const struct model *m, uint64_t at_us, char *ret_verdict, size_t size);
/* Returns ret_text with the cause of node i's trouble, as trouble_of does. */
const char *model_trouble(const struct model *m, size_t i, uint64_t at_us, char *ret_text);
/* Returns the id of the group's leader, if a majority of the voters knows it; otherwise 0. */
uint32_t model_leader(const struct model *m, unsigned group, uint64_t at_us);
/* Resolves "leader", "random", "n2" … to names: "n1 n3". Errors: those of cluster_resolve. */
int model_resolve(const struct model *m, uint64_t at_us, const char *word, char *ret_names,
		  size_t size, struct err *e);

/* A load test that ran on this machine, as its coordinator told it. */
struct load_worker {
	char name[24];
	char state[12];	       /* "running", "done", "missing" … */
	uint64_t rows, errors; /* since the beginning */
	double per_s;	       /* rows while filling, then requests; NAN: it does nothing now */
	double p50_ms, p99_ms; /* NAN: unknown */
};
struct load_sample {
	uint64_t at_us;
	bool mixed; /* the tables are filled, rows are read and updated */
	uint64_t rows, errors;
	double per_s, p50_ms, p99_ms; /* of all: the sum, the mean, and the worst one's */
	size_t n;
	struct load_worker workers[];
};
/* Whether a load test has been seen. */
bool model_has_load(const struct model *m);
/* Returns what was known at that moment; NULL: no test ran within the last seconds. */
const struct load_sample *model_load(const struct model *m, uint64_t at_us);
enum load_metric { LOAD_PER_S, LOAD_P50_MS, LOAD_P99_MS };
/* As model_series. Without a test the value is NAN. */
void model_load_series(const struct model *m, enum load_metric metric, uint64_t from_us,
		       uint64_t to_us, size_t n, double *ret_values);

/* Values over time, for graphs. */
enum metric {
	METRIC_WRITES, /* a second */
	METRIC_READS,
	METRIC_COMMIT_P50_MS,
	METRIC_COMMIT_P99_MS,
	METRIC_LATENCY_P50_MS, /* sample_latency_ms */
	METRIC_LATENCY_P99_MS,
	METRIC_LAG_MS,
	METRIC_LAG_ENTRIES,
	METRIC_SYNC_P99_MS,
	METRIC_NETWORK, /* bytes a second, both ways */
	METRIC_RSS,
	METRIC_TERM, /* of `group` */
	METRICS
};
/* Divides [from_us, to_us) into n equal intervals. ret_values[k] is the maximum (for rates the
 * mean) of what node i reported in interval k; an interval without a sample repeats the last known
 * value. The value is NAN if nothing was known, if the node was down or did not answer, and for
 * durations if no such operation took place. `group` selects the group for TERM and the lags; -1:
 * the maximum of all data groups. */
void model_series(const struct model *m, size_t i, enum metric metric, int group, uint64_t from_us,
		  uint64_t to_us, size_t n, double *ret_values);

enum event_kind {
	EVENT_ELECTION, /* a new term that has no leader yet, or a candidate */
	EVENT_LEADER,	/* a failover, of any number of groups */
	EVENT_UP,
	EVENT_DOWN,
	EVENT_PAUSED,
	EVENT_UNREACHABLE,
	EVENT_FAULT,  /* a fault was injected */
	EVENT_HEALED, /* a fault has ended */
	EVENT_MEMBER, /* a member was added, removed or moved, or has a new role */
	EVENT_SNAPSHOT,
	EVENT_COMMAND, /* a command of the operator */
	EVENT_PROBLEM, /* an agent logged one */
	EVENT_KINDS
};
const char *event_kind_name(enum event_kind kind);

/* Events are found by comparing samples and in the agents' logs, so recordings show them too. */
struct model_event {
	uint64_t at_us;
	enum event_kind kind;
	uint32_t node; /* id; 0: none */
	int group;     /* -1: none, or several */
	uint64_t term; /* ELECTION, LEADER */
	const char *text;
	/* The rest is known only from the logs. */
	bool trouble; /* something went wrong, or a node went away */
	/* Who went away, returned or was removed; LEADER: the replaced one; "": none. It need not
	 * be a member any more. */
	char member[LINK_NAME_MAX];
	const char *cause;  /* why it went away; static */
	uint64_t lasted_ms; /* its absence until at_us; LEADER: the time without writes */
	uint32_t witness;   /* id of the node that reported it; 0: the member itself */
	bool in_minority;   /* the witness may have been cut off itself */
	/* Identifies a problem or fault: the events of its beginning and its end have the same
	 * number. 0: the event is about neither. */
	uint32_t topic;
};
/* Events in order of time; i < model_events(). */
size_t model_events(const struct model *m);
const struct model_event *model_event(const struct model *m, size_t i);
/* Number of events up to and including at_us. */
size_t model_events_until(const struct model *m, uint64_t at_us);

/* The last time until at_us that a leader was replaced, or NULL. While a replaced leader is not up,
 * later handovers between running nodes are skipped: they only rebalance its groups. */
const struct model_event *model_last_failover(const struct model *m, uint64_t at_us);

struct log_line {
	uint64_t at_us; /* by the agent's clock; without a time: that of the line before */
	uint32_t node;
	enum log_level level;
	const char *line; /* the whole line: "2026-01-31T23:59:59.123Z info  raft  …" */
	const char *part; /* "raft", part_n bytes; "" if the line has no time of its own */
	size_t part_n;
	const char *text; /* the rest after time, level and part */
};
/* Log lines in order of arrival, which is nearly the order of their times. Lines are numbered from
 * 1, and a line keeps its `number` until model_past_version changes. The oldest line that is still
 * there is model_lines_first(), the newest model_lines_last(); 0: none. */
uint64_t model_lines_first(const struct model *m);
uint64_t model_lines_last(const struct model *m);
/* Returns NULL if the line has been dropped or does not exist yet. */
const struct log_line *model_line(const struct model *m, uint64_t number);
/* Returns the newest line that had arrived at that moment; 0: it has been dropped, or there was
 * none. */
uint64_t model_lines_until(const struct model *m, uint64_t at_us);

struct entry_line {
	uint64_t at_us; /* when it arrived */
	unsigned group;
	uint64_t index, term;
	const json_t *change; /* a line of the change feed */
};
/* The newest changes in the logs, in order of arrival. */
size_t model_entries(const struct model *m);
const struct entry_line *model_entry(const struct model *m, size_t i);
/* Number of dropped entries: entry i is number `gone` + i of all entries, counted from 0. */
uint64_t model_entries_gone(const struct model *m);
/* Number of entries that had arrived at that moment. */
size_t model_entries_until(const struct model *m, uint64_t at_us);

#endif
