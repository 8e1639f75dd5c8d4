/* What makes the values of a column.
 *
 * Every generator that a schema file can name, and every type's default generator, maps to one of
 * the kinds below. Which kind of cell a generator makes follows from the column's type, like
 * everywhere (cell.h).
 *
 * Threads: a generator does not change after its schema was read.
 */
#ifndef DROVER_CONSOLE_TESTING_LOAD_DATAGEN_GENERATOR_H
#define DROVER_CONSOLE_TESTING_LOAD_DATAGEN_GENERATOR_H

#include "console/testing/load/datagen/cell.h"
#include "console/testing/load/datagen/pattern.h"

#define GENERATOR_LENGTH_MAX 10000 /* values in a list */

enum generator_kind {
	GENERATOR_UNSET, /* only while the schema is read */
	/* A number from `first` on, in steps of `step`: `last` is the number of steps to the
	 * greatest one. Also decimals, times, and reals (as multiples of 10^-scale). */
	GENERATOR_RANGE,
	/* The row's base time, which is in the range, plus an offset that grows with `stage`. */
	GENERATOR_STAGE,
	GENERATOR_SEQUENCE, /* first + row * step */
	GENERATOR_CLOCK,    /* a time that grows with the row's number and version */
	GENERATOR_CHOICE,   /* one of `values` */
	GENERATOR_CHANCE,   /* a bool that is true with probability `share` */
	GENERATOR_PATTERN,  /* a text; of JSON columns, JSON */
	GENERATOR_UUID,
	GENERATOR_ULID,
	GENERATOR_BYTES,  /* `least` to `most` random bytes */
	GENERATOR_SAMPLE, /* a list of `least` to `most` of `values` */
	GENERATOR_REPEAT, /* a list of `least` to `most` values that `element` makes */
	GENERATOR_GEOMETRY,
	GENERATOR_REFERENCE, /* the key of a row of the table that the column references */
	GENERATOR_NULL,
};

struct generator {
	enum generator_kind kind;
	int64_t first;
	uint64_t step, last;
	int scale; /* of RANGE of reals */
	struct cell *values;
	uint32_t values_n;
	uint32_t least, most;
	uint32_t stage;
	/* Of STAGE: a time column of the same row, with another kind of generator, from whose value
	 * the row's base time is computed; NULL: none. */
	const struct data_column *anchor;
	/* The part of a key that selects the value (key_part.h); NULL: none, so it is random. */
	struct key_part *part;
	uint64_t share; /* CHANCE: the probability of true, times 2^53 */
	struct pattern *pattern;
	struct generator *element;
	double skew;	/* of RANGE, CHOICE and REFERENCE; 0: all values are equally frequent */
	uint64_t nulls; /* the probability of a null, times 2^53 */
};

/* Number of different values less 1, for kinds that make one of a known number: those can be unique
 * in random order. Returns false for others. */
bool generator_last(const struct generator *g, uint64_t *ret_last);

/* Whether each row gets a value of its own that leads back to the row, if the column is unique. */
bool generator_can_be_unique(const struct generator *g, const struct data_type *type);

#endif
