#include "agent/backup/repository/stored_log.h"

#include "agent/backup/repository/parallel.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define LISTING_BYTES_MAX (1u << 30) /* 44 million objects in an epoch */
#define LOG_PREFIX "log/%" PRIu64 "-%u/"
#define DIGESTS_PREFIX "digests/%" PRIu64 "-%u/"

struct log_extent {
	uint64_t first, last, committed_us;
};

static void name_of(uint64_t epoch, uint32_t group, struct log_extent x, char *ret_name)
{
	snprintf(ret_name, OBJECTS_NAME_MAX, LOG_PREFIX "%012" PRIu64 "-%012" PRIu64 "-%" PRIu64,
		 epoch, group, x.first, x.last, x.committed_us);
}

static bool parse_name(const char *name, struct log_extent *ret)
{
	return sscanf(strrchr(name, '/'), "/%" SCNu64 "-%" SCNu64 "-%" SCNu64, &ret->first,
		      &ret->last, &ret->committed_us) == 3;
}

static int list_epoch(struct repository *r, uint64_t epoch, uint32_t group, objects_found *found,
		      void *ctx, struct err *e)
{
	char prefix[OBJECTS_NAME_MAX];

	snprintf(prefix, sizeof prefix, LOG_PREFIX, epoch, group);
	return objects_list(r->objects, prefix, found, ctx, e);
}

struct log_span stored_log_segment(const struct inventory *v, const struct inventory_base *base,
				   uint32_t group)
{
	const struct inventory_range *range = inventory_range_of(v, base);
	bool last = base == inventory_newest(v) || inventory_range_of(v, base + 1) != range;

	return (struct log_span){.group = group,
				 .first_epoch = base->epoch,
				 .last_epoch = range->last_epoch,
				 .first = base->index[group] + 1,
				 .last = last ? range->shipped[group] : base[1].index[group]};
}

void stored_log_add(struct buf *object, const struct log_entry *entry)
{
	wire_varint(object, entry->term);
	wire_bytes(object, entry->kind == LOG_ENTRY_DATA ? entry->payload : slice_str(""));
}

int stored_log_put(struct repository *r, const struct log_span *span, uint64_t committed_us,
		   const struct buf *object, struct err *e)
{
	const struct log_extent x = {span->first, span->last, committed_us};
	char name[OBJECTS_NAME_MAX];

	name_of(span->last_epoch, span->group, x, name);
	return buf_ok(object) ? repository_put(r, name, buf_slice(object), e)
			      : err_set(e, ERR_NOMEM, "no memory to write %s", name);
}

struct stored_log_reader {
	struct repository *repository;
	struct log_span left; /* what is still to be read */
	uint64_t resumes;     /* the first stored entry after a hole; 0: none was seen */
	stored_log_take *take;
	void *ctx;
	struct buf listing; /* of struct log_extent */
	struct download {
		struct log_extent extent;
		char name[OBJECTS_NAME_MAX];
		struct buf data;
		struct err error;
	} ahead[PARALLEL_THREADS_MAX];
};

static int found_object(void *ctx, const char *name, struct err *e)
{
	struct buf *listing = ctx;
	struct log_extent x;

	if (parse_name(name, &x) && x.first <= x.last)
		buf_append(listing, &x, sizeof x);
	return buf_ok(listing) ? 0 : err_set(e, ERR_NOMEM, "no memory to list the log");
}

static int compare_extents(const void *left, const void *right)
{
	const struct log_extent *a = left, *b = right;

	if (a->first != b->first)
		return a->first < b->first ? -1 : 1;
	return (a->last < b->last) - (a->last > b->last);
}

/* Reads ahead. An error is kept, and reported by deliver() only if the object is needed. */
static int download(void *ctx, size_t i, struct err *e)
{
	struct stored_log_reader *r = ctx;
	struct download *d = &r->ahead[i];

	(void)e;
	d->error.code = repository_get(r->repository, d->name, &d->data, &d->error);
	return 0;
}

static int deliver(struct stored_log_reader *r, const struct download *d, struct err *e)
{
	if (d->error.code)
		return err_set(e, d->error.code, "%s", d->error.text);

	struct rd rd = rd_of(buf_slice(&d->data));
	int rc = 0;
	for (uint64_t i = d->extent.first; i <= d->extent.last && i <= r->left.last && !rc; i++) {
		struct log_entry entry = {
			.index = i, .term = rd_varint(&rd), .kind = LOG_ENTRY_DATA};
		entry.payload = rd_bytes(&rd);
		if (!rd_ok(&rd))
			return repository_damaged(d->name, e);
		if (i < r->left.first)
			continue;
		rc = r->take(r->ctx, &entry, e);
		r->left.first++;
	}
	return rc;
}

/* Chooses the next objects that connect, from position *at of the listing. Returns how many. */
static size_t plan(struct stored_log_reader *r, size_t *at)
{
	const struct log_extent *all = (const void *)r->listing.data;
	uint64_t next = r->left.first;
	size_t n = 0;

	for (;
	     *at < r->listing.len / sizeof *all && n < PARALLEL_THREADS_MAX && next <= r->left.last;
	     ++*at) {
		struct log_extent x = all[*at];
		if (x.first > next && r->resumes <= next)
			r->resumes = x.first;
		if (x.first > next || x.last < next)
			continue;
		r->ahead[n].extent = x;
		name_of(r->left.first_epoch, r->left.group, x, r->ahead[n++].name);
		next = x.last + 1;
	}
	return n;
}

