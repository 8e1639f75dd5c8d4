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
	/* Compare the last byte first, since the names in a table often share a prefix. */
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
		if (binary ? (c->strength == STRENGTH_BIN && c->pads) || c->id == COLLATION_BINARY
			   : c->is_default)
			return c;
	}
	return NULL;
}

bool collation_is_unicode(const struct my_collation *c)
{
	return strncmp(c->charset, "utf", 3) == 0 || strcmp(c->charset, "ucs2") == 0;
}

const char *collation_substitute(const struct my_collation *c)
{
	return c->weights		       ? NULL
	       : c->strength == STRENGTH_AS_CI ? "utf8mb4_0900_as_ci"
	       : c->strength == STRENGTH_AI_CI ? "utf8mb4_0900_ai_ci"
	       : c->strength == STRENGTH_CS    ? "utf8mb4_0900_as_cs"
	       : c->folds		       ? "utf8mb4_general_ci"
					       : "utf8mb4_bin";
}

/* MariaDB numbers each NO PAD collation at a fixed distance from the one that pads. */
static const struct my_collation *padded(const struct my_collation *c)
{
	if (c->pads || c->id < MARIADB_FIRST_ID)
		return c;
	return collation_of(c->id - (c->family == FAMILY_1400 ? 4 : 1024));
}

/* Unicode character sets share their weights, which are named without the character set. */
static enum weights tailored_weights(const struct my_collation *c)
{
	return weights_tailored(padded(c)->name +
				(collation_is_unicode(c) ? strlen(c->charset) + 1 : 0));
}

uint16_t collation_tailor(uint16_t id)
{
	const struct my_collation *c = id == COLLATION_UTF8MB4_BIN ? NULL : collation_of(id);

	return c && !c->weights && tailored_weights(c) ? id | COLLATION_TAILORED : id;
}

bool collation_is_new(uint16_t id)
{
	const struct my_collation *c = collation_of(id);

	return c && c->family == FAMILY_1400 && (c->bytes_max == 3 || !c->pads);
}

enum weights collation_weights(uint16_t id)
{
	const struct my_collation *c = collation_of(id);

	if (!c)
		return WEIGHTS_NONE;
	enum weights w = id & COLLATION_TAILORED ? tailored_weights(c) : WEIGHTS_NONE;
	if (!w)
		w = c->weights ? c->weights
			       : collation_named(slice_str(collation_substitute(c)))->weights;
	return w | (c->pads ? WEIGHTS_PAD : 0);
}

const struct my_collation *collation_for_mysql(const struct my_collation *c)
{
	char name[64];

	if (c->id < MARIADB_FIRST_ID || c->family == FAMILY_CROATIAN)
		return c;
	if (c->family == FAMILY_1400 && c->bytes_max == 4)
		return collation_named(slice_str(collation_substitute(c)));
	if (strcmp(c->name, "utf8mb4_nopad_bin") == 0)
		return collation_named(slice_str("utf8mb4_0900_bin"));
	if (!c->pads && c->family != FAMILY_1400)
		return padded(c);
	snprintf(name, sizeof name, "%s_%s", c->charset, c->folds ? "unicode_520_ci" : "bin");
	return collation_named(slice_str(name));
}

enum letters_order collation_order(const struct my_collation *c)
{
	bool unicode =
		c->family == FAMILY_UNICODE || c->family == FAMILY_900 || c->family == FAMILY_1400;
	unsigned order = unicode		       ? LETTERS_UNICODE
			 : c->family == FAMILY_SWEDISH ? LETTERS_SWEDISH
						       : LETTERS_GENERAL;

	return order | (c->pads ? 0 : LETTERS_NO_PAD);
}

const struct my_collation *collation_at(size_t i)
{
	return i < COLLATIONS_N ? &collations[i] : NULL;
}
