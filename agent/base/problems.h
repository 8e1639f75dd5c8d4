/* Problems: what is wrong with this node, for a person who can do something about it.
 *
 * Each node has one list. `drover status`, GET /health, the metrics and the console all print it,
 * so they agree. The code that detects a problem reports it here with its cause and remedy, and
 * reports when it is over:
 *
 *	problem_found(n->problems, PROBLEM_SETTING, peer, 0, "set shards = 4 in n3's agent.ini",
 *		      "n3 has shards = 2, this node 4");
 *	problem_gone(n->problems, PROBLEM_SETTING, peer);
 *
 * Code that detects a problem repeatedly (a write that fails on a full disk is retried every
 * second) passes how long each report holds, and need not call problem_gone.
 *
 * A problem is identified by its kind and what it is about. Reporting it again updates its texts
 * but not its start time. Everybody who may reach /health sees detail and remedy, so they contain
 * no user data and no secrets.
 *
 * Bounds: PROBLEMS_MAX. When the list is full, a new problem replaces a less severe one, or is
 * dropped.
 *
 * Threads: any; never blocks long.
 */
#ifndef DROVER_AGENT_BASE_PROBLEMS_H
#define DROVER_AGENT_BASE_PROBLEMS_H

#include <jansson.h>
#include <stddef.h>
#include <stdint.h>

/* Each has a row in conditions.c. */
enum problem_kind {
	PROBLEM_DISK_FULL,    /* no space for the log or the data */
	PROBLEM_DISK_HUNG,    /* the disk does not respond */
	PROBLEM_NO_LEADER,    /* no leader is heard: cut off, or there is none */
	PROBLEM_BEHIND,	      /* far behind its leader */
	PROBLEM_EMPTIED,      /* its data directory was emptied: no vote until it has caught up */
	PROBLEM_INCOMPATIBLE, /* another node's version cannot work with this one's */
	PROBLEM_KEY,	      /* another node presents a wrong key */
	PROBLEM_SETTING,      /* a setting that must be the same everywhere is not */
	PROBLEM_CLOCK,	      /* the wall clock is off */
	PROBLEM_DISK_SLOW,    /* syncs take long */
	PROBLEM_LINK_SLOW,    /* round trips to another node take long */
	PROBLEM_BACKUP,	      /* the continuous backup is failing, damaged or off */
	PROBLEM_FILES,	      /* contents of files have too few copies */
	PROBLEM_DIVERGED,     /* its data differs from that of a majority */
	PROBLEM_DAMAGED,      /* a database file is damaged, and another voter is intact */
	PROBLEM_SUSPECT,      /* its data differs or is damaged, and no majority is intact */
	PROBLEM_LOG_DAMAGED,  /* a segment of its log is damaged */
	PROBLEM_DISK_FAILING, /* its files have needed repair repeatedly */
	PROBLEM_DISK_TIGHT,   /* the reserve is in use: databases cannot grow */
	PROBLEM_DISK_LOW,     /* disk space is running out */
	PROBLEM_CERTIFICATE,  /* expires soon */
	PROBLEM_VERSION,      /* nodes run different versions, as during an upgrade */
	PROBLEM_BACKUP_GAP,   /* a recent period cannot be restored */
	PROBLEM_AGENT_INI,    /* agent.ini failed to load at the last SIGHUP */
	PROBLEM_QUEUED,	      /* a replica has offline writes that the cluster lacks */
	PROBLEM_CONFLICTS,    /* offline writes have conflicted */
	PROBLEM_SUSPENDED,    /* an index or generated column does not fit its rows */
	PROBLEM_GENERATED,    /* stored generated columns differ between nodes */
	PROBLEM_EVENTS,	      /* scheduled events have failed, or do not run */
	PROBLEM_EXPORT_GAP,   /* log entries that an export needs are gone */
	PROBLEM_ALERTS,	      /* the webhook or the heartbeat URL fails */
	PROBLEM_BUCKET,	      /* the backup's bucket lacks a lifecycle rule, or has a harmful one */
	PROBLEM_UNVERIFIED,   /* the backup has not been verified for a month */
	PROBLEM_NO_CHECKSUMS, /* a file of an earlier release cannot be given checksums */
	PROBLEM_KINDS
};

/* What a problem means for the node, and in `drover status` for the cluster. */
enum problem_grade {
	PROBLEM_NOTE,  /* for information; the cluster is healthy */
	PROBLEM_WARNS, /* the node works; the cluster is degraded */
	PROBLEM_STOPS, /* the node cannot work: not ready, and does not count for a quorum */
};

#define PROBLEMS_MAX 32
#define PROBLEM_TEXT_MAX 320

struct problem {
	enum problem_kind kind;
	uint32_t about;	   /* a node or a group; 0: this node itself, or all of it */
	uint64_t since_us; /* wall clock */
	char detail[PROBLEM_TEXT_MAX];
	char remedy[PROBLEM_TEXT_MAX];
};

struct problems;

/* NULL: no memory. */
struct problems *problems_new(void);
void problems_free(struct problems *p);

/* `holds_ms`: the problem ends by itself unless reported again within that time; 0: it lasts until
 * problem_gone. */
void problem_found(struct problems *p, enum problem_kind kind, uint32_t about, uint32_t holds_ms,
		   const char *remedy, const char *detail, ...)
	__attribute__((format(printf, 6, 7)));
void problem_gone(struct problems *p, enum problem_kind kind, uint32_t about);

const char *problem_kind_name(enum problem_kind kind); /* "disk_full" */
enum problem_grade problem_grade(enum problem_kind kind);
const char *problem_grade_name(enum problem_grade grade); /* "note", "warns", "stops" */

/* The most severe first; ret_list has room for PROBLEMS_MAX. Returns how many. */
size_t problems_list(struct problems *p, struct problem *ret_list);
/* [{"kind":"disk_full","grade":"stops","about":0,"since_us":…,"detail":"…","remedy":"…"}] */
json_t *problems_json(struct problems *p);

#endif
