#include "console/data/repository/compared.h"

#include <stdio.h>

void compared_text(const json_t *voters, char ret_text[COMPARED_TEXT_MAX])
{
	size_t n = json_array_size(voters);
	int at = snprintf(ret_text, COMPARED_TEXT_MAX, "%s", n ? "compared with" : "not compared");

	for (size_t i = 0; i < n && at < COMPARED_TEXT_MAX; i++) {
		const char *name = json_string_value(json_array_get(voters, i));
		at += snprintf(ret_text + at, (size_t)(COMPARED_TEXT_MAX - at), "%s %s",
			       i ? "," : "", name ? name : "?");
	}
}
