#include "agent/members/regain.h"

#include "agent/members/member_list.h"
#include "common/durable.h"
#include "common/json.h"
#include "common/tls/former.h"

#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

#define COMPLAIN_MS 60000

struct regain {
	const struct agent_conf *conf;
	struct member_list *members;
	pthread_mutex_t lock;	 /* guards the rest */
	struct regain_plan plan; /* id 0: none */
	uint32_t seen;
	json_t *former_keys;
};

struct regain *regain_new(const struct agent_conf *conf, struct member_list *members)
{
	struct regain *r = calloc(1, sizeof *r);

	if (!r)
		return NULL;
	r->conf = conf;
	r->members = members;
	pthread_mutex_init(&r->lock, NULL);
	return r;
}

static bool is_fulfilled(const struct regain *r, const struct regain_plan *p)
{
	struct member_row row;

	for (const struct regain_key *k = p->nodes; k < p->nodes + p->nodes_n; k++) {
		if (p->step == REGAIN_REJOIN && k->id != r->conf->id)
			continue;
		if (!member_list_find(r->members, k->id, &row) ||
		    memcmp(row.key, k->key, sizeof row.key) != 0)
			return false;
	}
	return member_list_is_kept(r->members);
}

static void read_plan(const char *path, struct regain_plan *ret_plan)
{
	static struct log_limit limit;
	uint64_t left_out;

	if (access(path, F_OK))
		return;
	json_t *json = json_load_file(path, 0, NULL);
	if (!regain_plan_take(json, ret_plan) && log_allowed_every(&limit, COMPLAIN_MS, &left_out))
		log_error("members", "ignoring unreadable %s; delete it, or repeat 'drover regain'",
			  path);
	json_decref(json);
}

bool regain_look(struct regain *r)
{
	char path[CONF_PATH_MAX + 16];
	struct regain_plan plan = {0};

	snprintf(path, sizeof path, "%s/" FORMER_MEMBERS, r->conf->dir);
	json_t *former_keys = json_load_file(path, 0, NULL);
	snprintf(path, sizeof path, "%s/" REGAIN_FILE, r->conf->dir);
	read_plan(path, &plan);
	uint32_t id = plan.id;
	if (id && is_fulfilled(r, &plan)) {
		if (unlink(path) == 0 && durable_name(path, NULL) == 0)
			log_info("members", "the keys from 'drover regain' are in effect");
		plan = (struct regain_plan){0};
	}
	pthread_mutex_lock(&r->lock);
	bool changed = plan.id != r->plan.id || plan.step != r->plan.step;
	r->plan = plan;
	r->seen = id ? id : r->seen;
	json_decref(r->former_keys);
	r->former_keys = former_keys;
	pthread_mutex_unlock(&r->lock);
	if (changed && plan.id)
		log_warn("members", "accepting %s the node keys that 'drover regain' put into %s",
			 plan.step == REGAIN_PREPARE ? "also" : "only", path);
	return changed;
}

uint32_t regain_seen(struct regain *r)
{
	pthread_mutex_lock(&r->lock);
	uint32_t seen = r->seen;
	pthread_mutex_unlock(&r->lock);
	return seen;
}

static enum regain_verdict judge(const struct regain_plan *p, const struct link_identity *who)
{
	bool exclusive = p->step > REGAIN_PREPARE;

	if (who->kind == LINK_USER) {
		bool replaced = strcasecmp(who->name, p->user) == 0 &&
				memcmp(who->key, p->user_key, LINK_KEY_BYTES) != 0;
		return exclusive && replaced ? REGAIN_REFUSE : REGAIN_AS_USUAL;
	}
	for (const struct regain_key *k = p->nodes; k < p->nodes + p->nodes_n; k++) {
		if (k->id == who->node_id &&
		    (memcmp(k->key, who->key, LINK_KEY_BYTES) == 0 ||
		     (!exclusive && memcmp(k->present, who->key, LINK_KEY_BYTES) == 0)))
			return REGAIN_ACCEPT;
	}
	return exclusive ? REGAIN_REFUSE : REGAIN_AS_USUAL;
}

enum regain_verdict regain_judge(struct regain *r, const struct link_identity *claimed)
{
	pthread_mutex_lock(&r->lock);
	enum regain_verdict verdict = judge(&r->plan, claimed);
	pthread_mutex_unlock(&r->lock);
	return verdict;
}

bool regain_is_due(struct regain *r, struct regain_plan *ret_plan)
{
	pthread_mutex_lock(&r->lock);
	bool due = r->plan.step == REGAIN_COMMIT && !is_fulfilled(r, &r->plan);
	if (due)
		*ret_plan = r->plan;
	pthread_mutex_unlock(&r->lock);
	return due;
}

void regain_add_former_keys(struct regain *r, json_t *members)
{
	if (!r)
		return;
	pthread_mutex_lock(&r->lock);
	for (size_t i = 0; r->former_keys && i < json_array_size(members); i++) {
		json_t *m = json_array_get(members, i);
		const char *key = json_field_text(r->former_keys, json_field_text(m, "name"));
		if (key[0])
			json_object_set_new(m, "former_key", json_string(key));
	}
	pthread_mutex_unlock(&r->lock);
}
