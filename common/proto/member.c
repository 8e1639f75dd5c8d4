#include "common/proto/member.h"

#include "common/crc32c.h"
#include "common/json.h"
#include "common/version.h"

#include <ctype.h>
#include <jansson.h>
#include <sodium.h>
#include <string.h>

void member_sqlite_put(struct buf *b, const struct member_sqlite *s)
{
	wire_varint(b, s->id);
	wire_varint(b, s->library.version);
	wire_varint(b, s->library.options);
	wire_str(b, s->what);
}

bool member_sqlite_take(struct rd *rd, struct member_sqlite *ret_sqlite)
{
	uint64_t id = rd_varint(rd), version = rd_varint(rd), options = rd_varint(rd);
	struct member_sqlite s = {(uint32_t)id, {(uint32_t)version, (uint32_t)options}, ""};

	rd_text(rd, s.what, sizeof s.what);
	if (!rd_ok(rd) || id > UINT16_MAX || version > INT32_MAX || options > UINT32_MAX)
		return false;
	*ret_sqlite = s;
	return true;
}

void member_request_encode(struct buf *b, const struct member_request *r)
{
	wire_u8(b, (uint8_t)r->op);
	wire_varint(b, r->id);
	wire_u8(b, (uint8_t)r->role);
	wire_str(b, r->name);
	wire_str(b, r->peer);
	wire_str(b, r->rpc);
	buf_append(b, r->key, sizeof r->key);
	wire_varint(b, r->op == MEMBER_ADD ? VERSION_FEATURES : r->for_s);
	wire_u8(b, (uint8_t)r->user_role);
	if (r->op == MEMBER_SQLITE)
		member_sqlite_put(b, &r->sqlite);
}

static int check_address(const char *address, const char *what, struct err *e)
{
	if (conf_address_port(address) == 0)
		return err_set(e, ERR_INVALID, "the %s address '%s' is not host:port", what,
			       address);
	return 0;
}

static int check_user(const struct member_request *r, struct err *e)
{
	if (!conf_user_is_valid(r->name))
		return err_set(e, ERR_INVALID,
			       "invalid user name '%s': use letters, digits, '.', '_', '-', start "
			       "with a letter, and do not use '" MEMBER_JOIN_USER "'",
			       r->name);
	if (r->op == MEMBER_USER_SET && r->user_role < LINK_ROLE_ADMIN)
		return err_set(e, ERR_INVALID, "the role must be admin, writer, reader or proxy");
	return 0;
}

static int check(const struct member_request *r, struct err *e)
{
	int rc = 0;

	if (r->op == MEMBER_ADD || r->op == MEMBER_ADDRESS) {
		rc = check_address(r->peer, "peer", e);
		if (rc == 0)
			rc = check_address(r->rpc, "RPC", e);
		if (rc == 0 && strcmp(r->peer, r->rpc) == 0)
			rc = err_set(e, ERR_INVALID, "peer and RPC address are both %s", r->peer);
	}
	if (r->op == MEMBER_USER_SET || r->op == MEMBER_USER_DROP)
		return check_user(r, e);
	if (rc == 0 && r->name[0] && !conf_name_is_valid(r->name))
		rc = err_set(e, ERR_INVALID,
			     "invalid node name '%s': use letters, digits, '.', '_', '-', start "
			     "with a letter, and avoid the names of node sets",
			     r->name);
	if (rc == 0 && r->op == MEMBER_TOKEN && (r->for_s == 0 || r->for_s > MEMBER_TOKEN_S_MAX))
		rc = err_set(e, ERR_INVALID, "a token must be valid for 1 second to %u days",
			     MEMBER_TOKEN_S_MAX / 86400);
	return rc;
}

