/* When the rows, key values and tables of a namespace were last changed on the leader.
 *
 * Time is measured in stamps. A change is executed before its log index is known, so its stamp is
 * one more than the index of the namespace's previous entry. A state whose newest entry is `index`,
 * on any node, therefore contains exactly the changes with stamps up to `index`.
 *
 * The history is kept even if no transaction is open here, since other nodes take snapshots without
 * telling the leader. It holds the last few thousand names (hashes that identify a row, key value
 * or table), and up to names_max while an open transaction needs them. What it has forgotten is
 * HISTORY_UNKNOWN, never HISTORY_UNCHANGED.
 *
 * Threads: the store's.
 */
#ifndef DROVER_AGENT_STORE_LOCK_HISTORY_H
#define DROVER_AGENT_STORE_LOCK_HISTORY_H

#include "agent/store/lock/write_set.h"

enum history_verdict { HISTORY_UNCHANGED, HISTORY_UNKNOWN, HISTORY_CHANGED };

struct history_generation {
	struct history_slot *slots;
	size_t slots_n, used;
	uint64_t newest;
};

struct history_map {
	struct history_generation young, old;
	uint64_t floor; /* changes up to this stamp may be forgotten */
};

#define HISTORY_SERIES 16

/* A series of changes of `row`: each one after the stamp `since` came from a transaction that ran
 * the same request with the same result. `request` is a hash of both (transaction/early.h). */
struct history_series {
	uint64_t row, request, since; /* row 0: none */
};

struct row_history {
	struct history_map rows, tables;
	struct history_series series[HISTORY_SERIES];
	size_t names_max;
	uint64_t newest;    /* stamp of the last change */
	uint64_t committed; /* changes up to this stamp are committed */
	uint64_t inexact;   /* stamp of the last change whose keys or locks are not listed */
	uint64_t oldest;    /* set by the owner: no open transaction asks about earlier changes */
};

void history_setup(struct row_history *h, size_t names_max);
/* Frees all memory. The namespace's newest entry is `index`, and it is committed. */
void history_restart(struct row_history *h, uint64_t index);

/* These record changes with the stamp h->newest. */
void history_add(struct row_history *h, const struct write_set *t);
void history_add_row(struct row_history *h, uint64_t name); /* or a key value */
void history_add_table(struct row_history *h, uint64_t name);
void history_add_everything(struct row_history *h);

/* Returns the row's series if it has this request, or else a new one. */
struct history_series history_series_of(const struct row_history *h, uint64_t row,
					uint64_t request);
/* A change of the row ends its series. Call this afterwards to continue it. */
void history_continue(struct row_history *h, struct history_series series);

/* The name under which the release of a row that was only locked is recorded. */
static inline uint64_t history_released(uint64_t row)
{
	return row + 1;
}

enum history_verdict history_of_row(const struct row_history *h, uint64_t table, uint64_t name,
				    uint64_t since);
/* Whether a table, or write_set_keys_of() one, may have changed after `since`. */
bool history_table_changed(const struct row_history *h, uint64_t name, uint64_t since);
enum history_verdict history_of_definition(const struct row_history *h, uint64_t table,
					   uint64_t since);
/* Whether the item overwrites a row that may have been changed or locked after `since`. */
bool history_overwrites(const struct row_history *h, const struct write_set_item *row,
			uint64_t since);
/* Whether the request might have had another result without the changes after `since`. */
bool history_affects(const struct row_history *h, const struct write_set *t, uint64_t since);

#endif
