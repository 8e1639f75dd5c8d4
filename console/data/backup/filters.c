#include "console/data/backup/filters.h"

#include <stdarg.h>
#include <stdio.h>

static void add(char *text, size_t size, size_t *n, const char *fmt, ...)
{
	va_list ap;

	va_start(ap, fmt);
	int more = vsnprintf(text + *n, size - *n, fmt, ap);
	va_end(ap);
	if (more > 0)
		*n = (size_t)more < size - *n ? *n + (size_t)more : size - 1;
}

static void add_list(char *text, size_t size, size_t *n, const char *name, const json_t *list)
{
	if (!json_is_array(list))
		return;
	add(text, size, n, "%s%s =", *n ? "; " : "", name);
	for (size_t i = 0; i < json_array_size(list); i++) {
		const char *item = json_string_value(json_array_get(list, i));
		add(text, size, n, "%s %s", i ? "," : "", item ? item : "?");
	}
}

bool filters_of(const json_t *status, char *ret_text, size_t size)
{
	const json_t *replication = json_object_get(status, "replication");
	const json_t *filters = json_object_get(replication, "filters");
	size_t n = 0;

	if (!json_is_true(json_object_get(replication, "filtered")))
		return false;
	ret_text[0] = 0;
	add_list(ret_text, size, &n, "namespaces", json_object_get(filters, "namespaces"));
	add_list(ret_text, size, &n, "tables", json_object_get(filters, "tables"));
	return true;
}
