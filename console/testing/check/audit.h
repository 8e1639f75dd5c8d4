/* Compares a node's log with what a feeder sent.
 *
 * A node's log is read entry by entry. It must contain every acknowledged row, and each client's
 * rows in the order in which they were sent, without gaps except for doubtful transactions that are
 * missing completely. The row ids must be 1, 2, 3 … over all clients, which is the order in which
 * the leader executed them, and there must be no other rows in the table. A hash over all entries
 * (index, term, kind, payload) shows whether two nodes hold the same log.
 *
 * Threads: one.
 */
#ifndef DROVER_CONSOLE_TESTING_CHECK_AUDIT_H
#define DROVER_CONSOLE_TESTING_CHECK_AUDIT_H

#include "console/data/feed/log_page.h"
#include "console/testing/check/feeder.h"

struct audit;

int audit_new(struct audit **ret_audit, const struct feeder_client *const *clients, uint32_t n,
	      struct err *e);
void audit_free(struct audit *a);

/* Call it for all entries in order, from index 1. ERR_CORRUPT: e describes a contradiction. */
int audit_entry(struct audit *a, const struct log_entry *entry, struct err *e);
/* Call it after the last entry: checks whether anything is missing. */
int audit_end(struct audit *a, struct err *e);

uint64_t audit_rows(const struct audit *a);
uint64_t audit_entries(const struct audit *a);
uint64_t audit_hash(const struct audit *a);

/* Does all of this for one node: reads its log of group 1 up to `index`. */
struct audit_result {
	uint64_t entries, rows, hash;
};
int audit_node(struct client *c, uint32_t node, uint64_t index, const struct feeder *f,
	       struct audit_result *ret_result, struct err *e);

#endif
