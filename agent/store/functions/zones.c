#include "agent/store/functions/zones.h"

#include "agent/store/functions/local.h"
#include "common/mysql/zone_notes.h"

#include <string.h>

#define CACHED_MAX 8

struct cached {
	struct zone *zone;
	size_t name_n;
	char name[ZONE_NAME_MAX];
};

static thread_local struct {
	struct slice sql;
	enum zones_mode mode;
	bool strict, used_host;
	unsigned cached_n;
	struct cached cached[CACHED_MAX]; /* the most recently used is last */
} current;

void zones_begin(struct slice sql, enum zones_mode mode)
{
	while (current.cached_n)
		zone_free(current.cached[--current.cached_n].zone);
	current.sql = sql;
	local_begin(sql);
	current.mode = mode;
	current.used_host = false;
}

void zones_end(void)
{
	zones_begin((struct slice){0}, ZONES_APPLY);
}

enum zones_mode zones_mode(void)
{
	return current.strict && current.mode == ZONES_APPLY ? ZONES_WRITE : current.mode;
}

void zones_be_strict(void)
{
	current.strict = true;
}

bool zones_used_host(void)
{
	return current.used_host;
}

static struct cached take_out(unsigned i)
{
	struct cached c = current.cached[i];

	current.cached_n--;
	memmove(&current.cached[i], &current.cached[i + 1], (current.cached_n - i) * sizeof c);
	return c;
}

const struct zone *zones_find(struct slice name)
{
	struct cached c = {.name_n = name.n};

	if (name.n == 0 || name.n >= sizeof c.name)
		return NULL;
	for (unsigned i = 0; i < current.cached_n && !c.zone; i++)
		if (slice_eq(slice_of(current.cached[i].name, current.cached[i].name_n), name))
			c = take_out(i);
	if (!c.zone) {
		struct slice rules = zone_notes_find(current.sql, name);
		c.zone = rules.p && zone_needs_file(name) ? zone_read(rules) : zone_find(name);
		current.used_host |= !rules.p && zone_needs_file(name);
		memcpy(c.name, name.p, name.n);
	}
	if (!c.zone)
		return NULL;
	if (current.cached_n == CACHED_MAX)
		zone_free(take_out(0).zone);
	current.cached[current.cached_n++] = c;
	return c.zone;
}
