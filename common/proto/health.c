#include "common/proto/health.h"

#include "common/json.h"

#include <sodium.h>
#include <sys/param.h>

#define LAG_MS_MAX 1e12

json_t *health_members_json(const struct health_members *m)
{
	json_t *list = json_array();
	char key[2 * LINK_KEY_BYTES + 1];

	for (const struct health_member *at = m->of; at < m->of + m->n; at++) {
		key_to_hex(at->key, key);
		json_array_append_new(list,
				      json_pack("{s:i,s:s,s:s,s:s}", "id", (int)at->id, "name",
						at->name, "rpc", at->rpc, "key", key));
		if (sodium_is_zero(at->former_key, sizeof at->former_key))
			continue;
		key_to_hex(at->former_key, key);
		json_object_set_new(json_array_get(list, json_array_size(list) - 1), "former_key",
				    json_string(key));
	}
	return json_pack("{s:o,s:I,s:o}", "incarnation", incarnation_json(&m->incarnation),
			 "members_index", (json_int_t)m->index, "members", list);
}

const struct health_member *health_members_find(const struct health_members *m, uint32_t id)
{
	for (uint32_t i = 0; i < m->n; i++) {
		if (m->of[i].id == id)
			return &m->of[i];
	}
	return NULL;
}

static bool add_member(struct health_members *all, const json_t *o)
{
	uint64_t id = json_field_count(o, "id");

	if (all->n == CONF_NODES_MAX || id < 1 || id > UINT16_MAX ||
	    health_members_find(all, (uint32_t)id))
		return false;
	struct health_member *m = &all->of[all->n++];
	m->id = (uint32_t)id;
	if (json_object_get(o, "former_key") &&
	    key_from_hex(json_field_text(o, "former_key"), m->former_key, NULL))
		return false;
	return json_field_copy(o, "name", m->name, sizeof m->name) && conf_name_is_valid(m->name) &&
	       json_field_copy(o, "rpc", m->rpc, sizeof m->rpc) && conf_address_port(m->rpc) &&
	       key_from_hex(json_field_text(o, "key"), m->key, NULL) == 0;
}

bool health_members_take(const json_t *object, struct health_members *ret_members)
{
	const json_t *list = json_object_get(object, "members");
	struct health_members all = {.incarnation = incarnation_of_status(object),
				     .index = json_field_count(object, "members_index")};

	for (size_t i = 0; i < json_array_size(list); i++) {
		const json_t *o = json_array_get(list, i);
		const char *role = json_field_text(o, "role");
		if (strcmp(role, "replica") != 0 && strcmp(role, "removed") != 0 &&
		    !add_member(&all, o))
			return false;
	}
	if (all.n > 0)
		*ret_members = all;
	return all.n > 0;
}

static bool take_groups(const json_t *groups, struct health_response *r)
{
	if (json_array_size(groups) < 2 || json_array_size(groups) > HEALTH_GROUPS_MAX)
		return false;
	r->groups_n = (uint32_t)json_array_size(groups);
	for (uint32_t g = 0; g < r->groups_n; g++) {
		const json_t *group = json_array_get(groups, g);
		double lag_ms = json_number_value(json_object_get(group, "lag_ms"));
		r->groups[g].leader = json_field_count32(group, "leader_id");
		r->groups[g].term = json_field_count(group, "term");
		r->lag_entries = MAX(r->lag_entries, json_field_count(group, "lag_entries"));
		if (lag_ms > (double)r->lag_ms)
			r->lag_ms = (uint64_t)MIN(lag_ms, LAG_MS_MAX);
	}
	return true;
}

static void take_address(const json_t *root, const char *key, char *ret_address)
{
	if (!json_field_copy(json_object_get(root, "addresses"), key, ret_address,
			     CONF_ADDRESS_MAX) ||
	    !conf_address_port(ret_address))
		ret_address[0] = 0;
}

bool health_response_decode(struct slice body, struct health_response *ret_response)
{
	json_t *root = json_loadb((const char *)body.p, body.n, 0, NULL);
	const json_t *mysql = json_object_get(root, "mysql");
	const char *status = json_field_text(json_object_get(root, "health"), "status");
	const char *print = json_field_text(mysql, "certificate_sha256");
	struct health_response r = {
		.starting = strcmp(status, "starting") == 0,
		.stopping = strcmp(status, "stopping") == 0 ||
			    json_is_true(json_object_get(root, "draining")),
		.failing = strcmp(status, "failing") == 0,
		.disk_hung = json_is_true(json_object_get(root, "disk_hung")),
		.needs_tls = json_is_true(json_object_get(mysql, "needs_tls")),
		.request_ms = json_field_count32(mysql, "request_ms"),
		.mysql_connections = json_field_count32(mysql, "connections"),
		.request_bytes = json_field_count(mysql, "request_bytes"),
	};

	take_address(root, "rpc", r.rpc);
	take_address(root, "mysql", r.mysql);
	bool ok = take_groups(json_object_get(root, "groups"), &r) &&
		  health_members_take(root, &r.members) &&
		  sodium_hex2bin(r.print, sizeof r.print, print, strlen(print), NULL, NULL, NULL) ==
			  0;
	json_decref(root);
	if (ok)
		*ret_response = r;
	return ok;
}

static json_t *printable(const char *text)
{
	char copy[HEALTH_TEXT_MAX];
	size_t n = 0;

	for (; n < sizeof copy - 1 && text[n]; n++)
		copy[n] = text[n] >= ' ' && text[n] <= '~' ? text[n] : '?';
	return json_stringn(copy, n);
}

json_t *health_report_decode(struct slice body)
{
	static const char *const strings[] = {"instance", "host",      "listen",
					      "version",  "authority", NULL};
	static const char *const flags[] = {"draining", "stopped", NULL};
	static const char *const counts[] = {"uptime_ms", "certificate_until_s",
					     "clients",	  "waiting",
					     "accepted",  "refused",
					     "commands",  "moves",
					     "failovers", "repeated",
					     "failed",	  "lost",
					     "replays",	  "mysql_until_s",
					     NULL};

	if (body.n > HEALTH_REPORT_BYTES_MAX)
		return NULL;
	json_t *in = json_loadb((const char *)body.p, body.n, 0, NULL);
	json_t *out = json_field_text(in, "instance")[0] ? json_object() : NULL;
	for (const char *const *key = strings; *key && out; key++)
		json_object_set_new(out, *key, printable(json_field_text(in, *key)));
	for (const char *const *key = flags; *key && out; key++)
		json_object_set_new(out, *key,
				    json_boolean(json_is_true(json_object_get(in, *key))));
	for (const char *const *key = counts; *key && out; key++)
		json_object_set_new(out, *key,
				    json_integer((json_int_t)json_field_count(in, *key)));
	json_decref(in);
	return out;
}
