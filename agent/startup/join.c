#include "agent/startup/join.h"

#include "agent/members/sqlite_versions.h"
#include "common/clock.h"
#include "common/json.h"
#include "common/listen.h"
#include "common/proto/member.h"
#include "common/node_dir.h"
#include "common/rpc.h"

#include <arpa/inet.h>
#include <errno.h>
#include <jansson.h>
#include <netinet/in.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#define ASK_MS 5000
#define GIVE_UP_MS 30000

struct joining {
	const struct join_options *o;
	char dir[CONF_PATH_MAX];
	struct member_token token;
	struct hub *hub;
	struct cert_request wish;	/* with TLS: what its certificate is to contain */
	char certificate[CERT_PEM_MAX]; /* the new node's; empty: no TLS */
	struct member_request request;
	struct agent_conf conf;
	bool is_member;
};

/* The token comes from a file, standard input or the environment: secrets are never in argv. */
static int read_token(struct joining *j, struct err *e)
{
	char text[2 * MEMBER_TOKEN_TEXT_MAX] = "";
	const char *from = j->o->token_file;
	int rc = 0;

	if (from) {
		FILE *f = strcmp(from, "-") == 0 ? stdin : fopen(from, "re");
		if (!f)
			return err_sys(e, ERR_IO, errno, "the join token in %s", from);
		size_t n = fread(text, 1, sizeof text - 1, f);
		text[n] = 0;
		if (f != stdin)
			fclose(f);
	} else if (getenv(JOIN_TOKEN_ENV)) {
		snprintf(text, sizeof text, "%s", getenv(JOIN_TOKEN_ENV));
	} else {
		return err_set(e, ERR_INVALID,
			       "a join token is required: --token FILE, --token - for standard "
			       "input, or " JOIN_TOKEN_ENV "; create one with drover member token");
	}
	rc = member_token_parse(text, &j->token, e);
	sodium_memzero(text, sizeof text);
	return rc;
}

static int check_dir(struct joining *j, struct err *e)
{
	char *real;
	int rc = node_dir_make(j->o->dir, e);

	if (rc)
		return rc;
	real = realpath(j->o->dir, NULL);
	if (!real)
		return err_sys(e, ERR_IO, errno, "%s", j->o->dir);
	bool fits = strlen(real) + 64 < sizeof j->dir;
	snprintf(j->dir, sizeof j->dir, "%s", fits ? real : "");
	free(real);
	if (!fits)
		return err_set(e, ERR_LIMIT, "the path %.60s... is too long", j->o->dir);
	return node_dir_check(j->dir, e);
}

/* The first free port on loopback from `first` on. */
static unsigned free_port(unsigned first)
{
	for (unsigned port = first; port < first + 1000; port++) {
		struct sockaddr_in at = {.sin_family = AF_INET,
					 .sin_port = htons((uint16_t)port),
					 .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
		const int one = 1;
		int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
		if (fd < 0)
			return first;
		setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &one, sizeof one);
		int rc = bind(fd, (struct sockaddr *)&at, sizeof at);
		close(fd);
		if (rc == 0)
			return port;
	}
	return first;
}

static int choose_addresses(struct joining *j, struct err *e)
{
	struct member_request *r = &j->request;
	const struct join_options *o = j->o;

	if ((o->peer && strlen(o->peer) >= sizeof r->peer) ||
	    (o->rpc && strlen(o->rpc) >= sizeof r->rpc) ||
	    (o->name && strlen(o->name) >= sizeof r->name))
		return err_set(e, ERR_INVALID, "an address or the name is too long");
	if (o->peer)
		snprintf(r->peer, sizeof r->peer, "%s", o->peer);
	else
		snprintf(r->peer, sizeof r->peer, "127.0.0.1:%u", free_port(9091));
	if (o->rpc)
		snprintf(r->rpc, sizeof r->rpc, "%s", o->rpc);
	else
		snprintf(r->rpc, sizeof r->rpc, "127.0.0.1:%u", free_port(7001));
	snprintf(r->name, sizeof r->name, "%s", o->name ? o->name : "");
	r->op = MEMBER_ADD;
	r->role = o->role;
	const char *far = !conf_address_is_loopback(r->peer)  ? r->peer
			  : !conf_address_is_loopback(r->rpc) ? r->rpc
							      : NULL;
	if (far && !o->insecure && !j->token.cert[0])
		return err_set(e, ERR_REFUSED,
			       "%s is reachable from other machines and this cluster is not "
			       "encrypted; use --insecure on a trusted network",
			       far);
	return 0;
}

