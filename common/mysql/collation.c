#include "common/mysql/collation.h"

#include "common/mysql/collation_table.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

#define MARIADB_FIRST_ID 512 /* of those that MySQL lacks */
#define COLLATIONS_N (sizeof collations / sizeof collations[0])

bool my_name_eq(struct slice a, struct slice b)
{
	if (a.n != b.n || a.n == 0)
		return a.n == b.n;
	/* Names in a table differ at their end more than at their beginning. */
	if ((a.p[a.n - 1] ^ b.p[a.n - 1]) & ~0x20)
		return false;
	return strncasecmp((const char *)a.p, (const char *)b.p, a.n) == 0;
}

/* "utf8" is the old name of "utf8mb3". If *name begins with it, skips it and returns the new name;
 * otherwise returns "". */
static const char *first_part(struct slice *name)
{
	if (name->n >= 4 && strncasecmp((const char *)name->p, "utf8", 4) == 0 &&
	    (name->n == 4 || name->p[4] == '_')) {
		*name = slice_of(name->p + 4, name->n - 4);
		return "utf8mb3";
	}
	return "";
}

static bool is(const char *listed, const char *first, struct slice rest)
{
	size_t n = strlen(first);

	return strncmp(listed, first, n) == 0 && my_name_eq(slice_str(listed + n), rest);
}

const struct my_collation *collation_named(struct slice name)
{
	const char *first = first_part(&name);

	for (size_t i = 0; i < COLLATIONS_N; i++) {
		if (is(collations[i].name, first, name))
			return &collations[i];
	}
	return NULL;
}

const struct my_collation *collation_of(uint16_t id)
{
	size_t low = 0, high = COLLATIONS_N;

	id &= (uint16_t)~COLLATION_TAILORED;
	while (low < high) {
		size_t middle = (low + high) / 2;
		if (collations[middle].id == id)
			return &collations[middle];
		if (collations[middle].id < id)
			low = middle + 1;
		else
			high = middle;
	}
	return NULL;
}

const struct my_collation *collation_of_charset(struct slice charset, bool binary)
{
	const char *first = first_part(&charset);

	for (size_t i = 0; i < COLLATIONS_N; i++) {
		const struct my_collation *c = &collations[i];
		if (!is(c->charset, first, charset))
			continue;
		if (binary ? strcmp(c->name + strlen(c->charset), "_bin") == 0 ||
				     c->id == COLLATION_BINARY
			   : c->is_default)
			return c;
	}
	return NULL;
}

static const struct implemented {
	const char *name;
	enum weights weights;
} implemented[] = {
	{"utf8mb4_bin", WEIGHTS_CODE_POINTS},	       {"utf8mb4_0900_ai_ci", WEIGHTS_900},
	{"utf8mb4_general_ci", WEIGHTS_GENERAL},       {"utf8mb4_unicode_ci", WEIGHTS_400},
	{"utf8mb4_unicode_520_ci", WEIGHTS_520},       {"utf8mb4_0900_as_ci", WEIGHTS_900_AS_CI},
	{"utf8mb4_0900_as_cs", WEIGHTS_900_AS_CS},     {"utf8mb4_0900_bin", WEIGHTS_CODE_POINTS},
	{"latin1_swedish_ci", WEIGHTS_SWEDISH},	       {"utf8mb4_nopad_bin", WEIGHTS_CODE_POINTS},
	{"utf8mb4_general_nopad_ci", WEIGHTS_GENERAL}, {"utf8mb4_unicode_nopad_ci", WEIGHTS_400},
	{"utf8mb4_unicode_520_nopad_ci", WEIGHTS_520}, {"latin1_swedish_nopad_ci", WEIGHTS_SWEDISH},
	{"latin1_bin", WEIGHTS_CODE_POINTS},	       {"binary", WEIGHTS_CODE_POINTS},
};

static bool is_unicode(const struct my_collation *c)
{
	return strncmp(c->charset, "utf", 3) == 0 || strcmp(c->charset, "ucs2") == 0;
}

/* Other encodings of Unicode, and ASCII, have the weights of utf8mb4. */
static enum weights own_weights(const struct my_collation *c)
{
	bool unicode = is_unicode(c) || strcmp(c->charset, "ascii") == 0;

