#include "agent/members/sqlite_versions.h"

#include "agent/members/member_list.h"
#include "common/sqlite/requirement.h"
#include "common/json.h"
#include "common/proto/sql.h"

#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

struct member_version {
	uint32_t id;
	struct sqlite_library recorded; /* in group 0 */
	struct sqlite_library latest;	/* `recorded`, or a later announcement by the member */
};

struct used {
	struct sqlite_need need;
	bool required; /* all members have met it */
	bool recorded;
};

struct sqlite_versions {
	struct member_list *members;
	uint32_t self;
	struct sqlite_library own;
	pthread_mutex_t lock; /* guards the rest; taken before the member list's */
	size_t known_n, used_n;
	struct member_version known[MEMBER_ROWS_MAX];
	struct used used[SQLITE_NEEDS_MAX];
};

struct sqlite_versions *sqlite_versions_new(struct member_list *members, uint32_t self)
{
	struct sqlite_versions *v = calloc(1, sizeof *v);

	if (!v)
		return NULL;
	v->members = members;
	v->self = self;
	v->own = sqlite_library_own();
	pthread_mutex_init(&v->lock, NULL);
	return v;
}

void sqlite_versions_free(struct sqlite_versions *v)
{
	if (v)
		pthread_mutex_destroy(&v->lock);
	free(v);
}

static bool same(struct sqlite_library a, struct sqlite_library b)
{
	return a.version == b.version && a.options == b.options;
}

/* Adds it if it is new. NULL: the table is full. */
static struct member_version *known_of(struct sqlite_versions *v, uint32_t id)
{
	for (size_t i = 0; i < v->known_n; i++)
		if (v->known[i].id == id)
			return &v->known[i];
	if (v->known_n == MEMBER_ROWS_MAX)
		return NULL;
	v->known[v->known_n].id = id;
	return &v->known[v->known_n++];
}

/* Finds or adds the record for a construct; NULL: the table is full. Constructs that need the same
 * version and options share the record of the first one. */
static struct used *used_of(struct sqlite_versions *v, const struct sqlite_need *need)
{
	for (struct used *u = v->used; u < v->used + v->used_n; u++)
		if (u->need.since == need->since && u->need.options == need->options)
			return u;
	if (v->used_n == SQLITE_NEEDS_MAX)
		return NULL;
	v->used[v->used_n].need = *need;
	return &v->used[v->used_n++];
}

static struct sqlite_library library_of(struct sqlite_versions *v, uint32_t id)
{
	const struct member_version *k = known_of(v, id);

	return id == v->self ? v->own : k ? k->latest : (struct sqlite_library){0};
}

struct sqlite_library sqlite_versions_of(struct sqlite_versions *v, uint32_t id)
{
	pthread_mutex_lock(&v->lock);
	struct sqlite_library library = library_of(v, id);
	pthread_mutex_unlock(&v->lock);
	return library;
}

void sqlite_versions_heard(struct sqlite_versions *v, uint32_t id, struct sqlite_library library)
{
	pthread_mutex_lock(&v->lock);
	struct member_version *k = known_of(v, id);
	if (k)
		k->latest = library;
	pthread_mutex_unlock(&v->lock);
}

/* --- requirements --- */

static struct sqlite_need need_of(struct sqlite_library least, const char *what)
{
	struct sqlite_need need = {.since = least.version, .options = least.options};

	snprintf(need.what, sizeof need.what, "%s", what);
	return need;
}

static bool all_meet(struct sqlite_versions *v, const struct sqlite_need *need)
{
	struct member_row *rows;
	size_t n;
	bool all = sqlite_library_meets(v->own, need);

	if (!all || member_list_all(v->members, &rows, &n) < 0)
		return false;
	for (size_t i = 0; i < n && all; i++)
		all = rows[i].role == MEMBER_REMOVED ||
		      sqlite_library_meets(library_of(v, rows[i].id), need);
	free(rows);
	return all;
}

static void update_requirements(struct sqlite_versions *v)
{
	for (struct used *u = v->used; u < v->used + v->used_n; u++)
		u->required = u->required || all_meet(v, &u->need);
}

int sqlite_versions_used(void *versions, const struct sqlite_need *need, struct err *e)
{
	struct sqlite_versions *v = versions;

	(void)e;
	if (need->until)
		return 0;
	pthread_mutex_lock(&v->lock);
	struct used *u = used_of(v, need);
	if (u && !u->required)
		u->required = all_meet(v, need);
	pthread_mutex_unlock(&v->lock);
	return 0;
}

int sqlite_versions_check(struct sqlite_versions *v, struct err *e)
{
	struct sqlite_need worst = {0};

	pthread_mutex_lock(&v->lock);
	for (const struct used *u = v->used; u < v->used + v->used_n; u++)
		if (u->required && u->need.since >= worst.since &&
		    !sqlite_library_meets(v->own, &u->need))
			worst = u->need;
	pthread_mutex_unlock(&v->lock);
	return requirement_check(v->own, &worst, e);
}

