#include "console/testing/load/drivers/neo4j.h"

#include "common/json.h"
#include "console/testing/load/drivers/json_row.h"
#include "console/testing/load/drivers/neo4j_server.h"
#include "common/libcurl.h"
#include "console/testing/load/drivers/parsed_row.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define DOUBLE_DIGITS 15
#define PAGE_ROWS 5000 /* read or deleted by one request */

struct neo4j {
	struct source source;
	struct neo4j_server server;
	const struct data_table *table; /* the table that the fields below describe */
	struct json_row names;
	struct parsed_row row;
	char label[NEO4J_NAME_MAX], key[NEO4J_NAME_MAX];
};

static void neo4j_close(struct source *s)
{
	struct neo4j *n = (struct neo4j *)s;

	neo4j_server_close(&n->server);
	json_row_done(&n->names);
	parsed_row_done(&n->row);
	free(n);
}

static int neo4j_open(struct source **ret_source, const struct connect_options *o, struct err *e)
{
	struct neo4j *n = calloc(1, sizeof(*n));

	if (!n)
		return err_set(e, ERR_NOMEM, "out of memory for a source");
	n->source.kind = &source_neo4j;
	int rc = neo4j_server_open(&n->server, o, e);
	if (rc < 0) {
		neo4j_close(&n->source);
		return rc;
	}
	*ret_source = &n->source;
	return 0;
}

static void neo4j_version(struct source *s, char *ret_text, size_t size)
{
	snprintf(ret_text, size, "Neo4j %s", ((struct neo4j *)s)->server.version);
}

static int neo4j_check(const struct data_table *t, uint32_t batch, struct err *e)
{
	(void)t, (void)batch, (void)e; /* any name can be quoted, any batch is one parameter */
	return 0;
}

static int take_table(struct neo4j *n, const struct data_table *t, struct err *e)
{
	if (n->table == t)
		return 0;
	json_row_done(&n->names);
	parsed_row_done(&n->row);
	n->table = NULL;
	int rc = json_row_init(&n->names, t, e);
	if (rc == 0)
		rc = parsed_row_init(&n->row, t, e);
	if (rc < 0)
		return rc;
	neo4j_name(n->label, t->name);
	neo4j_name(n->key, t->columns[t->key].name);
	n->table = t;
	return 0;
}

/* --- values --- */

static bool is_datetime(const struct data_type *type)
{
	return type->kind == DATA_DATE_TIME || type->kind == DATA_DATE_TIME_NANO ||
	       type->kind == DATA_TIMESTAMP_TZ;
}

/* Puts quotes around the text that `put` appends. */
static void put_quoted(struct buf *b, const struct data_type *type, const struct cell *c,
		       void (*put)(struct buf *b, const struct data_type *type,
				   const struct cell *c))
{
	struct buf text;

	buf_init(&text, PARSED_VALUE_MAX);
	put(&text, type, c);
	json_put_text(b, buf_slice(&text));
	b->failed |= !buf_ok(&text);
	buf_done(&text);
}

static void put_value(struct buf *b, const struct data_table *t, uint32_t column,
		      const struct cell *c)
{
	const struct data_type *type = &t->columns[column].type;
	bool deep = type->kind == DATA_ARRAY && (cell_kind_of(type->element->kind) == CELL_LIST ||
						 cell_kind_of(type->element->kind) == CELL_JSON);

	if (c->kind == CELL_NULL)
		buf_append(b, "null", 4);
	else if (c->kind == CELL_BYTES)
		put_quoted(b, type, c, cell_sql);
	else if (column == t->key || c->kind == CELL_JSON || deep)
		put_quoted(b, type, c, cell_text);
	else if (c->kind == CELL_DECIMAL && type->precision <= DOUBLE_DIGITS)
		cell_text(b, type, c);
	else
		cell_json(b, type, c);
}

