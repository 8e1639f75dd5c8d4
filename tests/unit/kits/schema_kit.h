/* Schemas and values for tests, written as short texts. */
#ifndef DROVER_TESTS_UNIT_KITS_SCHEMA_KIT_H
#define DROVER_TESTS_UNIT_KITS_SCHEMA_KIT_H

#include "console/testing/load/datagen/rows.h"

/* Parses a schema and fails the test if that fails. The caller frees it. */
struct data_schema *schema_of(const char *yaml);
/* The schema of a table `t` with the key `id`, an integer, and the given columns, each as it stands
 * behind "- ". The list ends with NULL. */
struct data_schema *schema_with(const char *const *columns);

/* Rows of a table of the schema; fails the test if that fails. */
struct rows *rows_of(const struct data_schema *s, const char *table, uint64_t seed,
		     uint64_t rows_n);

/* Texts of one row's cells with | between them, in a buffer that the next call uses again. */
const char *row_text(struct rows *r, uint64_t row, uint32_t version);

#endif
