#include "console/data/rebuild/install.h"

#include "common/proto/seed.h"
#include "console/cli/cli.h"
#include "console/cluster/admin_lock.h"
#include "console/cluster/control/control.h"
#include "console/data/rebuild/founder.h"
#include "console/text/progress.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <sys/mman.h>
#include <unistd.h>

struct install {
	const struct node_set *set;
	struct install_worker {
		const struct install *install;
		struct founder founder;
		pthread_t thread;
		bool has_thread;
		int rc;
		struct err err;
	} workers[CONF_NODES_MAX];
	/* The current action: a step, or if that is NULL, a copy. */
	const char *step, *name, *movable;
	int fd;
};

static void *act(void *ctx)
{
	struct install_worker *w = ctx;
	const struct install *s = w->install;
	const char *movable = w == s->workers ? s->movable : NULL;

	w->rc = s->step ? founder_step(&w->founder, s->step, &w->err)
			: founder_put(&w->founder, s->fd, movable, s->name, &w->err);
	return NULL;
}

/* Unlike with control_each, local nodes work in parallel too: they mostly wait for syncs. */
static int on_all(struct install *s, const char *step, struct err *e)
{
	int rc = cli_interrupted() ? err_set(e, ERR_CLOSED, "interrupted") : admin_lock_renew(e);

	if (rc)
		return rc;
	s->step = step;
	for (uint32_t i = 0; i < s->set->n; i++) {
		struct install_worker *w = &s->workers[i];
		w->install = s;
		w->founder.node = s->set->nodes[i];
		w->has_thread = control_thread(act, w, &w->thread) == 0;
	}
	for (uint32_t i = 0; i < s->set->n; i++) {
		struct install_worker *w = &s->workers[i];
		if (w->has_thread)
			pthread_join(w->thread, NULL);
		else
			act(w);
		if (w->rc && !rc)
			rc = err_set(e, w->rc, "%s: %s", w->founder.node->name, w->err.text);
	}
	return rc;
}

static int put(struct install *s, int fd, const char *movable, const char *name, struct err *e)
{
	s->fd = fd;
	s->movable = movable;
	s->name = name;
	int rc = on_all(s, NULL, e);
	s->name = NULL;
	return rc;
}

static int put_database(struct install *s, const struct rebuild_database *f, bool movable, int list,
			struct err *e)
{
	const struct namespace_options_text printed = namespace_options_text(&f->stamp.options);
	const char *options = printed.text;
	char name[32];

	if (dprintf(list, "%" PRIu64 " %" PRIu64 " %s %s%s%s%s\n", f->id, f->bytes, f->digest,
		    f->stamp.namespace, options[0] ? " (" : "", options, options[0] ? ")" : "") < 0)
		return err_sys(e, ERR_IO, errno, "cannot write a temporary file");
	int fd = open(f->path, O_RDONLY | O_CLOEXEC);
	if (fd < 0)
		return err_sys(e, ERR_IO, errno, "cannot open %s", f->path);
	snprintf(name, sizeof name, "ns-%" PRIu64 ".db", f->id);
	int rc = put(s, fd, movable ? f->path : NULL, name, e);
	close(fd);
	return rc;
}

int install_prepare(const struct node_set *founders, const struct databases *d, bool movable,
		    struct err *e)
{
	struct install s = {.set = founders};
	struct progress progress;
	int list = memfd_create(SEED_LIST, MFD_CLOEXEC);

	if (list < 0)
		return err_sys(e, ERR_IO, errno, "cannot create a temporary file");
	progress_init(&progress);
	int rc = on_all(&s, "begin", e);
	for (size_t i = 0; i < d->n && !rc; i++) {
		progress_step(&progress, "copying %s to the nodes", d->at[i].stamp.namespace);
		rc = put_database(&s, &d->at[i], movable, list, e);
	}
	if (!rc)
		rc = put(&s, list, NULL, SEED_LIST, e);
	close(list);
	if (!rc) {
		progress_step(&progress, "verifying the copies");
		rc = on_all(&s, "prepare", e);
	}
	progress_end(&progress);
	return rc;
}

int install_commit(const struct node_set *founders, struct err *e)
{
	struct install s = {.set = founders};

	return on_all(&s, "commit", e);
}