static void parse_value(struct parsed_row *row, uint32_t column, const json_t *value)
{
	const struct data_type *type = &row->table->columns[column].type;

	if (!json_is_string(value)) {
		parsed_row_json(row, column, value);
		return;
	}
	buf_clear(&row->buf);
	if (cell_kind_of(type->kind) == CELL_BYTES)
		buf_append(&row->buf, "\\x", 2);
	buf_append(&row->buf, json_string_value(value), json_string_length(value));
	parsed_row_text(row, column, buf_slice(&row->buf));
}

/* Parses the node in row i of a result into n->row. */
static void parse_node(struct neo4j *n, const json_t *rows, size_t i)
{
	json_t *node = json_array_get(json_object_get(json_array_get(rows, i), "row"), 0);

	parsed_row_clear(&n->row);
	for (uint32_t k = 0; k < n->table->columns_n; k++)
		parse_value(&n->row, k, json_object_get(node, n->table->columns[k].name));
}

/* The number that is the only value of an answer. */
static uint64_t only_number(const json_t *rows)
{
	json_t *row = json_object_get(json_array_get(rows, 0), "row");

	return (uint64_t)json_integer_value(json_array_get(row, 0));
}

/* --- tables --- */

/* `name` becomes the statement's parameter $name. */
static int ask(struct neo4j *n, const char *name, json_t **ret_rows, struct err *e)
{
	neo4j_parameters(&n->server);
	buf_printf(&n->server.body, "{\"name\":");
	json_put_text(&n->server.body, slice_str(name));
	buf_printf(&n->server.body, "}");
	return neo4j_ask(&n->server, n->table->name, ret_rows, NULL, e);
}

static int ask_number(struct neo4j *n, uint64_t *ret_number, struct err *e)
{
	json_t *rows = NULL;
	int rc = ask(n, "", &rows, e);

	if (rc == 0)
		*ret_number = only_number(rows);
	json_decref(rows);
	return rc;
}

static int neo4j_look(struct source *s, const struct data_table *t, struct source_found *ret_found,
		      struct err *e)
{
	struct neo4j *n = (struct neo4j *)s;
	json_t *constraints = NULL;
	uint64_t nodes = 0;
	char name[SCHEMA_NAME_MAX + 16];
	int rc = take_table(n, t, e);

	if (rc < 0)
		return rc;
	neo4j_begin(&n->server);
	neo4j_cypher(&n->server, "MATCH (n:%s) RETURN count(n)", n->label);
	rc = ask_number(n, &nodes, e);
	if (rc < 0)
		return rc;
	neo4j_begin(&n->server);
	if (n->server.names_constraints) {
		snprintf(name, sizeof(name), "drover_%s", t->name);
		neo4j_cypher(&n->server,
			     "SHOW CONSTRAINTS YIELD name WHERE name = $name RETURN name");
	} else {
		/* "CONSTRAINT ON ( users:users ) ASSERT users.id IS UNIQUE" */
		snprintf(name, sizeof(name), ":%s )", t->name);
		neo4j_cypher(&n->server, "CALL db.constraints() YIELD description "
					 "WHERE description CONTAINS $name RETURN description");
	}
	rc = ask(n, name, &constraints, e);
	if (rc == 0)
		*ret_found = (struct source_found){.exists = json_array_size(constraints) || nodes,
						   .rows = nodes};
	json_decref(constraints);
	return rc;
}

/* Makes or drops the constraint; that it was done before is no error. */
static int change_constraint(struct neo4j *n, bool make, struct err *e)
{
	char plain[SCHEMA_NAME_MAX + 16], name[NEO4J_NAME_MAX];
	struct err own;

	snprintf(plain, sizeof(plain), "drover_%s", n->table->name);
	neo4j_name(name, plain);
	neo4j_begin(&n->server);
	if (!n->server.names_constraints)
		neo4j_cypher(&n->server, "%s CONSTRAINT ON (n:%s) ASSERT n.%s IS UNIQUE",
			     make ? "CREATE" : "DROP", n->label, n->key);
	else if (make)
		neo4j_cypher(&n->server,
			     "CREATE CONSTRAINT %s IF NOT EXISTS FOR (n:%s) REQUIRE n.%s IS UNIQUE",
			     name, n->label, n->key);
	else
		neo4j_cypher(&n->server, "DROP CONSTRAINT %s IF EXISTS", name);
	int rc = ask(n, "", NULL, &own);
	if (rc == 0 || (make && rc == ERR_EXISTS) ||
	    (!make && (strstr(own.text, "ConstraintDropFailed") || strstr(own.text, "NotFound"))))
		return 0;
	if (e)
		*e = own;
	return rc;
}