int member_request_decode(struct member_request *ret_request, struct slice body, struct err *e)
{
	struct member_request r = {0};
	struct rd rd = rd_of(body);
	uint8_t op = rd_u8(&rd);
	uint64_t id = rd_varint(&rd);
	uint8_t role = rd_u8(&rd);

	rd_text(&rd, r.name, sizeof r.name);
	rd_text(&rd, r.peer, sizeof r.peer);
	rd_text(&rd, r.rpc, sizeof r.rpc);
	struct slice key = rd_take(&rd, sizeof r.key);
	uint64_t for_s = rd_varint(&rd);
	uint8_t user_role = rd_u8(&rd);
	bool sound = op != MEMBER_SQLITE || member_sqlite_take(&rd, &r.sqlite);
	if (!sound || !rd_end(&rd) || user_role > LINK_ROLE_PROXY || user_role == LINK_ROLE_JOIN ||
	    op < MEMBER_LIST || op >= MEMBER_OPS_END || id > UINT16_MAX || role > CONF_REPLICA ||
	    for_s > UINT32_MAX)
		return err_set(e, ERR_PROTOCOL, "malformed membership request");
	r.op = (enum member_op)op;
	r.id = (uint32_t)id;
	r.role = (enum conf_role)role;
	if (op == MEMBER_ADD)
		r.understands = (uint32_t)for_s;
	else
		r.for_s = (uint32_t)for_s;
	r.user_role = (enum link_role)user_role;
	memcpy(r.key, key.p, sizeof r.key);
	int rc = check(&r, e);
	if (rc == 0)
		*ret_request = r;
	return rc;
}

static bool take_key(const json_t *o, uint8_t *ret_key)
{
	const char *hex = json_string_value(json_object_get(o, "key"));

	return hex && key_from_hex(hex, ret_key, NULL) == 0;
}

static bool take_word(const json_t *o, const char *key, const char *const *words, unsigned n,
		      unsigned *ret_word)
{
	const char *text = json_string_value(json_object_get(o, key));

	for (unsigned i = 0; text && i < n; i++) {
		if (strcmp(text, words[i]) == 0) {
			*ret_word = i;
			return true;
		}
	}
	return false;
}

static bool take_node(const json_t *o, struct conf_node *node)
{
	static const char *const roles[] = {"voter", "learner", "replica"};
	unsigned role;
	json_int_t id = json_integer_value(json_object_get(o, "id"));

	*node = (struct conf_node){.id = (uint32_t)id};
	if (id < 1 || id > UINT16_MAX || !take_word(o, "role", roles, 3, &role))
		return false;
	node->role = (enum conf_role)role;
	return json_field_copy(o, "name", node->name, sizeof node->name) &&
	       json_field_copy(o, "peer", node->peer, sizeof node->peer) &&
	       json_field_copy(o, "rpc", node->rpc, sizeof node->rpc) && take_key(o, node->key);
}

static bool take_user(const json_t *o, struct conf_user *user)
{
	static const char *const roles[] = {"admin", "writer", "reader"};
	unsigned role;

	if (!take_word(o, "role", roles, 3, &role))
		return false;
	user->role = (enum link_role)(LINK_ROLE_ADMIN + role);
	return json_field_copy(o, "name", user->name, sizeof user->name) && take_key(o, user->key);
}

static bool take_all(const json_t *root, struct agent_conf *conf)
{
	const json_t *nodes = json_object_get(root, "nodes");
	const json_t *users = json_object_get(root, "users");
	json_int_t id = json_integer_value(json_object_get(root, "id"));
	json_int_t shards = json_integer_value(json_object_get(root, "shards"));
	bool ok = id >= 1 && id <= UINT16_MAX && shards >= 1 && shards <= 32 &&
		  json_array_size(nodes) <= CONF_NODES_MAX &&
		  json_array_size(users) <= CONF_USERS_MAX &&
		  json_field_copy(root, "name", conf->name, sizeof conf->name) &&
		  json_field_copy(root, "cluster_id", conf->cluster_id, sizeof conf->cluster_id);

	conf->id = (uint32_t)id;
	conf->shards = (uint32_t)shards;
	conf->joined = true;
	conf->peers_n = conf->users_n = 0;
	for (size_t i = 0; i < json_array_size(nodes) && ok; i++)
		ok = take_node(json_array_get(nodes, i), &conf->peers[conf->peers_n++]);
	for (size_t i = 0; i < json_array_size(users) && ok; i++) {
		const json_t *user = json_array_get(users, i);
		/* agent.ini has no such role; the node learns these users from the log. */
		if (strcmp(json_field_text(user, "role"), "proxy") != 0)
			ok = take_user(user, &conf->users[conf->users_n++]);
	}
	return ok;
}

