#include "console/fs/mount/session.h"

#include "console/fs/mount/compat.h"
#include "console/fs/mount/create.h"
#include "console/fs/mount/dirs.h"
#include "console/fs/mount/locks.h"
#include "console/fs/mount/lookup.h"
#include "console/fs/mount/operations.h"
#include "console/fs/mount/pages.h"
#include "console/fs/mount/ticker.h"
#include "console/fs/mount/watch.h"
#include "console/fs/mount/write.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#define READ_AHEAD_KB 16384
#define BACKGROUND 48 /* concurrent background requests, such as read-ahead */
#define REQUEST_BYTES (1u << 20)

static void op_init(void *ctx, struct fuse_conn_info *conn)
{
	/* Not ATOMIC_O_TRUNC: the kernel then leaves it to us to clear setuid. */
	unsigned want = FUSE_CAP_ASYNC_READ | FUSE_CAP_POSIX_LOCKS | FUSE_CAP_FLOCK_LOCKS |
			FUSE_CAP_PARALLEL_DIROPS | FUSE_CAP_CACHE_SYMLINKS | FUSE_CAP_ASYNC_DIO;

#ifdef FUSE_CAP_DIRECT_IO_ALLOW_MMAP
	want |= FUSE_CAP_DIRECT_IO_ALLOW_MMAP;
#endif
	(void)ctx;
	/* Not AUTO_INVAL_DATA: with it the kernel forgets what it has written itself. */
	conn->want = conn->capable & want;
	conn->max_write = conn->max_read = REQUEST_BYTES;
	conn->max_background = BACKGROUND;
	conn->congestion_threshold = BACKGROUND * 3 / 4;
	conn->time_gran = 1;
}

static struct fuse_lowlevel_ops all_operations(void)
{
	struct fuse_lowlevel_ops ops = {.init = op_init};

	lookup_operations(&ops);
	create_operations(&ops);
	names_operations(&ops);
	write_operations(&ops);
	space_operations(&ops);
	files_operations(&ops);
	attributes_operations(&ops);
	listing_operations(&ops);
	locks_operations(&ops);
	locks_test_operations(&ops);
	return ops;
}

/* Raises the kernel's read-ahead for this mount to READ_AHEAD_KB. */
static void read_further_ahead(dev_t device)
{
	char path[64];
	FILE *f;

	snprintf(path, sizeof path, "/sys/class/bdi/%u:%u/read_ahead_kb", major(device),
		 minor(device));
	f = fopen(path, "w");
	if (!f)
		return; /* needs root; the mount also works without it */
	fprintf(f, "%d\n", READ_AHEAD_KB);
	fclose(f);
}

static void *serve(void *ctx)
{
	struct mount *m = ctx;
	struct fuse_buf buffer = {0};

	while (!fuse_session_exited(m->fuse)) {
		int n = fuse_session_receive_buf(m->fuse, &buffer);
		if (n == -EINTR)
			continue;
		if (n <= 0)
			break;
		compat_adapt_request(&buffer);
		fuse_session_process_buf(m->fuse, &buffer);
	}
	free(buffer.mem);
	/* The directory was unmounted: the main thread ends the process. */
	kill(getpid(), SIGTERM);
	return NULL;
}

static int start_threads(struct mount *m, struct err *e)
{
	for (int n = 0; n < SESSION_THREADS; n++) {
		pthread_t thread;
		int rc = pthread_create(&thread, NULL, serve, m);
		if (rc)
			return err_sys(e, ERR_NOMEM, rc, "cannot start a thread for the mount");
		pthread_detach(thread);
	}
	return 0;
}

static int connect_kernel(struct mount *m, const struct session_options *o, struct err *e)
{
	struct fuse_lowlevel_ops ops = all_operations();
	char options[1024];
	char program[] = "drover-mount", flag[] = "-o";
	char *argv[] = {program, flag, options, NULL};
	struct fuse_args args = FUSE_ARGS_INIT(3, argv);

	snprintf(options, sizeof options,
		 "fsname=%s,subtype=drover,default_permissions,max_read=%u%s%s%s", o->name,
		 REQUEST_BYTES, o->all_users ? ",allow_other" : "", o->flags[0] ? "," : "",
		 o->flags);
	m->fuse = fuse_session_new(&args, &ops, sizeof ops, m);
	fuse_opt_free_args(&args);
	if (!m->fuse)
		return err_set(e, ERR_INVALID, "invalid mount options: %s", options);
	if (fuse_session_mount(m->fuse, o->directory))
		return err_set(e, ERR_IO, "cannot mount %s%s", o->directory,
			       access("/dev/fuse", F_OK) ? ": /dev/fuse does not exist" : "");
	compat_start(m->fuse);
	return 0;
}

int session_begin(struct mount *m, const struct session_options *o, struct err *e)
{
	struct stat st;

	budget_init(&m->budget);
	pthread_mutex_init(&m->table_lock, NULL);
	m->dirs = dirs_new();
	m->lookups = lookup_new();
	if (!m->dirs || !m->lookups)
		return err_set(e, ERR_NOMEM, "no memory for the mount");
	int rc = ticker_start(m, e);
	if (rc == 0)
		rc = locks_start(m, e);
	if (rc == 0)
		rc = pages_start(m, e);
	if (rc == 0)
		rc = watch_start(m, e);
	if (rc == 0)
		rc = connect_kernel(m, o, e);
	if (rc == 0)
		rc = start_threads(m, e);
	if (rc)
		return rc;
	if (stat(o->directory, &st)) {
		err_sys(e, ERR_IO, errno, "%s was mounted, but cannot be read", o->directory);
		fuse_session_unmount(m->fuse);
		return ERR_IO;
	}
	read_further_ahead(st.st_dev);
	return 0;
}

void session_serve(struct mount *m)
{
	sigset_t ends;
	int which;

	sigemptyset(&ends);
	sigaddset(&ends, SIGTERM);
	sigaddset(&ends, SIGINT);
	sigaddset(&ends, SIGHUP);
	sigwait(&ends, &which);
	/* First of all, since programs that still use the directory must not go on. */
	bool saved = ticker_save_all(m, SESSION_LAST_MS);
	fuse_session_unmount(m->fuse);
	if (!saved)
		mount_tell("unsaved changes are lost: the cluster did not accept them within %d s",
			   SESSION_LAST_MS / 1000);
}
