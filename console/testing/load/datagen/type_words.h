/* The words for types in a schema file, and what values usually look like under these words.
 * Pure. */
#ifndef DROVER_CONSOLE_TESTING_LOAD_DATAGEN_TYPE_WORDS_H
#define DROVER_CONSOLE_TESTING_LOAD_DATAGEN_TYPE_WORDS_H

#include "console/testing/load/datagen/schema.h"

struct type_hint {
	const char *pattern; /* of texts; NULL: none */
	int64_t least, most; /* of numbers; both 0: no range */
};

struct type_word {
	const char *word;
	enum data_kind kind;
	uint32_t length, precision, scale; /* unless the file says others */
	struct type_hint hint;
};

/* NULL: there is no such type. Capitals make no difference. */
const struct type_word *type_word_find(const char *text, size_t n);
/* The word that was probably meant; NULL: none. */
const char *type_word_nearest(const char *word);
/* How values of a column of this name usually look ("city", "billing_city"); NULL: the name tells
 * nothing. */
const struct type_hint *type_hint_of_name(const char *column);

const char *data_kind_name(enum data_kind kind); /* "big_int" */

#endif