int member_welcome(struct slice json, struct agent_conf *conf, struct err *e)
{
	json_t *root = json_loadb((const char *)json.p, json.n, 0, NULL);
	bool ok = root && take_all(root, conf);

	json_decref(root);
	return ok ? 0 : err_set(e, ERR_PROTOCOL, "malformed cluster response");
}

#define PEM_BEGIN "-----BEGIN CERTIFICATE-----\n"
#define PEM_END "-----END CERTIFICATE-----\n"
#define PEM_LINE 64

/* The text between the PEM block's first and last line, without newlines. */
static void pem_squeeze(const char *pem, char *ret_text)
{
	const char *at = strstr(pem, PEM_BEGIN);
	size_t n = 0;

	for (at = at ? at + strlen(PEM_BEGIN) : ""; *at && *at != '-'; at++) {
		if (*at != '\n')
			ret_text[n++] = *at;
	}
	ret_text[n] = 0;
}

static bool pem_unsqueeze(const char *text, size_t n, char *ret_pem)
{
	size_t to = 0;

	if (n == 0 || n + n / PEM_LINE + sizeof PEM_BEGIN + sizeof PEM_END + 2 > CERT_PEM_MAX)
		return false;
	to += (size_t)sprintf(ret_pem, "%s", PEM_BEGIN);
	for (size_t at = 0; at < n; at += PEM_LINE) {
		size_t part = n - at < PEM_LINE ? n - at : PEM_LINE;
		to += (size_t)sprintf(ret_pem + to, "%.*s\n", (int)part, text + at);
	}
	sprintf(ret_pem + to, "%s", PEM_END);
	return true;
}

void member_token_format(const struct member_token *t, char *ret_text)
{
	uint8_t seed[crypto_sign_SEEDBYTES];
	char hex[2 * sizeof seed + 1], ca[CERT_PEM_MAX], cert[CERT_PEM_MAX];
	char node_cert[CERT_PEM_MAX];

	crypto_sign_ed25519_sk_to_seed(seed, t->secret);
	sodium_bin2hex(hex, sizeof hex, seed, sizeof seed);
	pem_squeeze(t->ca, ca);
	pem_squeeze(t->cert, cert);
	pem_squeeze(t->node_cert, node_cert);
	snprintf(ret_text, MEMBER_TOKEN_TEXT_MAX,
		 node_cert[0] ? "%s.%s.%s.%s.%s"
		 : cert[0]    ? "%s.%s.%s.%s"
			      : "%s.%s",
		 t->cluster_id, hex, ca, cert, node_cert);
	sodium_memzero(seed, sizeof seed);
	sodium_memzero(hex, sizeof hex);
}

/* Removes and returns the part after the last dot. */
static struct slice last_part(struct slice *text)
{
	const uint8_t *dot = memrchr(text->p, '.', text->n);
	size_t n = dot ? (size_t)(dot - text->p) : 0;
	struct slice part = dot ? slice_of(dot + 1, text->n - n - 1) : slice_str("");

	text->n = n;
	return part;
}

static bool token_take(struct slice text, struct member_token *t)
{
	uint8_t seed[crypto_sign_SEEDBYTES];
	struct slice part = last_part(&text), certs[3];
	size_t got = 0;
	unsigned n = 0;

	for (; part.n > 2 * sizeof seed && n < 3; part = last_part(&text))
		certs[n++] = part;
	/* The parts were read from the end. */
	char *const places[] = {t->ca, t->cert, t->node_cert};
	for (unsigned i = 0; i < n; i++) {
		struct slice c = certs[n - 1 - i];
		if (n == 1 || !pem_unsqueeze((const char *)c.p, c.n, places[i]))
			return false;
	}
	if (text.n == 0 || text.n >= sizeof t->cluster_id || part.n != 2 * sizeof seed ||
	    sodium_hex2bin(seed, sizeof seed, (const char *)part.p, part.n, NULL, &got, NULL) !=
		    0 ||
	    got != sizeof seed)
		return false;
	memcpy(t->cluster_id, text.p, text.n);
	crypto_sign_seed_keypair(t->key, t->secret, seed);
	sodium_memzero(seed, sizeof seed);
	return true;
}

