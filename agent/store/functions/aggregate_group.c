/* GROUP_CONCAT, JSON_ARRAYAGG and JSON_OBJECTAGG, by MariaDB's rules: functions.h.
 *
 * The arguments are a string of options, the separator, the text, and the keys of ORDER BY. The
 * options, in this order:
 *   "!"        exceeding group_concat_max_len is an error
 *   "j"        JSON_ARRAYAGG
 *   "d"        DISTINCT; or "f" to ignore case and accents, or the letter 'A' plus an enum weights
 *   "+", "-"   the direction of each key of ORDER BY
 *   "2,3"      LIMIT 2, 3
 *   "/100"     another group_concat_max_len
 * With DISTINCT, ORDER BY or LIMIT, all texts are kept until the end, up to the connection's bound
 * for a value. Otherwise they are joined as they come. */
#include "agent/store/functions/aggregate.h"
#include "agent/store/functions/json_call.h"
#include "agent/store/functions/warned.h"
#include "common/allowance.h"
#include "common/array.h"
#include "common/mysql/letters.h"
#include "common/mysql/weights.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define LENGTH_MAX 1048576 /* group_concat_max_len */
#define KEYS_MAX 8

struct aggregate_item {
	size_t at, n; /* its text */
	uint32_t number;
	bool gone;
	sqlite3_value *keys[KEYS_MAX];
};

struct aggregate_group {
	struct buf text;
	struct aggregate_item *items;
	uint32_t n, joined_n;
	enum weights tailored; /* for DISTINCT; from the option "w<number>" before "d" */
	char how[KEYS_MAX + 2], separator[256];
	size_t separator_n, held_bytes;
	uint64_t skip, most; /* LIMIT */
	uint64_t bytes_max;
	bool begun, failed, json, any, keeps, strict;
};

static void begin(struct aggregate_group *g, sqlite3_context *c, sqlite3_value **values)
{
	char room[NUMBER_TEXT_MAX];

	result_init(c, &g->text);
	struct slice how = argument_text(values[0], room);
	struct slice separator = argument_text(values[1], room);
	g->strict = slice_begins(how, "!");
	how = slice_from(how, g->strict);
	const uint8_t *slash = memchr(how.p, '/', how.n);
	bool negative;
	g->bytes_max =
		slash ? number_from_base(slice_of(slash + 1, (size_t)(how.p + how.n - slash) - 1),
					 10, &negative)
		      : LENGTH_MAX;
	how.n = slash ? (size_t)(slash - how.p) : how.n;
	if (slice_take(&how, "w")) {
		for (; how.n && *how.p >= '0' && *how.p <= '9'; how = slice_from(how, 1))
			g->tailored = (g->tailored * 10 + *how.p - '0') % WEIGHTS_END;
	}
	size_t flags = 0;
	while (flags < how.n &&
	       (strchr("jdf+-", how.p[flags]) ||
		(how.p[flags] < 'a' && weights_name(how.p[flags] - (unsigned)'A'))))
		flags++;
	g->failed = flags >= sizeof g->how || separator.n > sizeof g->separator;
	g->most = UINT64_MAX;
	if (flags < how.n) {
		char limit[48];
		snprintf(limit, sizeof limit, "%.*s", (int)(how.n - flags),
			 (const char *)how.p + flags);
		g->failed |= sscanf(limit, "%" SCNu64 ",%" SCNu64, &g->skip, &g->most) != 2;
	}
	if (!g->failed) {
		g->json = how.n > 0 && *how.p == 'j';
		g->keeps = how.n > g->json;
		memcpy(g->how, how.p + g->json, flags - g->json);
		memcpy(g->separator, separator.p, separator.n);
		g->separator_n = separator.n;
	}
	g->begun = true;
}

static void keep(struct aggregate_group *g, struct slice text, int n, sqlite3_value **values)
{
	if (!ARRAY_GROW(g->items, g->n)) {
		g->failed = true;
		return;
	}
	struct aggregate_item *item = &g->items[g->n];
	*item = (struct aggregate_item){.at = g->text.len, .n = text.n, .number = g->n};
	for (int i = 0; i < n && i < KEYS_MAX; i++)
		item->keys[i] = sqlite3_value_dup(values[i]);
	g->n++;
	buf_append(&g->text, text.p, text.n);
}

