#include "console/client/address.h"

#include <arpa/inet.h>
#include <ctype.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#define SPACES " \t\r\n"
#define NAME_CHARACTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-"

/* A part of the text, still encoded. */
struct part {
	const char *p;
	size_t n;
};

struct address_parser {
	const struct address_form *form; /* NULL while options are read */
	struct err *e;
};

/* No message repeats more of the address than its scheme and names of options: a password with a
 * character that should have been encoded can look like any other part. */
static int refuse(const struct address_parser *p, const char *what)
{
	return err_set(p->e, ERR_INVALID, "%s; an address looks like %s", what, p->form->example);
}

static int refuse_part(const struct address_parser *p, const char *part, const char *what)
{
	if (!p->form)
		return err_set(p->e, ERR_INVALID, "the address's %s %s", part, what);
	return err_set(p->e, ERR_INVALID, "the address's %s %s; an address looks like %s", part,
		       what, p->form->example);
}

static int decode(const struct address_parser *p, struct part from, char *ret, size_t size,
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

static const char *skip_jdbc(const char *text)
{
	return strncasecmp(text, "jdbc:", 5) == 0 ? text + 5 : text;
}

/* Returns the "://" after the scheme; NULL: there is no scheme, as in "host/a://b". */
static const char *scheme_end(const char *text)
{
	const char *end = text + strcspn(text, ":/?@=");

	return strncmp(end, "://", 3) == 0 ? end : NULL;
}

static int parse_scheme(const struct address_parser *p, const char **text, struct address *a)
{
	const char *start = skip_jdbc(*text), *end = scheme_end(start);

	a->scheme = p->form->schemes[0];
	if (!end)
		return 0;
	size_t n = (size_t)(end - start);
	for (size_t i = 0; p->form->schemes[i]; i++) {
		const char *scheme = p->form->schemes[i];
		if (strlen(scheme) == n && strncasecmp(scheme, start, n) == 0) {
			a->scheme = scheme;
			*text = end + 3;
			return 0;
		}
	}
	return err_set(p->e, ERR_INVALID,
		       "'%.*s://' does not match this source; its address looks like %s",
		       n > 32 ? 32 : (int)n, start, p->form->example);
}

/* The @ after the user and password, in a text without its scheme; NULL: there is none. It is the
 * last one before the options' values, so that a password may contain an @. */
static const char *user_end(const char *text)
{
	const char *end = strchrnul(strchrnul(strchrnul(text, '/'), '?'), '=');

	return memrchr(text, '@', (size_t)(end - text));
}

static int parse_user(const struct address_parser *p, struct part text, struct address *a)
{
	struct part user = text;
	int rc = 0;

	if (take_until(&text, ':', &user))
		rc = decode(p, text, a->password, sizeof a->password, "password");
	return rc ? rc : decode(p, user, a->user, sizeof a->user, "user");
}

static int split(const struct address_parser *p, const char *text, struct address *a)
{
	if (!text || !text[strspn(text, " \t\n")])
		return refuse(p, "the address is empty");
	for (const char *c = text; *c; c++) {
		if (iscntrl((unsigned char)*c))
			return refuse(p,
				      "the address has a line break or another control character");
	}
	int rc = parse_scheme(p, &text, a);
	if (rc)
		return rc;
	const char *at = user_end(text);
	a->location = at ? at + 1 : text;
	if (at && at > text + strcspn(text, "/?"))
		return refuse(p,
			      "in a user, password or database / is written %2F, ? %3F and @ %40");
	return at ? parse_user(p, (struct part){text, (size_t)(at - text)}, a) : 0;
}

int address_split(struct address *ret_address, const char *text, const struct address_form *form,
		  struct err *e)
{
	struct address a = {0};
	int rc = split(&(struct address_parser){form, e}, text, &a);

	if (rc == 0)
		*ret_address = a;
	explicit_bzero(a.password, sizeof a.password);
	return rc;
}

/* --- hosts --- */

int address_no_host(const struct address_form *form, struct err *e)
{
	return refuse(&(struct address_parser){form, e},
		      "the address has no host, or an empty one");
}

static int parse_port(const struct address_parser *p, struct part text, struct address_host *h)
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
	h->port = (uint16_t)port;
	return 0;
}

