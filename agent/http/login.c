#include "agent/http/login.h"

#include "agent/http/token.h"
#include "common/clock.h"
#include "common/host.h"
#include "common/json.h"
#include "common/log.h"
#include "common/thread.h"

#include <jansson.h>
#include <pthread.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#define ACCESS_S 3600
#define REFRESH_S (7 * 86400)
#define CHECKS_MAX 64
#define CHANGED "the user's password or role has changed; log in again"

static bool is_proxied(const struct exchange *x)
{
	static const char *const headers[] = {"Forwarded", "X-Forwarded-For", "X-Real-IP", "Via"};

	for (size_t i = 0; i < sizeof headers / sizeof headers[0]; i++)
		if (exchange_header(x, headers[i]))
			return true;
	return false;
}

/* The client of a proxy on this machine may be anywhere, so it gets no account for localhost. */
static void choose_account(struct exchange *x, const char *name)
{
	const char *address = x->conn->loopback && is_proxied(x) ? "" : x->conn->host;

	users_match(local_users(x->server->service), name, address, x->account);
}

/* --- passwords --- */

static void *check(void *arg)
{
	struct http_server *s = arg;

	for (;;) {
		pthread_mutex_lock(&s->check_lock);
		while (!s->checks)
			pthread_cond_wait(&s->check_filled, &s->check_lock);
		struct exchange *x = s->checks;
		s->checks = x->next_check;
		if (!s->checks)
			s->checks_last = &s->checks;
		s->checks_n--;
		pthread_mutex_unlock(&s->check_lock);
		x->check_rc = users_check(local_users(s->service), slice_str(x->account),
					  slice_str(x->password), &x->user, NULL);
		exchange_resume(x);
	}
	return NULL;
}

int http_checker_start(struct http_server *s, struct err *e)
{
	pthread_mutex_init(&s->check_lock, NULL);
	pthread_cond_init(&s->check_filled, NULL);
	s->checks_last = &s->checks;
	int rc = thread_start(&s->checker, "http-login", check, s);
	if (rc)
		return err_sys(e, ERR_IO, rc, "cannot start a thread");
	pthread_detach(s->checker);
	return 0;
}

/* Continues with `then` when x->check_rc is known. */
static void check_password(struct exchange *x, exchange_step *then)
{
	struct http_server *s = x->server;
	struct slice name = slice_str(x->account), password = slice_str(x->password);

	x->next_step = then;
	if (users_remembers(local_users(s->service), name, password)) {
		x->check_rc = users_check(local_users(s->service), name, password, &x->user, NULL);
		return;
	}
	pthread_mutex_lock(&s->check_lock);
	bool room = s->checks_n < CHECKS_MAX;
	if (room) {
		/* Must come before another thread can resume it. */
		exchange_pause(x);
		x->next_check = NULL;
		*s->checks_last = x;
		s->checks_last = &x->next_check;
		s->checks_n++;
		pthread_cond_signal(&s->check_filled);
	}
	pthread_mutex_unlock(&s->check_lock);
	if (!room)
		exchange_fail(x, 429, "TOO_MANY_REQUESTS",
			      "too many logins are being checked on this node; try again");
}

static void deny(struct exchange *x, const char *code, const char *text)
{
	static struct log_limit limit;
	const char *incomplete = local_users_incomplete(x->server->service);
	uint64_t left_out;

	atomic_fetch_add(&x->server->logins_failed, 1);
	if (log_allowed(&limit, &left_out))
		log_warn("http", "login failed for %s: %s (%llu similar suppressed)", x->conn->host,
			 text, (unsigned long long)left_out);
	if (incomplete)
		exchange_fail(x, 503, "UNAVAILABLE", incomplete);
	else
		exchange_fail(x, 401, code, text);
}

static void admit(struct exchange *x)
{
	if (session_admit(x->conn->session, local_users(x->server->service)))
		x->next_step = x->route->run;
	else
		deny(x, "INVALID_CREDENTIALS", CHANGED);
}

static void checked(struct exchange *x)
{
	explicit_bzero(x->password, sizeof x->password);
	if (x->check_rc)
		deny(x, "INVALID_CREDENTIALS", "wrong user name or password");
	else
		admit(x);
}

