#include "agent/snapshot/source_state.h"

#include "common/clock.h"
#include "common/cond.h"
#include "common/log.h"
#include "common/mark.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define LEFT_MAX 256

struct left {
	unsigned n;
	char names[LEFT_MAX][64];
};

static int note(void *ctx, const char *name, struct err *e)
{
	struct left *l = ctx;

	(void)e;
	if (strncmp(name, "out-", 4) == 0 && strlen(name) < sizeof l->names[0] && l->n < LEFT_MAX)
		strcpy(l->names[l->n++], name);
	return 0;
}

/* Keeps a complete copy of the previous process, so that its receivers can continue. */
static bool keep(struct snapshot_source *s, const char *dir)
{
	struct snapshot_copy *c = calloc(1, sizeof *c);
	struct err e;

	if (!c || manifest_load(&c->m, s->o.disk, dir, &e) < 0) {
		free(c);
		return false;
	}
	struct snapshot_copy **slot = NULL;
	for (unsigned i = 0; c->m.group < s->o.groups_n && i < SOURCE_COPIES_MAX; i++) {
		if (!s->groups[c->m.group].copies[i])
			slot = &s->groups[c->m.group].copies[i];
	}
	if (!slot) {
		manifest_done(&c->m);
		free(c);
		return false;
	}
	MARK(snapshot_copy_kept_over_a_restart);
	snprintf(c->dir, sizeof c->dir, "%s", dir);
	c->read_ms = clock_mono_ms();
	c->asked = true;
	*slot = c;
	return true;
}

static int look_at_left(struct snapshot_source *s, struct err *e)
{
	struct left *l = calloc(1, sizeof *l);
	char dir[SOURCE_PATH_MAX];

	if (!l)
		return err_set(e, ERR_NOMEM, "no memory for leftover snapshots");
	snprintf(dir, sizeof dir, "%s/snapshots", s->data);
	int rc = s->o.disk->list(s->o.disk->ctx, dir, note, l, e);
	for (unsigned i = 0; i < l->n && rc == 0; i++) {
		snprintf(dir, sizeof dir, "%s/snapshots/%s", s->data, l->names[i]);
		if (!keep(s, dir))
			rc = disk_remove_dir(s->o.disk, dir, e);
	}
	free(l);
	return rc;
}

int snapshot_source_new(struct snapshot_source **ret_source,
			const struct snapshot_source_options *o, struct err *e)
{
	struct snapshot_source *s = calloc(1, sizeof *s);

	if (!s)
		return err_set(e, ERR_NOMEM, "no memory for snapshots");
	s->o = *o;
	snprintf(s->data, sizeof s->data, "%s", o->data);
	s->o.data = s->data;
	s->asks_last = &s->asks;
	s->work_last = &s->work;
	pthread_mutex_init(&s->lock, NULL);
	cond_init_monotonic(&s->ask_there);
	cond_init_monotonic(&s->work_there);
	int rc = look_at_left(s, e);
	if (rc < 0) {
		snapshot_source_free(s);
		return rc;
	}
	*ret_source = s;
	return 0;
}

void snapshot_source_free(struct snapshot_source *s)
{
	if (!s)
		return;
	for (uint32_t g = 0; g < s->o.groups_n; g++) {
		for (unsigned i = 0; i < SOURCE_COPIES_MAX; i++) {
			struct snapshot_copy *c = s->groups[g].copies[i];
			if (c)
				manifest_done(&c->m);
			free(c);
		}
	}
	pthread_cond_destroy(&s->ask_there);
	pthread_cond_destroy(&s->work_there);
	pthread_mutex_destroy(&s->lock);
	free(s);
}