/* Rejects characters that are invalid in a host name: some libraries would interpret them. */
static int check_host(const struct address_parser *p, const char *host)
{
	if (!host[0])
		return address_no_host(p->form, p->e);
	if (host[0] == '/')
		return p->form->sockets ? 0 : refuse(p, "this source cannot use a Unix socket");
	for (const char *c = host; *c; c++) {
		if (!isalnum((unsigned char)*c) && !strchr("-._", *c))
			return refuse_part(p, "host",
					   "has a character that is invalid in a host name (put an "
					   "IPv6 address in brackets)");
	}
	return 0;
}

static int parse_ipv6(const struct address_parser *p, struct part text, struct address_host *h)
{
	struct part host;
	struct in6_addr v6;

	if (!take_until(&text, ']', &host))
		return refuse_part(p, "host", "has no closing ]");
	int rc = decode(p, host, h->name, sizeof h->name, "host");
	if (rc)
		return rc;
	if (inet_pton(AF_INET6, h->name, &v6) != 1)
		return refuse_part(p, "host", "has brackets, but no IPv6 address in them");
	if (text.n == 0)
		return 0;
	if (text.p[0] != ':')
		return refuse_part(p, "host", "is followed by something other than :port");
	return parse_port(p, (struct part){text.p + 1, text.n - 1}, h);
}

static int parse_host(const struct address_parser *p, struct part text, struct address *a)
{
	struct part host = text;

	if (a->hosts_n == (p->form->several_hosts ? ADDRESS_HOSTS_MAX : 1))
		return refuse(p, "the address has too many hosts");
	struct address_host *h = &a->hosts[a->hosts_n++];
	h->port = p->form->port;
	if (text.n && text.p[0] == '[')
		return parse_ipv6(p, (struct part){text.p + 1, text.n - 1}, h);
	bool has_port = take_until(&text, ':', &host);
	if (has_port && memchr(text.p, ':', text.n))
		return refuse_part(p, "host",
				   "has several colons (put an IPv6 address in brackets)");
	int rc = decode(p, host, h->name, sizeof h->name, "host");
	if (rc == 0)
		rc = check_host(p, h->name);
	return rc == 0 && has_port ? parse_port(p, text, h) : rc;
}

static int parse_location(const struct address_parser *p, struct address *a)
{
	struct part hosts = {a->location, strcspn(a->location, "/?")}, host;
	const char *path = hosts.p + hosts.n + (hosts.p[hosts.n] == '/'),
		   *end = strchrnul(path, '?');
	int rc = 0;

	a->options = end + (*end == '?');
	if (hosts.n || !p->form->sockets) {
		while (rc == 0 && take_until(&hosts, ',', &host))
			rc = parse_host(p, host, a);
		if (rc == 0)
			rc = parse_host(p, hosts, a);
	}
	return rc ? rc
		  : decode(p, (struct part){path, (size_t)(end - path)}, a->path, sizeof a->path,
			   "database");
}

int address_parse(struct address *ret_address, const char *text, const struct address_form *form,
		  struct err *e)
{
	const struct address_parser p = {form, e};
	struct address a = {0};
	int rc = split(&p, text, &a);

	if (rc == 0)
		rc = parse_location(&p, &a);
	if (rc == 0)
		*ret_address = a;
	explicit_bzero(a.password, sizeof a.password);
	return rc;
}

int address_each_option(const struct address *a,
			int (*each)(void *ctx, const char *name, const char *value, struct err *e),
			void *ctx, struct err *e)
{
	const struct address_parser p = {NULL, e};
	char name[128], value[ADDRESS_VALUE_MAX];
	int rc = 0;

	for (const char *at = a->options; rc == 0 && *(at += strspn(at, "&"));) {
		struct part text = {at, strcspn(at, "&")}, before;
		at += text.n;
		if (!take_until(&text, '=', &before) ||
		    strspn(before.p, NAME_CHARACTERS) < before.n)
			return err_set(e, ERR_INVALID,
				       "the address has an option without = or without a valid "
				       "name; in a value & is written %%26");
		rc = decode(&p, before, name, sizeof name, "option");
		if (rc == 0)
			rc = decode(&p, text, value, sizeof value, name);
		if (rc == 0 && value[0])
			rc = each(ctx, name, value, e);
	}
	return rc;
}

void address_place(const struct address_host *h, char *ret_text, size_t size)
{
	if (h->name[0] == '/')
		snprintf(ret_text, size, "%s", h->name);
	else
		snprintf(ret_text, size, strchr(h->name, ':') ? "[%s]:%u" : "%s:%u", h->name,
			 h->port);
}

/* --- recognising and showing --- */