/* Accepts any server that identifies itself as a node of the cluster; its key cannot be known
 * yet. */
static bool trust(void *ctx, struct link_identity *claimed, enum link_purpose purpose)
{
	(void)ctx;
	claimed->role = LINK_ROLE_NODE;
	return claimed->kind == LINK_NODE && purpose == LINK_RPC;
}

static void note_reason(void *reason, struct rpc_conn *conn, bool up, const struct err *why)
{
	(void)conn;
	if (!up)
		*(enum reason *)reason = why->detail.reason;
}

static int call(struct hub *hub, const char *address, unsigned method, struct slice body,
		struct buf *ret_body, struct err *e)
{
	struct rpc_conn *conn;
	enum reason reason = REASON_NONE;
	int rc = rpc_conn_new(&conn, hub, address, NULL, note_reason, &reason, e);

	if (rc)
		return rc;
	buf_clear(ret_body);
	rc = rpc_wait(conn, method, body, ASK_MS, ret_body, e);
	rpc_conn_free(conn);
	if (rc && e)
		e->detail.reason = reason;
	return rc;
}

/* The address at which group 0's leader serves clients, according to the member at `address`. */
static bool find_leader(struct hub *hub, const char *address, char *ret_address)
{
	struct buf b;
	bool found = false;

	buf_init(&b, 1u << 20);
	if (call(hub, address, RPC_GROUPS, slice_str(""), &b, NULL) == 0) {
		json_t *groups = json_loadb((const char *)b.data, b.len, 0, NULL);
		const char *rpc =
			json_string_value(json_object_get(json_array_get(groups, 0), "leader_rpc"));
		if (rpc && strlen(rpc) < CONF_ADDRESS_MAX) {
			strcpy(ret_address, rpc);
			found = true;
		}
		json_decref(groups);
	}
	buf_done(&b);
	return found;
}

static bool is_passing(int rc)
{
	return rc == ERR_NOT_LEADER || rc == ERR_BUSY || rc == ERR_NO_QUORUM ||
	       rc == ERR_UNKNOWN_OUTCOME || rc == ERR_CLOSED || rc == ERR_TIMEOUT;
}

static int ask(struct joining *j, const struct member_request *r, struct buf *ret_body,
	       struct err *e)
{
	uint64_t until_ms = clock_mono_ms() + GIVE_UP_MS;
	char address[CONF_ADDRESS_MAX];
	struct buf request;
	int rc;

	snprintf(address, sizeof address, "%s", j->o->address);
	buf_init(&request, MEMBER_REQUEST_BYTES_MAX);
	member_request_encode(&request, r);
	for (;;) {
		rc = call(j->hub, address, RPC_JOIN, buf_slice(&request), ret_body, e);
		bool elsewhere = strcmp(address, j->o->address) != 0;
		if (rc == 0 || clock_mono_ms() >= until_ms ||
		    !(is_passing(rc) || (elsewhere && rc == ERR_UNREACHABLE)))
			break;
		snprintf(address, sizeof address, "%s", j->o->address);
		if (!find_leader(j->hub, j->o->address, address) || rc != ERR_NOT_LEADER)
			usleep(200000);
	}
	buf_done(&request);
	if (rc && strncmp(e->text, address, strlen(address)) != 0)
		err_wrap(e, "%s", address);
	return rc;
}

