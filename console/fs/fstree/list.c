#include "console/fs/fstree/list.h"

#include <errno.h>
#include <string.h>

#define PAGE_BYTES_MAX (8u << 20)

void fstree_list_init(struct fstree_list *l, struct fstree_run *r, uint64_t directory)
{
	*l = (struct fstree_list){.run = r, .directory = directory, .more = true};
	buf_init(&l->page, PAGE_BYTES_MAX);
}

void fstree_list_done(struct fstree_list *l)
{
	buf_done(&l->page);
}

static void next_page(struct fstree_list *l, const char *path)
{
	struct fs_op op = {.verb = FS_LIST, .flags = FS_ATTRS, .ino = l->directory};
	struct fs_reply reply = {0};
	struct err why = {0};

	op.name = slice_str(l->last);
	if (volume_ask(l->run->t->volume, &op, 1, 0, &l->page, &reply, &why))
		fstree_fail(l->run, &why);
	else if (reply.error && reply.error != ENOENT) /* it was removed meanwhile */
		fstree_problem(l->run, path, "%s", strerror(reply.error));
	l->more = reply.more;
	l->rd = rd_of(reply.data);
}

/* A listed name is used as a local file name, so it must be a single, ordinary path component. */
static bool is_name(struct slice name)
{
	return name.n > 0 && name.n <= FS_NAME_MAX && !memchr(name.p, '/', name.n) &&
	       !memchr(name.p, 0, name.n) && !slice_eq(name, slice_str(".")) &&
	       !slice_eq(name, slice_str(".."));
}

bool fstree_list_next(struct fstree_list *l, const char *path, struct fs_entry *ret_entry)
{
	while (fstree_ok(l->run)) {
		if (rd_left(&l->rd) == 0) {
			if (!l->more)
				return false;
			next_page(l, path);
			fstree_receive(l->run, false);
			continue;
		}
		if (!fs_entry_next(&l->rd, ret_entry) || !ret_entry->has_attr ||
		    !is_name(ret_entry->name)) {
			struct err why = {0};
			err_set(&why, ERR_PROTOCOL, "the node's directory listing is malformed");
			fstree_fail(l->run, &why);
			return false;
		}
		memcpy(l->last, ret_entry->name.p, ret_entry->name.n);
		l->last[ret_entry->name.n] = 0;
		return true;
	}
	return false;
}
