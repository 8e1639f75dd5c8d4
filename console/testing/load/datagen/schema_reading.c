#include "console/testing/load/datagen/schema_reading.h"

#include "console/testing/load/datagen/number.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

int schema_refuse(const struct schema_reading *r, const struct data_tree *at, const char *fmt, ...)
{
	char text[ERR_TEXT_MAX];
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(text, sizeof text, fmt, ap);
	va_end(ap);
	return err_set(r->e, ERR_INVALID, "%s:%u: %s", r->path, at->line, text);
}

int schema_no_memory(const struct schema_reading *r)
{
	return err_set(r->e, ERR_NOMEM, "%s: out of memory", r->path);
}

static void list_words(char *to, size_t size, const char *const *words)
{
	size_t n = 0;

	to[0] = 0;
	for (size_t i = 0; words[i] && n < size; i++)
		n += (size_t)snprintf(to + n, size - n, "%s%s", i ? ", " : "", words[i]);
}

int schema_check_keys(const struct schema_reading *r, const struct data_tree *map,
		      const char *const *known, const char *of)
{
	char all[300];

	for (uint32_t i = 0; i < map->n; i++) {
		const char *key = map->keys[i]->text;
		size_t k = 0;
		while (known[k] && strcmp(known[k], key) != 0)
			k++;
		if (known[k])
			continue;
		const char *near = tree_nearest(key, known);
		list_words(all, sizeof all, known);
		return schema_refuse(r, map->keys[i], "%s has no '%.40s'; %s%s", of, key,
				     near ? "perhaps " : "valid keys: ", near ? near : all);
	}
	return 0;
}

int schema_text(const struct schema_reading *r, const struct data_tree *t, const char *what,
		const char **ret_text)
{
	if (t->kind != TREE_TEXT || tree_is_null(t))
		return schema_refuse(r, t, "%s must be a word", what);
	*ret_text = t->text;
	return 0;
}

int schema_count(const struct schema_reading *r, const struct data_tree *t, const char *what,
		 uint64_t least, uint64_t most, uint64_t *ret_number)
{
	char text[32];
	size_t n = 0;
	int64_t number;

	/* 1_000_000 is a number in YAML. */
	for (const char *c = t->kind == TREE_TEXT ? t->text : ""; *c && n < sizeof text; c++) {
		if (*c != '_')
			text[n++] = *c;
	}
	int cut = 0;
	if (!number_read(slice_of(text, n), 0, &number, &cut) || cut || number < 0 ||
	    (uint64_t)number < least || (uint64_t)number > most)
		return schema_refuse(r, t, "%s must be a number from %llu to %llu", what,
				     (unsigned long long)least, (unsigned long long)most);
	*ret_number = (uint64_t)number;
	return 0;
}

int schema_real(const struct schema_reading *r, const struct data_tree *t, const char *what,
		double most, double *ret_number)
{
	double number;

	if (t->kind != TREE_TEXT || !number_read_real(slice_str(t->text), &number) ||
	    !(number >= 0 && number <= most))
		return schema_refuse(r, t, "%s must be a number from 0 to %g", what, most);
	*ret_number = number;
	return 0;
}

int schema_truth(const struct schema_reading *r, const struct data_tree *t, const char *what,
		 bool *ret_value)
{
	if (!tree_bool(t, ret_value))
		return schema_refuse(r, t, "%s must be true or false, without quotes", what);
	return 0;
}
