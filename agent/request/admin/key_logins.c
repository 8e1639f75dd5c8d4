#include "agent/request/admin/key_logins.h"

#include "agent/request/base/local_api.h"
#include "common/clock.h"

#include <sodium.h>
#include <stdlib.h>

#define RANDOM_BYTES 16

struct key_logins {
	pthread_mutex_t lock;
	char certificate[2 * SHA1_BYTES + 1]; /* "": the port is not open yet */
	unsigned issued_n;
	struct key_login of[KEY_LOGINS_MAX];
};

struct key_logins *key_logins_new(void)
{
	struct key_logins *all = calloc(1, sizeof *all);

	if (all)
		pthread_mutex_init(&all->lock, NULL);
	return all;
}

void key_logins_set_certificate(struct key_logins *all, struct slice der)
{
	uint8_t hash[SHA1_BYTES];

	sha1(der, hash);
	pthread_mutex_lock(&all->lock);
	sodium_bin2hex(all->certificate, sizeof all->certificate, hash, sizeof hash);
	pthread_mutex_unlock(&all->lock);
}

static void random_text(char ret_text[2 * RANDOM_BYTES + 1])
{
	uint8_t bytes[RANDOM_BYTES];

	randombytes_buf(bytes, sizeof bytes);
	sodium_bin2hex(ret_text, 2 * sizeof bytes + 1, bytes, sizeof bytes);
}

static uint32_t leader_of(struct service *svc, struct slice namespace)
{
	uint32_t group = namespace_list_group(svc->namespace_list, 1);
	struct core_view v;

	local_namespace(svc, namespace, &(uint64_t){0}, &group);
	service_view(svc, group, &v);
	return v.leader;
}

static json_t *issue(struct service *svc, const struct conf_user *admin, uint32_t leader)
{
	struct key_logins *all = svc->key_logins;
	struct key_login login = {.until_ms = clock_mono_ms() + KEY_LOGIN_MS, .admin = *admin};
	char password[2 * RANDOM_BYTES + 1];
	uint8_t hash[SHA1_BYTES];

	random_text(login.user);
	random_text(password);
	sha1(slice_str(password), hash);
	sha1(slice_of(hash, sizeof hash), login.native);
	pthread_mutex_lock(&all->lock);
	all->of[all->issued_n++ % KEY_LOGINS_MAX] = login;
	json_t *response = json_pack(
		"{s:s,s:s,s:i,s:s,s:s,s:s,s:i}", "user", login.user, "password", password, "id",
		(int)svc->conf->id, "rpc", agent_conf_rpc(svc->conf), "mysql", svc->conf->mysql,
		"certificate_sha1", all->certificate, "leader_id", (int)leader);
	pthread_mutex_unlock(&all->lock);
	return response;
}

void key_logins_call(struct service *svc, struct rpc_call *take_call)
{
	const struct link_identity *who = rpc_call_peer(take_call);
	struct conf_user admin = {.role = who->role};
	struct err e;

	if (!features_on(svc->features, FEATURE_APPLICATIONS)) {
		features_missing(svc->features, FEATURE_APPLICATIONS, "imports and exports", &e);
		rpc_reply(take_call, e.code, slice_str(e.text));
		return;
	}
	memcpy(admin.name, who->name, sizeof admin.name);
	memcpy(admin.key, who->key, sizeof admin.key);
	json_t *response = issue(svc, &admin, leader_of(svc, rpc_call_body(take_call)));
	char *text = json_dumps(response, JSON_COMPACT);
	rpc_reply(take_call, text ? 0 : ERR_NOMEM,
		  slice_str(text ? text : "no memory for the response"));
	free(text);
	json_decref(response);
}

bool key_logins_take(struct key_logins *all, const char *user, struct key_login *ret_login)
{
	uint64_t now_ms = clock_mono_ms();
	bool found = false;

	pthread_mutex_lock(&all->lock);
	for (unsigned i = 0; i < KEY_LOGINS_MAX && i < all->issued_n && !found; i++) {
		found = now_ms < all->of[i].until_ms && strcmp(all->of[i].user, user) == 0;
		if (found) {
			*ret_login = all->of[i];
			all->of[i].until_ms = 0;
		}
	}
	pthread_mutex_unlock(&all->lock);
	return found;
}
