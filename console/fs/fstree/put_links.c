#include "console/fs/fstree/put_state.h"

#include <stdlib.h>
#include <string.h>

#define BUCKETS 4096

/* A source file with several hard links. */
struct linked {
	struct linked *next;
	dev_t device;
	ino_t number;
	uint64_t ino; /* the inode number of its copy in the destination */
};

/* A further hard link to such a file, created at the end of the run. */
struct put_link {
	struct put_link *next;
	uint64_t ino;
	struct put_place at;
	char *path;
	char text[FS_NAME_MAX + 1];
};

struct put_links {
	struct linked *files[BUCKETS];
	struct put_link *names, **end;
};

static struct linked **bucket(struct put_links *l, const struct stat *st)
{
	return &l->files[(st->st_ino * 31 + st->st_dev) % BUCKETS];
}

static void fail(struct put *p)
{
	fstree_no_memory(&p->run, "no memory for the files with several names");
}

bool put_link_known(struct put *p, const struct stat *st, const struct put_place *at)
{
	struct linked *file = p->links && st->st_nlink > 1 ? *bucket(p->links, st) : NULL;

	while (file && (file->device != st->st_dev || file->number != st->st_ino))
		file = file->next;
	if (!file)
		return false;
	struct put_link *name = calloc(1, sizeof *name);
	if (!name || !(name->path = strdup(buf_str(&p->path)))) {
		free(name);
		fail(p);
		return true;
	}
	name->ino = file->ino;
	name->at = *at;
	strncpy(name->text, at->name, FS_NAME_MAX);
	name->at.name = name->text;
	*p->links->end = name;
	p->links->end = &name->next;
	return true;
}

void put_link_add(struct put *p, const struct stat *st, uint64_t ino)
{
	struct linked *file = calloc(1, sizeof *file);

	if (!p->links && (p->links = calloc(1, sizeof *p->links)))
		p->links->end = &p->links->names;
	if (!file || !p->links) {
		free(file);
		fail(p);
		return;
	}
	struct linked **at = bucket(p->links, st);
	*file = (struct linked){*at, st->st_dev, st->st_ino, ino};
	*at = file;
}

void put_links_finish(struct put *p)
{
	for (struct put_link *name = p->links ? p->links->names : NULL; name && fstree_ok(&p->run);
	     name = name->next) {
		struct fs_op ops[3] = {{.verb = FS_LINK, .ino = name->ino}};
		put_at(p, &name->at, ops, 1, 0, 0, name->path);
	}
}

void put_links_free(struct put *p)
{
	struct put_links *l = p->links;

	for (unsigned i = 0; l && i < BUCKETS; i++) {
		while (l->files[i]) {
			struct linked *file = l->files[i];
			l->files[i] = file->next;
			free(file);
		}
	}
	while (l && l->names) {
		struct put_link *name = l->names;
		l->names = name->next;
		free(name->path);
		free(name);
	}
	free(l);
}
