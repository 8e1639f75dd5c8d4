/* Makes the values of one column for one seed, and finds the row that has a value. The parts of
 * rows.h: only its files use this.
 *
 * Memory for a whole row is reserved beforehand, so that making values cannot fail. */
#ifndef DROVER_CONSOLE_LOAD_DATAGEN_MAKER_H
#define DROVER_CONSOLE_LOAD_DATAGEN_MAKER_H

#include "console/load/datagen/generator.h"
#include "console/load/datagen/permutation.h"
#include "console/load/datagen/rows.h"
#include "console/load/datagen/zipf.h"

struct maker {
	const struct data_table *table;
	const struct data_column *column;
	uint64_t count;	     /* rows of the table */
	uint64_t seed;	     /* of the column */
	uint64_t table_seed; /* for names that agree within a row */
	/* Of unique columns and skewed references: the order of the values. */
	struct permutation order;
	struct zipf zipf;
	struct maker *target; /* makes the key of the referenced table; NULL: none */
	bool to_itself;	      /* the referenced table is its own */
	bool may_be_long;     /* its texts may have to be cut */
	size_t bytes;	      /* most that a value takes of a room */
};

/* Where the parts of a row's values are put. */
struct room {
	char *at;
	struct buf *text; /* for a while; large enough for every key */
};

/* Prepares a column. ERR_INVALID: its values do not suffice for so many rows. `pool` keeps what it
 * needs. */
int maker_init(struct maker *m, const struct rows_options *o, const struct data_table *t,
	       const struct data_column *c, struct pool *pool, struct err *e);
uint64_t maker_rows(const struct rows_options *o, const struct data_table *t);

void maker_make(const struct maker *m, struct room *room, uint64_t row, uint32_t version,
		struct cell *ret_cell);
/* Finds the row of a unique column that has this value. The caller checks that it really has it. */
bool maker_find(const struct maker *m, const struct room *room, const struct cell *value,
		uint64_t *ret_row);

#define CLOCK_FIRST_US INT64_C(1704067200000000) /* 2024-01-01 */
#define CLOCK_STEP_US 100000
#define CLOCK_VERSIONS 100000 /* each a day later; then they begin again */

#endif