static void put_value(struct buf *b, sqlite3_value *v)
{
	struct json_tree tree;

	json_tree_init(&tree, JSON_CALL_BYTES_MAX);
	struct json_node *node = json_call_node(&tree, v);
	if (node)
		json_node_put(node, JSON_LOOSE, 0, b);
	else
		b->failed = true;
	json_tree_done(&tree);
}

static void concat_step(sqlite3_context *c, int n, sqlite3_value **values)
{
	struct aggregate_group *g = sqlite3_aggregate_context(c, sizeof *g);
	char room[NUMBER_TEXT_MAX];

	if (!g || n < 3)
		return;
	if (!g->begun)
		begin(g, c, values);
	if (g->failed || (argument_null(values[2]) && !g->json))
		return;
	struct slice text = argument_text(values[2], room);
	struct buf json;
	buf_init(&json, g->text.max);
	if (g->json) {
		put_value(&json, values[2]);
		text = buf_slice(&json);
		g->failed |= !buf_ok(&json);
	}
	g->any = true;
	if (g->keeps) {
		keep(g, text, n - 3, values + 3);
	} else if (g->text.len <= g->bytes_max) {
		if (g->joined_n++ > 0)
			buf_append(&g->text, g->separator, g->separator_n);
		buf_append(&g->text, text.p, text.n);
	}
	buf_done(&json);
	g->failed |= !allowance_resize(&g->held_bytes,
				       g->text.cap + 2 * (size_t)g->n * sizeof *g->items);
}

/* --- sorting --- */

/* NULL is the least, then come numbers, then texts. */
static int compare_values(sqlite3_value *a, sqlite3_value *b)
{
	int x = sqlite3_value_type(a), y = sqlite3_value_type(b);
	int x_class = x == SQLITE_NULL ? 0 : x == SQLITE_TEXT || x == SQLITE_BLOB ? 2 : 1;
	int y_class = y == SQLITE_NULL ? 0 : y == SQLITE_TEXT || y == SQLITE_BLOB ? 2 : 1;

	if (x_class != y_class || x_class == 0)
		return x_class - y_class;
	if (x_class == 2)
		return slice_compare(argument_text(a, NULL), argument_text(b, NULL));
	int64_t i = sqlite3_value_int64(a), k = sqlite3_value_int64(b);
	if (x == SQLITE_INTEGER && y == SQLITE_INTEGER)
		return (i > k) - (i < k);
	double v = sqlite3_value_double(a), w = sqlite3_value_double(b);
	return (v > w) - (v < w);
}

static int by_keys(const void *a, const void *b, void *how)
{
	const struct aggregate_item *x = a, *y = b;
	const char *directions = how;

	for (int i = 0; directions[i]; i++) {
		int order = !x->keys[i] || !y->keys[i] ? 0 : compare_values(x->keys[i], y->keys[i]);
		if (order)
			return directions[i] == '-' ? -order : order;
	}
	/* MySQL sorts the later one of two equal rows first. */
	return (x->number < y->number) == !directions[0] ? -1 : 1;
}

static int compare_texts(const struct aggregate_group *g, const struct aggregate_item *x,
			 const struct aggregate_item *y)
{
	struct slice a = slice_of(g->text.data + x->at, x->n),
		     b = slice_of(g->text.data + y->at, y->n);

	if (g->tailored)
		return weights_compare(g->tailored, a, b);
	if (g->how[0] < 'a')
		return weights_compare((enum weights)(g->how[0] - 'A'), a, b);
	return g->how[0] == 'f' ? letters_compare(a, b) : slice_compare(a, b);
}

static int by_text(const void *a, const void *b, void *group)
{
	const struct aggregate_item *x = a, *y = b;
	int order = compare_texts(group, x, y);

	return order ? order : x->number < y->number ? -1 : 1;
}

static void drop_doubles(struct aggregate_group *g)
{
	qsort_r(g->items, g->n, sizeof *g->items, by_text, g);
	for (uint32_t i = 1; i < g->n; i++)
		g->items[i].gone = compare_texts(g, &g->items[i], &g->items[i - 1]) == 0;
}

static void join_sorted(struct aggregate_group *g, struct buf *b)
{
	bool distinct = g->how[0] > 'A', first = true;
	uint64_t skip = g->skip, most = g->most;

	if (distinct)
		drop_doubles(g);
	qsort_r(g->items, g->n, sizeof *g->items, by_keys, g->how + distinct);
	for (uint32_t i = 0; i < g->n && most > 0 && b->len <= g->bytes_max; i++) {
		if (g->items[i].gone || (skip > 0 && skip--))
			continue;
		most--;
		g->joined_n++;
		if (!first)
			buf_append(b, g->separator, g->separator_n);
		first = false;
		buf_append(b, g->text.data + g->items[i].at, g->items[i].n);
	}
}

