/* How the rows of a table satisfy its composite keys, unique indexes and foreign keys.
 *
 * A part makes one choice for each row: a row of a parent table (then it is a link, and determines
 * all columns of a foreign key), or one of the values of a column.
 *
 * Uniqueness. The parts of a key are like the digits of a number. The first divides the table's
 * rows into runs of equal length, one for each choice; the next divides each run in the same way,
 * and so on. The last part is a digit whose runs have at most one row, or a counter of the rows in
 * a run. So the key leads back to the row by arithmetic alone. A key that contains a column which
 * is unique by itself needs none of this.
 *
 * Shared columns. The foreign keys (shop, customer) and (shop, product) must agree on the shop. If
 * both parents have the shop as their first digit, a third link chooses it. That link is the scope
 * of the other two, which choose within its run of their parents.
 *
 * Parts belong to the schema (schema/plan.c makes them). A picker is a part with the row counts and
 * the seed of one test. Threads: neither changes after it was made.
 */
#ifndef DROVER_CONSOLE_TESTING_LOAD_DATAGEN_KEY_PART_H
#define DROVER_CONSOLE_TESTING_LOAD_DATAGEN_KEY_PART_H

#include "console/testing/load/datagen/permutation.h"
#include "console/testing/load/datagen/rows.h"
#include "console/testing/load/datagen/zipf.h"

/* A row refers to one in the first 1/8 of the rows before it, if they are of the same table. That
 * gives a shallow tree, whose batches seldom wait for each other. */
#define KEY_PART_FAN_OUT 8

enum key_role {
	KEY_RANDOM, /* a link that chooses freely */
	KEY_DIGIT,
	KEY_COUNTER,
	KEY_OWN_ROW, /* a unique link to the same table: each row refers to itself */
};

struct key_part {
	enum key_role role;
	struct data_columns columns;	 /* also those of its scope */
	const struct data_table *parent; /* NULL: it is no link */
	struct data_columns referenced;
	struct key_part *scope; /* for a link to its own table: a digit whose run it stays in */
	struct key_part *after; /* the digit before it */
	bool ends_key;		/* together with the digits before it, it identifies the row */
	bool fixed;		/* the same in every version of a row */
	double skew;
	struct key_part *next; /* of the table */
};

/* Whether all columns of a part and of the digits before it are among `columns`. */
bool key_part_within(const struct key_part *p, const struct data_columns *columns);
/* The part that ends a key within these columns; NULL: there is none. */
const struct key_part *key_part_ending(const struct data_table *t,
				       const struct data_columns *columns);

/* Consecutive rows. */
struct key_run {
	uint64_t first, n;
};

struct picker {
	const struct key_part *part;
	struct picker *scope, *after;
	bool to_itself;
	uint64_t seed;
	uint64_t rows;	  /* of the table */
	uint64_t choices; /* rows of the parent, or values of the column */
	/* Rows in the longest run that this digit leaves; of a counter, in the longest that it
	 * counts. */
	uint64_t longest;
	struct zipf zipf;
	struct permutation order; /* of skewed choices */
};

/* ERR_INVALID: the row counts do not allow the key; the text says which to change. */
int key_part_picker(struct picker **ret_picker, const struct key_part *p,
		    const struct rows_options *o, const struct data_table *t, struct pool *pool,
		    struct err *e);
/* The parent's row, the number of the value, or the count from 0. */
uint64_t key_part_choose(const struct picker *p, uint64_t row, uint32_t version);
/* Narrows the run of the digits before `p` to the rows with this choice. false: there are none. */
bool key_part_narrow(const struct picker *p, uint64_t choice, struct key_run *run);

#endif
