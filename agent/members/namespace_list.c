#include "agent/members/namespace_list.h"

#include "common/mark.h"
#include "common/proto/user_shard.h"

#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

struct namespace_list {
	pthread_mutex_t lock;
	uint32_t data_groups;
	uint64_t index;
	uint64_t highest_id;
	size_t n;
	struct namespace_list_row *rows;	   /* by id */
	const struct namespace_list_row **by_name; /* ignoring case */
};

bool namespace_list_is_sharded(const struct namespace_list_row *row)
{
	return row->options.of[OPTION_USER_SHARDS] && !user_shard_number(row->name);
}

json_t *namespace_list_json(const struct namespace_list_row *row)
{
	struct namespace_options_text options = namespace_options_text(&row->options);
	json_t *o = json_pack("{s:I,s:s,s:i,s:s*}", "id", (json_int_t)row->id, "name", row->name,
			      "group", (int)row->group, "options",
			      options.text[0] ? options.text : NULL);
	bool has_old = namespace_options_undo(&row->options) ||
		       row->options.of[OPTION_FEED_ROWS] == FEED_ROWS_FULL;
	json_object_set_new(o, "undo",
			    has_old || row->options.of[OPTION_UNDO] ? json_boolean(has_old)
								    : json_null());
	if (row->options.keep_log_after)
		json_object_set_new(o, "keep_log_after",
				    json_integer((json_int_t)row->options.keep_log_after));
	return o;
}

int namespace_list_new(struct namespace_list **ret_namespace_list, uint32_t data_groups,
		       struct err *e)
{
	struct namespace_list *c = calloc(1, sizeof *c);

	if (!c)
		return err_set(e, ERR_NOMEM, "no memory for the namespace list");
	pthread_mutex_init(&c->lock, NULL);
	c->data_groups = data_groups;
	*ret_namespace_list = c;
	return 0;
}

void namespace_list_free(struct namespace_list *c)
{
	if (!c)
		return;
	pthread_mutex_destroy(&c->lock);
	free(c->rows);
	free(c->by_name);
	free(c);
}

uint32_t namespace_list_group(const struct namespace_list *c, uint64_t id)
{
	return (uint32_t)((id - 1) % c->data_groups) + 1;
}

static int compare_ids(const void *a, const void *b)
{
	const struct namespace_list_row *x = a, *y = b;

	return x->id < y->id ? -1 : x->id > y->id;
}

static int compare_names(const void *a, const void *b)
{
	const struct namespace_list_row *const *x = a, *const *y = b;

	return strcasecmp((*x)->name, (*y)->name);
}

static const struct namespace_list_row *by_id(const struct namespace_list_row *rows, size_t n,
					      uint64_t id)
{
	struct namespace_list_row key = {.id = id};

	return n ? bsearch(&key, rows, n, sizeof *rows, compare_ids) : NULL;
}

/* Replaces the rows; returns the old ones. */
static struct namespace_list_row *exchange(struct namespace_list *c,
					   struct namespace_list_row *rows,
					   const struct namespace_list_row **by_name, size_t n)
{
	struct namespace_list_row *old = c->rows;

	for (size_t i = 0; i < n; i++)
		by_name[i] = &rows[i];
	qsort(by_name, n, sizeof *by_name, compare_names);
	free(c->by_name);
	c->rows = rows;
	c->by_name = by_name;
	c->n = n;
	return old;
}

int namespace_list_set(struct namespace_list *c, const struct namespace_list_row *rows, size_t n,
		       uint64_t highest, uint64_t index,
		       void (*gone)(void *ctx, const struct namespace_list_row *row), void *ctx,
		       struct err *e)
{
	struct namespace_list_row *copy = calloc(n + 1, sizeof *copy);
	const struct namespace_list_row **by_name = calloc(n + 1, sizeof *by_name);

