/* JSON_TABLE: functions.h.
 *
 * my_json_table(document, path, columns) is an array of rows, which are arrays of values: json_each
 * makes a table of them. `columns` is JSON itself, and has an array for each column:
 *
 *   ["#"]                              FOR ORDINALITY
 *   ["?", path]                        EXISTS PATH
 *   ["n" | "t" | "j", path, empty, error, name, type]
 *                                      a number or date, a string, JSON. `empty` and `error` are
 * what ON EMPTY and ON ERROR say: null, a default value, or true, which ends the statement. `type`
 * is for stored_column_new.
 *   ["+", path, columns…]            NESTED PATH
 *
 * The columns of nested paths follow each other, in the order of the text. */
#include "agent/store/functions/functions.h"
#include "agent/store/functions/json.h"
#include "agent/store/functions/json_call.h"
#include "common/array.h"
#include "common/mysql/stored.h"

#include <stdio.h>
#include <stdlib.h>

#define COLUMNS_MAX 256
#define FOUND_MAX (1u << 20)

struct json_table_state {
	sqlite3_context *c;
	struct buf rows;
	struct slice values[COLUMNS_MAX]; /* of the row that is being made; .p NULL: null */
	char numbers[COLUMNS_MAX][24];	  /* FOR ORDINALITY */
	struct json_tree made;		  /* strings that the document does not have */
	unsigned columns_n;
	bool begun, failed;
};

struct json_table_matches {
	struct json_node **nodes;
	uint32_t n;
	bool failed;
};

static bool take(void *ctx, struct json_node *node)
{
	struct json_table_matches *f = ctx;

	if (f->n == FOUND_MAX || !ARRAY_GROW(f->nodes, f->n)) {
		f->failed = true;
		return false;
	}
	f->nodes[f->n++] = node;
	return true;
}

static void refuse(struct json_table_state *t, unsigned number, const char *state, const char *text)
{
	if (!t->failed)
		result_error(t->c, number, state, "%s", text);
	t->failed = true;
}

/* Finds the matches of a column's path, which is given as a JSON string. */
static struct json_table_matches find(struct json_table_state *t, const struct json_node *path,
				      struct json_node *from)
{
	struct json_table_matches f = {0};
	struct json_path p;
	struct buf text;

	buf_init(&text, 65536);
	if (path)
		json_unescape(path->text, &text);
	if (path && buf_ok(&text) && json_path_read(json_tree_keep(&t->made, buf_slice(&text)), &p))
		json_path_find(&p, from, take, &f);
	else
		refuse(t, 4042, "HY000",
		       "Syntax error in JSON path in argument 2 to function "
		       "'JSON_TABLE'");
	buf_done(&text);
	if (f.failed)
		refuse(t, 1037, "HY001", "no memory for the rows of JSON_TABLE");
	return f;
}

static struct slice as_string(struct json_table_state *t, struct slice text)
{
	struct buf b;

	buf_init(&b, JSON_CALL_BYTES_MAX);
	json_escape(text, &b);
	struct slice kept = json_tree_keep(&t->made, buf_slice(&b));
	buf_done(&b);
	return kept;
}

/* What ON EMPTY or ON ERROR says. */
static struct slice instead(struct json_table_state *t, const struct json_node *what,
			    const struct json_node *name, bool empty)
{
	char text[320];

	if (!what || what->kind == JSON_NODE_NULL)
		return (struct slice){0};
	if (what->kind != JSON_NODE_TRUE)
		return what->text;
	int n = name ? (int)(name->text.n < 64 ? name->text.n : 64) : 0;
	snprintf(text, sizeof text,
		 empty ? "Field %.*s can't be set for JSON_TABLE."
		       : "The value does not fit the type of the column %.*s of "
			 "JSON_TABLE.",
		 n, n ? (const char *)name->text.p : "");
	refuse(t, empty ? 4176 : 4178, "HY000", text);
	return (struct slice){0};
}

