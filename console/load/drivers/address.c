#include "console/load/drivers/address.h"

#include <arpa/inet.h>
#include <ctype.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

/* A part of the text, still encoded. */
struct part {
	const char *p;
	size_t n;
};

struct parser {
	const struct address_form *form;
	struct err *e;
};

/* No message repeats more of the address than its scheme and names of options: a password with a
 * character that should have been encoded can look like any other part. */
static int refuse(const struct parser *p, const char *what)
{
	return err_set(p->e, ERR_INVALID, "%s; an address looks like %s", what, p->form->example);
}

static int refuse_part(const struct parser *p, const char *part, const char *what)
{
	return err_set(p->e, ERR_INVALID, "the address's %s %s; an address looks like %s", part,
		       what, p->form->example);
}

static int hex_digit(char c)
{
	if (c >= '0' && c <= '9')
		return c - '0';
	c = (char)(c | 0x20);
	return c >= 'a' && c <= 'f' ? c - 'a' + 10 : -1;
}

static int decode(const struct parser *p, struct part from, char *ret, size_t size,
		  const char *name)
{
	size_t n = 0;

	for (size_t i = 0; i < from.n; i++) {
		int c = (unsigned char)from.p[i];
		if (c == '%') {
			int high = i + 2 < from.n ? hex_digit(from.p[i + 1]) : -1;
			int low = high >= 0 ? hex_digit(from.p[i + 2]) : -1;
			if (low < 0)
				return refuse_part(p, name,
						   "has a % without two hexadecimal digits after "
						   "it; a percent sign is written %25");
			c = high * 16 + low;
			i += 2;
		}
		if (c < ' ' || c == 0x7f)
			return refuse_part(p, name, "has a control character");
		if (n + 1 == size)
			return refuse_part(p, name, "is too long");
		ret[n++] = (char)c;
	}
	ret[n] = 0;
	return 0;
}

/* Cuts the text before the first `c`; without one nothing is taken and *text stays. */
static bool take_until(struct part *text, char c, struct part *ret_taken)
{
	const char *at = text->n ? memchr(text->p, c, text->n) : NULL;

	if (!at)
		return false;
	*ret_taken = (struct part){text->p, (size_t)(at - text->p)};
	text->n -= ret_taken->n + 1;
	text->p = at + 1;
	return true;
}

static int parse_scheme(const struct parser *p, struct part *text, struct address *a)
{
	const char *end = strstr(text->p, "://");

	a->scheme = p->form->schemes[0];
	/* In "host/a://b" it belongs to something else. */
	if (!end || strcspn(text->p, ":/?@") < (size_t)(end - text->p))
		return 0;
	size_t n = (size_t)(end - text->p);
	for (size_t i = 0; p->form->schemes[i]; i++) {
		const char *scheme = p->form->schemes[i];
		if (strlen(scheme) == n && strncasecmp(scheme, text->p, n) == 0) {
			a->scheme = scheme;
			*text = (struct part){end + 3, text->n - n - 3};
			return 0;
		}
	}
	return err_set(p->e, ERR_INVALID,
		       "'%.*s://' does not match this source; its address looks like %s",
		       n > 32 ? 32 : (int)n, text->p, p->form->example);
}

static int parse_port(const struct parser *p, struct part text, struct address *a)
{
	unsigned port = 0;

	for (size_t i = 0; i < text.n; i++) {
		if (!isdigit((unsigned char)text.p[i]) || port > UINT16_MAX)
			port = UINT16_MAX + 1;
		else
			port = port * 10 + (unsigned)(text.p[i] - '0');
	}
	if (port == 0 || port > UINT16_MAX)
		return refuse_part(p, "port",
				   "is not a number from 1 to 65535 (in a password : is written "
				   "%3A, / %2F and @ %40)");
	a->port = (uint16_t)port;
	return 0;
}

/* Only what can be in a host's name. Some libraries take lists with commas, and other syntax. */
static int check_host(const struct parser *p, const char *host)
{
	if (!host[0])
		return refuse(p, "the address has no host");
	for (const char *c = host; *c; c++) {
		if (!isalnum((unsigned char)*c) && !strchr("-._", *c))
			return refuse_part(p, "host",
					   "has a character that is invalid in a host name (put an "
					   "IPv6 address in brackets)");
	}
	return 0;
}

static int parse_host(const struct parser *p, struct part text, struct address *a)
{
	struct part host = text, port = {0};
	struct in6_addr v6;

	if (text.n && text.p[0] == '[') {
		text.p++, text.n--;
		if (!take_until(&text, ']', &host))
			return refuse_part(p, "host", "has no closing ]");
		int rc = decode(p, host, a->host, sizeof a->host, "host");
		if (rc)
			return rc;
		if (inet_pton(AF_INET6, a->host, &v6) != 1)
			return refuse_part(p, "host", "has brackets, but no IPv6 address in them");
		if (text.n == 0)
			return 0;
		if (text.p[0] != ':')
			return refuse_part(p, "host", "is followed by something other than :port");
		return parse_port(p, (struct part){text.p + 1, text.n - 1}, a);
	}
	bool has_port = take_until(&text, ':', &host);
	if (has_port)
		port = text;
	if (has_port && memchr(port.p, ':', port.n))
		return refuse_part(p, "host",
				   "has several colons (put an IPv6 address in brackets)");
	int rc = decode(p, host, a->host, sizeof a->host, "host");
	if (rc == 0 && a->host[0] == '/') {
		if (strlen(a->host) >= sizeof a->socket)
			return refuse_part(p, "host", "is too long for a socket path");
		memcpy(a->socket, a->host, strlen(a->host) + 1);
		a->host[0] = 0;
		a->port = 0;
	} else if (rc == 0) {
		rc = check_host(p, a->host);
	}
	return rc == 0 && has_port ? parse_port(p, port, a) : rc;
}

