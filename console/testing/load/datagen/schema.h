/* Tables to be filled with made-up data, as a schema file describes them.
 *
 * The file is YAML in one of two spellings, a short and a long one: drover-load-schemas(7). Both
 * give the same structures. Everything that is wrong with a file is found while it is read, and
 * reported with its line: an unknown key, a generator that does not fit its type, a reference to a
 * table that does not exist. A schema that was read can therefore always be filled.
 *
 * Threads: a schema does not change after it was read, so any thread may use it.
 */
#ifndef DROVER_CONSOLE_TESTING_LOAD_DATAGEN_SCHEMA_H
#define DROVER_CONSOLE_TESTING_LOAD_DATAGEN_SCHEMA_H

#include "common/buf.h"
#include "common/err.h"

#define SCHEMA_BYTES_MAX (4u << 20) /* of the file */
#define SCHEMA_TABLES_MAX 1000
#define SCHEMA_COLUMNS_MAX 1000 /* of one table */
#define SCHEMA_NAME_MAX 64	/* of a table or column, with its NUL */
#define SCHEMA_KEY_MAX 16	/* columns of a key or an index */
#define SCHEMA_NAMES_MAX 120	/* bytes of their names in a message */

/* X(enum suffix, type name in the long spelling of a schema file, alias or NULL) */
#define DATA_KINDS(X)                                        \
	X(BOOL, "bool", "boolean")                           \
	X(TINY_INT, "tiny_int", "tinyint")                   \
	X(SMALL_INT, "small_int", "smallint")                \
	X(INT, "int", NULL)                                  \
	X(BIG_INT, "big_int", "bigint")                      \
	X(FLOAT, "float", NULL)                              \
	X(DOUBLE, "double", NULL)                            \
	X(DECIMAL, "decimal", NULL)                          \
	X(CHAR, "char", NULL)                                \
	X(VAR_CHAR, "var_char", "varchar")                   \
	X(TEXT, "text", NULL)                                \
	X(BLOB, "blob", NULL)                                \
	X(BYTES, "bytes", NULL)                              \
	X(DATE, "date", NULL)                                \
	X(TIME, "time", NULL)                                \
	X(DATE_TIME, "date_time", "datetime")                \
	X(DATE_TIME_NANO, "date_time_nano", "datetime_nano") \
	X(TIMESTAMP_TZ, "timestamp_tz", "timestamptz")       \
	X(TIME_TZ, "time_tz", "timetz")                      \
	X(UUID, "uuid", NULL)                                \
	X(ULID, "ulid", NULL)                                \
	X(JSON, "json", NULL)                                \
	X(JSONB, "jsonb", NULL)                              \
	X(ARRAY, "array", NULL)                              \
	X(SET, "set", NULL)                                  \
	X(ENUM, "enum", NULL)                                \
	X(GEOMETRY, "geometry", NULL)                        \
	X(DURATION, "duration", NULL)                        \
	X(THING, "thing", NULL)                              \
	X(OBJECT, "object", NULL)

enum data_kind {
#define X(name, word, other) DATA_##name,
	DATA_KINDS(X)
#undef X
		DATA_KINDS_N
};

enum data_geometry {
	GEOMETRY_POINT,
	GEOMETRY_LINE_STRING,
	GEOMETRY_POLYGON,
	GEOMETRY_MULTI_POINT,
	GEOMETRY_MULTI_LINE_STRING,
	GEOMETRY_MULTI_POLYGON,
	GEOMETRY_COLLECTION,
};

struct data_type {
	enum data_kind kind;
	bool is_unsigned;   /* integers */
	uint32_t length;    /* CHAR, VAR_CHAR: characters; TINY_INT: width; BYTES: bytes, or 0 */
	uint32_t precision; /* DECIMAL */
	uint32_t scale;
	char **values; /* ENUM, SET */
	uint32_t values_n;
	enum data_geometry geometry;
	struct data_type *element; /* ARRAY */
};

struct generator; /* generator.h: what makes a column's values */

struct data_column {
	char name[SCHEMA_NAME_MAX];
	struct data_type type;
	bool nullable;
	bool unique;	     /* by itself, or as the counter of a composite key */
	bool fixed;	     /* a key or unique index needs it to stay the same in updates */
	int references;	     /* index of the table whose values it holds; -1: none */
	uint32_t referenced; /* the column there */
	struct generator *generator;
	unsigned line; /* in the file */
};

/* Indices of columns. */
struct data_columns {
	uint32_t n;
	uint32_t at[SCHEMA_KEY_MAX];
};

struct data_index {
	struct data_columns columns;
	bool unique;
	unsigned line;
};

/* A foreign key that the database enforces, unlike a column's plain `references`. */
struct data_foreign {
	struct data_columns columns;
	const struct data_table *parent;
	struct data_columns referenced;	   /* its primary key or one of its unique indexes */
	const char *on_delete, *on_update; /* "CASCADE"; NULL: the default */
	bool always_null;		   /* a column is always null; required to close a cycle */
	unsigned line;
};

struct key_part; /* key_part.h */

struct data_table {
	char name[SCHEMA_NAME_MAX];
	struct data_column *columns;
	uint32_t columns_n;
	/* The key that leads back to the row; it has no nulls. If `keyless`, the table has no
	 * primary key, and these are other columns whose values do not repeat. */
	struct data_columns primary;
	uint32_t key; /* primary.at[0], for sources that take keys of one column only */
	bool keyless;
	struct data_index *indexes;
	uint32_t indexes_n;
	struct data_foreign *foreigns;
	uint32_t foreigns_n;
	bool referenced; /* by a foreign key */
	uint32_t rank;	 /* from 1: the order in which to fill the tables, parents first */
	struct key_part *parts;
	/* The row count (schema_rows) is `rows`. If that is 0, it is rows_millionths / 1000000
	 * times the count of the table rows_per, or of the command's count if that is NULL, and at
	 * most rows_max unless that is 0. If rows_millionths is 0 too, it is the command's
	 * count. */
	uint64_t rows, rows_millionths, rows_max;
	const struct data_table *rows_per;
	unsigned line;
};

struct pool;
struct data_tree;

struct data_schema {
	struct data_table *tables;
	uint32_t tables_n;
	bool plausible;
	struct pool *pool; /* holds everything above */
};

/* ERR_INVALID, ERR_NOT_FOUND: the text is "PATH:LINE: what is wrong and what would be right". */
int schema_read(struct data_schema **ret_schema, const char *path, struct err *e);
/* The same for a text. `path` is only used in messages. */
int schema_parse(struct data_schema **ret_schema, struct slice text, const char *path,
		 struct err *e);
/* The same for a tree, which must outlive the schema. */
int schema_from_tree(struct data_schema **ret_schema, const struct data_tree *top, const char *path,
		     struct err *e);
void schema_free(struct data_schema *s);

/* Index of a table, -1: there is none of that name. */
int schema_find_table(const struct data_schema *s, const char *name);
/* Number of rows of a table, if the command asks for rows_n. */
uint64_t schema_rows(const struct data_table *t, uint64_t rows_n);

/* Place of a column in a list; -1: it is not in it. */
int schema_columns_find(const struct data_columns *list, uint32_t column);
bool schema_columns_within(const struct data_columns *some, const struct data_columns *all);
/* "a, b", for messages. Returns ret_text. */
const char *schema_columns_text(const struct data_table *t, const struct data_columns *list,
				char ret_text[SCHEMA_NAMES_MAX]);

#endif