/* Can a column of this type hold the scalar? */
static bool fits(const struct json_node *type, const struct json_node *node)
{
	bool string = node->kind == JSON_NODE_STRING;
	struct stored_fault fault = {0};
	struct buf text, room;
	bool truth = node->kind == JSON_NODE_TRUE || node->kind == JSON_NODE_FALSE;

	if (!type || type->kind != JSON_NODE_STRING)
		return true;
	buf_init(&text, JSON_CALL_BYTES_MAX);
	buf_init(&room, JSON_CALL_BYTES_MAX);
	json_unescape(type->text, &room);
	struct stored_column *column = stored_column_new(buf_slice(&room));
	if (string)
		json_unescape(node->text, &text);
	if (column && my_type_moment(column->type) && text.len && text.data[text.len - 1] == 'Z')
		buf_cut(&text, text.len - 1);
	if (column && my_type_moment(column->type) && !string)
		fault.number = 1292;
	else if (column && column->sound && !(truth && my_type_number(column->type)))
		stored_value(&column->type, value_text(string ? buf_slice(&text) : node->text),
			     !string, &room, &fault);
	free(column);
	buf_done(&room);
	buf_done(&text);
	return !fault.number;
}

/* For a JSON column: one value, or several as an array. */
static struct slice as_json(struct json_table_state *t, struct json_table_matches f)
{
	struct buf b;

	buf_init(&b, JSON_CALL_BYTES_MAX);
	for (uint32_t i = 0; i < f.n; i++) {
		buf_printf(&b, "%s", i ? ", " : f.n > 1 ? "[" : "");
		json_node_put(f.nodes[i], JSON_LOOSE, 0, &b);
	}
	buf_append(&b, "]", f.n > 1);
	struct slice text = as_string(t, buf_slice(&b));
	buf_done(&b);
	return text;
}

static struct slice value_of(struct json_table_state *t, const struct json_node *column,
			     struct json_node *from)
{
	char kind = (char)column->first->text.p[1];
	const struct json_node *path = column->first->next, *empty = path ? path->next : NULL;
	const struct json_node *error = empty ? empty->next : NULL,
			       *name = error ? error->next : NULL;
	struct json_table_matches f = find(t, path, from);
	struct json_node *node = f.n ? f.nodes[0] : NULL;
	struct slice json = kind == 'j' && node ? as_json(t, f) : (struct slice){0};

	free(f.nodes);
	if (kind == '?')
		return slice_str(node ? "1" : "0");
	if (!node)
		return instead(t, empty, name, true);
	if (f.n == 1 && node->kind == JSON_NODE_NULL)
		return (struct slice){0};
	if (kind == 'j')
		return json;
	if (f.n > 1 || node->kind == JSON_NODE_ARRAY || node->kind == JSON_NODE_OBJECT ||
	    !fits(name ? name->next : NULL, node))
		return instead(t, error, name, false);
	if (kind == 't' && node->kind != JSON_NODE_STRING)
		return as_string(t, node->text);
	return node->text;
}

static void put_row(struct json_table_state *t)
{
	buf_append(&t->rows, t->begun ? ",[" : "[[", 2);
	t->begun = true;
	for (unsigned i = 0; i < t->columns_n; i++) {
		struct slice v = t->values[i].p ? t->values[i] : slice_str("null");
		if (i)
			buf_append(&t->rows, ",", 1);
		buf_append(&t->rows, v.p, v.n);
	}
	buf_append(&t->rows, "]", 1);
	if (!buf_ok(&t->rows) || t->made.failed)
		refuse(t, 1037, "HY001", "the rows of JSON_TABLE are too large");
}

static bool is_nested(const struct json_node *column)
{
	return column->first && column->first->text.n > 1 && column->first->text.p[1] == '+';
}

