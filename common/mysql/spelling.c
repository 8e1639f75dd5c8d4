#include "common/mysql/spelling.h"

#include <stddef.h>
#include <string.h>

/* The letters that the hash counts: ones that never, or in ASCII rarely, have accents. */
static const char *const pairs[][2] = {{"т", "Т"}, {"н", "Н"}, {"р", "Р"}, {"в", "В"},
				       {"л", "Л"}, {"с", "С"}, {"τ", "Τ"}, {"ν", "Ν"}};
static const char ascii[] = "mpbv";

#define PAIRS_N (sizeof pairs / sizeof pairs[0])
#define FIRST_COUNT 64 /* hash weight of pairs[0]; each further letter weighs 8 times more */

void spelling_put_is_other(const char *x, struct buf *sql)
{
	/* Characters that are not ASCII have more bytes than one. */
	buf_printf(sql, "length(rtrim(%s))<length(CAST(%s AS BLOB))", x, x);
}

void spelling_put_number(enum letters_order order, const char *x, struct buf *sql)
{
	uint64_t by = FIRST_COUNT;

	if ((order & ~(unsigned)LETTERS_NO_PAD) == LETTERS_UNICODE)
		buf_printf(
			sql,
			"length(replace(replace(replace(rtrim(%s),'ß','ss'),'œ','oe'),'Œ','oe'))",
			x);
	else
		buf_printf(sql, "length(rtrim(%s))", x);
	for (size_t i = 0; i < PAIRS_N; i++, by *= 8)
		buf_printf(sql, "+%llu*(length(%s)-length(replace(replace(%s,'%s',''),'%s','')))",
			   (unsigned long long)by, x, x, pairs[i][0], pairs[i][1]);
	for (size_t i = 0; ascii[i]; i++, by *= 8)
		buf_printf(sql, "+%llu*(length(%s)-length(replace(lower(%s),'%c','')))",
			   (unsigned long long)by, x, x, ascii[i]);
}

/* What a character adds to the hash besides its length. All letters in `pairs` have two bytes. */
static int64_t count_of(struct slice character)
{
	int64_t by = FIRST_COUNT;

	for (size_t i = 0; i < PAIRS_N; i++, by *= 8)
		if (character.n == 2 && (memcmp(character.p, pairs[i][0], 2) == 0 ||
					 memcmp(character.p, pairs[i][1], 2) == 0))
			return by;
	for (size_t i = 0; ascii[i]; i++, by *= 8)
		if (character.n == 1 && (*character.p | 0x20) == ascii[i])
			return by;
	return 0;
}

int64_t spelling_number(enum letters_order order, struct slice text)
{
	int64_t number = 0;

	order &= ~(unsigned)LETTERS_NO_PAD;
	while (text.n > 0 && text.p[text.n - 1] == ' ')
		text.n--;
	for (size_t at = 0, n; at < text.n; at += n) {
		for (n = 1; at + n < text.n && (text.p[at + n] & 0xc0) == 0x80;)
			n++;
		const uint8_t *p = text.p + at;
		bool two = n == 2 && (memcmp(p, "ß", 2) == 0 || memcmp(p, "œ", 2) == 0 ||
				      memcmp(p, "Œ", 2) == 0);
		number += 1 + (two && order == LETTERS_UNICODE) + count_of(slice_of(p, n));
	}
	return number;
}
