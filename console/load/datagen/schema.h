/* Tables to be filled with made-up data, as a schema file describes them.
 *
 * The file is YAML in one of two spellings, a short and a long one: drover-schema(7). Both give the
 * same structures. Everything that is wrong with a file is found while it is read, and reported
 * with its line: an unknown key, a generator that does not fit its type, a reference to a table
 * that does not exist. A schema that was read can therefore always be filled.
 *
 * Threads: a schema does not change after it was read, so any thread may use it.
 */
#ifndef DROVER_CONSOLE_LOAD_DATAGEN_SCHEMA_H
#define DROVER_CONSOLE_LOAD_DATAGEN_SCHEMA_H

#include "common/buf.h"
#include "common/err.h"

#define SCHEMA_BYTES_MAX (4u << 20) /* of the file */
#define SCHEMA_TABLES_MAX 1000
#define SCHEMA_COLUMNS_MAX 1000 /* of one table */
#define SCHEMA_NAME_MAX 64	/* of a table or column, with its NUL */

/* name in the long spelling, its other name or NULL */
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
	uint32_t length;    /* CHAR, VAR_CHAR: characters; TINY_INT: width */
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
	bool unique;
	int references; /* index of the table whose key it holds; -1: none */
	struct generator *generator;
	unsigned line; /* in the file */
};

struct data_table {
	char name[SCHEMA_NAME_MAX];
	struct data_column *columns;
	uint32_t columns_n;
	uint32_t key;  /* index of the primary key's column, which has no nulls */
	uint64_t rows; /* number of rows that the file asks for; 0: as many as the command says */
	unsigned line;
};

struct pool;

struct schema {
	struct data_table *tables;
	uint32_t tables_n;
	struct pool *pool; /* holds everything above */
};

/* ERR_INVALID, ERR_NOT_FOUND: the text is "PATH:LINE: what is wrong and what would be right". */
int schema_read(struct schema **ret_schema, const char *path, struct err *e);
/* The same for a text. `path` is only used in messages. */
int schema_parse(struct schema **ret_schema, struct slice text, const char *path, struct err *e);
void schema_free(struct schema *s);

/* Index of a table, -1: there is none of that name. */
int schema_find_table(const struct schema *s, const char *name);

#endif