static void cut_to_limit(struct aggregate_group *g)
{
	struct buf *b = &g->text;

	if (b->len <= g->bytes_max)
		return;
	warned_add(1260, "Row %u was cut by %s()", g->joined_n,
		   g->json ? "JSON_ARRAYAGG" : "GROUP_CONCAT");
	size_t end = g->bytes_max;
	while (end > 0 && (b->data[end] & 0xc0) == 0x80)
		end--;
	buf_cut(b, end);
}

static void concat_final(sqlite3_context *c)
{
	struct aggregate_group *g = sqlite3_aggregate_context(c, 0);
	struct buf b;

	if (!g || !g->begun)
		return;
	if (g->any && g->keeps && !g->failed && buf_ok(&g->text)) {
		result_init(c, &b);
		join_sorted(g, &b);
		buf_done(&g->text);
		g->text = b;
	}
	for (uint32_t i = 0; i < g->n && g->items; i++)
		for (int key = 0; key < KEYS_MAX; key++)
			sqlite3_value_free(g->items[i].keys[key]);
	free(g->items);
	allowance_resize(&g->held_bytes, 0);
	if (g->failed) {
		buf_done(&g->text);
		sqlite3_result_error_toobig(c);
		return;
	}
	if (!g->any) {
		buf_done(&g->text);
		return;
	}
	if (g->strict && g->text.len > g->bytes_max) {
		buf_done(&g->text);
		result_error(c, 1260, "HY000", "Row %u was cut by GROUP_CONCAT()", g->joined_n);
		return;
	}
	cut_to_limit(g);
	if (g->json) {
		struct buf all;
		result_init(c, &all);
		buf_printf(&all, "[%s]", buf_str(&g->text));
		buf_done(&g->text);
		g->text = all;
	}
	result_text(c, &g->text);
	if (g->json)
		sqlite3_result_subtype(c, SUBTYPE_JSON);
}

/* --- JSON --- */

struct json_group {
	struct buf text;
	size_t held_bytes;
	bool begun;
};

/* my_json_objectagg(key, value) */
static void json_step(sqlite3_context *c, int n, sqlite3_value **values)
{
	struct json_group *g = sqlite3_aggregate_context(c, sizeof *g);
	char room[NUMBER_TEXT_MAX];

	(void)n;
	if (argument_null(values[0]))
		result_error(c, 3158, "22032", "JSON documents may not contain NULL member names.");
	if (!g || argument_null(values[0]))
		return;
	if (!g->begun)
		result_init(c, &g->text);
	buf_append(&g->text, g->begun ? ", " : "{", g->begun ? 2 : 1);
	g->begun = true;
	json_escape(argument_text(values[0], room), &g->text);
	buf_append(&g->text, ":", 1);
	put_value(&g->text, values[1]);
	g->text.failed |= !allowance_resize(&g->held_bytes, g->text.cap);
}

static void json_final(sqlite3_context *c)
{
	struct json_group *g = sqlite3_aggregate_context(c, 0);

	if (!g || !g->begun)
		return;
	buf_append(&g->text, "}", 1);
	struct json_call j = {.c = c};
	json_tree_init(&j.tree, JSON_CALL_BYTES_MAX);
	j.tree.failed = !buf_ok(&g->text);
	json_call_finish(&j, json_tree_read(&j.tree, buf_slice(&g->text)));
	buf_done(&g->text);
	allowance_resize(&g->held_bytes, 0);
}

int functions_register_group(sqlite3 *db, struct err *e)
{
	int flags = SQLITE_UTF8 | SQLITE_INNOCUOUS | SQLITE_SUBTYPE | SQLITE_RESULT_SUBTYPE;

	if (sqlite3_create_function_v2(db, "my_group_concat", -1, flags, NULL, NULL, concat_step,
				       concat_final, NULL) ||
	    sqlite3_create_function_v2(db, "my_json_objectagg", 2, flags, NULL, NULL, json_step,
				       json_final, NULL))
		return err_set(e, ERR_NOMEM, "no memory for SQL functions");
	return 0;
}