bool address_is(const char *text, const char *scheme)
{
	size_t n = strlen(scheme);

	text = skip_jdbc(text);
	const char *end = scheme_end(text);
	return end && strncasecmp(text, scheme, n) == 0 && (text + n == end || text[n] == '+');
}

bool address_has_keywords(const char *text)
{
	text += strspn(text, SPACES);
	size_t n = strspn(text, NAME_CHARACTERS);
	return n && text[n + strspn(text + n, SPACES)] == '=';
}

/* Whether the option whose name ends at `end` may hold a secret. */
static bool is_secret(const char *text, const char *end)
{
	static const char *const words[] = {"pass",	  "pwd",    "secret",	  "token", "key",
					    "credential", "config", "properties", "%"};
	char name[64];

	while (end > text && strchr(SPACES, end[-1]))
		end--;
	const char *start = end;
	while (start > text && end - start < 63 && strchr(NAME_CHARACTERS "%", start[-1]))
		start--;
	snprintf(name, sizeof name, "%.*s", (int)(end - start), start);
	for (size_t i = 0; i < sizeof words / sizeof words[0]; i++) {
		if (strcasestr(name, words[i]))
			return true;
	}
	return false;
}

/* A secret goes on until the next option begins, in case a separator in it was not escaped. */
static const char *secret_end(const char *c, bool keywords)
{
	bool quoted = false;

	if (keywords) {
		c += strspn(c, SPACES);
		quoted = *c == '\'';
	}
	for (c += quoted; *c; c++) {
		if (keywords && *c == '\\' && c[1])
			c++;
		else if (quoted)
			quoted = *c != '\'';
		else if (strchr(keywords ? SPACES : "&", *c) && address_has_keywords(c + 1))
			break;
	}
	return c;
}

/* The password in "user:password@host", or in "user:password" if the host was forgotten. */
static struct part url_password(const char *text)
{
	const char *scheme = scheme_end(skip_jdbc(text));

	text = scheme ? scheme + 3 : text;
	const char *colon = strchrnul(text, ':'), *end = user_end(text);
	if (end && colon < end)
		return (struct part){colon + 1, (size_t)(end - colon - 1)};
	if (end || colon >= text + strcspn(text, "[/?") ||
	    strchr(",/?", colon[1 + strspn(colon + 1, "0123456789")]))
		return (struct part){text, 0};
	return (struct part){colon + 1, strlen(colon + 1)};
}

void address_redact(const char *text, char *ret_text, size_t size)
{
	bool keywords = address_has_keywords(text), hiding = false;
	struct part password =
		keywords || text[0] == '/' ? (struct part){text, 0} : url_password(text);
	const char *hidden_until = text;
	size_t n = 0;

	for (const char *c = text; *c; c++) {
		bool hidden = c < hidden_until || (c >= password.p && c < password.p + password.n);
		if (n + (hidden ? 3 : 1) >= size)
			break;
		if (!hidden)
			ret_text[n++] = *c;
		for (int i = 0; hidden && !hiding && i < 3; i++)
			ret_text[n++] = '*';
		hiding = hidden;
		if (*c == '=' && c >= hidden_until && is_secret(text, c))
			hidden_until = secret_end(c + 1, keywords);
	}
	ret_text[n] = 0;
}

int address_rejected(const char *text, const char *message, struct err *e)
{
	char shown[2 * ADDRESS_VALUE_MAX], said[ERR_TEXT_MAX];
	size_t n = 0;

	address_redact(text, shown, sizeof shown);
	/* If the address contains a quote, the quoted parts of the message cannot be delimited
	 * reliably. */
	bool ambiguous = strchr(text, '"') || strstr(text, "%22");
	for (const char *c = message; *c && *c != '\n' && n < sizeof said;) {
		bool quoted = *c == '"';
		size_t part = quoted ? strcspn(c + 1, "\"") : strcspn(c, "\"\n");
		if (!quoted) {
			n += (size_t)snprintf(said + n, sizeof said - n, "%.*s", (int)part, c);
			c += part;
			continue;
		}
		bool safe = memmem(shown, strlen(shown), c + 1, part);
		n += (size_t)snprintf(said + n, sizeof said - n, "\"%.*s\"", safe ? (int)part : 3,
				      safe ? c + 1 : "***");
		if (ambiguous || !c[1 + part])
			break;
		c += part + 2;
	}
	return err_set(e, ERR_INVALID, "the address is invalid: %s",
		       n ? said : "it cannot be parsed");
}
