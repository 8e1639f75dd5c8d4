#include "console/data/feed/namespaces.h"

#include "common/client_json.h"
#include "common/proto/user_shard.h"

#include <strings.h>

#define ANSWER_MS 3000

int namespaces_ask_node(struct client *c, uint32_t node, json_t **ret_list, struct err *e)
{
	json_t *list;
	int rc = client_call_json(c, node, RPC_NAMESPACES, slice_str(""), ANSWER_MS, &list, e);

	if (!json_is_array(list)) {
		json_decref(list);
		return rc ? rc : err_set(e, ERR_PROTOCOL, "cannot decode the list of namespaces");
	}
	*ret_list = list;
	return 0;
}

int namespaces_ask(struct client *c, const struct cluster_conf *conf, json_t **ret_list,
		   struct err *e)
{
	int rc = namespaces_ask_node(c, conf->nodes[0].id, ret_list, e);

	for (uint32_t i = 1; i < conf->nodes_n && rc; i++)
		rc = namespaces_ask_node(c, conf->nodes[i].id, ret_list, e);
	return rc;
}

const json_t *namespaces_find(const json_t *list, const char *name, struct err *e)
{
	for (size_t i = 0; i < json_array_size(list); i++) {
		const json_t *at = json_array_get(list, i);
		const char *its = json_string_value(json_object_get(at, "name"));
		if (its && strcasecmp(its, name) == 0)
			return at;
	}
	err_set(e, ERR_NOT_FOUND,
		"there is no namespace '%s'; 'drover sql -e \"SHOW NAMESPACES\"' lists them", name);
	return NULL;
}

struct namespace_options namespaces_options(const json_t *namespace)
{
	struct namespace_options o = namespace_options_read(json_field_text(namespace, "options"));

	o.keep_log_after = json_field_count(namespace, "keep_log_after");
	return o;
}

bool namespaces_lacks_old_values(const json_t *namespace)
{
	return !json_field_flag(namespace, "undo") &&
	       !user_shard_number(json_field_text(namespace, "name"));
}

const char *namespaces_name(const json_t *list, uint64_t id)
{
	return json_string_value(json_object_get(json_find(list, "id", (int64_t)id), "name"));
}