/* Clients may call the function with other specifications than the planner's. */
static bool are_columns(const struct json_node *first)
{
	for (const struct json_node *x = first; x; x = x->next) {
		const struct json_node *kind = x->kind == JSON_NODE_ARRAY ? x->first : NULL;
		if (!kind || kind->kind != JSON_NODE_STRING || kind->text.n != 3)
			return false;
		if (kind->text.p[1] != '#' && !kind->next)
			return false;
		if (is_nested(x) && !are_columns(kind->next->next))
			return false;
	}
	return true;
}

static unsigned count(const struct json_node *first)
{
	unsigned n = 0;

	for (const struct json_node *x = first; x; x = x->next)
		n += is_nested(x) ? count(x->first->next->next) : 1;
	return n;
}

/* The rows of one node. `at`: the place of the first column. */
static void put_node(struct json_table_state *t, const struct json_node *columns, unsigned at,
		     struct json_node *node, uint32_t number)
{
	unsigned place = at;
	bool any = false;

	for (const struct json_node *x = columns; x && !t->failed; x = x->next) {
		if (is_nested(x)) {
			place += count(x->first->next->next);
		} else if (x->first->text.p[1] == '#') {
			int n = snprintf(t->numbers[place], sizeof t->numbers[place], "%u", number);
			t->values[place] = slice_of(t->numbers[place], (size_t)n);
			place++;
		} else {
			t->values[place++] = value_of(t, x, node);
		}
	}
	place = at;
	for (const struct json_node *x = columns; x && !t->failed; x = x->next) {
		if (!is_nested(x)) {
			place++;
			continue;
		}
		const struct json_node *inner = x->first->next->next;
		unsigned n = count(inner);
		struct json_table_matches f = find(t, x->first->next, node);
		for (uint32_t i = 0; i < f.n && !t->failed; i++)
			put_node(t, inner, place, f.nodes[i], i + 1);
		any |= f.n > 0;
		free(f.nodes);
		for (unsigned i = 0; i < n; i++)
			t->values[place + i].p = NULL;
		place += n;
	}
	if (!any && !t->failed)
		put_row(t);
}

static void json_table(sqlite3_context *c, int n, sqlite3_value **values)
{
	struct json_table_state *t;
	struct json_call document, spec;

	(void)n;
	if (argument_null(values[0]) || argument_null(values[1]))
		return;
	if (!json_call_begin(&document, c, values, 0)) {
		result_error(c, 4038, "HY000",
			     "Syntax error in JSON text in argument 1 to "
			     "function 'JSON_TABLE'");
		return;
	}
	if (!json_call_begin(&spec, c, values, 2)) {
		json_tree_done(&document.tree);
		return;
	}
	t = calloc(1, sizeof *t);
	if (!t) {
		sqlite3_result_error_nomem(c);
		goto out;
	}
	t->c = c;
	result_init(c, &t->rows);
	json_tree_init(&t->made, JSON_CALL_BYTES_MAX);
	if (!are_columns(spec.root->first))
		refuse(t, 0, "", "invalid column list for my_json_table");
	t->columns_n = t->failed ? 0 : count(spec.root->first);
	if (t->columns_n > COLUMNS_MAX)
		refuse(t, 1117, "42000", "Too many columns");
	char room[NUMBER_TEXT_MAX];
	struct slice path = as_string(t, argument_text(values[1], room));
	const struct json_node top = {.text = path};
	struct json_table_matches f = {0};
	if (!t->failed)
		f = find(t, &top, document.root);
	for (uint32_t i = 0; i < f.n && !t->failed; i++)
		put_node(t, spec.root->first, 0, f.nodes[i], i + 1);
	free(f.nodes);
	buf_append(&t->rows, t->begun ? "]" : "[]", t->begun ? 1 : 2);
	if (!t->failed)
		result_text(c, &t->rows);
	else
		buf_done(&t->rows);
	json_tree_done(&t->made);
	free(t);
out:
	json_tree_done(&spec.tree);
	json_tree_done(&document.tree);
}

const struct function_row json_table_functions[] = {
	{"my_json_table", 3, json_table, NULL, false},
	{0},
};
