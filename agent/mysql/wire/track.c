#include "agent/mysql/wire/track.h"

#include "common/mysql/packet.h"

enum change { CHANGE_VARIABLE, CHANGE_DATABASE, CHANGE_ANY };

/* `list` has names between commas, or a star for all. */
static bool is_listed(struct slice list, const char *name)
{
	for (size_t from = 0, to = 0; from < list.n; from = ++to) {
		while (to < list.n && list.p[to] != ',' && list.p[to] != ' ')
			to++;
		struct slice one = slice_of(list.p + from, to - from);
		if (slice_eq(one, slice_str("*")) || my_name_eq(one, slice_str(name)))
			return true;
	}
	return false;
}

static void put_change(struct buf *to, enum change kind, const struct slice *texts, size_t n)
{
	struct buf data;

	buf_init(&data, to->max);
	for (size_t i = 0; i < n; i++)
		packet_put_string(&data, texts[i]);
	wire_u8(to, kind);
	packet_put_string(to, buf_slice(&data));
	to->failed |= !buf_ok(&data);
	buf_done(&data);
}

void track_write(const struct session_track *t, const struct variables *v, const char *database,
		 struct buf *to)
{
	struct value list, value;
	const char *name;

	if (!t->any)
		return;
	variables_get(v, slice_str("session_track_system_variables"), &list);
	for (size_t i = 0; i < SETTINGS_MAX && list.type == VALUE_TEXT; i++)
		if (t->settings[i / 8] & 1u << i % 8 && variables_list(v, i, &name, &value) &&
		    is_listed(list.s, name))
			put_change(to, CHANGE_VARIABLE, (struct slice[]){slice_str(name), value.s},
				   2);
	if (t->database && variables_on(v, "session_track_schema"))
		put_change(to, CHANGE_DATABASE, (struct slice[]){slice_str(database)}, 1);
	if (variables_on(v, "session_track_state_change")) {
		wire_u8(to, CHANGE_ANY);
		packet_put_string(to, slice_str("1"));
	}
}
