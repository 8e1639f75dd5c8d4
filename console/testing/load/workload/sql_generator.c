#include "console/testing/load/workload/sql_generator.h"

#include "console/testing/load/datagen/number.h"

/* Compound literals, which last until the end of their block. They need a variable `line`. */
#define TEXT(s) (&(struct data_tree){.kind = TREE_TEXT, .line = line, .quoted = true, .text = (s)})
#define TREES(...) ((struct data_tree *[]){__VA_ARGS__})
#define MAP(count, names, values) \
	(&(struct data_tree){     \
		.kind = TREE_MAP, .line = line, .n = (count), .keys = (names), .items = (values)})
#define LIST(item) \
	(&(struct data_tree){.kind = TREE_LIST, .line = line, .n = 1, .items = TREES(item)})

static bool is_integer(const struct data_tree *t)
{
	char text[NUMBER_TEXT_MAX];
	int64_t number;
	int cut;

	if (t->kind != TREE_TEXT || t->quoted || !number_read(slice_str(t->text), 0, &number, &cut))
		return tree_is_null(t);
	*number_put(text, number) = 0;
	return strcmp(text, t->text) == 0;
}

static bool has_only_integers(const struct data_tree *definition)
{
	const struct data_tree *value = tree_get(definition, "value"),
			       *list = tree_get(definition, "values");
	bool all = !value || is_integer(value);

	for (uint32_t i = 0; list && list->kind == TREE_LIST && i < list->n; i++)
		all &= is_integer(list->items[i]);
	return all;
}

/* The type that the generator `word` implies; NULL if `word` is no such generator. */
static const char *implied_type(const char *word, const struct data_tree *definition)
{
	static const char *const types[][2] = {
		{"int_range", "big_int"},
		{"float_range", "double"},
		{"decimal_range", "decimal(18,2)"},
		{"pattern", "text"},
		{"uuid_v4", "uuid"},
		{"timestamp_range", "date_time"},
		{"weighted_bool", "bool"},
		{"sequential", "big_int"},
		{"timestamp_now", "date_time"},
	};

	if (strcmp(word, "one_of") == 0 || strcmp(word, "static") == 0)
		return has_only_integers(definition) ? "big_int" : "text";
	for (size_t i = 0; i < sizeof types / sizeof types[0]; i++) {
		if (strcmp(word, types[i][0]) == 0)
			return types[i][1];
	}
	return NULL;
}

static int read_column(struct data_schema **ret_schema, const struct schema_reading *file,
		       const char *name, struct data_tree *column)
{
	unsigned line = column->line;
	/* The key column is named "#", which cannot collide with a parameter's name. */
	struct data_tree *columns =
		MAP(2, TREES(TEXT("#"), TEXT(name)), TREES(TEXT("big_int"), column));
	struct data_tree *table = MAP(3, TREES(TEXT("name"), TEXT("primary_key"), TEXT("columns")),
				      TREES(TEXT("#"), TEXT("#"), columns));

	return schema_from_tree(ret_schema, MAP(1, TREES(TEXT("tables")), TREES(LIST(table))),
				file->path, file->e);
}

int sql_generator_read(struct data_schema **ret_schema, const struct schema_reading *file,
		       const char *name, const struct data_tree *definition)
{
	static const char *const known[] = {"type",   "data_type",    "generator",     "nulls",
					    "skew",   "length",	      "precision",     "scale",
					    "values", "element_type", "geometry_type", NULL};
	const struct data_tree *word = tree_get(definition, "type");
	const char *type =
		word && word->kind == TREE_TEXT ? implied_type(word->text, definition) : NULL;
	struct data_tree copy = *definition;
	unsigned line = definition->line;
	struct data_tree *wrapped =
		MAP(2, TREES(TEXT("type"), TEXT("generator")), TREES(TEXT(type), &copy));
	struct data_schema *s;
	int rc = type ? 0
		      : schema_check_keys(file, definition, known, "a parameter with a data type");

	if (!rc)
		rc = read_column(&s, file, name, type ? wrapped : &copy);
	if (rc)
		return rc;
	enum generator_kind kind = s->tables[0].columns[SQL_GENERATOR_COLUMN].generator->kind;
	if (kind == GENERATOR_SEQUENCE || kind == GENERATOR_CLOCK || kind == GENERATOR_REFERENCE) {
		schema_free(s);
		return schema_refuse(
			file, definition,
			"this generator depends on a table's rows; use 'row', 'new_key' or SQL's "
			"CURRENT_TIMESTAMP");
	}
	*ret_schema = s;
	return 0;
}
