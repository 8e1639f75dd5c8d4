/* Small operations on files that are named by a path. To write a file see common/durable.h; the log
 * and the data directory use common/disk.h.
 *
 * Threads: any.
 */
#ifndef DROVER_COMMON_FILE_H
#define DROVER_COMMON_FILE_H

#include "common/buf.h"

#include <stdio.h>
#include <sys/types.h>

bool file_exists_in(const char *dir, const char *name);
/* 1 or 0; -1: the directory cannot be read. */
int file_has_entries(const char *dir);

/* Reads up to size - 1 bytes, adds a NUL and returns their number; a read error ends the text. -1
 * with errno: the file cannot be opened, and the text is empty. */
ssize_t file_read_text(const char *path, char *ret_text, size_t size);

/* These append to `b`, and return 0 or an errno. A file that does not fit makes `b` fail. */
int file_read(const char *path, struct buf *b);
int file_read_stream(FILE *f, struct buf *b);

/* Removes as much of a directory and its contents as it can. It follows no links. */
void file_remove_tree(const char *dir);

/* Creates the missing directories above `path`. Returns 0 or an errno. */
int file_make_parents(const char *path, mode_t mode);
/* The same for a directory and those above it; `mode` is only for the directory itself. */
int file_make_directory(const char *path, mode_t mode);

#endif
