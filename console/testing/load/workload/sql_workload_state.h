/* What the files of sql_workload share.
 *
 *   sql_workload.c             reads operations and their steps
 *   sql_workload_parameters.c  reads parameters and resolves their names
 *   sql_workload_values.c      generates the values of parameters
 *   sql_workload_run.c         executes an operation
 *
 * Every name becomes a variable while the file is read. A caller has one slot for each variable,
 * with the same index, so nothing is looked up by name during a run. */
#ifndef DROVER_CONSOLE_TESTING_LOAD_WORKLOAD_SQL_WORKLOAD_STATE_H
#define DROVER_CONSOLE_TESTING_LOAD_WORKLOAD_SQL_WORKLOAD_STATE_H

#include "common/prng.h"
#include "console/testing/load/datagen/permutation.h"
#include "console/testing/load/datagen/schema_reading.h"
#include "console/testing/load/workload/sql_link.h"
#include "console/testing/load/workload/sql_template.h"
#include "console/testing/load/workload/sql_workload.h"

#define SQL_VARIABLES_MAX 4000
#define SQL_COUNTERS_MAX 64
#define SQL_TERMS_MAX 8
#define SQL_REPEAT_MAX 100000
#define SQL_NONE UINT32_MAX

enum sql_variable_kind {
	VARIABLE_ROW,	    /* the number of an existing row; its fields have the values */
	VARIABLE_NEW_ROW,   /* the same for a row that does not exist yet */
	VARIABLE_FIELD,	    /* a column of one of those */
	VARIABLE_LIKE,	    /* a value from the generator of a schema's column */
	VARIABLE_GENERATED, /* a value from a generator of its own */
	VARIABLE_NEW_KEY,
	VARIABLE_SUM,
	VARIABLE_RESULT, /* set by 'into' or 'index' */
};

enum sql_distribution {
	DISTRIBUTION_UNIFORM,
	DISTRIBUTION_ZIPF,
	DISTRIBUTION_LATEST,
	DISTRIBUTION_SCRAMBLED_ZIPF,
	DISTRIBUTIONS
};

struct sql_variable {
	enum sql_variable_kind kind;
	const char *name;
	unsigned line;
	uint32_t table, column; /* in the schema */
	uint32_t next_field;	/* a list that starts at the row; SQL_NONE ends it */
	enum sql_distribution distribution;
	double skew;
	uint32_t counter;	 /* of NEW_ROW and NEW_KEY */
	struct data_schema *own; /* of GENERATED: see sql_generator.h */
	int64_t constant;	 /* of SUM, which adds it to the terms */
	uint32_t terms[SQL_TERMS_MAX], terms_n;
};

/* Hands out new keys for one column. Caller c of n takes only numbers that leave the remainder c
 * when divided by n. So callers never collide, even if they saw different maxima when they started.
 */
struct sql_counter {
	const char *table_name, *column_name;
	uint32_t table; /* whose key this is in the schema, or SQL_NONE */
	/* If the key is an integer, this finds the greatest one, and the numbers are keys.
	 * Otherwise it is NULL, and the numbers are row numbers from sql_workload.random_row on. */
	const struct sql_query *maximum;
	int64_t first_key; /* that of the table's row 0; 0 if the numbers are row numbers */
};

struct sql_range {
	uint64_t least, most;
};

enum sql_if_empty { IF_EMPTY_CONTINUE, IF_EMPTY_SKIP, IF_EMPTY_ROLLBACK };

/* A statement, or a list of steps. */
struct sql_action {
	unsigned line;
	uint32_t *parameters,
		parameters_n; /* variables that are generated before each repetition */
	struct sql_range repeat;
	uint32_t repeat_variable, index_variable; /* or SQL_NONE */
	const struct sql_query *queries;	  /* one of them runs */
	uint32_t queries_n;
	struct sql_range expect;
	enum sql_if_empty if_empty;
	struct sql_action *steps;
	uint32_t steps_n;
};

struct sql_operation {
	const char *name;
	double weight, weights; /* its own; the sum of its own and all earlier ones */
	bool writes;
	struct sql_action action; /* a transaction if it has steps */
};

struct sql_workload {
	struct pool pool;
	const char *path;
	const struct data_schema *schema;
	const struct source_kind *source;
	bool over_http; /* which has no interactive transactions */
	enum sql_dialect dialect;
	const char *isolation; /* NULL: the server's default */
	unsigned isolation_line;
	uint64_t random_seed,
		random_row; /* for new keys that have no maximum; differ in each run */
	struct sql_operation operations[SQL_WORKLOAD_OPERATIONS_MAX];
	struct sql_counter counters[SQL_COUNTERS_MAX];
	struct sql_query queries[SQL_QUERIES_MAX];
	struct sql_variable variables[SQL_VARIABLES_MAX];
	uint32_t operations_n, counters_n, queries_n, variables_n;
};

/* --- reading; errors go to file.e --- */

struct sql_reading {
	struct schema_reading file;
	struct sql_workload *w;
	uint32_t visible[SQL_VARIABLES_MAX], visible_n; /* a stack of the variables in scope */
	struct sql_template template;
	bool writes; /* the operation being read may change data */
};

/* Reads the mapping 'parameters' of an action, and makes its names visible. */
int sql_reading_parameters(struct sql_reading *r, const struct data_tree *map,
			   struct sql_action *a);
/* Adds a visible VARIABLE_RESULT. Those that are added in a row have consecutive indexes. */
int sql_reading_declare(struct sql_reading *r, const struct data_tree *name,
			uint32_t *ret_variable);
/* Finds the variable that has the value of "name" or "name.column". */
int sql_reading_resolve(struct sql_reading *r, const struct data_tree *at, struct slice name,
			uint32_t *ret_variable);
/* Adds a query without inputs and outputs. */
int sql_reading_add_query(struct sql_reading *r, const struct data_tree *at, struct buf *text,
			  struct sql_query **ret_query);

/* --- running --- */

/* A caller's position in the numbers of a counter. */
struct sql_position {
	uint64_t next;	    /* the first number of the current operation */
	uint64_t taken;	    /* by its latest attempt */
	uint64_t committed; /* how many numbers directly before `next` are known to be rows */
	struct rows *rows;  /* makes the unique columns of new rows */
};

/* What generates the values of one variable. */
struct sql_maker {
	struct rows *rows; /* its own for GENERATED, otherwise one of sql_caller.tables */
	struct zipf zipf;
	struct permutation order;
	uint32_t counter; /* of the table's key, or SQL_NONE */
};

struct sql_caller {
	const struct sql_workload *w;
	struct sql_caller_options options;
	struct prng choices; /* of operations and their seeds */
	struct prng random;  /* restarts at operation_seed for each attempt */
	uint32_t operation;
	uint64_t operation_seed;
	bool committed; /* the current operation has committed changes, and skipped nothing */
	struct sql_slot *slots;
	struct sql_maker *makers;
	struct rows **tables;
	struct sql_position positions[SQL_COUNTERS_MAX];
};

/* Sets the first new number of a counter, from the result of its `maximum` if it has one. */
int sql_caller_start_counter(struct sql_caller *c, uint32_t counter, struct err *e);
/* Sets the slot of a parameter, or those of its fields. Errors name the parameter's line. */
int sql_caller_generate(struct sql_caller *c, uint32_t variable, struct err *e);

#endif
