/* Makes the values of one column for one seed, and finds the row that has a value. Internal to the
 * implementation of rows.h.
 *
 * Memory for a whole row is reserved beforehand, so that making values cannot fail. */
#ifndef DROVER_CONSOLE_TESTING_LOAD_DATAGEN_MAKER_H
#define DROVER_CONSOLE_TESTING_LOAD_DATAGEN_MAKER_H

#include "console/testing/load/datagen/generator.h"
#include "console/testing/load/datagen/key_part.h"

struct maker {
	const struct data_table *table;
	const struct data_column *column;
	/* Rows of the table; if the column is the counter of a composite key (key_part.h), the
	 * number of its values. */
	uint64_t count;
	uint64_t seed;	     /* of the column */
	uint64_t table_seed; /* for names that agree within a row */
	/* Of unique columns and skewed references: the order of the values. */
	struct permutation order;
	struct zipf zipf;
	/* Makes the referenced column, or the time column that this one's time is computed from;
	 * NULL: none. */
	struct maker *target;
	struct picker *picker; /* of the generator's part; NULL: none */
	bool to_itself;	       /* the referenced table is its own */
	bool may_be_long;      /* its texts may have to be cut */
	size_t bytes;	       /* most space that a value needs in a struct room */
};

/* Where the parts of a row's values are put. */
struct room {
	char *at;
	struct buf *text; /* scratch buffer; large enough for every key */
};

/* Prepares a column. ERR_INVALID: its values do not suffice for so many rows. `pool` keeps what it
 * needs. */
int maker_init(struct maker *m, const struct rows_options *o, const struct data_table *t,
	       const struct data_column *c, struct pool *pool, struct err *e);

void maker_make(const struct maker *m, struct room *room, uint64_t row, uint32_t version,
		struct cell *ret_cell);
/* The value that a unique column has in a row, or a counter at a count. */
void maker_make_nth(const struct maker *m, struct room *room, uint64_t n, struct cell *ret_cell);
/* Finds the row of a unique column that has this value; for a part of a key, the choice. */
bool maker_find(const struct maker *m, const struct room *room, const struct cell *value,
		uint64_t *ret_row);

/* The same for a primary key or a unique index, with one value for each of its columns. The caller
 * checks that the row really has them all. */
struct key_finder;
int maker_finder(struct key_finder **ret_finder, const struct rows_options *o,
		 const struct data_table *t, const struct data_columns *key, struct pool *pool,
		 struct err *e);
bool maker_find_key(const struct key_finder *f, const struct room *room, const struct cell *key,
		    uint64_t *ret_row);

#define CLOCK_FIRST_US INT64_C(1704067200000000) /* 2024-01-01 */
#define CLOCK_STEP_US 100000
#define CLOCK_VERSIONS 100000 /* each a day later; then they begin again */

#endif
