#include "console/fs/mount/watch.h"

#include "console/fs/mount/locks.h"

#include <unistd.h>

static int probe(struct mount *m, struct err *e)
{
	struct fs_reply reply;
	struct buf body;

	buf_init(&body, 1 << 16);
	int rc = volume_ask(m->volume, &(struct fs_op){.verb = FS_PROBE}, 1, 0, &body, &reply, e);
	buf_done(&body);
	m->upgraded = rc == 0;
	return rc;
}

static void *run(void *ctx)
{
	struct mount *m = ctx;
	struct err e;
	uint64_t checked = 0, session;

	for (;;) {
		sleep(1);
		if (!m->upgraded && probe(m, &e) == 0)
			mount_tell("all nodes have been upgraded; appends are now atomic");
		if (volume_last_session(m->volume) &&
		    volume_lock_session(m->volume, &session, &e) == 0 && session != checked) {
			locks_check_all(m, session);
			checked = session;
		}
	}
	return NULL;
}

int watch_start(struct mount *m, struct err *e)
{
	pthread_t thread;
	struct err why;

	if (probe(m, &why))
		mount_tell("appends from several hosts need a lock until all nodes run 0.3.0: %s",
			   why.text);
	int rc = pthread_create(&thread, NULL, run, m);
	return rc ? err_sys(e, ERR_NOMEM, rc, "cannot start the session thread") : 0;
}