	for (size_t i = 0; i < sizeof implemented / sizeof implemented[0]; i++) {
		const char *name = implemented[i].name;
		if (unicode && name[0] == 'u' ? strcmp(strchr(name, '_'), strchr(c->name, '_')) == 0
					      : strcmp(name, c->name) == 0)
			return implemented[i].weights;
	}
	return WEIGHTS_NONE;
}

const char *collation_substitute(const struct my_collation *c)
{
	return own_weights(c)		   ? NULL
	       : strstr(c->name, "_as_ci") ? "utf8mb4_0900_as_ci"
	       : strstr(c->name, "_ai_ci") ? "utf8mb4_0900_ai_ci"
	       : strstr(c->name, "_cs")	   ? "utf8mb4_0900_as_cs"
	       : c->folds		   ? "utf8mb4_general_ci"
					   : "utf8mb4_bin";
}

static enum weights tailored_weights(const struct my_collation *c)
{
	const char *name = is_unicode(c) ? strchr(c->name, '_') + 1 : c->name;
	const char *nopad = strstr(name, "_nopad");
	char padded[64];

	if (nopad)
		snprintf(padded, sizeof padded, "%.*s%s", (int)(nopad - name), name,
			 nopad + strlen("_nopad"));
	return weights_tailored(nopad ? padded : name);
}

uint16_t collation_tailor(uint16_t id)
{
	const struct my_collation *c = id == COLLATION_UTF8MB4_BIN ? NULL : collation_of(id);

	return c && !own_weights(c) && tailored_weights(c) ? id | COLLATION_TAILORED : id;
}

bool collation_is_new(uint16_t id)
{
	const struct my_collation *c = collation_of(id);

	return c && strstr(c->name, "_uca1400") && (c->bytes_max == 3 || !c->pads);
}

enum weights collation_weights(uint16_t id)
{
	const struct my_collation *c = collation_of(id);

	if (!c)
		return WEIGHTS_NONE;
	enum weights w = id == COLLATION_UTF8MB4_BIN ? WEIGHTS_CODE_POINTS
			 : id & COLLATION_TAILORED   ? tailored_weights(c)
						     : WEIGHTS_NONE;
	if (!w)
		w = own_weights(c);

	if (!w)
		w = own_weights(collation_named(slice_str(collation_substitute(c))));
	return w | (c->pads ? WEIGHTS_PAD : 0);
}

const struct my_collation *collation_for_mysql(const struct my_collation *c)
{
	const char *nopad = strstr(c->name, "_nopad");
	char name[64];

	if (c->id < MARIADB_FIRST_ID || strstr(c->name, "_croatian_ci"))
		return c;
	if (strstr(c->name, "_uca1400") && c->bytes_max == 4)
		return collation_named(slice_str(strstr(c->name, "_cs")	   ? "utf8mb4_0900_as_cs"
						 : strstr(c->name, "_as_") ? "utf8mb4_0900_as_ci"
									   : "utf8mb4_0900_ai_ci"));
	if (strcmp(c->name, "utf8mb4_nopad_bin") == 0)
		return collation_named(slice_str("utf8mb4_0900_bin"));
	if (nopad && !strstr(c->name, "_uca1400"))
		snprintf(name, sizeof name, "%.*s%s", (int)(nopad - c->name), c->name,
			 nopad + strlen("_nopad"));
	else
		snprintf(name, sizeof name, "%s_%s", c->charset,
			 c->folds ? "unicode_520_ci" : "bin");
	return collation_named(slice_str(name));
}

enum letters_order collation_order(const struct my_collation *c)
{
	static const char *const unicode[] = {"_unicode_", "_uca", "_0900_"};

	unsigned order =
		strncmp(c->name, "latin1_swedish_", 15) == 0 ? LETTERS_SWEDISH : LETTERS_GENERAL;

	for (size_t i = 0; i < sizeof unicode / sizeof unicode[0]; i++)
		if (strstr(c->name, unicode[i]))
			order = LETTERS_UNICODE;
	return order | (c->pads ? 0 : LETTERS_NO_PAD);
}

const struct my_collation *collation_at(size_t i)
{
	return i < COLLATIONS_N ? &collations[i] : NULL;
}
