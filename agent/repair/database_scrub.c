#include "agent/repair/database_scrub.h"

static int open_next(struct database_scrub *d, struct store *store, uint32_t groups_n,
		     struct err *e)
{
	if (!store_next_copy(store, &d->copy)) {
		d->copy.ns = 0;
		d->done = ++d->group == groups_n;
		return 0;
	}
	int rc = file_scrub_begin(&d->file, store, d->copy.ns, e);
	d->in_file = rc == 0;
	return rc;
}

static int read_on(struct database_scrub *d, struct store *store, uint64_t max_bytes,
		   uint64_t *bytes, struct err *e)
{
	int rc = file_scrub_step(&d->file, max_bytes, bytes, e);

	if (rc == 1)
		return 0;
	if (rc < 0)
		store_note_error(store, d->copy.ns, e);
	if (rc == 0 && d->copy.damage.kind == DAMAGE_PAGE && d->file.pages > 0)
		store_clear_damage(store, d->copy.ns, DAMAGE_PAGE);
	database_scrub_end(d);
	return rc;
}

int database_scrub_step(struct database_scrub *d, struct service *svc, uint64_t max_bytes,
			uint64_t *bytes, struct err *e)
{
	struct store *store = executor_store(svc->executors->of[d->group]);
	int rc = d->in_file ? read_on(d, store, max_bytes, bytes, e)
			    : open_next(d, store, svc->groups_n, e);

	/* The file has been dropped or replaced. */
	return rc == ERR_NOT_FOUND || rc == ERR_STALE ? 0 : rc;
}

void database_scrub_end(struct database_scrub *d)
{
	if (d->in_file)
		file_scrub_end(&d->file);
	d->in_file = false;
}
