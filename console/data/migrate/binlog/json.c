#include "console/data/migrate/binlog/json.h"

#include "common/mysql/json_canonical.h"
#include "common/mysql/json_path.h"
#include "common/mysql/packet.h"
#include "console/data/migrate/binlog/scalar.h"

#include <sodium.h>
#include <sys/param.h>

#define BASE64_LINE_BYTES 57

enum {
	SMALL_OBJECT,
	LARGE_OBJECT,
	SMALL_ARRAY,
	LARGE_ARRAY,
	LITERAL,
	INT16,
	UINT16,
	INT32,
	UINT32,
	INT64,
	UINT64,
	DOUBLE,
	STRING,
	OPAQUE = 15
};
enum { REPLACE, INSERT, REMOVE };

struct printer {
	struct buf *b;
	size_t values_left; /* ends the work if offsets lead to the same values again and again */
};

static bool put_value(struct printer *p, unsigned type, struct rd r, unsigned depth);

static struct rd at_offset(struct rd r, size_t offset)
{
	rd_take(&r, offset);
	return r;
}

/* A count and a size are followed by the offsets and lengths of the keys, and the types and offsets
 * of the values. A value that fits takes the place of its offset. */
static bool put_container(struct printer *p, bool object, size_t width, struct rd start,
			  unsigned depth)
{
	struct rd keys = start;
	uint64_t n = binlog_little_endian(&keys, width);
	struct rd all = rd_of(rd_take(&start, binlog_little_endian(&keys, width)));
	struct rd values = at_offset(keys, object ? n * (width + 2) : 0);
	bool ok = rd_ok(&start) && rd_ok(&values);

	buf_put_text(p->b, object ? "{" : "[");
	for (uint64_t i = 0; i < n && ok; i++) {
		if (i)
			buf_put_text(p->b, ", ");
		if (object) {
			struct rd key = at_offset(all, binlog_little_endian(&keys, width));
			json_escape(rd_take(&key, rd_u16(&keys)), p->b);
			buf_put_text(p->b, ": ");
			ok = rd_ok(&key);
		}
		unsigned type = rd_u8(&values);
		struct rd value = rd_of(rd_take(&values, width));
		if (type < LITERAL || type > (width == 2 ? UINT16 : UINT32))
			value = at_offset(all, binlog_little_endian(&value, width));
		ok = ok && rd_ok(&values) && put_value(p, type, value, depth + 1);
	}
	buf_put_text(p->b, object ? "}" : "]");
	return ok;
}

static void put_base64(struct rd *r, struct buf *b)
{
	while (rd_left(r)) {
		char line[2 * BASE64_LINE_BYTES];
		struct slice part = rd_take(r, MIN(rd_left(r), BASE64_LINE_BYTES));
		sodium_bin2base64(line, sizeof line, part.p, part.n,
				  sodium_base64_VARIANT_ORIGINAL);
		buf_printf(b, "%s%s", line, rd_left(r) ? "\\n" : "");
	}
}

/* A value of an SQL type that JSON lacks. */
static void put_opaque(struct rd *r, struct buf *b)
{
	unsigned type = rd_u8(r);
	struct rd value = rd_of(rd_bytes(r));

	if (type == TYPE_NEWDECIMAL) {
		unsigned precision = rd_u8(&value), scale = rd_u8(&value);
		binlog_put_decimal(&value, precision, scale, b);
	} else if (type == TYPE_VAR_STRING) {
		json_escape(rd_take(&value, rd_left(&value)), b);
	} else if (type == TYPE_TIMESTAMP || (type >= TYPE_DATE && type <= TYPE_DATETIME)) {
		buf_put_text(b, "\"");
		binlog_put_packed_time(&value, type, b);
		buf_put_text(b, "\"");
	} else {
		buf_printf(b, "\"base64:type%u:", type);
		put_base64(&value, b);
		buf_put_text(b, "\"");
	}
	r->bad |= !rd_end(&value);
}