/* The response to MEMBER_LIST; NULL: there is none. */
static json_t *list_members(struct joining *j, const char *address)
{
	struct member_request r = {.op = MEMBER_LIST};
	struct buf request, body;
	json_t *list = NULL;

	buf_init(&request, MEMBER_REQUEST_BYTES_MAX);
	buf_init(&body, 4u << 20);
	member_request_encode(&request, &r);
	if (call(j->hub, address, RPC_MEMBER, buf_slice(&request), &body, NULL) == 0)
		list = json_loadb((const char *)body.data, body.len, 0, NULL);
	buf_done(&request);
	buf_done(&body);
	return list;
}

/* Asks all running members, since a new requirement takes a moment to reach each of them. If none
 * responds, the node's start checks it again. */
static int check_sqlite(struct joining *j, struct err *e)
{
	json_t *list = list_members(j, j->o->address);
	const json_t *members = json_object_get(list, "members");
	int rc = sqlite_versions_check_json(json_object_get(list, "sqlite"), e);

	for (size_t i = 0; i < json_array_size(members) && rc == 0; i++) {
		const json_t *m = json_array_get(members, i);
		if (!json_is_true(json_object_get(m, "up")) ||
		    json_field_int(m, "id") == json_field_int(list, "answered_by"))
			continue;
		json_t *its = list_members(j, json_field_text(m, "rpc"));
		rc = sqlite_versions_check_json(json_object_get(its, "sqlite"), e);
		json_decref(its);
	}
	json_decref(list);
	return rc ? err_wrap(e, "not joined, and nothing was changed") : 0;
}

/* --- the certificate --- */

/* The authority's key stays where it is kept, and this node's key stays here: only public keys are
 * sent. */
static int need_certificate(const struct joining *j, const char *why, struct err *e)
{
	char wish[CERT_WISH_TEXT_MAX];

	cert_wish_format(&j->wish, wish);
	return err_set(e, ERR_REFUSED,
		       "%s; nothing was changed. To create a token that includes a certificate, "
		       "run this on the host that has the CA key:\n"
		       "  drover member token --peer %s --rpc %s --certify %s",
		       why, j->request.peer, j->request.rpc, wish);
}

/* Prepares the request for this directory's keys. A certificate in the token must be for the same
 * keys. */
static int prepare_certificate(struct joining *j, struct err *e)
{
	uint8_t secret[LINK_SECRET_BYTES];
	struct cert_info info = {0};
	char path[CONF_PATH_MAX + 32];

	/* "joining" is a placeholder until the node has a name. */
	j->wish = (struct cert_request){.kind = LINK_NODE, .name = "joining"};
	snprintf(path, sizeof path, "%s/node.key", j->dir);
	int rc = key_load(path, secret, j->wish.key, e);
	if (rc == 0)
		rc = cert_tls_key(secret, j->wish.tls_key, e);
	sodium_memzero(secret, sizeof secret);
	if (rc || !j->token.node_cert[0])
		return rc;
	memcpy(j->certificate, j->token.node_cert, sizeof j->certificate);
	rc = cert_read(j->certificate, &info, e);
	if (rc == 0 && memcmp(info.key, j->wish.key, sizeof info.key) != 0)
		rc = need_certificate(
			j, "the certificate in this join token is for another directory's key", e);
	return rc;
}

/* Sends RPC_CERT to one member. ERR_NOT_FOUND: it does not have the authority's key. */
static int ask_signer(struct joining *j, const char *address, struct buf *ret_body, struct err *e)
{
	struct buf request;

	buf_init(&request, MEMBER_REQUEST_BYTES_MAX);
	cert_ask_encode(&request, &j->wish);
	int rc = call(j->hub, address, RPC_CERT, buf_slice(&request), ret_body, e);
	buf_done(&request);
	return rc;
}

static bool may_sign(struct joining *j, const json_t *members)
{
	struct buf body;
	bool may = false;

	buf_init(&body, CERT_PEM_MAX);
	for (size_t i = 0; i < json_array_size(members) && !may; i++) {
		const json_t *m = json_array_get(members, i);
		const char *rpc = json_string_value(json_object_get(m, "rpc"));
		/* A member that has the key answers ERR_AUTH, since it does not sign for a node
		 * that is no member yet. */
		may = rpc && json_is_true(json_object_get(m, "up")) &&
		      ask_signer(j, rpc, &body, NULL) == ERR_AUTH;
	}
	buf_done(&body);
	return may;
}

