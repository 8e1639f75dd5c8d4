/* What a repository can restore: its base copies, and the ranges of unbroken log that follow them.
 *
 * An *epoch* begins with each attempt at a base copy, and objects are filed under the epoch in
 * which they were written. A base copy needs nothing of earlier epochs, so retention removes whole
 * epochs.
 *
 * Ages are measured by the *retention clock*: the monotonic time for which the backup has run. So a
 * wrong wall clock can neither delete history early nor keep it for ever.
 *
 * Invariants:
 *   - bases and ranges are sorted by epoch, and each base lies in one range;
 *   - only the last range may be open, and only an open range may be without a usable base;
 *   - every write that was acknowledged before a range's until_us is at or below `confirmed`;
 *   - `confirmed` was known at cut_us, and every write acknowledged by then is at or below
 *     `shipped`;
 *   - the heartbeats of mounts do not count as writes, because a restore ends all sessions;
 *   - the newest usable base never expires.
 *
 * Threads: pure.
 */
#ifndef DROVER_AGENT_BACKUP_REPOSITORY_INVENTORY_H
#define DROVER_AGENT_BACKUP_REPOSITORY_INVENTORY_H

#include "common/err.h"
#include "common/json.h"

#define INVENTORY_GROUPS_MAX 33
#define INVENTORY_BASES_MAX 512
#define INVENTORY_VOLUMES_MAX 8192 /* twice the namespaces of a cluster */

struct inventory_base {
	uint64_t epoch, id;
	uint64_t begun_us;
	uint64_t time_us;  /* all groups were copied by then: the earliest time that it restores */
	uint64_t added_ms; /* by the retention clock */
	uint64_t bytes, chunks;
	uint64_t log_bytes; /* shipped until the next base */
	uint64_t missing;   /* chunks that could not be read, for the copy or for that log */
	/* The copying node's setting store.sessions. Digests are comparable only if it is equal. */
	uint64_t sessions;
	uint64_t index[INVENTORY_GROUPS_MAX];
};

struct inventory_range {
	uint64_t first_epoch, last_epoch;
	uint64_t incarnation;
	uint64_t until_us, cut_us;
	uint64_t confirmed[INVENTORY_GROUPS_MAX], shipped[INVENTORY_GROUPS_MAX];
	char ended[128]; /* the reason for the gap after it; empty: it is open */
};

/* Which namespaces are file systems. The log names a chunk without its volume. */
struct inventory_volumes {
	uint64_t n;
	struct inventory_volume {
		uint64_t ns, volume;
	} list[INVENTORY_VOLUMES_MAX];
};

/* Half a megabyte, of which only the used part is touched. All zero: an empty repository. */
struct inventory {
	uint64_t groups_n, epoch;
	uint64_t incarnation;		     /* of the writer */
	uint64_t sums[INVENTORY_GROUPS_MAX]; /* of the last shipped entries; 0: not known */
	uint64_t max_lag_ms, retain_ms, base_every_ms; /* the writer's settings */
	uint64_t running_ms; /* the retention clock; the writer advances it */
	uint64_t bases_n, ranges_n;
	struct inventory_base bases[INVENTORY_BASES_MAX];
	struct inventory_range ranges[INVENTORY_BASES_MAX + 1];
	struct inventory_volumes volumes;
};

void inventory_encode(struct inventory *v, struct buf *b);
bool inventory_decode(struct inventory *v, struct slice bytes);
/* A checksum of everything but the times that advance without writes. 0: no memory. */
uint64_t inventory_checksum(struct inventory *v);

/* Returns the base's range, or NULL if the shipped log has not reached the base yet. */
const struct inventory_range *inventory_range_of(const struct inventory *v,
						 const struct inventory_base *b);
/* The newest usable base, or NULL. */
const struct inventory_base *inventory_newest(const struct inventory *v);
/* The base from which to restore a time; 0: the latest. If a clock was set back, it is the base
 * that is closest to the time. ERR_REFUSED names the nearest times. */
int inventory_find(const struct inventory *v, uint64_t time_us,
		   const struct inventory_base **ret_base, struct err *e);
/* The output of `drover backup list -o json`. */
json_t *inventory_json(const struct inventory *v);

struct inventory_range *inventory_open_range(struct inventory *v); /* or NULL */
void inventory_begin_epoch(struct inventory *v);
/* Opens a range at a base of the current epoch, which is added once it is stored. */
void inventory_begin_range(struct inventory *v, const struct inventory_base *b);
void inventory_end_range(struct inventory *v, const char *why);
/* At the limit it first drops a base from inside a range, which leaves every time restorable. */
void inventory_add_base(struct inventory *v, const struct inventory_base *b);
/* Drops each base whose successor is older than retain_ms. Returns whether there was any. */
bool inventory_expire(struct inventory *v);

uint64_t inventory_volume(const struct inventory_volumes *all, uint64_t ns); /* 0: none */
int inventory_set_volume(struct inventory_volumes *all, uint64_t ns, uint64_t volume,
			 struct err *e);

#endif
