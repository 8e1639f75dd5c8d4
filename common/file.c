#include "common/file.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <ftw.h>
#include <limits.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

bool file_exists_in(const char *dir, const char *name)
{
	char path[PATH_MAX];

	return snprintf(path, sizeof path, "%s/%s", dir, name) < PATH_MAX &&
	       access(path, F_OK) == 0;
}

int file_has_entries(const char *dir)
{
	DIR *d = opendir(dir);
	bool found = false;

	if (!d)
		return -1;
	for (const struct dirent *at; !found && (at = readdir(d));)
		found = strcmp(at->d_name, ".") != 0 && strcmp(at->d_name, "..") != 0;
	closedir(d);
	return found;
}

ssize_t file_read_text(const char *path, char *ret_text, size_t size)
{
	int fd = open(path, O_RDONLY | O_CLOEXEC);
	ssize_t n = 0, got;

	ret_text[0] = 0;
	if (fd < 0)
		return -1;
	while ((got = read(fd, ret_text + n, size - 1 - (size_t)n)) > 0)
		n += got;
	close(fd);
	ret_text[n] = 0;
	return n;
}

int file_read_stream(FILE *f, struct buf *b)
{
	char part[4096];

	for (size_t n; buf_ok(b) && (n = fread(part, 1, sizeof part, f)) > 0;)
		buf_append(b, part, n);
	return ferror(f) ? errno : 0;
}

int file_read(const char *path, struct buf *b)
{
	FILE *f = fopen(path, "re");

	if (!f)
		return errno;
	int sys = file_read_stream(f, b);
	fclose(f);
	return sys;
}

int file_make_parents(const char *path, mode_t mode)
{
	char parent[PATH_MAX];

	if (snprintf(parent, sizeof parent, "%s", path) >= PATH_MAX)
		return ENAMETOOLONG;
	for (char *p = parent + strspn(parent, "/"); (p = strchr(p, '/')); *p++ = '/') {
		*p = 0;
		int sys = mkdir(parent, mode) == 0 ? 0 : errno;
		/* A read-only file system may report EROFS for a directory that exists. */
		if (sys && sys != EEXIST && access(parent, F_OK) != 0)
			return sys;
	}
	return 0;
}

int file_make_directory(const char *path, mode_t mode)
{
	int sys = file_make_parents(path, 0777);

	return sys || mkdir(path, mode) == 0 || errno == EEXIST ? sys : errno;
}

static int remove_one(const char *path, const struct stat *st, int type, struct FTW *ftw)
{
	(void)st;
	(void)type;
	(void)ftw;
	remove(path);
	return 0;
}

void file_remove_tree(const char *dir)
{
	nftw(dir, remove_one, 32, FTW_DEPTH | FTW_PHYS);
}
