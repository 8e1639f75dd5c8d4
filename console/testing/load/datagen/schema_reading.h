/* What the files that read a schema share: one schema while it is read. */
#ifndef DROVER_CONSOLE_TESTING_LOAD_DATAGEN_SCHEMA_READING_H
#define DROVER_CONSOLE_TESTING_LOAD_DATAGEN_SCHEMA_READING_H

#include "console/testing/load/datagen/generator.h"
#include "console/testing/load/datagen/key_part.h"
#include "console/testing/load/datagen/tree.h"
#include "console/testing/load/datagen/type_words.h"
#include "console/testing/load/datagen/zipf.h"

/* A column whose other table may not have been read yet. */
struct column_draft {
	const struct data_tree *node;
	const struct data_tree *generator;
	const char *references; /* NULL: none */
	/* The column whose type it inherits, by `references` or a foreign key; NULL: none. */
	const struct data_table *parent;
	uint32_t parent_column;
	bool typed; /* the file names its type */
	struct type_hint hint;
};

struct schema_reading {
	const char *path;
	struct pool *pool;
	struct data_schema *schema;
	struct column_draft **drafts; /* by table and column */
	struct err *e;
};

/* Sets the error "PATH:LINE: ..." and returns ERR_INVALID. */
int schema_refuse(const struct schema_reading *r, const struct data_tree *at, const char *fmt, ...)
	__attribute__((format(printf, 3, 4)));
int schema_no_memory(const struct schema_reading *r);

/* Refuses keys of a mapping that are not in `known`, which ends with NULL. `of` says what the
 * mapping is: "a table". */
int schema_check_keys(const struct schema_reading *r, const struct data_tree *map,
		      const char *const *known, const char *of);
/* The text of a value; refuses mappings, lists and nothing. `what`: "the name of a table". */
int schema_text(const struct schema_reading *r, const struct data_tree *t, const char *what,
		const char **ret_text);
/* Whole numbers, between quotes or not. */
int schema_count(const struct schema_reading *r, const struct data_tree *t, const char *what,
		 uint64_t least, uint64_t most, uint64_t *ret_number);
/* A number from 0 to `most`. */
int schema_real(const struct schema_reading *r, const struct data_tree *t, const char *what,
		double most, double *ret_number);
int schema_truth(const struct schema_reading *r, const struct data_tree *t, const char *what,
		 bool *ret_value);

/* Parameters of types that may stand beside a column's type. */
extern const char *const schema_type_parameters[];
/* Reads a type: a word, "varchar(100)", {type: var_char, length: 100} or {enum: [a, b]}. Parameters
 * may also stand in `beside`, which may be NULL. */
int schema_read_type(const struct schema_reading *r, const struct data_tree *t,
		     const struct data_tree *beside, unsigned depth, struct data_type *ret_type,
		     struct type_hint *ret_hint);

/* The least and the greatest number of an integer type or a decimal (as a multiple of 10^-scale).
 */
void schema_bounds(const struct data_type *type, int64_t *ret_least, int64_t *ret_most);
/* Reads a value of a column. */
int schema_read_value(const struct schema_reading *r, const struct data_tree *t,
		      const struct data_type *type, bool nullable, struct cell *ret_cell);

/* Reads a generator that the file names: a word or {type: int_range, min: 1, max: 9}. */
int schema_read_named_generator(const struct schema_reading *r, const struct data_column *c,
				const struct data_tree *t, struct generator *g);
/* Makes a generator of realistic values for a type. The column's name and `hint` tell what is
 * realistic. */
int schema_default_generator(const struct schema_reading *r, const struct data_table *t,
			     const struct data_column *c, const struct data_type *type,
			     const struct type_hint *hint, struct generator *g);

/* Changes a default generator for 'plausible: true'. */
int schema_make_plausible(const struct schema_reading *r, const struct data_column *c,
			  const struct type_hint *hint, struct generator *g);

/* Orders a table's time columns by giving each a stage. Call it when all generators are known. */
void schema_order_times(struct data_table *t);

/* Reads the name of a table, and one name or a list of names of a table's columns. */
int schema_read_table_name(const struct schema_reading *r, const struct data_tree *node,
			   int *ret_table);
int schema_read_columns(const struct schema_reading *r, const struct data_table *t,
			const struct data_tree *node, struct data_columns *ret_list);
/* Reads the row counts, indexes and foreign keys of all tables, when their columns are known. */
int schema_read_keys(const struct schema_reading *r, const struct data_tree *tables);
/* Sets data_table.rank, or refuses a cycle. */
int schema_rank_tables(const struct schema_reading *r);

/* Whether a value of this type can be looked up. */
bool schema_can_be_key(const struct data_type *type);
/* Appends to the table's parts. NULL: no memory. */
struct key_part *schema_add_part(const struct schema_reading *r, struct data_table *t,
				 struct key_part part);
/* These make key parts: schema_link for one table's foreign keys, schema_plan for all tables. */
int schema_link(const struct schema_reading *r, struct data_table *t);
int schema_plan(const struct schema_reading *r);

/* Resolves references and makes the generators of all columns. */
int schema_relate(const struct schema_reading *r);

#endif