static int parse_user(const struct parser *p, struct part text, struct address *a)
{
	struct part user = text;
	int rc = 0;

	if (take_until(&text, ':', &user))
		rc = decode(p, text, a->password, sizeof a->password, "password");
	return rc ? rc : decode(p, user, a->user, sizeof a->user, "user");
}

static int parse_option(const struct parser *p, struct part text, struct address *a)
{
	struct part name = text;

	if (!take_until(&text, '=', &name))
		return refuse(p, "the address has an option without =");
	for (size_t i = 0; p->form->options[i]; i++) {
		const char *known = p->form->options[i];
		if (strlen(known) == name.n && memcmp(known, name.p, name.n) == 0)
			return decode(p, text, a->options[i], sizeof a->options[i], known);
	}
	char known[128] = "none";
	size_t n = 0;
	for (size_t i = 0; p->form->options[i] && n < sizeof known; i++)
		n += (size_t)snprintf(known + n, sizeof known - n, "%s%s", i ? ", " : "",
				      p->form->options[i]);
	return err_set(p->e, ERR_INVALID, "the address has an unknown option; known: %s", known);
}

static int parse_options(const struct parser *p, struct part text, struct address *a)
{
	struct part option;
	int rc = 0;

	while (rc == 0 && take_until(&text, '&', &option))
		rc = parse_option(p, option, a);
	return rc ? rc : parse_option(p, text, a);
}

static int parse(const struct parser *p, struct part text, struct address *a)
{
	int rc = parse_scheme(p, &text, a);

	if (rc)
		return rc;
	size_t authority_n = strcspn(text.p, "/?");
	struct part authority = {text.p, authority_n};
	struct part rest = {text.p + authority_n, text.n - authority_n};
	if (memchr(rest.p, '@', rest.n))
		return refuse(p,
			      "in a user, password or database / is written %2F, ? %3F and @ %40");
	/* The last one, so that a password with an @ is understood all the same. */
	const char *at = memrchr(authority.p, '@', authority.n);
	if (at) {
		size_t user_n = (size_t)(at - authority.p);
		rc = parse_user(p, (struct part){authority.p, user_n}, a);
		authority = (struct part){at + 1, authority.n - user_n - 1};
	}
	if (rc == 0)
		rc = parse_host(p, authority, a);
	if (rc || rest.n == 0)
		return rc;
	struct part path = rest;
	bool has_options = take_until(&rest, '?', &path);
	if (path.n)
		rc = decode(p, (struct part){path.p + 1, path.n - 1}, a->path, sizeof a->path,
			    "database");
	return rc == 0 && has_options ? parse_options(p, rest, a) : rc;
}

int address_parse(struct address *ret_address, const char *text, const struct address_form *form,
		  struct err *e)
{
	const struct parser p = {form, e};
	struct address a = {.port = form->port};

	if (!text || !text[strspn(text, " \t\n")])
		return refuse(&p, "the address is empty");
	int rc = parse(&p, (struct part){text, strlen(text)}, &a);
	if (rc == 0)
		*ret_address = a;
	explicit_bzero(a.password, sizeof a.password);
	return rc;
}

void address_place(const struct address *a, char *ret_text, size_t size)
{
	if (a->socket[0])
		snprintf(ret_text, size, "%s", a->socket);
	else
		snprintf(ret_text, size, strchr(a->host, ':') ? "[%s]:%u" : "%s:%u", a->host,
			 a->port);
}

bool address_is(const char *text, const char *scheme)
{
	size_t n = strlen(scheme);

	if (strncasecmp(text, "jdbc:", 5) == 0)
		text += 5;
	if (strncasecmp(text, scheme, n) != 0)
		return false;
	if (text[n] == '+')
		n += strcspn(text + n, ":/");
	return strncmp(text + n, "://", 3) == 0;
}

void address_redact(const char *text, char *ret_text, size_t size)
{
	const char *scheme = strstr(text, "://"), *user = scheme ? scheme + 3 : text;
	const char *at = strrchr(user, '@'), *colon = strchr(user, ':');

	if (at && colon && colon < at)
		snprintf(ret_text, size, "%.*s:***%.*s", (int)(colon - text), text,
			 (int)strcspn(at, "?"), at);
	else
		snprintf(ret_text, size, "%.*s", (int)strcspn(text, "?="), text);
}