int member_token_parse(const char *text, struct member_token *ret_token, struct err *e)
{
	struct member_token t = {0};

	while (isspace((unsigned char)*text))
		text++;
	size_t n = strlen(text);
	while (n > 0 && isspace((unsigned char)text[n - 1]))
		n--;
	bool ok = token_take(slice_of(text, n), &t);
	if (ok)
		*ret_token = t;
	sodium_memzero(&t, sizeof t);
	return ok ? 0
		  : err_set(e, ERR_INVALID,
			    "invalid join token; drover member token prints one, such as "
			    "demo.0123...ef");
}

#define WISH_BYTES (LINK_KEY_BYTES + CERT_TLS_KEY_BYTES)
#define WISH_BASE64 sodium_base64_VARIANT_URLSAFE_NO_PADDING

static_assert(sodium_base64_ENCODED_LEN(WISH_BYTES, WISH_BASE64) <= CERT_WISH_TEXT_MAX, "room");

void cert_wish_format(const struct cert_request *r, char *ret_text)
{
	uint8_t both[WISH_BYTES];

	memcpy(both, r->key, sizeof r->key);
	memcpy(both + sizeof r->key, r->tls_key, sizeof r->tls_key);
	sodium_bin2base64(ret_text, CERT_WISH_TEXT_MAX, both, sizeof both, WISH_BASE64);
}

int cert_wish_parse(const char *text, struct cert_request *ret_request, struct err *e)
{
	uint8_t both[WISH_BYTES];
	size_t got = 0;

	if (sodium_base642bin(both, sizeof both, text, strlen(text), NULL, &got, NULL,
			      WISH_BASE64) != 0 ||
	    got != sizeof both)
		return err_set(e, ERR_INVALID,
			       "'%.20s...' is not a key string printed by droverd --join", text);
	*ret_request = (struct cert_request){.kind = LINK_NODE};
	memcpy(ret_request->key, both, sizeof ret_request->key);
	memcpy(ret_request->tls_key, both + sizeof ret_request->key, sizeof ret_request->tls_key);
	return 0;
}

void cert_ask_encode(struct buf *b, const struct cert_request *r)
{
	wire_u8(b, (uint8_t)r->kind);
	wire_str(b, r->name);
	buf_append(b, r->key, sizeof r->key);
	buf_append(b, r->tls_key, sizeof r->tls_key);
}

int cert_ask_decode(struct cert_request *ret_request, struct slice body, struct err *e)
{
	struct cert_request r = {0};
	struct rd rd = rd_of(body);
	uint8_t kind = rd_u8(&rd);

	rd_text(&rd, r.name, sizeof r.name);
	struct slice key = rd_take(&rd, sizeof r.key);
	struct slice tls_key = rd_take(&rd, sizeof r.tls_key);
	if (!rd_end(&rd) || !conf_user_is_valid(r.name) || (kind != LINK_NODE && kind != LINK_USER))
		return err_set(e, ERR_PROTOCOL, "malformed certificate request");
	r.kind = (enum link_kind)kind;
	memcpy(r.key, key.p, sizeof r.key);
	memcpy(r.tls_key, tls_key.p, sizeof r.tls_key);
	*ret_request = r;
	return 0;
}

bool member_zone_is_valid(const char *zone)
{
	size_t n = 0;

	while (isalnum((unsigned char)zone[n]) || (zone[n] && strchr("._-", zone[n])))
		n++;
	return !zone[n] && n < MEMBER_ZONE_MAX;
}

uint32_t member_zone_number(const char *zone)
{
	uint32_t hash = crc32c(0, zone, strlen(zone));

	return hash || !zone[0] ? hash : 1;
}
