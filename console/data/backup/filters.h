/* Describes the filters of a read replica as its status reports them. A backup or a feed that is
 * taken from the replica lacks the data that the filters exclude. Pure. */
#ifndef DROVER_CONSOLE_DATA_BACKUP_FILTERS_H
#define DROVER_CONSOLE_DATA_BACKUP_FILTERS_H

#include <jansson.h>
#include <stddef.h>

#define FILTERS_TEXT_MAX 512

/* Makes "namespaces = a, b; tables = t" from the answer to RPC_STATUS, truncated to `size`. Returns
 * false if the node filters nothing or `status` is NULL. */
bool filters_of(const json_t *status, char *ret_text, size_t size);

#endif