/* Runs before anything is changed. A member of an older version does not say who can sign; then
 * joining goes on and tries. */
static int find_signer(struct joining *j, struct err *e)
{
	json_t *list = list_members(j, j->o->address);
	bool may = !list || may_sign(j, json_object_get(list, "members"));

	json_decref(list);
	return may ? 0 : need_certificate(j, "no running member has the CA key", e);
}

/* Asks the members until one that has the authority's key signs. The member that handled the join
 * may not know the new node yet. */
static int ask_certificate(struct joining *j, struct err *e)
{
	uint64_t until_ms = clock_mono_ms() + GIVE_UP_MS;
	struct buf body;
	bool again = true;
	int rc = ERR_NOT_FOUND;

	memcpy(j->wish.name, j->conf.name, sizeof j->wish.name);
	buf_init(&body, CERT_PEM_MAX);
	for (; rc && again; again = rc && clock_mono_ms() < until_ms) {
		bool none = true;
		for (uint32_t i = 0; i < j->conf.peers_n && rc; i++) {
			if (j->conf.peers[i].id == j->conf.id)
				continue;
			rc = ask_signer(j, j->conf.peers[i].rpc, &body, e);
			none &= rc == ERR_NOT_FOUND;
		}
		if (rc && none)
			break;
		if (rc)
			usleep(200000);
	}
	if (rc == 0)
		snprintf(j->certificate, sizeof j->certificate, "%.*s", (int)body.len,
			 (const char *)body.data);
	else
		err_wrap(e, "no certificate for this node");
	buf_done(&body);
	return rc;
}

/* --- the cluster --- */

static int open_hub(struct joining *j, struct err *e)
{
	struct hub_options o = {.cluster_id = j->token.cluster_id,
				.self = {.kind = LINK_USER, .name = MEMBER_JOIN_USER},
				.trust = trust};

	memcpy(o.secret, j->token.secret, sizeof o.secret);
	memcpy(o.self.key, j->token.key, sizeof o.self.key);
	if (j->token.cert[0]) {
		o.authority = j->token.ca;
		o.certificate = j->token.cert;
	}
	int rc = hub_new(&j->hub, &o, e);
	sodium_memzero(o.secret, sizeof o.secret);
	return rc;
}

/* The node is a member already, so a listener that it cannot open must not keep it from starting.
 */
static void copy_listener(const struct joining *j, const json_t *model, const char *key,
			  char *ret_address)
{
	struct err e = {0};
	int fd;

	node_dir_listener(json_field_text(model, key), json_field_text(model, "rpc"),
			  j->request.rpc, ret_address);
	if (!model) {
		err_set(&e, ERR_UNSUPPORTED, "the leader is too old to report its own address");
	} else if (!conf_address_is_on(ret_address)) {
		return;
	} else if (conf_address_port(ret_address) == conf_address_port(j->request.peer)) {
		err_set(&e, ERR_EXISTS, "%s has the port of --peer", ret_address);
	} else if (listen_tcp(key, ret_address, &fd, &e) == 0) {
		close(fd);
		return;
	}
	fprintf(stderr, "droverd: %s is off until you set it in agent.ini: %s\n", key, e.text);
	strcpy(ret_address, "off");
}

/* Serves HTTP and MySQL as the leader does. */
static void copy_listeners(struct joining *j, struct slice welcome)
{
	json_t *root = json_loadb((const char *)welcome.p, welcome.n, 0, NULL);

	copy_listener(j, json_object_get(root, "listen"), "http", j->conf.http);
	copy_listener(j, json_object_get(root, "listen"), "mysql", j->conf.mysql);
	json_decref(root);
}