static int neo4j_create(struct source *s, const struct data_table *t, struct err *e)
{
	struct neo4j *n = (struct neo4j *)s;
	int rc = take_table(n, t, e);

	return rc < 0 ? rc : change_constraint(n, true, e);
}

static int neo4j_drop(struct source *s, const struct data_table *t, struct err *e)
{
	struct neo4j *n = (struct neo4j *)s;
	uint64_t deleted = 1;
	int rc = take_table(n, t, e);

	while (rc == 0 && deleted) {
		neo4j_begin(&n->server);
		neo4j_cypher(&n->server,
			     "MATCH (n:%s) WITH n LIMIT %d DETACH DELETE n RETURN count(*)",
			     n->label, PAGE_ROWS);
		rc = ask_number(n, &deleted, e);
	}
	return rc < 0 ? rc : change_constraint(n, false, e);
}

/* --- writing --- */

/* Cypher that sets a node's properties to the row `r`. */
static void set_properties(struct neo4j *n)
{
	char name[NEO4J_NAME_MAX];

	neo4j_cypher(&n->server, "SET n = r");
	for (uint32_t i = 0; n->server.has_datetime && i < n->table->columns_n; i++) {
		if (!is_datetime(&n->table->columns[i].type) || i == n->table->key)
			continue;
		neo4j_name(name, n->table->columns[i].name);
		neo4j_cypher(&n->server, ", n.%s = datetime(r.%s)", name, name);
	}
}

static int neo4j_write(struct source *s, const struct source_batch *b, uint64_t *bytes,
		       struct err *e)
{
	struct neo4j *n = (struct neo4j *)s;
	struct buf *body = &n->server.body;
	int rc = take_table(n, rows_table(b->rows), e);

	if (rc < 0)
		return rc;
	neo4j_begin(&n->server);
	if (b->again)
		neo4j_cypher(&n->server, "UNWIND $rows AS r MERGE (n:%s {%s: r.%s}) ON CREATE ",
			     n->label, n->key, n->key);
	else
		neo4j_cypher(&n->server, "UNWIND $rows AS r CREATE (n:%s) ", n->label);
	set_properties(n);
	neo4j_parameters(&n->server);
	buf_printf(body, "{\"rows\":[");
	for (uint32_t i = 0; i < b->n; i++) {
		if (i)
			buf_append(body, ",", 1);
		json_row_put_as(&n->names, body, rows_make(b->rows, b->first + i, 0), put_value);
	}
	buf_printf(body, "]}");
	rc = neo4j_ask(&n->server, n->table->name, NULL, bytes, e);
	if (rc < 0 && e)
		err_wrap(e, "rows %llu to %llu", (unsigned long long)b->first,
			 (unsigned long long)b->first + b->n - 1);
	return rc;
}

/* --- single rows --- */

static int not_there(struct neo4j *n, uint64_t row, struct err *e)
{
	return err_set(e, ERR_NOT_FOUND, "Neo4j at %s, table %s: row %llu is missing",
		       n->server.place, n->table->name, (unsigned long long)row);
}

