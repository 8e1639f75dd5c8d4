#include "console/testing/load/datagen/tree.h"

#include "common/json.h"
#include "common/word_distance.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <yaml.h>

#define ANCHORS_MAX 1000

struct anchor {
	const char *name;
	struct data_tree *tree;
};

struct tree_reading {
	struct pool *pool;
	struct slice text;
	const char *path;
	struct err *e;
	yaml_parser_t parser;
	yaml_event_t event;
	struct anchor anchors[ANCHORS_MAX];
	uint32_t anchors_n;
	uint64_t nodes;
};

static unsigned line_of(const struct tree_reading *r)
{
	return (unsigned)r->event.start_mark.line + 1;
}

static int no_memory(struct tree_reading *r)
{
	return err_set(r->e, ERR_NOMEM, "%s: out of memory", r->path);
}

static struct slice line_text(const struct tree_reading *r, unsigned line)
{
	const uint8_t *p = r->text.p, *end = p + r->text.n;

	for (unsigned i = 1; i < line && p < end; p++)
		i += *p == '\n';
	const uint8_t *stop = p < end ? memchr(p, '\n', (size_t)(end - p)) : NULL;
	return slice_of(p, (size_t)((stop ? stop : end) - p));
}

/* Returns a message if the line has an invisible mistake (a tab, a no-break space), or NULL. */
static const char *unseen(struct slice line)
{
	size_t i = 0;

	while (i < line.n && line.p[i] == ' ')
		i++;
	if (i < line.n && line.p[i] == '\t')
		return "this line is indented with a tab, which YAML does not allow; use spaces "
		       "('expand -i' converts them)";
	if (memmem(line.p, line.n, "\xc2\xa0", 2))
		return "this line has a no-break space, which YAML does not treat as a space; "
		       "retype it";
	return NULL;
}

/* libyaml's own words for a few frequent mistakes do not tell what to do. */
static int syntax_error(struct tree_reading *r)
{
	const yaml_parser_t *p = &r->parser;
	unsigned line = (unsigned)p->problem_mark.line + 1;
	const char *problem = p->problem ? p->problem : "this is not YAML";

	if (p->error == YAML_MEMORY_ERROR)
		return no_memory(r);
	const char *cause = unseen(line_text(r, line));
	if (cause)
		return err_set(r->e, ERR_INVALID, "%s:%u: %s", r->path, line, cause);
	if (strstr(problem, "cannot start any token"))
		return err_set(r->e, ERR_INVALID,
			       "%s:%u: no value can begin like this; quote strings that begin with "
			       "@, ` or %%",
			       r->path, line);
	if (strstr(problem, "mapping values are not allowed"))
		return err_set(r->e, ERR_INVALID,
			       "%s:%u: a ': ' in an unexpected place; quote strings that contain a "
			       "colon, and indent keys of one mapping equally",
			       r->path, line);
	return err_set(r->e, ERR_INVALID, "%s:%u: this is not YAML: %s%s%s", r->path, line, problem,
		       p->context ? " " : "", p->context ? p->context : "");
}

static int next(struct tree_reading *r)
{
	yaml_event_delete(&r->event);
	return yaml_parser_parse(&r->parser, &r->event) ? 0 : syntax_error(r);
}

static int read_node(struct tree_reading *r, unsigned depth, struct data_tree **ret_tree);

static int resolve(struct tree_reading *r, struct data_tree **ret_tree)
{
	const char *name = (const char *)r->event.data.alias.anchor;

	for (uint32_t i = r->anchors_n; i-- > 0;) {
		if (strcmp(r->anchors[i].name, name) != 0)
			continue;
		r->nodes += r->anchors[i].tree->nodes;
		if (r->nodes > TREE_NODES_MAX)
			return err_set(r->e, ERR_INVALID,
				       "%s:%u: with all aliases expanded the file has more than %u "
				       "values",
				       r->path, line_of(r), TREE_NODES_MAX);
		*ret_tree = r->anchors[i].tree;
		return 0;
	}
	return err_set(r->e, ERR_INVALID,
		       "%s:%u: undefined alias *%s: there is no complete &%s above", r->path,
		       line_of(r), name, name);
}

