#include "console/client/mysql_address.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#define SOCKET_PATH_MAX 108

static const struct address_form form = {
	.schemes = {"mysql", "mariadb", "mysql2", "mysql+pymysql", "mysql+mysqldb",
		    "mysql+mysqlconnector", "mysql+aiomysql", "mysql+asyncmy", "mariadb+pymysql",
		    "mariadb+mariadbconnector"},
	.example = "mysql://root@127.0.0.1:3306/loadtest",
	.port = 3306,
	.several_hosts = true,
	.sockets = true,
};

#define NO_EFFECT (-1)
#define MODE "ssl-mode sslmode"
#define VERIFY_CA "verifyservercertificate ssl-verify-cert"
#define VERIFY_HOST "ssl-verify-identity ssl-verify-server-cert"

/* Options with a fixed set of values. NO_EFFECT: the value asks for what is done anyway. */
static const struct {
	const char *names, *values;
	int tls;
} choices[] = {
	{MODE, "disabled disable", MYSQL_TLS_DISABLED},
	{MODE, "preferred prefer", MYSQL_TLS_PREFERRED},
	{MODE, "required require trust", MYSQL_TLS_REQUIRED},
	{MODE, "verify-ca", MYSQL_TLS_VERIFY_CA},
	{MODE, "verify-identity verify-full", MYSQL_TLS_VERIFY_IDENTITY},
	{"tls ssl usessl", "false", MYSQL_TLS_DISABLED},
	{"tls", "preferred", MYSQL_TLS_PREFERRED},
	{"tls", "skip-verify", MYSQL_TLS_REQUIRED},
	{"tls ssl " VERIFY_HOST, "true", MYSQL_TLS_VERIFY_IDENTITY},
	{"usessl requiressl", "true", MYSQL_TLS_REQUIRED},
	{VERIFY_CA, "true", MYSQL_TLS_VERIFY_CA},
	{"requiressl " VERIFY_CA " " VERIFY_HOST, "false", NO_EFFECT},
	{"sslaccept", "accept-invalid-certs", MYSQL_TLS_REQUIRED},
	{"sslaccept", "strict", MYSQL_TLS_VERIFY_IDENTITY},
	{"charset characterencoding encoding", "utf8mb4 utf8 utf-8", NO_EFFECT},
	{"servertimezone connectiontimezone loc", "utc", NO_EFFECT},
	{"useunicode allowpublickeyretrieval", "true", NO_EFFECT},
};

struct parsing {
	struct mysql_address *a;
	bool disabled;
};

/* Whether a list of words has this one, in any case and with _ for -. */
static bool among(const char *word, const char *list)
{
	while (*list) {
		size_t n = strcspn(list, " "), i = 0;
		while (i < n && list[i] == (word[i] == '_' ? '-' : tolower((unsigned char)word[i])))
			i++;
		if (i == n && !word[i])
			return true;
		list += n + (list[n] == ' ');
	}
	return false;
}

static void ask_for(struct parsing *p, enum mysql_tls tls)
{
	p->a->has_mode = true;
	p->disabled |= tls == MYSQL_TLS_DISABLED;
	if (tls > p->a->tls)
		p->a->tls = tls;
}

static int take_choice(struct parsing *p, const char *name, const char *value, struct err *e)
{
	char known[128] = "";

	for (size_t i = 0; i < sizeof choices / sizeof choices[0]; i++) {
		if (!among(name, choices[i].names))
			continue;
		if (among(value, choices[i].values)) {
			if (choices[i].tls != NO_EFFECT)
				ask_for(p, (enum mysql_tls)choices[i].tls);
			return 0;
		}
		size_t n = strlen(known);
		snprintf(known + n, sizeof known - n, "%s%.*s", n ? ", " : "",
			 (int)strcspn(choices[i].values, " "), choices[i].values);
	}
	if (known[0])
		return err_set(e, ERR_INVALID,
			       "the address's option '%s' has an unsupported value; supported: %s",
			       name, known);
	return err_set(e, ERR_INVALID,
		       "the address's option '%s' is not supported; remove it (see 'man "
		       "drover-load-targets')",
		       name);
}

