#include "agent/backup/objects/s3_url.h"

#include <stdio.h>
#include <string.h>

#define WORD "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_"
#define NOT_IN_HOST "_ABCDEFGHIJKLMNOPQRSTUVWXYZ"

static bool skip(const char **p, const char *text)
{
	if (strncmp(*p, text, strlen(text)) != 0)
		return false;
	*p += strlen(text);
	return true;
}

/* Copies a run of `allowed` characters, which must be followed by one of `ends` or by the end. */
static bool take(const char **p, const char *allowed, const char *ends, char *to, size_t size)
{
	size_t n = strspn(*p, allowed);

	if (n >= size || !strchr(ends, (*p)[n]))
		return false;
	memcpy(to, *p, n);
	to[n] = 0;
	*p += n;
	return true;
}

static bool take_prefix(const char **p, struct s3_url *u)
{
	char path[sizeof u->prefix];

	if (!take(p, WORD "./", "?", path, sizeof path - 1))
		return false;
	if (!path[0] || path[strlen(path) - 1] != '/')
		strcat(path, "/");
	strcpy(u->prefix, path + 1);
	return !strstr(path, "//") && !strstr(path, "/./") && !strstr(path, "/../");
}

static bool take_endpoint(const char **p, struct s3_url *u)
{
	u->plain_http = skip(p, "http://");
	if (!(u->plain_http || skip(p, "https://")) ||
	    !take(p, WORD ".:[]", "/&", u->host, sizeof u->host))
		return false;
	skip(p, "/");
	/* Proxies drop the default port from the Host header, which would break the signature. */
	char *port = strrchr(u->host, ':');
	if (port && strcmp(port, u->plain_http ? ":80" : ":443") == 0)
		*port = 0;
	return u->host[0] && u->host[0] != ':' && (!**p || **p == '&');
}

/* Returns what is wrong, or NULL. */
static const char *parse(struct s3_url *u, const char *p)
{
	if (strchr(p, '@'))
		return "it must not contain credentials; set AWS_ACCESS_KEY_ID and "
		       "AWS_SECRET_ACCESS_KEY";
	if (!take(&p, WORD ".", "/?", u->bucket, sizeof u->bucket) || strlen(u->bucket) < 3)
		return "a bucket name has 3 to 63 letters, digits, dots and hyphens";
	if (!take_prefix(&p, u))
		return "a prefix has up to 500 letters, digits, dots, hyphens and underscores, "
		       "with single slashes between its parts, none of which is '.' or '..'";
	while (*p++) {
		if (!u->host[0] && skip(&p, "endpoint=")) {
			if (!take_endpoint(&p, u))
				return "the endpoint must be https://HOST[:PORT] or "
				       "http://HOST[:PORT]";
		} else if (!u->region[0] && skip(&p, "region=")) {
			if (!take(&p, WORD, "&", u->region, sizeof u->region) || !u->region[0])
				return "the region must be a name such as eu-west-1";
		} else if (!u->style_given && skip(&p, "style=")) {
			u->style_given = true;
			u->path_style = skip(&p, "path");
			if (!(u->path_style || skip(&p, "virtual")) || (*p && *p != '&'))
				return "the style must be path or virtual";
		} else {
			return "the only parameters are endpoint, region and style, each at most "
			       "once";
		}
	}
	return NULL;
}

/* Fills in the defaults. Returns what is wrong, or NULL. */
static const char *complete(struct s3_url *u)
{
	char host[sizeof u->host];

	if (!u->region[0])
		strcpy(u->region, "us-east-1");
	if (!u->style_given)
		u->path_style = u->host[0] || strpbrk(u->bucket, "." NOT_IN_HOST);
	if (!u->host[0])
		snprintf(u->host, sizeof u->host, "s3.%s.amazonaws.com%s", u->region,
			 strncmp(u->region, "cn-", 3) == 0 ? ".cn" : "");
	if (u->path_style)
		return NULL;
	if (u->host[0] == '[' || !u->host[strspn(u->host, "0123456789.:")])
		return "style=virtual needs an endpoint with a host name, not an address";
	if (strpbrk(u->bucket, NOT_IN_HOST) ||
	    snprintf(host, sizeof host, "%s.%s", u->bucket, u->host) >= (int)sizeof host)
		return "this bucket's name cannot be part of the host name; use style=path";
	strcpy(u->host, host);
	return NULL;
}

int s3_url_parse(struct s3_url *ret_url, const char *text, struct err *e)
{
	struct s3_url u = {0};
	const char *wrong = parse(&u, text + strlen("s3://"));

	if (wrong || (wrong = complete(&u)))
		return err_set(e, ERR_INVALID, "invalid S3 URL: %s", wrong);
	*ret_url = u;
	return 0;
}