static int read_epoch(struct stored_log_reader *r, struct err *e)
{
	buf_clear(&r->listing);
	int rc = list_epoch(r->repository, r->left.first_epoch, r->left.group, found_object,
			    &r->listing, e);
	if (rc || !r->listing.len)
		return rc;
	qsort(r->listing.data, r->listing.len / sizeof(struct log_extent),
	      sizeof(struct log_extent), compare_extents);
	for (size_t at = 0, n; !rc && (n = plan(r, &at));) {
		if (!r->take) {
			r->left.first = r->ahead[n - 1].extent.last + 1;
			continue;
		}
		rc = parallel_run(n, PARALLEL_THREADS_MAX, download, r, e);
		for (size_t i = 0; i < n && !rc; i++)
			rc = deliver(r, &r->ahead[i], e);
	}
	return rc;
}

int stored_log_read(struct repository *repository, const struct log_span *span,
		    stored_log_take *take, void *ctx, struct err *e)
{
	struct stored_log_reader r = {
		.repository = repository, .left = *span, .take = take, .ctx = ctx};
	int rc = 0;

	buf_init(&r.listing, LISTING_BYTES_MAX);
	for (size_t i = 0; i < PARALLEL_THREADS_MAX; i++)
		buf_init(&r.ahead[i].data, REPOSITORY_OBJECT_BYTES_MAX);
	for (; !rc && r.left.first <= span->last && r.left.first_epoch <= span->last_epoch;
	     r.left.first_epoch++)
		rc = read_epoch(&r, e);
	if (!rc && r.left.first <= span->last)
		rc = err_set(e, ERR_NOT_FOUND,
			     "entries %" PRIu64 " to %" PRIu64
			     " of group %u are missing from log/ in the repository",
			     r.left.first, r.resumes > r.left.first ? r.resumes - 1 : span->last,
			     span->group);
	for (size_t i = 0; i < PARALLEL_THREADS_MAX; i++)
		buf_done(&r.ahead[i].data);
	buf_done(&r.listing);
	return rc < 0 ? rc : 0;
}

struct closest {
	uint64_t time_us;
	struct log_position before, after;
};

static int found_position(void *ctx, const char *name, struct err *e)
{
	struct closest *c = ctx;
	struct log_extent x;

	(void)e;
	if (!parse_name(name, &x))
		return 0;
	bool later = x.committed_us > c->time_us;
	struct log_position *p = later ? &c->after : &c->before;
	bool closer =
		later ? !p->time_us || x.committed_us < p->time_us : x.committed_us > p->time_us;
	/* The objects of one round have the same time. */
	if (closer || (x.committed_us == p->time_us && x.last > p->index))
		*p = (struct log_position){x.last, x.committed_us};
	return 0;
}

int stored_log_positions(struct repository *r, const struct log_span *span, uint64_t time_us,
			 struct log_position *ret_before, struct log_position *ret_after,
			 struct err *e)
{
	struct closest c = {.time_us = time_us};

	for (uint64_t epoch = span->first_epoch; epoch <= span->last_epoch; epoch++) {
		int rc = list_epoch(r, epoch, span->group, found_position, &c, e);
		if (rc)
			return rc;
	}
	*ret_before = c.before;
	*ret_after = c.after;
	return 0;
}

int stored_log_put_digests(struct repository *r, const struct log_span *span, json_t *take_digests,
			   struct err *e)
{
	char name[OBJECTS_NAME_MAX];

	snprintf(name, sizeof name, DIGESTS_PREFIX "%012" PRIu64, span->last_epoch, span->group,
		 span->last);
	return repository_put_json(r, name, take_digests, e);
}

struct last_digests {
	const struct log_span *span;
	uint64_t index;
	char name[OBJECTS_NAME_MAX];
};

static int found_digests(void *ctx, const char *name, struct err *e)
{
	struct last_digests *l = ctx;
	uint64_t epoch, index;
	uint32_t group;

	(void)e;
	if (sscanf(name, "digests/%" SCNu64 "-%u/%" SCNu64, &epoch, &group, &index) != 3 ||
	    group != l->span->group || epoch < l->span->first_epoch ||
	    epoch > l->span->last_epoch || index < l->span->first || index > l->span->last ||
	    index < l->index)
		return 0;
	l->index = index;
	snprintf(l->name, sizeof l->name, "%s", name);
	return 0;
}

int stored_log_last_digests(struct repository *r, const struct log_span *span, uint64_t *ret_index,
			    json_t **ret_digests, struct err *e)
{
	struct last_digests l = {.span = span};
	int rc = objects_list(r->objects, "digests/", found_digests, &l, e);

	if (!rc && l.index && !(rc = repository_get_json(r, l.name, ret_digests, e)))
		*ret_index = l.index;
	return rc;
}
