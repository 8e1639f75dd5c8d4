#include "console/testing/load/datagen/ids.h"

#include "console/testing/load/datagen/mix.h"

#include <string.h>

#define ULID_FIRST_MS UINT64_C(1704067200000) /* 2024-01-01 */
#define ULID_TIME_DIGITS 10

/* The first 6 and the last 2 bytes hold the row number, reversibly scrambled. The other bits are
 * derived from it, except for the UUID's fixed version and variant. */
void uuid_make(uint64_t seed, uint64_t row, uint8_t *ret_id)
{
	uint64_t hidden = mix_at(seed, row), rest = mix_at(~seed, hidden);

	for (int i = 0; i < 6; i++)
		ret_id[i] = (uint8_t)(hidden >> (56 - 8 * i));
	ret_id[6] = 0x40 | (rest & 0x0f);
	ret_id[7] = (uint8_t)(rest >> 8);
	ret_id[8] = 0x80 | (rest >> 16 & 0x3f);
	for (int i = 9; i < 14; i++)
		ret_id[i] = (uint8_t)(rest >> (24 + 8 * (i - 9)));
	ret_id[14] = (uint8_t)(hidden >> 8);
	ret_id[15] = (uint8_t)hidden;
}

uint64_t uuid_row(uint64_t seed, const uint8_t *id)
{
	uint64_t hidden = 0;

	for (int i = 0; i < 6; i++)
		hidden = hidden << 8 | id[i];
	return mix_find(seed, hidden << 16 | (uint64_t)id[14] << 8 | id[15]);
}

void uuid_put(char *to, const uint8_t *id)
{
	static const char digits[] = "0123456789abcdef";

	for (int i = 0; i < 16; i++) {
		if (i == 4 || i == 6 || i == 8 || i == 10)
			*to++ = '-';
		*to++ = digits[id[i] >> 4];
		*to++ = digits[id[i] & 15];
	}
}

bool uuid_read(struct slice text, uint8_t *ret_id)
{
	unsigned n = 0;

	if (text.n > 2 && text.p[0] == '{' && text.p[text.n - 1] == '}')
		text = slice_of(text.p + 1, text.n - 2);
	for (size_t i = 0; i < text.n; i++) {
		int digit = hex_digit(text.p[i]);
		if (text.p[i] == '-' && n % 4 == 0)
			continue;
		if (digit < 0 || n == 32)
			return false;
		ret_id[n / 2] = (uint8_t)(n % 2 ? ret_id[n / 2] | digit : digit << 4);
		n++;
	}
	return n == 32;
}

static const char digits32[] = "0123456789ABCDEFGHJKMNPQRSTVWXYZ";

void ulid_put(char *to, uint64_t seed, uint64_t row)
{
	uint64_t ms = ULID_FIRST_MS + row;
	uint64_t random[2] = {mix_at(seed, row), mix_at(~seed, row)};

	for (int i = ULID_TIME_DIGITS; i-- > 0; ms >>= 5)
		to[i] = digits32[ms & 31];
	for (int i = ULID_TIME_DIGITS; i < ULID_TEXT_BYTES; i++) {
		to[i] = digits32[random[i & 1] & 31];
		random[i & 1] >>= 5;
	}
}

bool ulid_row(struct slice text, uint64_t *ret_row)
{
	uint64_t ms = 0;

	if (text.n != ULID_TEXT_BYTES)
		return false;
	for (int i = 0; i < ULID_TIME_DIGITS; i++) {
		const char *digit = text.p[i] ? strchr(digits32, text.p[i]) : NULL;
		if (!digit)
			return false;
		ms = ms << 5 | (uint64_t)(digit - digits32);
	}
	if (ms < ULID_FIRST_MS)
		return false;
	*ret_row = ms - ULID_FIRST_MS;
	return true;
}
