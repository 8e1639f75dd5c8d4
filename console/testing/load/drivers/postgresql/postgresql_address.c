#include "console/testing/load/drivers/postgresql/postgresql_address.h"

#include "console/testing/load/drivers/postgresql/libpq.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

static const struct address_form form = {
	.schemes = {"postgresql", "postgres", "postgresql+psycopg", "postgresql+psycopg2",
		    "postgresql+asyncpg", "postgresql+pg8000"},
	.example = "postgresql://postgres@127.0.0.1:5432/loadtest",
};

enum { HOST, HOSTADDR, PORT, LISTS_N };
static const char *const list_names[LISTS_N] = {"host", "hostaddr", "port"};

/* Returns a pointer to an option's value (NULL if not given); adds the option if needed. */
static const char **option(struct pg_address *a, const char *name)
{
	size_t i = 0;

	while (a->names[i] && strcmp(a->names[i], name) != 0)
		i++;
	a->names[i] = name;
	return &a->values[i];
}

static void set_default(struct pg_address *a, const char *name, const char *value)
{
	if (!*option(a, name) && value[0])
		*option(a, name) = value;
}

/* Rejects environment variables that would make libpq connect to another host. */
static int check_environment(struct err *e)
{
	static const char *const names[] = {"PGHOSTADDR", "PGSERVICE"};

	for (int i = 0; i < 2; i++) {
		const char *value = getenv(names[i]);
		if (value && value[0])
			return err_set(e, ERR_CONFIG,
				       "the environment sets %s, which would select another "
				       "server; unset it",
				       names[i]);
	}
	return 0;
}

/* libpq gets a URL without the user and the password, so that it cannot repeat them in a message.
 */
static int parse(struct pg_address *a, const char *text, struct err *e)
{
	char *url = NULL, *why = NULL;
	int rc = 0;

	if (!text || !address_has_keywords(text)) {
		rc = address_split(&a->url, text, &form, e);
		if (rc)
			return rc;
		if (strncasecmp(text, "jdbc:", 5) == 0 && strstr(a->url.location, "ssl=true"))
			return err_set(e, ERR_INVALID,
				       "ssl=true verifies the server in JDBC, but not in libpq; "
				       "use sslmode=verify-full or sslmode=require");
		if (asprintf(&url, "postgresql://%s", a->url.location) < 0)
			return err_set(e, ERR_NOMEM, "no memory for the address");
	}
	a->parsed = libpq.parse_address(url ? url : text, &why);
	if (!a->parsed)
		rc = address_rejected(text, why ? why : "", e);
	for (size_t i = 0, n = 0; a->parsed && a->parsed[i].name; i++) {
		if (a->parsed[i].value && a->parsed[i].value[0]) {
			a->names[n] = a->parsed[i].name;
			a->values[n++] = a->parsed[i].value;
		}
	}
	libpq.free(why);
	free(url);
	return rc;
}

static int check_hosts(struct pg_address *a, struct err *e)
{
	const char *hosts = a->lists[HOSTADDR] ? a->lists[HOSTADDR] : a->lists[HOST];
	const char *ports = a->lists[PORT] ? a->lists[PORT] : "";
	size_t n = 0;

	if (*option(a, "service"))
		return err_set(e, ERR_INVALID,
			       "the option 'service' is not supported; put the service's settings "
			       "in the address");
	if (!hosts || hosts[0] == ',' || strstr(hosts, ",,") || hosts[strlen(hosts) - 1] == ',')
		return address_no_host(&form, e);
	for (const char *host = hosts; *host; host += *host == ',') {
		int host_n = (int)strcspn(host, ","), port_n = (int)strcspn(ports, ",");
		unsigned long port = port_n ? strtoul(ports, NULL, 10) : 5432;
		if ((int)strspn(ports, "0123456789") < port_n || port == 0 || port > UINT16_MAX)
			return err_set(e, ERR_INVALID,
				       "the address's port is not a number from 1 to 65535");
		if (n < sizeof a->place)
			n += (size_t)snprintf(a->place + n, sizeof a->place - n,
					      memchr(host, ':', (size_t)host_n) ? "%s[%.*s]:%lu"
										: "%s%.*s:%lu",
					      n ? "," : "", host_n, host, port);
		host += host_n;
		ports += ports[port_n] ? port_n + 1 : 0;
	}
	/* A socket's name contains the port, which may then come from PGPORT. */
	if (!a->lists[PORT] && hosts[0] != '/')
		a->lists[PORT] = "5432";
	return 0;
}

static int check_options(struct pg_address *a, struct err *e)
{
	const char *seconds = *option(a, "connect_timeout"),
		   *encoding = *option(a, "client_encoding");

	if (encoding && strcasecmp(encoding, "UTF8") != 0 && strcasecmp(encoding, "UTF-8") != 0)
		return err_set(e, ERR_INVALID, "the address's client_encoding must be UTF8");
	if (!seconds)
		return 0;
	/* libpq itself applies it only to blocking connections. */
	unsigned long n = strtoul(seconds, NULL, 10);
	if (seconds[strspn(seconds, "0123456789")] || n > 3600)
		return err_set(
			e, ERR_INVALID,
			"the address's connect_timeout must be a number of seconds, up to an hour");
	if (n)
		a->connect_ms = (uint32_t)n * 1000;
	return 0;
}

int pg_address_parse(struct pg_address *a, const struct connect_options *o, struct err *e)
{
	int rc = libpq_load(e);

	*a = (struct pg_address){.connect_ms = o->timeout_ms};
	if (rc == 0)
		rc = parse(a, o->address, e);
	for (int i = 0; i < LISTS_N; i++)
		a->lists[i] = *option(a, list_names[i]);
	if (rc == 0)
		rc = check_hosts(a, e);
	if (rc == 0)
		rc = check_options(a, e);
	if (rc == 0)
		rc = check_environment(e);
	if (rc) {
		pg_address_done(a);
		return rc;
	}
	set_default(a, "user", a->url.user[0] ? a->url.user : "postgres");
	set_default(a, "password", a->url.password);
	set_default(a, "dbname", "loadtest");
	set_default(a, "fallback_application_name", "drover load");
	if (o->password)
		*option(a, "password") = o->password;
	a->database = *option(a, "dbname");
	return 0;
}

void pg_address_done(struct pg_address *a)
{
	if (a->parsed)
		libpq.free_options(a->parsed);
	explicit_bzero(a->url.password, sizeof a->url.password);
}

void pg_address_begin(struct pg_address *a, const char *database)
{
	*option(a, "dbname") = database;
	for (int i = 0; i < LISTS_N; i++)
		*option(a, list_names[i]) = a->lists[i];
}

bool pg_address_skip_host(struct pg_address *a)
{
	bool more = false;

	for (int i = 0; i < LISTS_N; i++) {
		const char **list = option(a, list_names[i]);
		const char *comma = *list ? strchr(*list, ',') : NULL;
		if (comma)
			*list = i == PORT && !comma[1] ? "5432" : comma + 1;
		more |= comma != NULL;
	}
	return more;
}
