#include "agent/backup/objects/objects.h"

#include "agent/backup/objects/directory.h"
#include "agent/backup/objects/s3.h"

#include <sodium.h>
#include <string.h>

bool objects_is_name(struct slice name)
{
	uint8_t last = '/';

	for (size_t i = 0; i < name.n; last = name.p[i++]) {
		uint8_t c = name.p[i];
		if (!(c >= 'a' && c <= 'z') && !(c >= '0' && c <= '9') && c != '-' &&
		    (c != '/' || last == '/'))
			return false;
	}
	return last != '/' && name.n < OBJECTS_NAME_MAX;
}

static int check(const char *name, size_t size_bytes, struct err *e)
{
	if (!objects_is_name(slice_str(name)))
		return err_set(e, ERR_INVALID, "'%s' is not a valid object name", name);
	if (size_bytes > OBJECTS_BYTES_MAX)
		return err_set(e, ERR_LIMIT, "object %s is larger than %u bytes", name,
			       OBJECTS_BYTES_MAX);
	return 0;
}

const char *objects_directory(const char *url)
{
	if (slice_begins(slice_str(url), "file:///"))
		return url + strlen("file://");
	/* A mistyped URL must not become a directory. */
	return url[strcspn(url, ":/")] == ':' ? NULL : url;
}

int objects_open(struct objects **ret_objects, const struct objects_options *o, struct err *e)
{
	const char *root = objects_directory(o->url);

	if (sodium_init() < 0)
		return err_set(e, ERR_IO, "cannot initialise libsodium");
	if (root)
		return directory_open(ret_objects, root, o->create, e);
	if (slice_begins(slice_str(o->url), "s3://"))
		return s3_open(ret_objects, o, e);
	/* The URL is not quoted, because it may contain a password. */
	return err_set(e, ERR_INVALID,
		       "unsupported URL; use a directory, file:///PATH or s3://BUCKET/PREFIX");
}

void objects_free(struct objects *o)
{
	if (o)
		o->destroy(o);
}

int objects_put(struct objects *o, const char *name, struct slice data, struct err *e)
{
	int rc = check(name, data.n, e);

	return rc ? rc : o->put(o, name, data, false, e);
}

int objects_create(struct objects *o, const char *name, struct slice data, struct err *e)
{
	int rc = check(name, data.n, e);

	return rc ? rc : o->put(o, name, data, true, e);
}

int objects_get(struct objects *o, const char *name, struct buf *data, struct err *e)
{
	int rc = check(name, 0, e);

	buf_clear(data);
	return rc ? rc : o->get(o, name, data, e);
}

int objects_has(struct objects *o, const char *name, struct err *e)
{
	int rc = check(name, 0, e);

	return rc ? rc : o->get(o, name, NULL, e);
}

int objects_delete(struct objects *o, const char *name, struct err *e)
{
	int rc = check(name, 0, e);

	return rc ? rc : o->remove(o, name, e);
}

int objects_discard(struct objects *o, const char *name, struct err *e)
{
	int rc = check(name, 0, e);

	return rc ? rc : o->versioned ? o->discard(o, name, e) : o->remove(o, name, e);
}

bool objects_is_versioned(const struct objects *o)
{
	return o->versioned;
}

void objects_review(struct objects *o, char *ret_warning)
{
	ret_warning[0] = 0;
	if (o->review)
		o->review(o, ret_warning);
}

int objects_list(struct objects *o, const char *prefix, objects_found *found, void *ctx,
		 struct err *e)
{
	size_t n = strlen(prefix);

	if (n && (prefix[n - 1] != '/' || !objects_is_name(slice_of(prefix, n - 1))))
		return err_set(e, ERR_INVALID, "'%s' is not a valid prefix of object names",
			       prefix);
	return o->list(o, prefix, found, ctx, e);
}
