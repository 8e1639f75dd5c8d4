#include "agent/mysql/event/definitions.h"

#include "agent/mysql/event/request.h"
#include "agent/request/base/local_api.h"
#include "common/clock.h"
#include "common/log.h"
#include "common/proto/origin.h"

#include <stdio.h>
#include <stdlib.h>

#define RETRY_MS 2000
#define REFRESH_MS 60000

static void clear(struct definitions *d)
{
	while (d->events_n)
		zone_free(d->events[--d->events_n].zone);
	ast_release(&d->memory);
	d->namespace = 0;
}

static int by_version(const void *a, const void *b)
{
	return strcmp(a, b);
}

static int take_rows(struct definitions *d, const struct sql_answer *a, struct err *e)
{
	struct sql_result r;

	if (!sql_first_rows(a, &r) || r.truncated ||
	    !(d->events = ast_allocate(&d->memory, (r.rows_n + 1) * sizeof *d->events)))
		return err_set(e, ERR_NOMEM, "no memory for the definitions");
	d->index = a->index;
	for (uint64_t i = 0; i < r.rows_n; i++) {
		struct defined_event *one = &d->events[d->events_n];
		struct slice view = value_get(&r.values).s, sql = value_get(&r.values).s;
		if (!event_read(view, sql, &d->memory, &one->event))
			continue;
		event_version(&one->event, one->version);
		one->zone = zone_find(one->event.time_zone);
		d->events_n++;
	}
	qsort(d->events, d->events_n, sizeof *d->events, by_version);
	return 0;
}

static int load(struct definitions *d, struct service *svc, struct err *e)
{
	const struct sql_request head = {.namespace = slice_str(d->database),
					 .mode = SQL_READ,
					 .level = SQL_LINEARIZABLE,
					 .flags = SQL_FRESH,
					 .max_rows = SQL_ALL_ROWS};
	struct sql_answer a;
	struct buf body;

	clear(d);
	d->read_ms = clock_mono_ms();
	d->defined = local_defined(svc, head.namespace);
	buf_init(&body, SQL_ANSWER_BYTES_MAX);
	int rc = event_request(svc, &head, EVENT_VIEWS_SQL, NULL, slice_str(""), &body, &a, e);
	if (rc == 0)
		rc = take_rows(d, &a, e);
	buf_done(&body);
	return rc;
}

struct definitions *definitions_get(struct definitions **all, struct service *svc,
				    const char *database)
{
	static struct log_limit limit;
	uint64_t id;
	struct err e;

	while (*all && strcmp((*all)->database, database) != 0)
		all = &(*all)->next;
	if (!local_namespace(svc, slice_str(database), &id, &(uint32_t){0}) ||
	    (!*all && !(*all = calloc(1, sizeof **all))))
		return NULL;
	struct definitions *d = *all;
	if (d->used)
		return d->namespace ? d : NULL;
	d->used = true;
	if (d->namespace == id && clock_mono_ms() - d->read_ms < REFRESH_MS &&
	    d->defined == local_defined(svc, slice_str(database)))
		return d;
	if (clock_mono_ms() < d->retry_ms)
		return NULL;
	snprintf(d->database, sizeof d->database, "%s", database);
	if (load(d, svc, &e) == 0) {
		d->namespace = id;
		return d;
	}
	d->retry_ms = clock_mono_ms() + RETRY_MS;
	if (log_allowed(&limit, &(uint64_t){0}))
		log_warn("scheduler", "cannot read the events of %s: %s", database, e.text);
	return NULL;
}

const struct defined_event *definitions_find(const struct definitions *d, const char *version)
{
	return bsearch(version, d->events, d->events_n, sizeof *d->events, by_version);
}

static void put_origin(const struct event *event, bool keeps, struct buf *b)
{
	const char *definer = event->attributes.definer, *at = strrchr(definer, '@');
	struct buf sql;

	buf_init(&sql, b->max);
	buf_put_text(&sql, keeps ? "ALTER DEFINER=" : "DROP EVENT IF EXISTS ");
	if (keeps) {
		buf_put_quoted(&sql, '`',
			       at ? slice_of(definer, (size_t)(at - definer)) : slice_str(definer));
		buf_put_text(&sql, "@");
		buf_put_quoted(&sql, '`', slice_str(at ? at + 1 : "%"));
		buf_put_text(&sql, " EVENT ");
	}
	buf_put_quoted(&sql, '`', event->name);
	buf_put_text(&sql, keeps ? " DISABLE" : "");
	origin_encode(&(struct origin){.sql = buf_slice(&sql), .sql_mode = event->sql_mode}, b);
	buf_done(&sql);
}

int definitions_complete(struct definitions *d, struct service *svc, const struct event *event,
			 bool keeps, struct err *e)
{
	const struct sql_request head = {.namespace = slice_str(d->database),
					 .mode = SQL_WRITE,
					 .flags = SQL_DEFINE | SQL_SCHEMA,
					 .schema = d->index};
	struct sql_answer a;
	struct buf sql, origin, body;

	buf_init(&sql, SQL_REQUEST_BYTES_MAX);
	buf_init(&body, SQL_ANSWER_BYTES_MAX);
	buf_init(&origin, SQL_REQUEST_BYTES_MAX);
	put_origin(event, keeps, &origin);
	buf_put_text(&sql, keeps ? "DROP VIEW IF EXISTS `#none`" : "DROP VIEW ");
	if (!keeps)
		event_print_view(event->name, &sql);
	int rc = event_request(svc, &head, buf_str(&sql), NULL, buf_slice(&origin), &body, &a, e);
	if (rc == 0)
		d->index = a.index;
	else
		d->namespace = 0; /* read it again */
	buf_done(&origin);
	buf_done(&sql);
	buf_done(&body);
	return rc;
}

void definitions_sweep(struct definitions **all)
{
	while (*all) {
		struct definitions *d = *all;
		if (d->used) {
			d->used = false;
			all = &d->next;
		} else {
			*all = d->next;
			clear(d);
			free(d);
		}
	}
}