static int keep_anchor(struct tree_reading *r, const yaml_char_t *name, char **ret_name)
{
	*ret_name = NULL;
	if (!name)
		return 0;
	if (r->anchors_n == ANCHORS_MAX)
		return err_set(r->e, ERR_INVALID, "%s:%u: more than %d anchors", r->path,
			       line_of(r), ANCHORS_MAX);
	*ret_name = pool_copy(r->pool, name, strlen((const char *)name));
	return *ret_name ? 0 : no_memory(r);
}

static int read_text(struct tree_reading *r, struct data_tree *t)
{
	size_t n = r->event.data.scalar.length;
	const char *tag = (const char *)r->event.data.scalar.tag;

	if (memchr(r->event.data.scalar.value, 0, n))
		return err_set(r->e, ERR_INVALID, "%s:%u: a NUL character cannot be stored",
			       r->path, t->line);
	t->text = pool_copy(r->pool, r->event.data.scalar.value, n);
	t->quoted = r->event.data.scalar.style != YAML_PLAIN_SCALAR_STYLE ||
		    (tag && strcmp(tag, YAML_STR_TAG) == 0);
	return t->text ? 0 : no_memory(r);
}

/* Makes room for one more item (and its key). The arrays double, and the old ones are freed only
 * with the pool. */
static int grow(struct tree_reading *r, struct data_tree *t)
{
	if (t->n & (t->n - 1) || (t->n > 0 && t->n < 4))
		return 0;
	size_t n = t->n < 4 ? 4 : (size_t)t->n * 2;
	struct data_tree **items = pool_take(r->pool, n * sizeof *items);
	struct data_tree **keys = t->kind == TREE_MAP ? pool_take(r->pool, n * sizeof *keys) : NULL;
	if (!items || (t->kind == TREE_MAP && !keys))
		return no_memory(r);
	if (t->n) {
		memcpy(items, t->items, t->n * sizeof *items);
		if (keys)
			memcpy(keys, t->keys, t->n * sizeof *keys);
	}
	t->items = items;
	t->keys = keys;
	return 0;
}

static int put(struct tree_reading *r, struct data_tree *map, struct data_tree *key,
	       struct data_tree *item)
{
	int rc = grow(r, map);

	if (rc)
		return rc;
	map->keys[map->n] = key;
	map->items[map->n++] = item;
	return 0;
}

/* Adds what the mapping lacks from another one, or from a list of them. */
static int merge(struct tree_reading *r, struct data_tree *map, const struct data_tree *from)
{
	int rc = 0;

	if (from->kind == TREE_TEXT)
		return err_set(r->e, ERR_INVALID, "%s:%u: '<<' takes a mapping, such as *name",
			       r->path, from->line);
	for (uint32_t i = 0; i < from->n && !rc; i++) {
		if (from->kind == TREE_LIST)
			rc = from->items[i]->kind == TREE_MAP
				     ? merge(r, map, from->items[i])
				     : err_set(r->e, ERR_INVALID, "%s:%u: '<<' takes mappings",
					       r->path, from->line);
		else if (!tree_get(map, from->keys[i]->text))
			rc = put(r, map, from->keys[i], from->items[i]);
	}
	return rc;
}

