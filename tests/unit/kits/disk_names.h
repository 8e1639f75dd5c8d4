/* The data structures of the tests' disk: files as programs see them and as they are durable, their
 * names, and changes of names that a power cut may undo. Private to disk_faulty.c. */
#ifndef DROVER_TESTS_UNIT_KITS_DISK_NAMES_H
#define DROVER_TESTS_UNIT_KITS_DISK_NAMES_H

#include <stddef.h>
#include <stdint.h>

#define NAMES_MAX 1024

struct piece {
	struct piece *next;
	bool cut; /* no bytes: the file was truncated at offset */
	uint64_t offset;
	size_t n;
	uint8_t bytes[];
};

struct image {
	uint8_t *bytes;
	uint64_t n;
	uint64_t cap;
};

struct inode {
	unsigned refs;	/* number of names in both lists, pending changes and open files */
	bool directory; /* created explicitly; other directories exist because names are in them */
	struct image seen;
	struct image good;
	struct piece *pieces; /* in the order written */
	struct piece **pieces_end;
};

struct name {
	char *path;
	struct inode *inode;
};

struct names {
	struct name row[NAMES_MAX];
	unsigned n;
};

/* A change of a name that is not durable yet: `to` gets the inode (NULL: is removed) and `from` is
 * removed. Renaming a directory moves all names in it. */
struct change {
	struct change *next;
	char *from;
	char *to;
	struct inode *inode; /* NULL: a directory is renamed */
};

void *must(void *p); /* asserts that p is not NULL */

void image_size(struct image *im, uint64_t n);
void image_put(struct image *im, uint64_t offset, const void *p, size_t n);
void image_copy(struct image *to, const struct image *from);

struct inode *inode_new(void);
void inode_unref(struct inode *in); /* accepts NULL */
void pieces_drop(struct inode *in);
/* Writes the piece, or its first n bytes, to the disk. */
void piece_apply(struct inode *in, const struct piece *p, size_t n);

struct name *name_find(struct names *list, const char *path); /* NULL if there is none */
void name_remove(struct names *list, const char *path);
void name_set(struct names *list, const char *path, struct inode *in);
bool names_under(const struct names *list, const char *dir);
/* Returns row `at` as an entry of the directory. Returns false if it is not in the directory or an
 * earlier row gives the same entry: a directory may exist only through the names in it. */
bool names_show(const struct names *list, unsigned at, const char *dir, char *ret_name,
		size_t size);

void change_apply(struct names *list, const struct change *c);
/* The renaming of a directory is lost. Later changes under its new name then apply to the old
 * directory. */
void change_lost(const struct change *c);

#endif