int sqlite_versions_check_json(const json_t *json, struct err *e)
{
	return requirement_check_all(sqlite_library_own(), json, e);
}

/* --- group 0 --- */

int sqlite_versions_row(void *versions, const struct value *values, unsigned n)
{
	struct sqlite_versions *v = versions;
	struct member_sqlite fact;

	if (n != 1 || values[0].type != VALUE_BLOB)
		return ERR_CORRUPT;
	struct rd rd = rd_of(values[0].s);
	if (!member_sqlite_take(&rd, &fact))
		return ERR_CORRUPT;
	struct sqlite_need need = need_of(fact.library, fact.what);
	pthread_mutex_lock(&v->lock);
	struct member_version *k = fact.id ? known_of(v, fact.id) : NULL;
	struct used *u = fact.id ? NULL : used_of(v, &need);
	if (k && !same(k->recorded, fact.library))
		k->recorded = k->latest = fact.library;
	if (u)
		*u = (struct used){need, true, true};
	pthread_mutex_unlock(&v->lock);
	return 0;
}

void sqlite_versions_write(struct sql_writer *w, const struct member_sqlite *fact)
{
	uint8_t bytes[SQLITE_WHAT_MAX + 32];
	struct buf b = {.data = bytes, .cap = sizeof bytes, .max = sizeof bytes};
	char name[48];

	if (fact->id)
		snprintf(name, sizeof name, "sqlite:%u", fact->id);
	else
		snprintf(name, sizeof name, "sqlite:needs:%u:%u", fact->library.version,
			 fact->library.options);
	member_sqlite_put(&b, fact);
	struct value values[] = {value_text(slice_str(name)), value_blob(buf_slice(&b))};
	sql_request_add(w, slice_str("INSERT OR REPLACE INTO secrets(name, value) VALUES(?1, ?2)"),
			values, 2);
}

bool sqlite_versions_unrecorded(struct sqlite_versions *v, struct member_sqlite *ret_fact)
{
	pthread_mutex_lock(&v->lock);
	const struct member_version *k = known_of(v, v->self);
	bool found = k && !same(k->recorded, v->own);

	if (found)
		*ret_fact = (struct member_sqlite){.id = v->self, .library = v->own};
	update_requirements(v);
	for (const struct used *u = v->used; u < v->used + v->used_n && !found; u++) {
		if (!u->required || u->recorded)
			continue;
		*ret_fact = (struct member_sqlite){.library = {u->need.since, u->need.options}};
		memcpy(ret_fact->what, u->need.what, sizeof ret_fact->what);
		found = true;
	}
	pthread_mutex_unlock(&v->lock);
	return found;
}

/* --- the members --- */

/* NULL: no memory. */
static json_t *members_json(struct sqlite_versions *v)
{
	struct member_row *rows;
	size_t n;

	if (member_list_all(v->members, &rows, &n) < 0)
		return NULL;
	json_t *list = json_array();
	for (size_t i = 0; i < n && list; i++) {
		if (rows[i].role == MEMBER_REMOVED)
			continue;
		json_t *member = sqlite_library_json(sqlite_versions_of(v, rows[i].id));
		json_object_set_new(member, "id", json_integer(rows[i].id));
		json_object_set_new(member, "name", json_string(rows[i].name));
		if (json_array_append_new(list, member) < 0) {
			json_decref(list);
			list = NULL;
		}
	}
	free(rows);
	return list;
}

int sqlite_versions_admit(void *versions, const struct sqlite_need *need, struct err *e)
{
	struct sqlite_versions *v = versions;

	pthread_mutex_lock(&v->lock);
	bool all = all_meet(v, need);
	pthread_mutex_unlock(&v->lock);
	if (all)
		return 0;
	json_t *members = members_json(v);
	int code = members ? sqlite_need_check_members(members, need, e)
			   : err_set(e, ERR_NOMEM, "no memory for the list of members");
	json_decref(members);
	return code;
}

json_t *sqlite_versions_json(struct sqlite_versions *v)
{
	json_t *root = sqlite_library_json(v->own), *needs = json_array();

	json_object_set_new(root, "members", members_json(v));
	pthread_mutex_lock(&v->lock);
	update_requirements(v);
	for (const struct used *u = v->used; u < v->used + v->used_n; u++) {
		struct sqlite_text text = sqlite_need_text(&u->need);
		if (u->required)
			json_array_append_new(needs, json_pack("{s:I,s:I,s:s,s:s}", "number",
							       (json_int_t)u->need.since, "options",
							       (json_int_t)u->need.options, "text",
							       text.text, "what", u->need.what));
	}
	pthread_mutex_unlock(&v->lock);
	json_object_set_new(root, "needs", needs);
	return root;
}
