/* YAML files as people save them. */
#include "console/testing/load/datagen/tree.h"

#include "common/encoding.h"
#include "common/file.h"
#include "common/utf8.h"

#include <errno.h>

/* Converts text with a byte order mark to UTF-8. Other text must be UTF-8 already; the error says
 * how to convert it. */
static int decode(struct buf *text, const char *path, struct err *e)
{
	size_t mark, sound;
	unsigned line = 1;

	if (encoding_mark(buf_slice(text), &mark))
		return encoding_to_utf8(text, NULL, path, e);
	if (text->len >= 2 && (!text->data[0] || !text->data[1]))
		return err_set(e, ERR_INVALID,
			       "%s seems to be UTF-16 without a byte order mark; save it as UTF-8",
			       path);
	sound = utf8_sound(buf_slice(text));
	if (sound == text->len)
		return 0;
	for (size_t i = 0; i < sound; i++)
		line += text->data[i] == '\n';
	return err_set(e, ERR_INVALID,
		       "%s:%u: this is not UTF-8; if the file was saved as Windows-1252, 'iconv -f "
		       "WINDOWS-1252 -t UTF-8' converts it",
		       path, line);
}

int tree_decode(struct data_tree **ret_tree, struct pool *pool, struct slice text, const char *path,
		struct err *e)
{
	struct buf utf8;

	buf_init(&utf8, 2 * TREE_BYTES_MAX);
	buf_append(&utf8, text.p, text.n);
	int rc = buf_ok(&utf8) ? decode(&utf8, path, e)
			       : err_set(e, ERR_LIMIT, "%s is larger than %u MiB", path,
					 TREE_BYTES_MAX >> 20);
	if (!rc)
		rc = tree_parse(ret_tree, pool, buf_slice(&utf8), path, e);
	buf_done(&utf8);
	return rc;
}

int tree_read(struct data_tree **ret_tree, struct pool *pool, const char *path, const char *what,
	      struct err *e)
{
	struct buf text;
	int rc;

	buf_init(&text, TREE_BYTES_MAX);
	int sys = file_read(path, &text);
	if (sys)
		rc = err_sys(e, sys == ENOENT ? ERR_NOT_FOUND : ERR_IO, sys,
			     "cannot read the %s %s", what, path);
	else if (!buf_ok(&text))
		rc = err_set(e, ERR_LIMIT, "%s is larger than %u MiB, the limit for a %s", path,
			     TREE_BYTES_MAX >> 20, what);
	else
		rc = tree_decode(ret_tree, pool, buf_slice(&text), path, e);
	buf_done(&text);
	return rc;
}
