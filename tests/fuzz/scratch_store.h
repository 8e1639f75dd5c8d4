/* A store in a temporary directory, for the fuzz targets that execute their input. It has one
 * namespace, and is removed when the process exits. Every function aborts if the store fails. */
#ifndef DROVER_TESTS_FUZZ_SCRATCH_STORE_H
#define DROVER_TESTS_FUZZ_SCRATCH_STORE_H

#include "agent/store/store.h"

#define SCRATCH_NAMESPACE 1

/* Call it once. `schema` may be NULL. */
struct store *scratch_store_open(const char *schema);
/* Executes a request with one statement, or none if that is NULL, and returns its status. The
 * caller has set the request's other fields, and those of `head`. */
int scratch_store_run(struct store *s, struct store_request request, struct sql_request head,
		      const char *statement, const struct value *params, uint32_t params_n);
/* Discards what has not been flushed. */
void scratch_store_rewind(struct store *s);

#endif
