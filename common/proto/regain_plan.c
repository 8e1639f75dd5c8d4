#include "common/proto/regain_plan.h"

#include "common/json.h"

static json_t *key_json(const uint8_t *key)
{
	char hex[2 * LINK_KEY_BYTES + 1];

	key_to_hex(key, hex);
	return json_string(hex);
}

json_t *regain_plan_json(const struct regain_plan *p)
{
	json_t *nodes = json_array();

	for (const struct regain_key *k = p->nodes; k < p->nodes + p->nodes_n; k++)
		json_array_append_new(nodes,
				      json_pack("{s:i,s:o,s:o}", "id", (int)k->id, "key",
						key_json(k->key), "present", key_json(k->present)));
	return json_pack("{s:I,s:i,s:s,s:o,s:o}", "id", (json_int_t)p->id, "step", (int)p->step,
			 "user", p->user, "user_key", key_json(p->user_key), "nodes", nodes);
}

bool regain_plan_take(const json_t *json, struct regain_plan *ret_plan)
{
	const json_t *nodes = json_object_get(json, "nodes");
	int64_t step = json_field_int(json, "step");
	struct regain_plan p = {.id = json_field_count32(json, "id"),
				.nodes_n = (uint32_t)json_array_size(nodes)};

	if (!p.id || step < REGAIN_PREPARE || step > REGAIN_REJOIN || !p.nodes_n ||
	    p.nodes_n > CONF_NODES_MAX || !json_field_copy(json, "user", p.user, sizeof p.user) ||
	    !conf_user_is_valid(p.user) ||
	    key_from_hex(json_field_text(json, "user_key"), p.user_key, NULL))
		return false;
	p.step = (enum regain_step)step;
	for (uint32_t i = 0; i < p.nodes_n; i++) {
		const json_t *node = json_array_get(nodes, i);
		p.nodes[i].id = json_field_count32(node, "id");
		if (key_from_hex(json_field_text(node, "key"), p.nodes[i].key, NULL) ||
		    key_from_hex(json_field_text(node, "present"), p.nodes[i].present, NULL))
			return false;
	}
	*ret_plan = p;
	return true;
}
