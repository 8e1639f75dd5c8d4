/* Lists the cluster's connections and transactions. Those that wait stand below the one that blocks
 * them. */
#include "common/json.h"
#include "console/watch/ui/action.h"
#include "console/watch/ui/views/listing.h"

#include <stdlib.h>
#include <string.h>

#define INDENT_MAX 6

static const struct field fields[] = {
	{"state", "STATE", FIELD_TEXT, 0},
	{"node", "NODE", FIELD_NODE, 0},
	{"session", "ID", FIELD_COUNT, 0},
	{"user", "USER", FIELD_TEXT, 0},
	{"transaction_ms", "TXN AGE", FIELD_MS, 0},
	{"running_ms", "RUNNING", FIELD_MS, 1},
	{"rows_locked", "LOCKS", FIELD_COUNT, 2},
	{"protocol", "PROTOCOL", FIELD_TEXT, 4},
	{"host", "HOST", FIELD_TEXT, 3},
	{"connected_ms", "CONNECTED", FIELD_MS, 5},
	{"transaction", "TRANSACTION", FIELD_COUNT, 6},
	{"statement", "STATEMENT", FIELD_TEXT, 0},
	{0},
};

/* A row of `drover sessions -o json`. */
struct member {
	json_t *session, *transaction;
	bool blocks, listed;
};

static bool waits_for(const struct member *m, const struct member *blocker)
{
	const json_t *ids = json_object_get(m->transaction, "blocked_by");

	for (size_t i = 0; i < json_array_size(ids); i++)
		if (json_equal(json_array_get(ids, i), json_object_get(blocker->transaction, "id")))
			return true;
	return false;
}

static bool waits(const struct member *m)
{
	return json_array_size(json_object_get(m->transaction, "blocked_by")) > 0;
}

static bool runs(const struct member *m)
{
	return json_is_integer(json_object_get(m->session, "running_ms"));
}

/* Blockers first, and waiters after all that may block them; then the oldest. */
static int by_urgency(const void *a, const void *b)
{
	const struct member *m[] = {a, b};
	double keys[2][3];

	for (int i = 0; i < 2; i++) {
		keys[i][0] = !m[i]->transaction ? runs(m[i])
			     : waits(m[i])	? 3
			     : m[i]->blocks	? 4
						: 2;
		keys[i][1] = json_field_real(m[i]->transaction, "age_ms");
		keys[i][2] = json_field_real(m[i]->session, "seconds");
	}

	for (int k = 0; k < 3; k++)
		if (keys[0][k] != keys[1][k])
			return keys[0][k] < keys[1][k] ? 1 : -1;
	return 0;
}

/* Its "id" is what `drover sessions kill` takes. */
static json_t *row_of(const struct member *m, int depth)
{
	json_t *s = m->session, *t = m->transaction, *session = json_object_get(s, "id");
	const char *progress = json_string_value(json_object_get(t, "progress"));
	const char *state = waits(m)	? "waiting"
			    : progress	? progress
			    : m->blocks ? "blocking"
			    : runs(m)	? "running"
			    : t		? "idle in txn"
					: "idle";
	json_t *id = json_is_integer(session)
			     ? json_sprintf("%s %lld", json_field_text(s, "node"),
					    json_integer_value(session))
			     : json_sprintf("%lld", (long long)json_field_int(t, "id"));
	const char *branch = depth == 0 ? "" : pane_utf8() ? "\u2514 " : "` ";

	return json_pack(
		"{s:o,s:o,s:O?,s:O?,s:O?,s:O?,s:O?,s:O?,s:O?,s:O?,s:o?,s:O?,s:O?}", "id", id,
		"state",
		json_sprintf("%*s%s%s", depth < INDENT_MAX ? depth : INDENT_MAX, "", branch, state),
		"node", json_object_get(s, "node"), "session", session, "user",
		json_object_get(s, "user"), "transaction_ms", json_object_get(t, "age_ms"),
		"running_ms", json_object_get(s, "running_ms"), "rows_locked",
		json_object_get(t, "rows_locked"), "protocol", json_object_get(s, "protocol"),
		"host", json_object_get(s, "host"), "connected_ms",
		json_is_integer(session)
			? json_integer((json_int_t)(json_field_real(s, "seconds") * 1000))
			: NULL,
		"transaction", json_object_get(t, "id"), "statement",
		json_object_get(t ? t : s, "statement"));
}

/* A waiter with several blockers is listed once, below the first. */
static void add_tree(struct member *all, size_t n, struct member *m, int depth, json_t *rows)
{
	if (m->listed)
		return;
	m->listed = true;
	json_array_append_new(rows, row_of(m, depth));
	for (size_t i = 0; m->blocks && i < n; i++)
		if (waits_for(&all[i], m))
			add_tree(all, n, &all[i], depth + 1, rows);
}

static json_t *as_tree(json_t *sessions)
{
	size_t n = json_array_size(sessions);
	struct member *all = calloc(n + 1, sizeof *all);

	if (!all)
		return NULL;
	for (size_t i = 0; i < n; i++) {
		all[i].session = json_array_get(sessions, i);
		all[i].transaction = json_object_get(all[i].session, "transaction");
	}

	for (size_t i = 0; i < n; i++)
		for (size_t k = 0; waits(&all[i]) && k < n; k++)
			all[k].blocks |= waits_for(&all[i], &all[k]);
	qsort(all, n, sizeof *all, by_urgency);
	json_t *rows = json_array();
	for (size_t i = 0; i < n; i++)
		add_tree(all, n, &all[i], 0, rows);
	free(all);
	return rows;
}

static void begin(struct ui *ui, void *state, const void *about)
{
	static const char *const argv[] = {"sessions", "-ojson", NULL};

	(void)ui;
	(void)about;
	((struct listing_view *)state)->source = (struct listing_source){
		.argv = argv,
		.fields = fields,
		.convert = as_tree,
		.empty = "No MySQL or HTTP client is connected, and no transaction is open.",
		.every_ms = 2000};
}

static void kill_session(struct ui *ui, void *state)
{
	action_printf(ui, "sessions kill %s",
		      json_field_text(grid_cursor(&((struct listing_view *)state)->grid), "id"));
}

static const struct key keys[] = {
	{KEY_RETURN, "Enter", "details", "show the session in full", listing_show_row,
	 listing_has_row, 0},
	{'k', NULL, "kill", "end the session and roll back its transaction", kill_session,
	 listing_has_row, KEY_ACTS},
	LISTING_KEYS,
	{0},
};

const struct view view_sessions = {
	.name = "sessions",
	.title = "Sessions",
	.short_title = "Sess",
	.state_bytes = sizeof(struct listing_view),
	.begin = begin,
	.draw = listing_draw,
	LISTING_FUNCTIONS,
	.keys = keys,
};
