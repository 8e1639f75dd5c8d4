#include "agent/objects/s3_url.h"

#include <stdio.h>
#include <string.h>

#define WORD "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_"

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
		} else {
			return "the only parameters are endpoint and region, each at most once";
		}
	}
	return NULL;
}

int s3_url_parse(struct s3_url *ret_url, const char *text, struct err *e)
{
	struct s3_url u = {0};
	const char *wrong = parse(&u, text + strlen("s3://"));

	if (wrong)
		return err_set(e, ERR_INVALID, "invalid S3 URL: %s", wrong);
	if (!u.region[0])
		strcpy(u.region, "us-east-1");
	u.path_style = u.host[0] || strpbrk(u.bucket, "._ABCDEFGHIJKLMNOPQRSTUVWXYZ");
	*ret_url = u;
	if (!u.host[0])
		snprintf(ret_url->host, sizeof u.host, "%s%ss3.%s.amazonaws.com%s",
			 u.path_style ? "" : u.bucket, u.path_style ? "" : ".", u.region,
			 strncmp(u.region, "cn-", 3) == 0 ? ".cn" : "");
	return 0;
}
