#include "agent/backup/repository/stored_state.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define COPY "state-copy"
#define LOAD_TRIES 8 /* the writer may replace the state while it is being looked for */
#define LOAD_PAUSE_US 20000
#define DELETE_MAX 4 /* old states that one save deletes at most */

struct state_listing {
	struct state_version newest, some[DELETE_MAX];
	size_t n;
};

static void name_of(const struct state_version *v, char *ret_name)
{
	snprintf(ret_name, OBJECTS_NAME_MAX, "state/%" PRIu64 "-%" PRIu64 "-%" PRIu64,
		 v->generation, v->term, v->number);
}

static bool is_later(const struct state_version *a, const struct state_version *b)
{
	if (a->generation != b->generation)
		return a->generation > b->generation;
	return a->term != b->term ? a->term > b->term : a->number > b->number;
}

static int found_state(void *ctx, const char *name, struct err *e)
{
	struct state_listing *l = ctx;
	struct state_version v;

	(void)e;
	if (sscanf(name, "state/%" SCNu64 "-%" SCNu64 "-%" SCNu64, &v.generation, &v.term,
		   &v.number) != 3)
		return 0;
	if (is_later(&v, &l->newest))
		l->newest = v;
	if (l->n < DELETE_MAX)
		l->some[l->n++] = v;
	return 0;
}

static int list(struct repository *r, struct state_listing *l, struct err *e)
{
	*l = (struct state_listing){0};
	int rc = objects_list(r->objects, "state/", found_state, l, e);
	return rc || l->n ? rc
			  : err_set(e, ERR_NOT_FOUND,
				    "the object in state/ is missing from the repository");
}

static int get(struct repository *r, const char *name, struct inventory *v, struct err *e)
{
	struct buf b;

	buf_init(&b, REPOSITORY_OBJECT_BYTES_MAX);
	int rc = repository_get(r, name, &b, e);
	if (!rc && !inventory_decode(v, buf_slice(&b)))
		rc = repository_damaged(name, e);
	buf_done(&b);
	return rc;
}

static int put(struct repository *r, const char *name, struct inventory *v, struct err *e)
{
	struct buf b;

	buf_init(&b, REPOSITORY_OBJECT_BYTES_MAX);
	inventory_encode(v, &b);
	int rc = buf_ok(&b) ? repository_put(r, name, buf_slice(&b), e)
			    : err_set(e, ERR_NOMEM, "no memory to write %s", name);
	buf_done(&b);
	return rc;
}

int stored_state_create(struct repository *r, struct err *e)
{
	int rc = repository_has_any(r, "state/", e);

	if (!rc)
		rc = repository_has_any(r, "base/", e);
	if (rc)
		return rc < 0 ? rc : 0;
	struct inventory *empty = calloc(1, sizeof *empty);
	rc = empty ? put(r, "state/0-0-0", empty, e)
		   : err_set(e, ERR_NOMEM, "no memory to create a repository");
	free(empty);
	return rc;
}

int stored_state_load(struct repository *r, struct inventory *v, struct state_version *ret_version,
		      struct err *e)
{
	char name[OBJECTS_NAME_MAX];
	struct state_listing l;

	for (int tries = 1;; tries++) {
		int rc = list(r, &l, e);
		name_of(&l.newest, name);
		if (!rc)
			rc = get(r, name, v, e);
		if (!rc)
			*ret_version = l.newest;
		if (rc != ERR_NOT_FOUND || tries == LOAD_TRIES)
			return rc;
		usleep(LOAD_PAUSE_US);
	}
}

int stored_state_probe(struct repository *r, const struct state_version *version, struct err *e)
{
	char name[OBJECTS_NAME_MAX];

	name_of(version, name);
	return objects_has(r->objects, name, e);
}

int stored_state_save(struct repository *r, struct inventory *v, struct state_version *last,
		      struct state_version *own, bool quick, struct err *e)
{
	char name[OBJECTS_NAME_MAX];
	struct state_listing l = {.newest = *last, .some = {*last}, .n = 1};
	bool known =
		quick && objects_is_versioned(r->objects) && stored_state_probe(r, last, NULL) == 0;
	int rc = known ? 0 : list(r, &l, e);

	if (rc)
		return rc;
	/* A failed save may have been stored anyway, so accept any attempt of this writer. */
	bool is_own = l.newest.generation == own->generation && l.newest.term == own->term &&
		      l.newest.number <= own->number;
	if (is_later(last, &l.newest))
		return err_set(e, ERR_CONFLICT, "the repository was replaced by an older copy");
	if (is_later(&l.newest, last) && !is_own)
		return err_set(e, ERR_CONFLICT, "another node has written to the repository");
	own->number++;
	name_of(own, name);
	rc = put(r, name, v, e);
	if (!rc)
		*last = *own;
	for (size_t i = 0; i < l.n && !rc; i++) {
		name_of(&l.some[i], name);
		rc = objects_discard(r->objects, name, e);
	}
	return rc;
}

int stored_state_load_copy(struct repository *r, struct inventory *v, struct err *e)
{
	return get(r, COPY, v, e);
}

int stored_state_save_copy(struct repository *r, struct inventory *v, struct err *e)
{
	return put(r, COPY, v, e);
}
