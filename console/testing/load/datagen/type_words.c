#include "console/testing/load/datagen/type_words.h"

#include "console/testing/load/datagen/tree.h"

#include <string.h>
#include <strings.h>

#define PLAIN(name, type)                           \
	{                                           \
		.word = (name), .kind = DATA_##type \
	}
#define TEXTS(name, size, form)                                                                 \
	{                                                                                       \
		.word = (name), .kind = DATA_VAR_CHAR, .length = (size), .hint.pattern = (form) \
	}
#define CODES(name, size, form)                                                             \
	{                                                                                   \
		.word = (name), .kind = DATA_CHAR, .length = (size), .hint.pattern = (form) \
	}
#define NUMBERS(name, type, from, to)                                               \
	{                                                                           \
		.word = (name), .kind = DATA_##type, .hint = { NULL, (from), (to) } \
	}
#define AMOUNTS(name, digits, from, to)                                                            \
	{                                                                                          \
		.word = (name), .kind = DATA_DECIMAL, .precision = (digits), .scale = 2, .hint = { \
			NULL,                                                                      \
			(from),                                                                    \
			(to)                                                                       \
		}                                                                                  \
	}

static const struct type_word words[] = {
#define X(kind, word, other) PLAIN(word, kind), PLAIN(other, kind),
	DATA_KINDS(X)
#undef X
	/* Common synonyms of the type names. */
	PLAIN("integer", INT),
	PLAIN("int4", INT),
	PLAIN("int8", BIG_INT),
	PLAIN("int2", SMALL_INT),
	PLAIN("long", BIG_INT),
	PLAIN("serial", INT),
	PLAIN("bigserial", BIG_INT),
	PLAIN("real", FLOAT),
	PLAIN("number", DOUBLE),
	PLAIN("double precision", DOUBLE),
	PLAIN("numeric", DECIMAL),
	PLAIN("string", VAR_CHAR),
	PLAIN("binary", BLOB),
	PLAIN("bytea", BLOB),
	PLAIN("timestamp", DATE_TIME),
	PLAIN("interval", DURATION),
	/* Words that imply a type and a kind of value. */
	TEXTS("name", 100, "{first_name} {last_name}"),
	TEXTS("full_name", 100, "{first_name} {last_name}"),
	TEXTS("first_name", 50, "{first_name}"),
	TEXTS("last_name", 50, "{last_name}"),
	TEXTS("username", 50, "{first_login}{index}"),
	TEXTS("login", 50, "{first_login}{index}"),
	TEXTS("email", 255, "{first_login}.{last_login}{index}@{domain}"),
	TEXTS("phone", 30, "+{rand:2} {rand:3} {rand:7}"),
	TEXTS("address", 255, "{street} {rand:2}, {city}"),
	TEXTS("street", 100, "{street} {rand:2}"),
	TEXTS("city", 100, "{city}"),
	TEXTS("country", 100, "{country}"),
	CODES("country_code", 2, "{country_code}"),
	TEXTS("postcode", 12, "{rand:5}"),
	TEXTS("zip", 12, "{rand:5}"),
	TEXTS("company", 100, "{last_name} {company_kind}"),
	TEXTS("job", 100, "{job}"),
	TEXTS("product", 100, "{adjective} {product}"),
	TEXTS("color", 30, "{color}"),
	CODES("currency", 3, "{currency}"),
	TEXTS("url", 255, "https://{domain}/{word}/{word}-{index}"),
	TEXTS("domain", 100, "{word}.{domain}"),
	TEXTS("ip", 45, "10.{byte}.{byte}.{byte}"),
	TEXTS("ipv4", 15, "10.{byte}.{byte}.{byte}"),
	TEXTS("ipv6", 45, "2001:db8:{hex:4}:{hex:4}:{hex:4}:{hex:4}:{hex:4}:{hex:4}"),
	CODES("mac", 17, "02:{hex:2}:{hex:2}:{hex:2}:{hex:2}:{hex:2}"),
	TEXTS("word", 50, "{word}"),
	TEXTS("slug", 100, "{word}-{word}-{index}"),
	TEXTS("title", 255, "{sentence}"),
	TEXTS("sentence", 255, "{sentence}"),
	{.word = "description", .kind = DATA_TEXT, .hint.pattern = "{text}"},
	{.word = "paragraph", .kind = DATA_TEXT, .hint.pattern = "{text}"},
	AMOUNTS("price", 10, 1, 500),
	AMOUNTS("money", 12, 1, 10000),
	AMOUNTS("percent", 5, 0, 100),
	NUMBERS("age", INT, 18, 90),
	NUMBERS("year", INT, 1970, 2025),
	NUMBERS("latitude", DOUBLE, -60, 70),
	NUMBERS("longitude", DOUBLE, -180, 180),
};
#define WORDS_N (sizeof words / sizeof words[0])

const char *data_kind_name(enum data_kind kind)
{
	static const char *const names[] = {
#define X(name, word, other) word,
		DATA_KINDS(X)
#undef X
	};

	return names[kind];
}

const struct type_word *type_word_find(const char *text, size_t n)
{
	for (size_t i = 0; i < WORDS_N; i++) {
		if (words[i].word && strlen(words[i].word) == n &&
		    strncasecmp(words[i].word, text, n) == 0)
			return &words[i];
	}
	return NULL;
}

const char *type_word_nearest(const char *word)
{
	const char *names[WORDS_N + 1];
	size_t n = 0;

	for (size_t i = 0; i < WORDS_N; i++) {
		if (words[i].word)
			names[n++] = words[i].word;
	}
	names[n] = NULL;
	return tree_nearest(word, names);
}

const struct type_hint *type_hint_of_name(const char *column)
{
	while (*column) {
		const struct type_word *w = type_word_find(column, strlen(column));
		if (w && (w->hint.pattern || w->hint.most))
			return &w->hint;
		column += strcspn(column, "_");
		column += *column == '_';
	}
	return NULL;
}