static int read_map(struct tree_reading *r, unsigned depth, struct data_tree *t)
{
	const struct data_tree *merged[8];
	unsigned merged_n = 0;
	int rc = next(r);

	while (!rc && r->event.type != YAML_MAPPING_END_EVENT) {
		struct data_tree *key, *item;
		rc = read_node(r, depth, &key);
		if (!rc && key->kind != TREE_TEXT)
			rc = err_set(r->e, ERR_INVALID,
				     "%s:%u: a key must be a word; quote strings that contain "
				     "braces or brackets",
				     r->path, key->line);
		if (!rc && t->n == TREE_KEYS_MAX)
			rc = err_set(r->e, ERR_INVALID, "%s:%u: more than %d keys in one mapping",
				     r->path, key->line, TREE_KEYS_MAX);
		if (!rc && tree_get(t, key->text))
			rc = err_set(r->e, ERR_INVALID,
				     "%s:%u: '%.64s' appears twice, first in line %u", r->path,
				     key->line, key->text, tree_get(t, key->text)->line);
		if (!rc)
			rc = next(r);
		if (!rc)
			rc = read_node(r, depth, &item);
		if (rc)
			break;
		t->nodes += key->nodes + item->nodes;
		if (strcmp(key->text, "<<") == 0 && !key->quoted && merged_n < 8)
			merged[merged_n++] = item;
		else
			rc = put(r, t, key, item);
		if (!rc)
			rc = next(r);
	}
	for (unsigned i = 0; i < merged_n && !rc; i++)
		rc = merge(r, t, merged[i]);
	return rc;
}

static int read_list(struct tree_reading *r, unsigned depth, struct data_tree *t)
{
	int rc = next(r);

	while (!rc && r->event.type != YAML_SEQUENCE_END_EVENT) {
		struct data_tree *item;
		rc = read_node(r, depth, &item);
		if (!rc)
			rc = grow(r, t);
		if (rc)
			break;
		t->items[t->n++] = item;
		t->nodes += item->nodes;
		rc = next(r);
	}
	return rc;
}

/* Reads the node whose first event is the current one. Its last event is current afterwards. */
static int read_node(struct tree_reading *r, unsigned depth, struct data_tree **ret_tree)
{
	const yaml_char_t *anchor = NULL;
	char *name;
	struct data_tree *t;
	int rc;

	if (r->event.type == YAML_ALIAS_EVENT)
		return resolve(r, ret_tree);
	if (depth > TREE_DEPTH_MAX)
		return err_set(r->e, ERR_INVALID, "%s:%u: nested deeper than %d levels", r->path,
			       line_of(r), TREE_DEPTH_MAX);
	if (++r->nodes > TREE_NODES_MAX)
		return err_set(r->e, ERR_INVALID, "%s:%u: more than %d values", r->path, line_of(r),
			       TREE_NODES_MAX);
	t = pool_take(r->pool, sizeof *t);
	if (!t)
		return no_memory(r);
	t->line = line_of(r);
	t->nodes = 1;
	if (r->event.type == YAML_SCALAR_EVENT)
		anchor = r->event.data.scalar.anchor;
	else if (r->event.type == YAML_MAPPING_START_EVENT)
		anchor = r->event.data.mapping_start.anchor;
	else if (r->event.type == YAML_SEQUENCE_START_EVENT)
		anchor = r->event.data.sequence_start.anchor;
	rc = keep_anchor(r, anchor, &name);
	if (rc)
		return rc;
	if (r->event.type == YAML_MAPPING_START_EVENT) {
		t->kind = TREE_MAP;
		rc = read_map(r, depth + 1, t);
	} else if (r->event.type == YAML_SEQUENCE_START_EVENT) {
		t->kind = TREE_LIST;
		rc = read_list(r, depth + 1, t);
	} else {
		rc = read_text(r, t);
	}
	if (rc)
		return rc;
	/* Register the anchor only after the node is read, so that no node can contain itself. */
	if (name && r->anchors_n < ANCHORS_MAX)
		r->anchors[r->anchors_n++] = (struct anchor){name, t};
	*ret_tree = t;
	return 0;
}

static int read_stream(struct tree_reading *r, struct data_tree **ret_tree)
{
	struct data_tree *t = NULL;
	int rc = next(r); /* start of the stream */

	if (!rc)
		rc = next(r);
	if (!rc && r->event.type == YAML_DOCUMENT_START_EVENT) {
		rc = next(r);
		if (!rc)
			rc = read_node(r, 0, &t);
		if (!rc)
			rc = next(r); /* end of the document */
		if (!rc)
			rc = next(r);
		if (!rc && r->event.type == YAML_DOCUMENT_START_EVENT)
			rc = err_set(r->e, ERR_INVALID,
				     "%s:%u: a second document begins here ('---'); put all tables "
				     "in one document",
				     r->path, line_of(r));
	}
	if (!rc)
		*ret_tree = tree_is_null(t) ? NULL : t;
	return rc;
}

