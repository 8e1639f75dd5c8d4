/* What a store knows about the state of its copy of each namespace.
 *
 * A damaged copy goes on applying entries for as long as it can, because it may have to serve if no
 * node has a better one. When it cannot, it is *stopped*: its file is closed and left as it is, its
 * entries are skipped, and the log is kept from the first of them, since nothing else on this node
 * has them. The other namespaces are not affected. Group 0's copy is never stopped: the node cannot
 * work without it, so the error is returned instead.
 *
 * Invariants:
 *   - A finding is only replaced by a graver one, and ends only with the file, or by
 *     store_clear_damage().
 *   - A store with a damaged copy begins and finishes no snapshot.
 *   - Findings are stored in group.db by store_save_copies() or the next checkpoint. That a copy
 *     is stopped, and DAMAGE_LOST, are not: each start finds them again.
 *
 * Threads: any, unless noted.
 */
#ifndef DROVER_AGENT_STORE_NAMESPACE_DAMAGE_H
#define DROVER_AGENT_STORE_NAMESPACE_DAMAGE_H

#include "agent/store/base/options.h"

#define DAMAGE_TEXT_MAX 160

struct layer_damage;
struct namespace;

/* These values are stored on disk. Higher values are more severe. */
enum damage_kind {
	DAMAGE_NONE,
	/* Local damage: statements that do not touch it still have correct results. */
	DAMAGE_PAGE,	  /* a page fails its checksum, or cannot be read */
	DAMAGE_MALFORMED, /* SQLite has found the file inconsistent */
	/* Any row may be wrong. */
	DAMAGE_DIFFERS,	 /* a majority of the voters has another digest */
	DAMAGE_MISMATCH, /* a committed entry does not fit the rows */
	DAMAGE_LOST,	 /* the file cannot be opened, or lacks commits that were durable */
};

struct damage {
	enum damage_kind kind;
	/* DAMAGE_DIFFERS: this copy and those of the majority have had equal digests before, so it
	 * is this copy that has gone wrong. */
	bool proven;
	uint64_t entry; /* DAMAGE_MISMATCH: its index */
	char text[DAMAGE_TEXT_MAX];
};

struct copy_status {
	uint64_t ns;
	struct damage damage;
	bool stopped;
	bool lacks_checksums;
	bool compared; /* since the start, its digest has matched that of a majority */
	/* This node's libraries_with_sqlite() when the copy's digest last matched those of all
	 * voters. 0: that has not happened since the copy came from another node, whose faults it
	 * may share. */
	uint64_t agreed;
	uint64_t replaced_at; /* digests up to this entry may describe an earlier file */
};

static inline bool copy_is_usable(const struct copy_status *c)
{
	return !c->stopped && c->damage.kind < DAMAGE_DIFFERS;
}

/* Whether any copy is damaged. It takes no lock. */
bool store_is_damaged(struct store *s);
/* Counts the findings since the start, also those that have ended. */
uint64_t store_findings(struct store *s);
/* false: the store has no file of this namespace, and should have none. */
bool store_copy_status(struct store *s, uint64_t ns, struct copy_status *ret_status);
/* For a loop over the copies, by id. *c is all zero at first. */
bool store_next_copy(struct store *s, struct copy_status *c);

void store_note_damage(struct store *s, uint64_t ns, const struct damage *d);
/* Records a finding if *e, an error from reading that namespace, has REASON_DAMAGED. */
void store_note_error(struct store *s, uint64_t ns, const struct err *e);
/* The same for a report of layer.h. false: it is about none of the store's namespaces. */
bool store_note_damaged_page(struct store *s, const struct layer_damage *d);
/* Store's thread. ERR_CORRUPT: a file that ends at this entry has lost durable commits. */
int store_check_applied(struct store *s, uint64_t ns, uint64_t applied, struct err *e);
/* Ends a finding of this kind that a later check has refuted, unless the copy is stopped. */
void store_clear_damage(struct store *s, uint64_t ns, enum damage_kind kind);
/* The copy's digest matches that of a majority. If it matches all voters', `agreed` is the new
 * copy_status.agreed; else it is 0. */
void store_note_compared(struct store *s, uint64_t ns, uint64_t agreed);

/* Whether the copy has had a new finding since the last call. */
bool store_take_finding(struct store *s, uint64_t ns);
/* Writes what has changed to group.db. It waits for the disk. */
int store_save_copies(struct store *s, struct err *e);

/* --- for the store itself --- */

/* The same as store_check_applied(), without recording the finding. */
int damage_check_applied(struct namespace *ns, uint64_t applied, struct err *e);
/* Takes over what group.db has recorded, after the files have been found. */
int damage_load(struct store *s, struct err *e);
/* The same as store_save_copies(), and records a durable index that is not 0. */
int damage_save(struct store *s, uint64_t durable, struct err *e);
/* Store's thread: stops the copy after it has failed to open, or to take committed entries, with
 * the error *e. false: it must not be stopped, or that error is no damage. */
bool damage_stop(struct namespace *ns, enum damage_kind kind, const struct err *e);
/* The error for a transaction that SQLite has rolled back by itself, if its own is not at hand. It
 * does so after damage, or for lack of memory or space, which is retried (ERR_NOMEM). */
int damage_explain_rollback(struct namespace *ns, struct err *e);
/* The caller holds the store's lock: the namespace has another file, or none. */
void damage_forget(struct namespace *ns);

#endif
