#include "agent/store/sqlite/prefetch.h"

#include <errno.h>
#include <fcntl.h>
#include <stdint.h>
#include <sys/uio.h>
#include <unistd.h>

static thread_local struct prefetch {
	bool watches; /* between prefetch_begin() and the first miss */
	bool reads;   /* inside prefetch_read() */
	bool refuses;
	enum prefetch_outcome outcome;
} own;
static thread_local bool bypasses_cache;

void prefetch_bypass_cache(bool on)
{
	bypasses_cache = on;
}

void prefetch_begin(bool refuses)
{
	own = (struct prefetch){.watches = true, .refuses = refuses};
}

enum prefetch_outcome prefetch_end(void)
{
	own.watches = false;
	return own.outcome;
}

/* SQLite does not disclose a file's descriptor, and closing a second one would end its locks. */
static ssize_t on_pread(int fd, void *to, size_t n, off_t at)
{
	if (bypasses_cache)
		posix_fadvise(fd, at, (off_t)n, POSIX_FADV_DONTNEED);
	if (!own.reads)
		return pread(fd, to, n, at);
	ssize_t got = preadv2(fd, &(struct iovec){to, n}, 1, at, RWF_NOWAIT);
	if (got > 0) /* SQLite asks again for the rest of a short read */
		return got;
	if (got == 0) /* Linux 5.9 and 5.10 also say so before the end of the file */
		return pread(fd, to, n, at);
	own.watches = own.reads = false;
	if (errno != EAGAIN)
		return pread(fd, to, n, at);
	if (!own.refuses) {
		own.outcome = PREFETCH_WAITED;
		return pread(fd, to, n, at);
	}
	own.outcome = PREFETCH_REFUSED;
	posix_fadvise(fd, at, (off_t)n, POSIX_FADV_WILLNEED);
	errno = EAGAIN;
	return -1;
}

/* The call has one of two names, depending on how SQLite was built. */
void prefetch_install(sqlite3_vfs *system_vfs)
{
	static const char *const names[] = {"pread64", "pread"};

	/* With 32 bits, SQLite's off_t may differ from ours. */
	if (sizeof(long) < sizeof(int64_t) || system_vfs->iVersion < 3 ||
	    !system_vfs->xSetSystemCall)
		return;
	for (size_t i = 0; i < sizeof names / sizeof *names; i++)
		if (system_vfs->xGetSystemCall(system_vfs, names[i]))
			system_vfs->xSetSystemCall(system_vfs, names[i],
						   (sqlite3_syscall_ptr)on_pread);
}

int prefetch_read(const sqlite3_io_methods *methods, sqlite3_file *f, void *to, int n,
		  sqlite3_int64 at)
{
	if (!own.watches)
		return methods->xRead(f, to, n, at);
	own.reads = true;
	int rc = methods->xRead(f, to, n, at);
	own.reads = false;
	return own.outcome == PREFETCH_REFUSED ? SQLITE_BUSY : rc;
}
