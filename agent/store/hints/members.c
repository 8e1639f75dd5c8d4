#include "agent/store/hints/members.h"

#include "agent/store/functions/json_call.h"
#include "common/allowance.h"
#include "common/mysql/json_canonical.h"
#include "common/mysql/number.h"

#include <xxhash.h>

static void add_scalar(const struct json_node *node, struct row_list *hashes)
{
	double number = node->kind == JSON_NODE_NUMBER ? number_of_text(node->text) : 0;
	struct buf bytes;

	buf_init(&bytes, JSON_CALL_BYTES_MAX);
	if (number != 0) /* -0 equals 0 */
		buf_append(&bytes, &number, sizeof number);
	if (node->kind == JSON_NODE_STRING)
		json_unescape(node->text, &bytes);
	hashes->failed |= !buf_ok(&bytes);
	row_list_add(hashes, (int64_t)XXH3_64bits_withSeed(bytes.data, bytes.len, node->kind));
	buf_done(&bytes);
}

static bool add_all(void *hashes, struct json_node *node)
{
	if (node->kind < JSON_NODE_ARRAY)
		add_scalar(node, hashes);
	for (struct json_node *m = node->first; m; m = m->next)
		add_all(hashes, m);
	return true;
}

bool members_of(struct slice document, const char *path, struct row_list *ret_hashes)
{
	struct json_tree tree;
	struct json_path steps;

	if (!json_path_read(slice_str(path), &steps))
		return false;
	json_tree_init(&tree, JSON_CALL_BYTES_MAX);
	struct json_node *root = json_tree_read(&tree, document);
	if (root) {
		/* SQLite's dialect can store an object that has a key twice. A path then leads to
		 * the first one, or to the last if the function makes the document canonical. */
		json_path_find(&steps, root, add_all, ret_hashes);
		json_canonical(&tree, root, true);
		json_path_find(&steps, root, add_all, ret_hashes);
	}
	bool ok = !tree.failed && !ret_hashes->failed && allowance_hold(0);
	json_tree_done(&tree);
	row_list_sort(ret_hashes);
	return ok;
}

struct fulltext_key members_key(int64_t hash)
{
	return (struct fulltext_key){.digest.hash = (uint64_t)hash};
}

bool members_search(struct slice wanted, bool all, struct fulltext_search *ret)
{
	struct row_list hashes = {0};
	struct json_tree tree;

	json_tree_init(&tree, JSON_CALL_BYTES_MAX);
	struct json_node *root = json_tree_read(&tree, wanted);
	bool ok = root && root->kind != JSON_NODE_OBJECT && (all || root->n <= FULLTEXT_KEYS_MAX);
	for (const struct json_node *m = ok ? root->first : NULL; m; m = m->next)
		ok &= m->kind < JSON_NODE_ARRAY;
	if (ok)
		add_all(&hashes, root);
	*ret = (struct fulltext_search){.all = all};
	for (; ret->n < hashes.n && ret->n < FULLTEXT_KEYS_MAX; ret->n++)
		ret->keys[ret->n] = members_key(hashes.of[ret->n]);
	ok = ret->n && !hashes.failed;
	row_list_done(&hashes);
	json_tree_done(&tree);
	return ok;
}
