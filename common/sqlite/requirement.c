#include "common/sqlite/requirement.h"

#include "common/json.h"

#include <stdio.h>

int requirement_check(struct sqlite_library library, const struct sqlite_need *need, struct err *e)
{
	if (sqlite_library_meets(library, need))
		return 0;
	return err_set(e, ERR_REFUSED,
		       "this node cannot read the cluster's schema or log: they contain %s, which "
		       "needs %s, but this host has SQLite %s. Upgrade SQLite here and try again",
		       need->what, sqlite_need_text(need).text,
		       sqlite_version_text(library.version).text);
}

int requirement_check_all(struct sqlite_library library, const json_t *sqlite, struct err *e)
{
	const json_t *needs = json_object_get(sqlite, "needs");
	struct sqlite_need worst = {0};

	for (size_t i = 0; i < json_array_size(needs); i++) {
		const json_t *at = json_array_get(needs, i);
		struct sqlite_library least = sqlite_library_of_json(at);
		struct sqlite_need need = {.since = least.version, .options = least.options};
		snprintf(need.what, sizeof need.what, "%s", json_field_text(at, "what"));
		if (need.since >= worst.since && !sqlite_library_meets(library, &need))
			worst = need;
	}
	return requirement_check(library, &worst, e);
}