/* --- tokens --- */

static bool make_token(struct exchange *x, const char *kind, long for_s, char **ret_token)
{
	uint8_t key[LOGIN_TOKEN_KEY_BYTES];
	json_int_t now_s = (json_int_t)(clock_wall_us() / 1000000);
	json_t *claims = json_pack("{ss ss ss sI sI sI}", "iss", x->server->conf->cluster_id, "sub",
				   x->user.name, "use", kind, "ver", (json_int_t)x->user.version,
				   "iat", now_s, "exp", now_s + for_s);
	bool ok = claims && users_token_key(local_users(x->server->service), key);

	*ret_token = ok ? token_sign(claims, (struct slice){key, sizeof key}) : NULL;
	json_decref(claims);
	sodium_memzero(key, sizeof key);
	return *ret_token != NULL;
}

/* Returns false after answering with the reason. */
static bool take_token(struct exchange *x, const char *token, const char *kind)
{
	uint8_t key[LOGIN_TOKEN_KEY_BYTES];
	const char *issuer, *use, *subject;
	json_int_t version = 0, expires_s = 0;
	json_t *claims = users_token_key(local_users(x->server->service), key)
				 ? token_verify(token, (struct slice){key, sizeof key})
				 : NULL;
	bool ok = claims &&
		  json_unpack(claims, "{ss ss ss sI sI}", "iss", &issuer, "use", &use, "sub",
			      &subject, "ver", &version, "exp", &expires_s) == 0 &&
		  strcmp(issuer, x->server->conf->cluster_id) == 0 && strcmp(use, kind) == 0;
	const char *name = ok ? subject : NULL;

	sodium_memzero(key, sizeof key);
	if (name) {
		choose_account(x, name);
		session_claim(x->conn->session, local_users(x->server->service), x->account);
	}
	if (!name) {
		deny(x, "INVALID_CREDENTIALS",
		     "the token is not valid for this cluster or this request");
	} else if (expires_s <= (json_int_t)(clock_wall_us() / 1000000)) {
		deny(x, "TOKEN_EXPIRED",
		     "the token has expired; get a new one with POST /v1/api/auth/refresh or "
		     "/v1/api/auth/login");
	} else if (!users_login(local_users(x->server->service), slice_str(x->account), &x->user) ||
		   (json_int_t)x->user.version != version) {
		deny(x, "INVALID_CREDENTIALS", CHANGED);
	}
	json_decref(claims);
	return !x->answered;
}

static void give_tokens(struct exchange *x)
{
	char *access = NULL, *refresh = NULL;

	if (make_token(x, "access", ACCESS_S, &access) &&
	    make_token(x, "refresh", REFRESH_S, &refresh)) {
		buf_printf(
			&x->answer,
			"{\"status\":\"success\",\"token_type\":\"Bearer\",\"access_token\":\"%s\","
			"\"expires_in\":%d,\"refresh_token\":\"%s\",\"refresh_expires_in\":%d,"
			"\"user\":{\"name\":",
			access, ACCESS_S, refresh, REFRESH_S);
		json_put_text(&x->answer, slice_str(x->user.name));
		buf_printf(&x->answer, ",\"role\":\"%s\"}}\n", local_role_name(x->user.role));
		exchange_answer(x, 200, "application/json");
	} else {
		exchange_fail(x, 500, "INTERNAL_ERROR", "cannot create tokens");
	}
	free(access);
	free(refresh);
}

/* --- login and refresh --- */

static void logged_in(struct exchange *x)
{
	explicit_bzero(x->password, sizeof x->password);
	if (x->check_rc)
		deny(x, "INVALID_CREDENTIALS", "wrong user name or password");
	else
		give_tokens(x);
}

void http_login(struct exchange *x)
{
	json_t *root = json_loadb(x->body.len ? (const char *)x->body.data : "", x->body.len,
				  JSON_REJECT_DUPLICATES, NULL);
	bool ok = (json_field_copy(root, "user", x->name, sizeof x->name) ||
		   json_field_copy(root, "username", x->name, sizeof x->name)) &&
		  json_field_copy(root, "password", x->password, sizeof x->password);

	json_decref(root);
	if (!ok) {
		exchange_fail(x, 400, "INVALID_REQUEST",
			      "the body must be {\"user\":\"…\",\"password\":\"…\"}");
		return;
	}
	choose_account(x, x->name);
	check_password(x, logged_in);
}

