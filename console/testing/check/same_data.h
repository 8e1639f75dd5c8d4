/* Checks whether nodes hold the same data at the same log entry, by comparing their digests.
 *
 * Threads: one; blocks for up to timeout_ms, or until ^C.
 */
#ifndef DROVER_CONSOLE_TESTING_CHECK_SAME_DATA_H
#define DROVER_CONSOLE_TESTING_CHECK_SAME_DATA_H

#include "common/client.h"
#include "common/config/conf.h"

/* Returns 0 if all nodes hold the same data. ERR_CORRUPT: they differ. ERR_AUTH: the user is not an
 * admin. Other errors: some node returned no digest. */
int same_data(struct client *c, const struct conf_node *const *nodes, uint32_t n, uint32_t group,
	      uint32_t timeout_ms, uint64_t *ret_index, struct err *e);

#endif
