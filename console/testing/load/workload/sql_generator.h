/* A parameter with a generator of its own. It is read as a column of a schema, so that workloads
 * have the same types, generators and error messages as schemas. */
#ifndef DROVER_CONSOLE_TESTING_LOAD_WORKLOAD_SQL_GENERATOR_H
#define DROVER_CONSOLE_TESTING_LOAD_WORKLOAD_SQL_GENERATOR_H

#include "console/testing/load/datagen/schema_reading.h"

#define SQL_GENERATOR_COLUMN 1

/* `definition` is a column ({type: email, nulls: 0.1}) or a generator ({type: int_range, ...}) and
 * must outlive the result. That has one table, in which SQL_GENERATOR_COLUMN makes the values. */
int sql_generator_read(struct data_schema **ret_schema, const struct schema_reading *file,
		       const char *name, const struct data_tree *definition);

#endif