	if (!copy || !by_name) {
		free(copy);
		free(by_name);
		return err_set(e, ERR_NOMEM, "no memory for %zu namespaces", n);
	}
	memcpy(copy, rows, n * sizeof *copy);
	pthread_mutex_lock(&c->lock);
	if (index < c->index) {
		pthread_mutex_unlock(&c->lock);
		free(copy);
		free(by_name);
		return 0;
	}
	size_t old_n = c->n;
	uint64_t old_highest = c->highest_id;
	struct namespace_list_row *old = exchange(c, copy, by_name, n);
	c->index = index;
	c->highest_id = highest > old_highest ? highest : old_highest;
	pthread_mutex_unlock(&c->lock);
	for (size_t i = 0; i < old_n; i++) {
		if (!by_id(rows, n, old[i].id))
			gone(ctx, &old[i]);
	}
	for (uint64_t id = old_highest + 1, at = 0; id <= highest; id++) {
		struct namespace_list_row row = {.id = id, .group = namespace_list_group(c, id)};
		while (at < n && rows[at].id < id)
			at++;
		if (at == n || rows[at].id != id) {
			MARK(namespace_came_and_went_unseen);
			gone(ctx, &row);
		}
	}
	free(old);
	return 0;
}

bool namespace_list_find(struct namespace_list *c, struct slice name,
			 struct namespace_list_row *ret_row)
{
	struct namespace_list_row key;
	const struct namespace_list_row *wanted = &key, **found = NULL;

	if (name.n == 0)
		name = slice_str("main");
	if (name.n >= sizeof key.name || memchr(name.p, 0, name.n))
		return false;
	memcpy(key.name, name.p, name.n);
	key.name[name.n] = 0;
	pthread_mutex_lock(&c->lock);
	if (c->n)
		found = bsearch(&wanted, c->by_name, c->n, sizeof *c->by_name, compare_names);
	if (found)
		*ret_row = **found;
	pthread_mutex_unlock(&c->lock);
	return found != NULL;
}

bool namespace_list_by_id(struct namespace_list *c, uint64_t id, struct namespace_list_row *ret_row)
{
	pthread_mutex_lock(&c->lock);
	const struct namespace_list_row *row = by_id(c->rows, c->n, id);
	if (row)
		*ret_row = *row;
	pthread_mutex_unlock(&c->lock);
	return row != NULL;
}

bool namespace_list_name(struct namespace_list *c, uint64_t id, char *ret_name, size_t size)
{
	struct namespace_list_row row;

	if (!namespace_list_by_id(c, id, &row) || strlen(row.name) >= size)
		return false;
	strcpy(ret_name, row.name);
	return true;
}

bool namespace_list_dropped(struct namespace_list *c, uint64_t id)
{
	pthread_mutex_lock(&c->lock);
	bool dropped = id <= c->highest_id && !by_id(c->rows, c->n, id);
	pthread_mutex_unlock(&c->lock);
	return dropped;
}

bool namespace_list_keeps_log(struct namespace_list *c, uint32_t group,
			      struct namespace_list_row *ret_row)
{
	uint64_t lowest = UINT64_MAX;

	pthread_mutex_lock(&c->lock);
	for (size_t i = 0; i < c->n; i++) {
		uint64_t after = c->rows[i].options.keep_log_after;
		if (after && after < lowest && c->rows[i].group == group) {
			lowest = after;
			*ret_row = c->rows[i];
		}
	}
	pthread_mutex_unlock(&c->lock);
	return lowest != UINT64_MAX;
}

int namespace_list_list(struct namespace_list *c, struct namespace_list_row **ret_rows,
			size_t *ret_n)
{
	pthread_mutex_lock(&c->lock);
	struct namespace_list_row *copy = calloc(c->n + 1, sizeof *copy);
	if (copy) {
		memcpy(copy, c->rows, c->n * sizeof *copy);
		*ret_rows = copy;
		*ret_n = c->n;
	}
	pthread_mutex_unlock(&c->lock);
	return copy ? 0 : ERR_NOMEM;
}

int namespace_list_missing(struct slice name, struct err *e)
{
	char text[SQL_NAMESPACE_MAX];

	slice_copy(name, text, sizeof text);
	return err_because(e, ERR_NOT_FOUND, REASON_NO_NAMESPACE, text,
			   "no namespace '%s' (see SHOW NAMESPACES and CREATE NAMESPACE)", text);
}