static int ask_cluster(struct joining *j, struct err *e)
{
	struct buf body;

	buf_init(&body, 1u << 20);
	int rc = ask(j, &j->request, &body, e);
	if (rc == ERR_AUTH || (rc && e->detail.reason == REASON_UNTRUSTED))
		err_wrap(e, "the cluster rejected this join token: it is invalid, expired or from "
			    "another cluster; create a new one (drover member token)");
	if (rc == 0) {
		agent_conf_defaults(&j->conf);
		rc = member_welcome(buf_slice(&body), &j->conf, e);
		j->is_member = rc == 0;
	}
	if (rc == 0)
		copy_listeners(j, buf_slice(&body));
	buf_done(&body);
	return rc;
}

/* Removes the new node again: a member that never runs would block every other change. Its key
 * cannot be used again. */
static void take_back(struct joining *j, struct err *e)
{
	static const char *const made[] = {"agent.ini", "data/joining", "data",
					   "node.crt",	"ca.crt",	"node.key"};
	struct member_request r = {.op = MEMBER_REMOVE, .id = j->conf.id};
	char path[CONF_PATH_MAX + 32];
	struct err why = {0};
	struct buf body;

	memcpy(r.key, j->request.key, sizeof r.key);
	buf_init(&body, 65536);
	int rc = ask(j, &r, &body, &why);
	buf_done(&body);
	if (rc) {
		err_wrap(e,
			 "%s joined but cannot run; remove it with 'drover member remove %s' "
			 "(automatic removal failed: %.100s)",
			 j->conf.name, j->conf.name, why.text);
		return;
	}
	for (size_t i = 0; i < sizeof made / sizeof made[0]; i++) {
		snprintf(path, sizeof path, "%s/%s", j->dir, made[i]);
		remove(path);
	}
	err_wrap(e, "the node was removed again; retry with a new token (drover member token)");
}

static int write_dir(struct joining *j, char *ret_path, size_t size, struct err *e)
{
	memcpy(j->conf.dir, j->dir, sizeof j->conf.dir);
	memcpy(j->conf.peer, j->request.peer, sizeof j->conf.peer);
	memcpy(j->conf.rpc, j->request.rpc, sizeof j->conf.rpc);
	j->conf.insecure = j->o->insecure;
	if (j->certificate[0]) {
		char path[CONF_PATH_MAX + 32];
		snprintf(path, sizeof path, "%s/ca.crt", j->dir);
		int rc = cert_save(path, j->token.ca, e);
		snprintf(path, sizeof path, "%s/node.crt", j->dir);
		if (rc == 0)
			rc = cert_save(path, j->certificate, e);
		if (rc)
			return rc;
	}
	return node_dir_finish(j->dir, &j->conf, ret_path, size, e);
}

static int join(struct joining *j, char *ret_path, size_t size, struct err *e)
{
	bool tls = j->token.cert[0] != 0;
	int rc = open_hub(j, e);

	if (rc == 0)
		rc = check_sqlite(j, e);
	if (rc == 0 && tls)
		rc = prepare_certificate(j, e);
	if (rc == 0 && tls && !j->certificate[0])
		rc = find_signer(j, e);
	if (rc == 0)
		rc = ask_cluster(j, e);
	if (rc == 0 && tls && !j->certificate[0])
		rc = ask_certificate(j, e);
	if (rc == 0)
		rc = write_dir(j, ret_path, size, e);
	if (rc && j->is_member)
		take_back(j, e);
	return rc;
}

int join_cluster(const struct join_options *o, char *ret_path, size_t size, struct err *e)
{
	struct joining *j = calloc(1, sizeof *j);
	int rc;

	if (!j)
		return err_set(e, ERR_NOMEM, "no memory to join");
	j->o = o;
	rc = check_dir(j, e);
	if (rc == 0)
		rc = read_token(j, e);
	if (rc == 0)
		rc = choose_addresses(j, e);
	if (rc == 0)
		rc = node_dir_key(j->dir, j->request.key, e);
	if (rc == 0)
		rc = join(j, ret_path, size, e);
	if (j->hub)
		hub_free(j->hub);
	sodium_memzero(&j->token, sizeof j->token);
	free(j);
	return rc;
}
