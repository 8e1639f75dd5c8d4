#include "agent/planner/context/persisted.h"

#include "agent/planner/context/ignored_settings.h"
#include "agent/planner/context/settings.h"
#include "common/mysql/condition.h"

#include <stdlib.h>
#include <string.h>

#define INT_DIGITS 18

/* Returns the variable under whose name the value is stored; NULL: there is none. */
static const struct setting *stored_as(struct slice name)
{
	const struct setting *s = setting_named(name);

	return s ? setting_preferred(s) : NULL;
}

static int check_name(const struct setting *s, struct err *e)
{
	static const char *const of_session[] = {"drover_dump_classes", "drover_replication_role",
						 "sql_log_bin", "timestamp"};

	for (size_t i = 0; i < sizeof of_session / sizeof of_session[0]; i++)
		if (strcmp(s->name, of_session[i]) == 0)
			return my_refuse(e, 1228, "HY000",
					 "Variable '%s' is a SESSION variable and can't be stored "
					 "in the cluster",
					 s->name);
	if (strcmp(s->name, "event_scheduler") == 0)
		return my_refuse(e, 1238, "HY000",
				 "Variable 'event_scheduler' is always stored in the cluster; "
				 "change it with SET GLOBAL");
	if (s->kind == SETTING_FIXED || strcmp(s->name, "gtid_purged") == 0)
		return my_refuse(e, 1238, "HY000",
				 "Variable '%s' is a non persistent read only variable", s->name);
	return 0;
}

static int check_text(const struct setting *s, struct slice text, struct err *e)
{
	size_t n = 0;

	while (n < text.n && text.p[n] >= ' ' && text.p[n] <= '~')
		n++;
	if (n == text.n && n <= PERSISTED_BYTES_MAX)
		return 0;
	return my_refuse(e, 1231, "42000",
			 "Variable '%s' can't be stored with this value: the limit is %d printable "
			 "ASCII characters",
			 s->name, PERSISTED_BYTES_MAX);
}

/* The inverse of setting_take(). NULL is DEFAULT. */
static struct value value_of(const struct setting *s, const char *text)
{
	char *end = NULL;
	struct value number = value_null();

	if (!text)
		return value_null();
	if (s && s->kind == SETTING_REAL)
		number = value_real(text[strspn(text, "0123456789.e+-")] ? 0 : strtod(text, &end));
	else if (s && s->kind == SETTING_WHOLE && strlen(text) <= INT_DIGITS)
		number = value_int(strtoll(text, &end, 10));
	return end && end != text && !*end ? number : value_text(slice_str(text));
}

static void put(json_t *changes, const char *name, const char *text)
{
	json_object_set_new(changes, name, json_pack("s?", text));
}

/* `text` is the new value of `s`, or NULL. A connection's collation is not stored unless it was
 * named, since literals would then get it. */
static void put_partner(json_t *changes, const struct variables *v, const struct setting *s,
			const char *text)
{
	static const char *const pairs[][2] = {
		{"character_set_server", "collation_server"},
		{"character_set_connection", "collation_connection"}};

	for (size_t i = 0; i < sizeof pairs / sizeof pairs[0]; i++) {
		if (strcmp(s->name, pairs[i][0]) == 0)
			put(changes, pairs[i][1],
			    text && i == 0 ? variables_charset(v, slice_str(text))->name : NULL);
		else if (strcmp(s->name, pairs[i][1]) == 0)
			put(changes, pairs[i][0],
			    text ? collation_named(slice_str(text))->charset : NULL);
	}
}

int persisted_add(json_t *changes, bool mysql_defaults, struct slice name,
		  const struct value *value, struct err *e)
{
	const struct setting *s = stored_as(name);
	char text[PERSISTED_BYTES_MAX + 1];
	struct variables trial;
	struct slice shown;

	if (!s)
		return my_refuse(e, 1193, "HY000", "Unknown system variable '%.*s'",
				 (int)(name.n < 64 ? name.n : 64), (const char *)name.p);
	if (check_name(s, e))
		return ERR_REFUSED;
	variables_init(&trial);
	variables_follow(&trial, (struct node_defaults){.mysql = mysql_defaults});
	int rc = ignored_settings_check(&trial, name, value, e) != IGNORED_NOT
			 ? ERR_REFUSED
			 : variables_set(&trial, name, value, e);
	variables_shown(&trial, slice_str(s->name), &shown);
	if (rc == 0 && (rc = check_text(s, shown, e)) == 0) {
		slice_copy(shown, text, sizeof text);
		put(changes, s->name, value->type == VALUE_NULL ? NULL : text);
		put_partner(changes, &trial, s, value->type == VALUE_NULL ? NULL : text);
	}
	variables_done(&trial);
	return rc;
}

int persisted_add_all(json_t *changes, bool mysql_defaults, json_t *received, struct err *e)
{
	const char *name;
	json_t *text;

	/* A removal or a character set also changes the collation, so collations come last. */
	for (int pass = 0; pass < 3; pass++) {
		json_object_foreach(received, name, text)
		{
			const struct setting *s = stored_as(slice_str(name));
			struct value value = value_of(s, json_string_value(text));
			bool is_collation = s && s->kind == SETTING_COLLATION;
			if (!json_is_string(text) && !json_is_null(text))
				return my_refuse(e, 1232, "42000", "A value must be a string");
			if (s && strcmp(s->name, name) != 0)
				return my_refuse(e, 1193, "HY000",
						 "Variable '%s' is stored as '%s'", name, s->name);
			if (setting_truncates(s, &value, e))
				return my_refuse(e, 1231, "42000",
						 "Variable '%s' can't be set to the value of '%s': "
						 "its lowest and highest values are %s",
						 name, json_string_value(text), s->values);
			if (pass == (json_is_null(text) ? 0 : 1 + is_collation) &&
			    persisted_add(changes, mysql_defaults, slice_str(name), &value, e))
				return ERR_REFUSED;
		}
	}
	return 0;
}

int persisted_restore(struct variables *globals, const json_t *state, struct slice name,
		      struct err *e)
{
	const struct setting *s = stored_as(name);
	const json_t *entry = s ? json_object_get(state, s->name) : NULL;
	struct value value = value_of(s, json_string_value(json_object_get(entry, "value")));

	return value.type == VALUE_NULL ? 0 : variables_set(globals, slice_str(s->name), &value, e);
}

static bool differs(const json_t *before, const json_t *after, const char *name)
{
	const json_t *a = json_object_get(before, name), *b = json_object_get(after, name);

	return (a || b) && !json_equal(a, b);
}

int persisted_follow(struct variables *globals, const json_t *before, const json_t *after,
		     struct err *e)
{
	const struct setting *s;
	int rc = 0;

	for (size_t i = 0; (s = setting_at(i)); i++)
		if (differs(before, after, s->name))
			variables_unset(globals, s->name);
	/* By name, so a collation follows its character set. */
	for (size_t i = 0; (s = setting_at(i)); i++)
		if (differs(before, after, s->name) &&
		    persisted_restore(globals, after, slice_str(s->name), e))
			rc = ERR_REFUSED;
	return rc;
}
