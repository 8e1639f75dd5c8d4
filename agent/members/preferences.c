#include "agent/members/preferences.h"

#include "common/json.h"

#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>

struct preferences {
	pthread_mutex_t lock;
	json_t *rows; /* NULL: none yet */
	uint64_t index;
};

struct preferences *preferences_new(void)
{
	struct preferences *p = calloc(1, sizeof *p);

	if (p)
		pthread_mutex_init(&p->lock, NULL);
	return p;
}

void preferences_set(struct preferences *p, struct slice json, uint64_t index)
{
	json_t *rows = json_loadb((const char *)json.p, json.n, 0, NULL), *unused = rows;

	pthread_mutex_lock(&p->lock);
	if (rows && index >= p->index) {
		unused = p->rows;
		p->rows = rows;
		p->index = index;
	}
	pthread_mutex_unlock(&p->lock);
	json_decref(unused);
}

/* Lock held. */
static const json_t *row(const struct preferences *p, const char *kind, uint32_t number)
{
	char name[32];

	snprintf(name, sizeof name, "%s:%u", kind, number);
	return json_object_get(p->rows, name);
}

struct preference preferences_of(struct preferences *p, uint32_t id)
{
	struct preference found = {.priority = MEMBER_PRIORITY_DEFAULT};

	pthread_mutex_lock(&p->lock);
	const json_t *priority = row(p, "priority", id);
	const char *zone = json_string_value(row(p, "zone", id));
	if (priority)
		found.priority = (unsigned)json_integer_value(priority);
	snprintf(found.zone, sizeof found.zone, "%s", zone ? zone : "");
	pthread_mutex_unlock(&p->lock);
	return found;
}

uint32_t preferences_pin(struct preferences *p, uint32_t group)
{
	pthread_mutex_lock(&p->lock);
	uint32_t id = (uint32_t)json_integer_value(row(p, "pin", group));
	pthread_mutex_unlock(&p->lock);
	return id;
}

uint64_t preferences_changes(struct preferences *p)
{
	pthread_mutex_lock(&p->lock);
	uint64_t changes = json_field_count(p->rows, "changes");
	pthread_mutex_unlock(&p->lock);
	return changes;
}