void http_refresh(struct exchange *x)
{
	json_t *root = json_loadb(x->body.len ? (const char *)x->body.data : "", x->body.len,
				  JSON_REJECT_DUPLICATES, NULL);
	const char *token = json_string_value(json_object_get(root, "refresh_token"));

	if (!token)
		exchange_fail(x, 400, "INVALID_REQUEST",
			      "the body must be {\"refresh_token\":\"…\"}");
	else if (take_token(x, token, "refresh"))
		give_tokens(x);
	json_decref(root);
}

/* --- all other paths --- */

/* Takes base64 of name:password. */
static bool take_basic(struct exchange *x, const char *text)
{
	char plain[sizeof x->name + sizeof x->password];
	size_t n = 0;

	if (sodium_base642bin((uint8_t *)plain, sizeof plain - 1, text, strlen(text), " ", &n, NULL,
			      sodium_base64_VARIANT_ORIGINAL) != 0)
		return false;
	plain[n] = 0;
	char *password = strchr(plain, ':');
	bool ok = password && strlen(plain) == n && password - plain < (long)sizeof x->name &&
		  strlen(password + 1) < sizeof x->password;
	if (ok) {
		*password++ = 0;
		strcpy(x->name, plain);
		strcpy(x->password, password);
	}
	explicit_bzero(plain, sizeof plain);
	return ok;
}

/* Has a browser sent it for a page of another origin? Sec-Fetch-Site is right even behind a proxy
 * that changes Host, but browsers send it only to HTTPS and localhost. Other clients send neither
 * header. The status page changes nothing, and links to it must work. */
static bool is_cross_origin(const struct exchange *x)
{
	const char *site = exchange_header(x, "Sec-Fetch-Site"),
		   *origin = exchange_header(x, "Origin"), *host = exchange_header(x, "Host");

	if (x->route->open)
		return false;
	if (site)
		return strcmp(site, "same-origin") != 0 && strcmp(site, "none") != 0;
	const char *authority = origin ? strstr(origin, "://") : NULL;
	return origin && !(authority && host && strcasecmp(authority + 3, host) == 0);
}

/* A request from this machine may have been caused by somebody else: by another site's page in a
 * local browser, which then sends Origin or names the site in Host, or by a client behind a local
 * proxy. */
bool http_is_anonymous(const struct exchange *x)
{
	const char *host = exchange_header(x, "Host");

	return x->conn->anonymous && (!host || host_is_loopback(host)) &&
	       !exchange_header(x, "Origin") && !is_proxied(x) && !is_cross_origin(x);
}

void http_authorise(struct exchange *x)
{
	const char *how = exchange_header(x, "Authorization");

	if (!how && http_is_anonymous(x)) {
		x->user = (struct login){
			.name = "anonymous", .account = "anonymous", .role = LINK_ROLE_ADMIN};
		session_claim(x->conn->session, NULL, x->user.name);
		admit(x);
	} else if (!how) {
		exchange_fail(x, 401, "MISSING_AUTHORIZATION",
			      "authentication required: use Basic, or Bearer with a token from "
			      "/v1/api/auth/login (create users with drover user add)");
	} else if (strncasecmp(how, "Bearer ", 7) == 0) {
		if (take_token(x, how + 7, "access"))
			admit(x);
	} else if (is_cross_origin(x)) {
		/* A browser adds a remembered password by itself, but never a token. */
		exchange_fail(x, 403, "PERMISSION_DENIED",
			      "Basic authentication is not accepted from a page of another origin; "
			      "send a Bearer token from /v1/api/auth/login");
	} else if (strncasecmp(how, "Basic ", 6) == 0 && take_basic(x, how + 6)) {
		choose_account(x, x->name);
		session_claim(x->conn->session, local_users(x->server->service), x->account);
		check_password(x, checked);
	} else {
		deny(x, "INVALID_CREDENTIALS", "Authorization must be Basic or Bearer");
	}
}