static int neo4j_get(struct source *s, struct rows *rows, uint64_t row, struct err *e)
{
	struct neo4j *n = (struct neo4j *)s;
	json_t *found = NULL;
	int rc = take_table(n, rows_table(rows), e);

	if (rc < 0)
		return rc;
	neo4j_begin(&n->server);
	neo4j_cypher(&n->server, "MATCH (n:%s {%s: $key}) RETURN n", n->label, n->key);
	neo4j_parameters(&n->server);
	buf_printf(&n->server.body, "{\"key\":");
	put_value(&n->server.body, n->table, n->table->key, rows_key(rows, row));
	buf_printf(&n->server.body, "}");
	rc = neo4j_ask(&n->server, n->table->name, &found, NULL, e);
	if (rc == 0 && json_array_size(found) == 0)
		rc = not_there(n, row, e);
	json_decref(found);
	return rc;
}

static int neo4j_put(struct source *s, struct rows *rows, uint64_t row, uint32_t version,
		     struct err *e)
{
	struct neo4j *n = (struct neo4j *)s;
	json_t *found = NULL;
	int rc = take_table(n, rows_table(rows), e);

	if (rc < 0)
		return rc;
	neo4j_begin(&n->server);
	neo4j_cypher(&n->server, "WITH $row AS r MATCH (n:%s {%s: r.%s}) ", n->label, n->key,
		     n->key);
	set_properties(n);
	neo4j_cypher(&n->server, " RETURN count(n)");
	neo4j_parameters(&n->server);
	buf_printf(&n->server.body, "{\"row\":");
	json_row_put_as(&n->names, &n->server.body, rows_make(rows, row, version), put_value);
	buf_printf(&n->server.body, "}");
	rc = neo4j_ask(&n->server, n->table->name, &found, NULL, e);
	if (rc == 0 && only_number(found) == 0)
		rc = not_there(n, row, e);
	json_decref(found);
	return rc;
}

/* --- reading --- */

/* Asks for the rows behind a key, in the order of keys. */
static int ask_page(struct neo4j *n, const json_t *after, json_t **ret_rows, struct err *e)
{
	neo4j_begin(&n->server);
	neo4j_cypher(&n->server,
		     "MATCH (n:%s) WHERE n.%s %s $after RETURN n ORDER BY n.%s LIMIT %d", n->label,
		     n->key, after ? ">" : ">=", n->key, PAGE_ROWS);
	neo4j_parameters(&n->server);
	buf_printf(&n->server.body, "{\"after\":");
	json_put_text(&n->server.body,
		      after ? slice_of(json_string_value(after), json_string_length(after))
			    : slice_str(""));
	buf_printf(&n->server.body, "}");
	return neo4j_ask(&n->server, n->table->name, ret_rows, NULL, e);
}

static int neo4j_scan(struct source *s, const struct data_table *t,
		      int (*each)(void *ctx, const struct cell *cells), void *ctx, struct err *e)
{
	struct neo4j *n = (struct neo4j *)s;
	json_t *rows = NULL, *after = NULL;
	int rc = take_table(n, t, e);

	while (rc == 0) {
		json_t *page = NULL;
		rc = ask_page(n, after, &page, e);
		json_decref(rows); /* only now, because `after` points into it */
		rows = page;
		size_t size = json_array_size(rows);
		for (size_t i = 0; rc == 0 && i < size; i++) {
			parse_node(n, rows, i);
			rc = each(ctx, n->row.cells);
		}
		if (rc < 0 || size < PAGE_ROWS)
			break;
		json_t *last = json_object_get(json_array_get(rows, size - 1), "row");
		after = json_object_get(json_array_get(last, 0), t->columns[t->key].name);
	}
	json_decref(rows);
	return rc;
}

const struct source_kind source_neo4j = {
	.name = "neo4j",
	.text = "Neo4j",
	.address = "http://neo4j:password@127.0.0.1:7474/neo4j",
	.traits = SOURCE_SINGLE_ROWS,
	.check = neo4j_check,
	.open = neo4j_open,
	.close = neo4j_close,
	.version = neo4j_version,
	.look = neo4j_look,
	.create = neo4j_create,
	.drop = neo4j_drop,
	.write = neo4j_write,
	.finish = source_nothing_to_finish,
	.get = neo4j_get,
	.put = neo4j_put,
	.scan = neo4j_scan,
};
