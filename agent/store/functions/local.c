#include "agent/store/functions/local.h"

#include "agent/store/functions/argument.h"
#include "agent/store/functions/functions.h"
#include "agent/store/functions/warned.h"
#include "common/clock.h"
#include "common/mysql/number.h"
#include "common/mysql/session_notes.h"

#include <endian.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>

#define FRAMES_MAX 256
#define REGISTERS_MAX 8192

struct registers {
	struct registers *next;
	sqlite3_value **values;
	size_t n, name_n;
	uint8_t name[];
};

static thread_local struct slice statement, user;
static thread_local bool is_replica;
static thread_local struct registers *frames;
static thread_local uint64_t began_us; /* 0: nothing has asked yet */
static thread_local struct local_given given;

void local_begin(struct slice sql)
{
	statement = sql;
	began_us = 0;
	local_forget_registers();
}

void local_set_user(struct slice account)
{
	user = account;
}

void local_set_replicates(bool replicates)
{
	is_replica = replicates;
}

void local_forget_registers(void)
{
	while (frames) {
		struct registers *f = frames;
		frames = f->next;
		for (size_t i = 0; i < f->n; i++)
			sqlite3_value_free(f->values[i]);
		free(f->values);
		free(f);
	}
}

struct local_given local_give(struct local_given next)
{
	struct local_given previous = given;

	given = next;
	return previous;
}

/* The time is part of the key, since UUIDs from 64 bits alone would repeat too soon. */
uint64_t local_random(void)
{
	const uint64_t key[] = {htole64(given.seed), htole64(given.time_us)};
	uint64_t number = htole64(given.drawn_n++), bits;

	if (given.seed)
		crypto_shorthash((uint8_t *)&bits, (const uint8_t *)&number, sizeof number,
				 (const uint8_t *)key);
	else
		sqlite3_randomness(sizeof bits, &bits);
	return le64toh(bits);
}

uint64_t local_wall_us(void)
{
	if (given.time_us)
		return given.time_us;
	if (!began_us || !statement.p)
		began_us = clock_wall_us();
	return began_us;
}

static struct registers *frame_of(struct slice name)
{
	struct registers *f = frames;
	unsigned n = 0;

	for (; f; f = f->next, n++)
		if (slice_eq(slice_of(f->name, f->name_n), name))
			return f;
	if (n == FRAMES_MAX || !(f = malloc(sizeof *f + name.n)))
		return NULL;
	*f = (struct registers){.next = frames, .name_n = name.n};
	memcpy(f->name, name.p, name.n);
	return frames = f;
}

sqlite3_value **local_register(struct slice frame, unsigned i)
{
	struct registers *f = i < REGISTERS_MAX ? frame_of(frame) : NULL;

	if (f && i >= f->n) {
		size_t n = 2 * i + 16;
		sqlite3_value **more = realloc(f->values, n * sizeof *more);
		if (!more)
			return NULL;
		memset(more + f->n, 0, (n - f->n) * sizeof *more);
		f->values = more;
		f->n = n;
	}

	return f ? &f->values[i] : NULL;
}

static void local(sqlite3_context *c, int n, sqlite3_value **values)
{
	char room[NUMBER_TEXT_MAX];
	sqlite3_value **at = local_register(argument_text(values[0], room),
					    (unsigned)sqlite3_value_int(values[1]));

	if (!at) {
		sqlite3_result_error(c, "the statement's triggers have too many variables", -1);
	} else if (n == 3) {
		sqlite3_value_free(*at);
		if (!(*at = sqlite3_value_dup(values[2])))
			sqlite3_result_error_nomem(c);
	} else if (*at) {
		sqlite3_result_value(c, *at);
	}
}

static void found(sqlite3_context *c, int n, sqlite3_value **values)
{
	if (!warned_is_muted())
		local(c, n, values);
}

int local_number(struct slice name)
{
	struct buf b;

	buf_init(&b, 8);
	int v = session_notes_find(statement, name, &b) ? (int)number_read_int(buf_slice(&b)) : -1;
	buf_done(&b);
	return v;
}

static void setting(sqlite3_context *c, int n, sqlite3_value **values)
{
	char room[NUMBER_TEXT_MAX];
	struct buf b;

	(void)n;
	result_init(c, &b);
	struct slice name = argument_text(values[0], room);
	if (slice_is(name, "replica")) {
		if (is_replica)
			sqlite3_result_int(c, 1);
	} else if (user.n && slice_is(name, "user")) {
		buf_printf(&b, "%.*s%s", (int)user.n, (const char *)user.p,
			   slice_has(user, "@") ? "" : "@%");
		result_text(c, &b);
	} else if (session_notes_find(statement, name, &b)) {
		result_text(c, &b);
	}
}

static void is_direct(sqlite3_context *c, int n, sqlite3_value **values)
{
	char room[NUMBER_TEXT_MAX];
	struct slice change = argument_text(values[0], room);
	sqlite3_value **inner = local_register(slice_str(SESSION_NOTES_DIRECT), 0),
		      **row = local_register(change, 0);
	struct buf b;

	(void)n;
	result_init(c, &b);
	bool known = session_notes_find(statement, slice_str(SESSION_NOTES_DIRECT), &b);
	struct slice list = buf_slice(&b);
	if (inner && *inner && !argument_null(*inner))
		list = argument_text(*inner, NULL);
	bool direct = !known || memmem(list.p, list.n, change.p, change.n);
	if (known && row && *row)
		direct = sqlite3_value_int64(*row) == sqlite3_value_int64(values[1]);
	sqlite3_result_int(c, direct);
	buf_done(&b);
}

const struct function_row local_functions[] = {
	{"my_local", 2, local, NULL, true},	{"my_local", 3, local, NULL, true},
	{"my_found", 3, found, NULL, true},	{"my_is_direct", 2, is_direct, NULL, true},
	{"my_setting", 1, setting, NULL, true}, {0},
};
