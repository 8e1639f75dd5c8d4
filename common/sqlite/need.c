#include "common/sqlite/need.h"

#include "common/json.h"

#include <sqlite3.h>
#include <stdio.h>

struct sqlite_library sqlite_library_own(void)
{
	struct sqlite_library own = {.version = (uint32_t)sqlite3_libversion_number()};

	if (sqlite3_compileoption_used("ENABLE_GEOPOLY"))
		own.options |= SQLITE_WITH_GEOPOLY;
	if (sqlite3_compileoption_used("ENABLE_PERCENTILE"))
		own.options |= SQLITE_WITH_PERCENTILE;
	return own;
}

bool sqlite_library_meets(struct sqlite_library library, const struct sqlite_need *need)
{
	if (library.version == 0)
		return need->since <= SQLITE_OLDEST && !need->until && !need->options;
	return library.version >= need->since && (!need->until || library.version < need->until) &&
	       !(need->options & ~library.options);
}

struct sqlite_text sqlite_version_text(uint32_t version)
{
	struct sqlite_text t;

	snprintf(t.text, sizeof t.text, "%u.%u.%u", version / 1000000, version / 1000 % 1000,
		 version % 1000);
	return t;
}

struct sqlite_text sqlite_need_text(const struct sqlite_need *need)
{
	const char *option = need->options & SQLITE_WITH_GEOPOLY      ? "GEOPOLY"
			     : need->options & SQLITE_WITH_PERCENTILE ? "PERCENTILE"
								      : NULL;
	uint32_t version = need->until ? need->until : need->since;
	struct sqlite_text t;

	if (option)
		snprintf(t.text, sizeof t.text, "SQLite built with SQLITE_ENABLE_%s", option);
	else
		snprintf(t.text, sizeof t.text,
			 need->until ? "SQLite older than %u.%u" : "SQLite %u.%u or later",
			 version / 1000000, version / 1000 % 1000);
	return t;
}

json_t *sqlite_library_json(struct sqlite_library library)
{
	struct sqlite_text version = sqlite_version_text(library.version);

	return json_pack("{s:s?,s:I,s:I}", "version", library.version ? version.text : NULL,
			 "number", (json_int_t)library.version, "options",
			 (json_int_t)library.options);
}

struct sqlite_library sqlite_library_of_json(const json_t *json)
{
	return (struct sqlite_library){(uint32_t)json_field_count(json, "number"),
				       (uint32_t)json_field_count(json, "options")};
}

int sqlite_need_check_own(void *ctx, const struct sqlite_need *need, struct err *e)
{
	(void)ctx;
	if (sqlite_library_meets(sqlite_library_own(), need))
		return 0;
	return err_set(e, ERR_UNSUPPORTED,
		       "%s needs %s, but this host has SQLite %s; upgrade SQLite here", need->what,
		       sqlite_need_text(need).text, sqlite3_libversion());
}

int sqlite_need_check_members(const json_t *members, const struct sqlite_need *need, struct err *e)
{
	const char *name = NULL;
	uint32_t oldest = 0;
	bool matters = need->lack == SQLITE_LACK_SYNTAX;

	for (size_t i = 0; i < json_array_size(members); i++) {
		const json_t *member = json_array_get(members, i);
		struct sqlite_library library = sqlite_library_of_json(member);
		if (sqlite_library_meets(library, need)) {
			matters = true;
		} else if (!oldest || (library.version && library.version < oldest)) {
			name = json_field_text(member, "name");
			oldest = library.version;
		}
	}
	if (!name || !matters)
		return 0;
	if (!oldest)
		return err_set(e, ERR_UNSUPPORTED,
			       "%s needs %s on every node, but %s has not reported its version, "
			       "which may be any from 3.40 on; start %s with drover 0.4.0 or "
			       "later, or remove it from the cluster",
			       need->what, sqlite_need_text(need).text, name, name);
	if (need->until)
		return err_set(e, ERR_UNSUPPORTED,
			       "%s is not accepted by SQLite %s, which %s has; do without it",
			       need->what, sqlite_version_text(oldest).text, name);
	return err_set(e, ERR_UNSUPPORTED,
		       "%s needs %s on every node, but %s has SQLite %s; do without it, or upgrade "
		       "SQLite on %s and restart that node",
		       need->what, sqlite_need_text(need).text, name,
		       sqlite_version_text(oldest).text, name);
}
