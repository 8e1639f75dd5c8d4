#include "common/mysql/schema/event.h"

#include "common/mysql/number.h"

#include <inttypes.h>
#include <sodium.h>
#include <stdio.h>

#define EPOCH_S (MOMENT_EPOCH_DAYS * 86400ll)

/* false: it occurs once. */
static bool interval_of(const struct event *e, struct interval *ret)
{
	char unit[32];

	slice_copy(e->unit, unit, sizeof unit);
	return e->every.n && interval_read(e->every, unit, ret) &&
	       (ret->months > 0 || ret->us >= MOMENT_SECOND_US);
}

static bool is_time(int64_t time_s)
{
	return time_s >= 0 && time_s <= EVENT_TIME_MAX_S;
}

bool event_read(struct slice view, struct slice sql, struct ast_memory *memory, struct event *ret)
{
	struct event e = {.name = ast_keep(memory, view)};
	struct attributes *a = &e.attributes;
	struct slice fields = marks_routine(sql);
	size_t at = 0;

	if (!slice_take(&e.name, "EVENT ") || !fields.p || !attributes_read(sql, memory, a) ||
	    !attributes_runs_as(a) || !a->client || !a->connection || !a->database)
		return false;
#define READ_TEXT(name) e.name = definition_next_string(fields, &at, memory);
#define READ_NUMBER(name) e.name = number_read_int(definition_next_string(fields, &at, memory));
	EVENT_FIELDS(READ_TEXT, READ_NUMBER)
	if (e.id.n != EVENT_ID_BYTES - 1 || (uint64_t)e.status > EVENT_REPLICA_DISABLED ||
	    !is_time(e.starts_s) || !is_time(e.ends_s) || !is_time(e.altered_s) ||
	    !is_time(e.attributes.created_s) ||
	    (e.every.n && !interval_of(&e, &(struct interval){0})))
		return false;
	*ret = e;
	return true;
}

static void hash_number(crypto_generichash_state *state, int64_t number)
{
	char text[24];
	int n = snprintf(text, sizeof text, "%" PRId64 " ", number);

	crypto_generichash_update(state, (const uint8_t *)text, (size_t)n);
}

static void hash_text(crypto_generichash_state *state, struct slice text)
{
	hash_number(state, (int64_t)text.n);
	crypto_generichash_update(state, text.p, text.n);
}

void event_version(const struct event *e, char ret_version[EVENT_VERSION_BYTES])
{
	uint8_t hash[EVENT_VERSION_BYTES / 2];
	crypto_generichash_state state;

	crypto_generichash_init(&state, NULL, 0, sizeof hash);
	hash_text(&state, e->name);
	hash_text(&state, slice_str(e->attributes.definer));
#define HASH_TEXT(name) hash_text(&state, e->name);
#define HASH_NUMBER(name) hash_number(&state, e->name);
	EVENT_FIELDS(HASH_TEXT, HASH_NUMBER)
	crypto_generichash_final(&state, hash, sizeof hash);
	sodium_bin2hex(ret_version, EVENT_VERSION_BYTES, hash, sizeof hash);
}

void event_print_view(struct slice name, struct buf *b)
{
	buf_put_text(b, "`EVENT ");
	for (size_t i = 0; i < name.n; i++) {
		buf_append(b, "`", name.p[i] == '`');
		buf_append(b, name.p + i, 1);
	}
	buf_put_text(b, "`");
}

void event_print_block(const struct event *e, struct buf *b)
{
	buf_put_text(b, "BEGIN NOT ATOMIC ");
	buf_append(b, e->body.p, e->body.n);
	buf_put_text(b, "; END");
}

struct moment event_local(const struct zone *zone, int64_t time_s)
{
	return moment_of_us((EPOCH_S + time_s + zone_offset(zone, time_s)) * MOMENT_SECOND_US);
}

int64_t event_utc(const struct zone *zone, const struct moment *local)
{
	int64_t local_s = moment_us(local) / MOMENT_SECOND_US - EPOCH_S;

	return zone ? zone_skip_gap(zone, local_s) : local_s;
}

/* The time of the n-th repetition, which never falls as n rises. */
static int64_t occurrence(const struct event *e, const struct zone *zone, struct interval by,
			  int64_t n)
{
	if (n == 0 || (!by.months && by.us <= 3600 * MOMENT_SECOND_US))
		return e->starts_s + n * by.us / MOMENT_SECOND_US;
	struct moment local = event_local(zone, e->starts_s);
	by.months *= n;
	by.us *= n;
	return interval_add(&local, &by, &local) ? event_utc(zone, &local) : INT64_MAX;
}

int64_t event_latest(const struct event *e, const struct zone *zone, int64_t until_s)
{
	struct interval by;

	if (e->ends_s && e->ends_s < until_s)
		until_s = e->ends_s;
	if (until_s < e->starts_s)
		return 0;
	if (!interval_of(e, &by))
		return e->starts_s;
	/* A zone's offset may have changed by up to a day. */
	int64_t shortest_s = by.months * 28 * 86400 + by.us / MOMENT_SECOND_US;
	int64_t low = 0, high = (until_s - e->starts_s + 86400) / shortest_s;
	while (low < high) {
		int64_t middle = (low + high + 1) / 2;
		if (occurrence(e, zone, by, middle) <= until_s)
			low = middle;
		else
			high = middle - 1;
	}
	return occurrence(e, zone, by, low);
}
