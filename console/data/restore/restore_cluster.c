#include "console/data/restore/restore_cluster.h"

#include "common/clock.h"
#include "console/cli/cli.h"
#include "console/data/rebuild/rebuild.h"

#include <sys/stat.h>

#define HINT_BYTES (64 << 20)

/* A file system needs its chunks placed on the new nodes. */
static bool is_final(const struct restore_item *item)
{
	return item->stamped && !item->files && !item->forward.dir[0] &&
	       (!item->parent || is_final(item->parent));
}

/* Recommends the fast way if there is much data and none to replace. */
static void print_hint(const struct restore_plan *p)
{
	enum conf_control control = p->cli->conf->nodes[0].control;
	struct err ignored;
	struct restore_target t;
	struct stat st;
	off_t bytes = 0;

	for (size_t i = 0; i < p->items_n; i++) {
		if (is_final(&p->items[i]) && stat(p->items[i].path, &st) == 0)
			bytes += st.st_size;
	}
	if (bytes < HINT_BYTES || (control != CONF_CONTROL_LOCAL && control != CONF_CONTROL_SSH) ||
	    cli_connect(p->cli))
		return;
	for (size_t i = 0; i < p->items_n; i++) {
		if (target_look(p->cli->client, p->items[i].namespace, &t, &ignored) || t.objects)
			return;
	}
	fputs("drover restore: hint: a cluster that has never been started is restored several "
	      "times faster; run 'drover init', then 'drover restore' without 'drover up'\n",
	      stderr);
}

static int install(struct restore_plan *p, struct rebuild *r, struct err *e)
{
	uint64_t begin_us = clock_mono_us();
	int rc = 0;

	for (size_t i = 0; i < p->items_n && !rc; i++) {
		struct restore_item *item = &p->items[i];
		progress_step(&item->progress, "%s: checking", item->namespace);
		if (is_final(item))
			rc = rebuild_offer(r, item->path, e);
		progress_end(&item->progress);
	}
	if (!rc)
		rc = rebuild_run(r, e);
	p->resumed = r->resumes && r->installed.n;
	for (size_t i = 0; i < p->items_n && !rc; i++) {
		struct restore_item *item = &p->items[i];
		const struct rebuild_database *f = databases_find(&r->installed, item->path);
		if (!f)
			continue;
		item->installed = true;
		item->begin_us = begin_us;
		item->result = (struct restore_result){.tables = f->tables,
						       .rows = f->rows,
						       .bytes = f->bytes,
						       .fill_us = clock_mono_us() - begin_us};
	}
	return rc;
}

static int print_dry_run(const struct restore_plan *p)
{
	for (size_t i = 0; i < p->items_n; i++)
		printf("%s would be restored from %s: %s\n", p->items[i].namespace,
		       p->items[i].shown,
		       p->items[i].installed ? "the file would be installed on the nodes"
					     : "it would be written through the log");
	printf("The cluster would be started%s\n",
	       p->meta ? ", with the backup's users and settings" : "");
	return EXIT_DONE;
}

int restore_cluster(struct restore_plan *p)
{
	struct rebuild r = {.cli = p->cli, .scratch = p->scratch};
	struct err e = {0};
	int rc = rebuild_look(&r, &e);

	if (r.is_new || r.resumes)
		rc = install(p, &r, &e);
	else if (!rc)
		print_hint(p);
	if (rc)
		return rebuild_end(&r, cli_fail(p->cli, &e));
	return rebuild_end(&r,
			   r.is_new && p->cli->dry_run ? print_dry_run(p) : restore_plan_apply(p));
}
