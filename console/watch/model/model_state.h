/* Internal data of the model, shared by its files: nodes with their samples, rings, and what has
 * been reported already.
 *
 *   model.c     nodes, members, and the effect of each kind of news
 *   status.c    turns an agent's status into a sample
 *   samples.c   stores, finds and merges samples
 *   events.c    finds events by comparing two samples; logged_events.c finds them in log lines
 *   failovers.c joins the elections of several groups
 *   lines.c     log lines and log entries
 *   loads.c     load tests
 *   series.c    values for graphs
 *   verdict.c   turns samples into the cluster that `drover status` judges
 */
#ifndef DROVER_CONSOLE_WATCH_MODEL_MODEL_STATE_H
#define DROVER_CONSOLE_WATCH_MODEL_MODEL_STATE_H

#include "console/watch/model/model.h"

#include "console/watch/model/ring.h"

#define MODEL_COMMANDS_MAX 32

/* A node and its samples. */
struct track {
	struct model_node node;
	uint64_t since_us; /* when the node became known */
	uint64_t word_us;  /* time of the agent's last status; 0: none */
	bool missed;	   /* an event has reported that it runs but does not answer */
	pid_t pid;	   /* of the last process seen, which may have ended */
	size_t n, room;
	struct sample **samples;	       /* one block for each, which also holds its lists */
	struct sample silent;		       /* the newest sample, marked as silent */
	uint64_t snapshots[STATUS_GROUPS_MAX]; /* by group: index of the newest snapshot seen */
	/* The lag that the groups' leaders reported last. */
	struct lag_reported {
		uint64_t at_us, entries;
		double ms;
	} lags[STATUS_GROUPS_MAX];
};

/* A sample that is being built; the agent's status is copied from `said`. */
struct sample_draft {
	struct sample s;
	struct node_status said;
};

/* What events have reported about a group. */
struct group_reported {
	bool seen;
	uint64_t term;	  /* the highest */
	uint64_t elected; /* the last term with an event for its election or leader */
	uint64_t led;	  /* the last term with an event for its leader */
	uint32_t leader;  /* in that term */
	uint64_t committed;
};

struct running {
	int64_t id;
	char text[200];
};

struct judged;

struct model {
	uint64_t begin_us, opened_us, end_us;
	uint64_t past_version;
	uint64_t election_us; /* time of the last election event */
	uint64_t version;     /* increases with all news */
	char cluster_id[CONF_ID_MAX];
	unsigned shards;
	int64_t members_index; /* version of the newest list of members */
	size_t n;
	struct track *tracks[CONF_NODES_MAX]; /* in ascending order of id */
	struct group_reported reported[STATUS_GROUPS_MAX];
	struct running commands[MODEL_COMMANDS_MAX]; /* commands that run; the oldest goes first */
	unsigned commands_next;
	struct ring events, lines, entries, loads;
	struct sample_draft draft;
	struct judged *judged; /* the verdict for the moment that was asked for last */
};

/* --- samples.c --- */
/* Returns the number of samples up to and including at_us. */
size_t samples_until(const struct track *t, uint64_t at_us);
/* Returns the newest sample, or NULL. */
const struct sample *track_last(const struct track *t);
/* Fills m->draft with the newest sample, or an empty one, for at_us. */
struct sample_draft *draft_begin(struct model *m, const struct track *t, uint64_t at_us);
/* Makes a status from a sample. */
void sample_said(const struct sample *s, struct node_status *ret_said);
/* Stores the draft as the node's newest sample, and reports events. */
void keep_draft(struct model *m, struct track *t);
/* Stores the draft before the node's oldest sample, if there is space. It is valid until until_us.
 */
void keep_older_draft(struct model *m, struct track *t, uint64_t until_us);
/* Adds a sample for each node that has become silent, at the time when it did. */
void samples_age(struct model *m, uint64_t now_us);
void track_free(struct track *t);

/* --- status.c --- */
void status_take(struct model *m, struct track *t, const json_t *status);

void status_take_past(struct model *m, struct track *t, const json_t *samples);

/* --- events.c --- */
/* before: the previous sample; NULL: this is the node's first. */
void events_compare(struct model *m, struct track *t, const struct sample *before,
		    const struct sample *now);
void events_add(struct model *m, const struct model_event *what, const char *fmt, ...)
	__attribute__((format(printf, 3, 4)));
void events_command(struct model *m, const json_t *command);

/* --- logged_events.c, failovers.c --- */

/* Returns `otherwise` if no member has the name. */
uint32_t model_node_id(const struct model *m, const char *name, uint32_t otherwise);
/* record: NULL if the line came without one. */
void logged_events_take(struct model *m, const struct log_line *line, const json_t *record);

/* One group's new leader. */
struct takeover {
	uint64_t at_us, term;
	unsigned group;
	uint32_t leader, from; /* from 0: no earlier leader is known */
	const char *from_name; /* NULL: unknown */
	const char *cause;     /* static; NULL: unknown */
	uint64_t outage_ms;    /* 0: unknown */
};

void failovers_add(struct model *m, const struct takeover *t);
struct node_event;
void failovers_take(struct model *m, const struct log_line *line, const struct node_event *e);

/* --- lines.c --- */
/* Adds a log line and any event in it. With keep false, the line itself is not stored. */
void lines_take(struct model *m, uint32_t node, const json_t *log, bool keep);
void entries_take(struct model *m, json_t *change);
void entry_free(void *item);

/* --- loads.c --- */
void loads_take(struct model *m, const json_t *load);

/* --- verdict.c --- */
struct judged *judged_new(void);
void judged_free(struct judged *j);

#endif
