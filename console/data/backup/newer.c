#include "console/data/backup/newer.h"

#include "common/array.h"
#include "common/json.h"
#include "console/data/feed/namespaces.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

struct candidate {
	uint64_t id;
	char name[SQL_NAMESPACE_MAX];
	uint64_t since_us, dropped_us; /* UINT64_MAX: not seen */
	bool created;		       /* since_us is the time of its creation */
};

struct newer_search {
	const struct forward_options *o;
	uint64_t last_id, made_us, until_us;
	bool saw_meta;
	struct candidate *all;
	size_t n;
};

static struct candidate *find(struct newer_search *s, uint64_t id, const char *name)
{
	size_t i = s->n;

	while (i > 0 && s->all[i - 1].id != id)
		i--;
	if (i == 0) {
		if (!ARRAY_GROW(s->all, s->n))
			return NULL;
		s->all[s->n] = (struct candidate){
			.id = id, .since_us = UINT64_MAX, .dropped_us = UINT64_MAX};
		snprintf(s->all[s->n].name, sizeof s->all->name, "#%" PRIu64, id);
		i = ++s->n;
	}
	if (name && name[0] && name[0] != '#')
		snprintf(s->all[i - 1].name, sizeof s->all->name, "%s", name);
	return &s->all[i - 1];
}

static int take_line(void *ctx, const struct feed_line *l, bool *ret_past, struct err *e)
{
	struct newer_search *s = ctx;
	bool of_list = l->group == 0 && l->table && strcmp(l->table, "namespaces") == 0;
	uint64_t id = of_list ? json_field_count(l->key, "id") : l->group ? l->namespace_id : 0;

	*ret_past = false;
	s->saw_meta |= l->group == 0;
	if (l->group == s->o->stamp->group && l->seq <= s->o->until.seq && l->time_us > s->until_us)
		s->until_us = l->time_us;
	/* Older rows may be of a namespace that was dropped before the backup. */
	if (l->op >= FEED_START || id <= s->last_id || (!of_list && l->time_us < s->made_us))
		return 0;
	struct candidate *c =
		find(s, id, of_list ? json_field_text(l->after, "name") : l->namespace);
	if (!c)
		return err_set(e, ERR_NOMEM, "out of memory");
	if (of_list && l->op == FEED_DELETE)
		c->dropped_us = l->time_us;
	else if (l->time_us < c->since_us)
		c->since_us = l->time_us;
	c->created |= of_list && l->op == FEED_INSERT;
	return 0;
}

static int search_cluster(struct newer_search *s, struct err *e)
{
	struct cli *cli = s->o->cli;
	json_t *list = NULL;
	int rc = namespaces_ask(cli->client, cli->conf, &list, e);

	for (uint32_t group = 0; !rc && group <= cli->conf->shards; group++)
		rc = forward_read(s->o, group, take_line, s, e);
	for (size_t i = 0; !rc && i < json_array_size(list); i++) {
		const json_t *at = json_array_get(list, i);
		if (json_field_count(at, "id") <= s->last_id)
			continue;
		struct candidate *c =
			find(s, json_field_count(at, "id"), json_field_text(at, "name"));
		if (!c)
			rc = err_set(e, ERR_NOMEM, "out of memory");
		else if (!c->created)
			c->since_us = 0;
	}
	json_decref(list);
	return rc;
}

int newer_find(const struct forward_options *o, uint64_t last_id, struct buf *names, bool *ret_sure,
	       struct err *e)
{
	struct newer_search s = {.o = o, .last_id = last_id};

	moment_parse(o->stamp->made_at, &s.made_us, NULL);
	s.until_us = o->until.seq	? s.made_us
		     : o->until.time_us ? o->until.time_us
					: UINT64_MAX - 1;
	int rc = o->changes ? forward_read(o, 0, take_line, &s, e) : search_cluster(&s, e);
	for (size_t i = 0; !rc && i < s.n; i++) {
		if (s.all[i].since_us <= s.until_us && s.all[i].dropped_us > s.until_us)
			buf_printf(names, "%s%s", names->len ? ", " : "", s.all[i].name);
	}
	free(s.all);
	if (!rc)
		*ret_sure = s.saw_meta || !o->changes;
	return rc;
}