int tree_parse(struct data_tree **ret_tree, struct pool *pool, struct slice text, const char *path,
	       struct err *e)
{
	struct tree_reading *r = calloc(1, sizeof *r);
	int rc;

	if (!r || !yaml_parser_initialize(&r->parser)) {
		free(r);
		return err_set(e, ERR_NOMEM, "%s: out of memory", path);
	}
	r->pool = pool;
	r->text = text;
	r->path = path;
	r->e = e;
	yaml_parser_set_encoding(&r->parser, YAML_UTF8_ENCODING);
	yaml_parser_set_input_string(&r->parser, text.p ? text.p : (const uint8_t *)"", text.n);
	rc = read_stream(r, ret_tree);
	yaml_event_delete(&r->event);
	yaml_parser_delete(&r->parser);
	free(r);
	return rc;
}

const struct data_tree *tree_get(const struct data_tree *t, const char *key)
{
	for (uint32_t i = 0; t && t->kind == TREE_MAP && i < t->n; i++) {
		if (strcmp(t->keys[i]->text, key) == 0)
			return t->items[i];
	}
	return NULL;
}

bool tree_is_null(const struct data_tree *t)
{
	return !t ||
	       (t->kind == TREE_TEXT && !t->quoted &&
		(!t->text[0] || strcmp(t->text, "~") == 0 || strcasecmp(t->text, "null") == 0));
}

bool tree_bool(const struct data_tree *t, bool *ret_value)
{
	static const char *const words[] = {"true", "yes", "on", "false", "no", "off"};

	for (int i = 0; i < 6 && t && t->kind == TREE_TEXT && !t->quoted; i++) {
		if (strcasecmp(t->text, words[i]) == 0) {
			*ret_value = i < 3;
			return true;
		}
	}
	return false;
}

/* Whether a text is a number as JSON writes it. */
static bool is_number(const char *s)
{
	s += *s == '-';
	if (*s == '0')
		s++;
	else if (*s >= '1' && *s <= '9')
		s += strspn(s, "0123456789");
	else
		return false;
	if (*s == '.') {
		size_t n = strspn(s + 1, "0123456789");
		if (n == 0)
			return false;
		s += n + 1;
	}
	if (*s == 'e' || *s == 'E') {
		s++;
		s += *s == '-' || *s == '+';
		size_t n = strspn(s, "0123456789");
		if (n == 0)
			return false;
		s += n;
	}
	return !*s;
}

void tree_json(struct buf *b, const struct data_tree *t)
{
	bool truth;

	if (t->kind != TREE_TEXT) {
		buf_append(b, t->kind == TREE_MAP ? "{" : "[", 1);
		for (uint32_t i = 0; i < t->n; i++) {
			if (i)
				buf_append(b, ",", 1);
			if (t->kind == TREE_MAP) {
				json_put_text(b, slice_str(t->keys[i]->text));
				buf_append(b, ":", 1);
			}
			tree_json(b, t->items[i]);
		}
		buf_append(b, t->kind == TREE_MAP ? "}" : "]", 1);
	} else if (tree_is_null(t)) {
		buf_append(b, "null", 4);
	} else if (tree_bool(t, &truth)) {
		buf_printf(b, "%s", truth ? "true" : "false");
	} else if (!t->quoted && is_number(t->text)) {
		buf_append(b, t->text, strlen(t->text));
	} else {
		json_put_text(b, slice_str(t->text));
	}
}

const char *tree_nearest(const char *word, const char *const *words)
{
	const char *best = NULL;
	int least = strlen(word) < 5 ? 2 : 3;

	for (; *words; words++) {
		int d = strcasecmp(word, *words) == 0 ? 0 : word_distance(word, *words);
		if (d < least) {
			least = d;
			best = *words;
		}
	}
	return best;
}
