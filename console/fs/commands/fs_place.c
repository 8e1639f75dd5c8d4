#include "console/fs/commands/fs_place.h"

#include "console/text/file_name.h"

#include <stdio.h>
#include <string.h>

#define LETTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"

bool place_is_one(const char *text)
{
	size_t n = strspn(text, LETTERS "0123456789_-");

	return n > 0 && n < SQL_NAMESPACE_MAX && strchr(LETTERS, text[0]) && text[n] == ':';
}

/* Adds one part of a path, or goes up. */
static int add_part(struct fs_place *p, struct slice part, struct err *e)
{
	p->dots = part.p[0] == '.' && (part.n == 1 || (part.n == 2 && part.p[1] == '.'));
	if (!p->dots)
		return place_enter(p, part, e);
	if (part.n == 2)
		p->path[place_above(p).n] = 0;
	return 0;
}

int place_parse(const char *text, struct fs_place *ret_place, struct err *e)
{
	struct fs_place p = {0};

	if (!place_is_one(text))
		return err_set(e, ERR_INVALID,
			       "'%.200s' names no file system: a path is NAME:/dir/file", text);
	size_t n = strcspn(text, ":");
	memcpy(p.volume, text, n);
	for (const char *at = text + n + 1; *at;) {
		n = strcspn(at, "/");
		int rc = n ? add_part(&p, slice_of(at, n), e) : 0;
		if (rc)
			return rc;
		at += n;
		p.directory = *at == '/';
		at += p.directory;
	}
	*ret_place = p;
	return 0;
}

int place_volume(const char *text, char ret_name[SQL_NAMESPACE_MAX], struct err *e)
{
	char with[SQL_NAMESPACE_MAX + 2];
	struct fs_place place;
	size_t n = strcspn(text, ":");

	if (text[n] && text[n + 1] && strcmp(text + n, ":/") != 0)
		return err_set(e, ERR_INVALID,
			       "'%.200s' is a path; give only the file system's name", text);
	snprintf(with, sizeof with, "%.*s:", (int)n, text);
	if (place_parse(with, &place, NULL))
		return err_set(e, ERR_INVALID,
			       "invalid name '%.200s': use up to %d letters, digits, _ and -, "
			       "starting with a letter",
			       text, SQL_NAMESPACE_MAX - 1);
	memcpy(ret_name, place.volume, SQL_NAMESPACE_MAX);
	return 0;
}

const char *place_name(const struct fs_place *p)
{
	const char *slash = strrchr(p->path, '/');

	return slash ? slash + 1 : p->path;
}

struct slice place_above(const struct fs_place *p)
{
	const char *slash = strrchr(p->path, '/');

	return slice_of(p->path, slash ? (size_t)(slash - p->path) : 0);
}

int place_enter(struct fs_place *p, struct slice name, struct err *e)
{
	size_t n = strlen(p->path);

	if (name.n > FS_NAME_MAX)
		return err_set(e, ERR_INVALID, "a file name can have at most %d bytes, not %zu",
			       FS_NAME_MAX, name.n);
	if (n + 1 + name.n >= sizeof p->path)
		return err_set(e, ERR_INVALID, "a path must be shorter than %d bytes", FS_PATH_MAX);
	if (n)
		p->path[n++] = '/';
	memcpy(p->path + n, name.p, name.n);
	p->path[n + name.n] = 0;
	return 0;
}

void place_put(struct buf *b, const struct fs_place *p, bool quoted)
{
	struct buf text;

	buf_init(&text, 2 * FS_PATH_MAX);
	buf_printf(&text, "%s:/%s", p->volume, p->path);
	file_name_put(b, buf_slice(&text), quoted ? FILE_NAME_QUOTED : FILE_NAME_AS_NEEDED);
	buf_done(&text);
}

void place_relative(struct buf *b, const struct fs_place *link, const struct fs_place *to)
{
	struct slice above = place_above(link);
	size_t same = 0;

	/* The directories that both have in common. */
	for (size_t i = 0; i <= above.n; i++) {
		bool ends = i == above.n || above.p[i] == '/';
		bool its = to->path[i] == 0 || to->path[i] == '/';
		if (ends && its)
			same = i;
		if (i == above.n || to->path[i] != link->path[i])
			break;
	}
	size_t from = b->len;
	for (size_t i = same; i < above.n; i++) {
		if (i == 0 || above.p[i] == '/')
			buf_printf(b, "../");
	}
	const char *rest = to->path + same;
	buf_printf(b, "%s", rest + (*rest == '/'));
	if (b->len == from)
		buf_printf(b, ".");
	else if (b->data[b->len - 1] == '/')
		buf_cut(b, b->len - 1);
}