static bool put_value(struct printer *p, unsigned type, struct rd r, unsigned depth)
{
	static const char *const literals[] = {"null", "true", "false"};
	size_t start = p->b->len;

	if (depth > JSON_TREE_DEPTH_MAX || !p->values_left-- || !buf_ok(p->b))
		return false;
	if (type <= LARGE_ARRAY)
		return put_container(p, type <= LARGE_OBJECT, type % 2 ? 4 : 2, r, depth);
	if (type == LITERAL) {
		unsigned which = rd_u8(&r);
		if (which > 2)
			return false;
		buf_put_text(p->b, literals[which]);
	} else if (type <= UINT64) {
		binlog_put_integer(&r, 2u << (type - INT16) / 2, (type - INT16) % 2, p->b);
	} else if (type == DOUBLE) {
		binlog_put_real(&r, sizeof(double), p->b);
		struct slice text = slice_from(buf_slice(p->b), start);
		if (text.n && !slice_has(text, ".") && !slice_has(text, "e"))
			buf_put_text(p->b, ".0");
	} else if (type == STRING) {
		json_escape(rd_bytes(&r), p->b);
	} else if (type == OPAQUE) {
		put_opaque(&r, p->b);
	} else {
		return false;
	}
	return rd_ok(&r);
}

bool binlog_put_json(struct slice binary, struct buf *b)
{
	if (binary.n)
		return put_value(&(struct printer){b, binary.n}, binary.p[0],
				 rd_of(slice_from(binary, 1)), 0);
	buf_put_text(b, "null"); /* the implicit default of a NOT NULL column */
	return true;
}

static struct json_node *read_node(struct json_tree *t, struct slice binary, struct buf *scratch)
{
	size_t start = scratch->len;

	if (!binlog_put_json(binary, scratch))
		return NULL;
	struct slice text = json_tree_keep(t, slice_from(buf_slice(scratch), start));
	buf_cut(scratch, start);
	return t->failed ? NULL : json_tree_read(t, text);
}

static bool apply_change(struct json_tree *t, struct json_node *root, struct rd *r,
			 struct buf *scratch)
{
	unsigned operation = rd_u8(r);
	struct slice text = packet_get_string(r);
	struct json_node *value =
		operation == REMOVE ? NULL : read_node(t, packet_get_string(r), scratch);
	struct json_path path;

	if (!rd_ok(r) || operation > REMOVE || (!value && operation != REMOVE) ||
	    !json_path_read(text, &path) || path.several || !path.n)
		return false;
	const struct json_step *last = &path.steps[path.n - 1];
	struct json_node *node = json_path_first(&path, path.n - (operation == INSERT), root);
	if (!node || (operation != INSERT && node == root))
		return false;
	if (operation != INSERT) {
		json_node_replace(node, value);
	} else if (last->kind == JSON_STEP_MEMBER && node->kind == JSON_NODE_OBJECT) {
		value->key = last->key;
		json_node_append(node, value);
	} else if (last->kind == JSON_STEP_INDEX && node->kind == JSON_NODE_ARRAY) {
		json_node_insert(node, value,
				 (uint32_t)MAX(json_step_index(last->from, node->n), 0));
	} else {
		return false;
	}
	return true;
}

bool binlog_put_changed_json(struct slice before, struct slice changes, struct buf *b)
{
	struct rd r = rd_of(changes);
	struct json_tree t;

	json_tree_init(&t, BINLOG_BYTES_MAX);
	struct json_node *root = before.p ? json_tree_read(&t, before) : NULL;
	bool ok = root;
	while (ok && rd_left(&r))
		ok = apply_change(&t, root, &r, b);
	if (ok) {
		json_canonical(&t, root, false);
		json_node_put(root, JSON_LOOSE, 0, b);
	}
	b->failed |= t.failed;
	json_tree_done(&t);
	return ok;
}