static int take_text(char *to, size_t size, const char *name, const char *value, struct err *e)
{
	if ((size_t)snprintf(to, size, "%s", value) >= size)
		return err_set(e, ERR_INVALID, "the address's %s is too long", name);
	return 0;
}

static int take_socket(struct address *url, const char *name, const char *value, struct err *e)
{
	if (value[0] != '/')
		return err_set(e, ERR_INVALID, "the address's %s must be an absolute path", name);
	url->hosts_n = 1;
	return take_text(url->hosts[0].name, SOCKET_PATH_MAX, name, value, e);
}

static int take_timeout(struct mysql_address *a, const char *name, const char *value,
			unsigned per_second, struct err *e)
{
	unsigned long n = strtoul(value, NULL, 10);

	if (value[strspn(value, "0123456789")] || n > 3600ul * per_second)
		return err_set(e, ERR_INVALID,
			       "the address's %s must be a number of %s, up to an hour", name,
			       per_second == 1 ? "seconds" : "milliseconds");
	a->connect_seconds = (unsigned)((n + per_second - 1) / per_second);
	return 0;
}

static int take_option(void *ctx, const char *name, const char *value, struct err *e)
{
	struct parsing *p = ctx;
	struct mysql_address *a = p->a;

	if (among(name, "user"))
		return take_text(a->url.user, sizeof a->url.user, name, value, e);
	if (among(name, "password"))
		return take_text(a->url.password, sizeof a->url.password, name, value, e);
	if (among(name, "ssl-ca sslca serversslcert"))
		return take_text(a->ca, sizeof a->ca, name, value, e);
	if (among(name, "ssl-cert sslcert"))
		return take_text(a->cert, sizeof a->cert, name, value, e);
	if (among(name, "ssl-key sslkey"))
		return take_text(a->key, sizeof a->key, name, value, e);
	if (among(name, "socket unix-socket socketpath localsocket"))
		return take_socket(&a->url, name, value, e);
	if (among(name, "connect-timeout"))
		return take_timeout(a, name, value, 1, e);
	if (among(name, "connecttimeout"))
		return take_timeout(a, name, value, 1000, e);
	/* With useSSL=true, MariaDB's JDBC driver verifies the server, unlike MySQL's. */
	if (among(name, "usessl") && among(value, "true") && among(a->url.scheme, "mariadb"))
		ask_for(p, MYSQL_TLS_VERIFY_IDENTITY);
	return take_choice(p, name, value, e);
}

/* Certificate files imply a mode. */
static int settle_tls(struct parsing *p, struct err *e)
{
	const struct mysql_address *a = p->a;

	if (a->key[0] && !a->cert[0])
		return err_set(e, ERR_INVALID, "the address has ssl-key, but no ssl-cert");
	if (a->ca[0])
		ask_for(p, p->a->has_mode ? MYSQL_TLS_VERIFY_CA : MYSQL_TLS_VERIFY_IDENTITY);
	if (a->cert[0])
		ask_for(p, MYSQL_TLS_REQUIRED);
	if (p->disabled && a->tls != MYSQL_TLS_DISABLED)
		return err_set(e, ERR_INVALID,
			       "one option of the address turns TLS off, and another asks for it; "
			       "remove one");
	return 0;
}

int mysql_address_parse(struct mysql_address *a, const struct connect_options *o, struct err *e)
{
	struct parsing p = {.a = a};

	*a = (struct mysql_address){0};
	int rc = address_parse(&a->url, o->address, &form, e);
	if (rc == 0)
		rc = address_each_option(&a->url, take_option, &p, e);
	if (rc == 0 && a->url.hosts_n == 0)
		rc = address_no_host(&form, e);
	if (rc == 0 && o->password)
		rc = take_text(a->url.password, sizeof a->url.password, "password", o->password, e);
	a->has_user = a->url.user[0];
	if (!a->has_user)
		strcpy(a->url.user, "root");
	return rc ? rc : settle_tls(&p, e);
}
