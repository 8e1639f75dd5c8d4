#include "common/utf8.h"

size_t utf8_next(struct slice s, uint32_t *ret_char)
{
	static const uint32_t least[] = {0, 0, 0x80, 0x800, 0x10000};
	size_t len;
	uint32_t c;

	if (s.n == 0)
		return 0;
	if (s.p[0] < 0x80) {
		*ret_char = s.p[0];
		return 1;
	}
	if (s.p[0] >= 0xf0)
		len = 4, c = s.p[0] & 0x0f;
	else if (s.p[0] >= 0xe0)
		len = 3, c = s.p[0] & 0x0f;
	else
		len = 2, c = s.p[0] & 0x1f;
	if (s.p[0] < 0xc0 || s.p[0] > 0xf7 || len > s.n)
		return 0;
	for (size_t i = 1; i < len; i++) {
		if ((s.p[i] & 0xc0) != 0x80)
			return 0;
		c = c << 6 | (s.p[i] & 0x3f);
	}
	if (c < least[len] || c > 0x10ffff || (c >= 0xd800 && c <= 0xdfff))
		return 0;
	*ret_char = c;
	return len;
}

size_t utf8_sound(struct slice s)
{
	size_t sound = slice_is_ascii(s) ? s.n : 0, len = 1;
	uint32_t c;

	while (sound < s.n && len > 0) {
		len = s.p[sound] < 0x80 ? 1 : utf8_next(slice_of(s.p + sound, s.n - sound), &c);
		sound += len;
	}
	return sound;
}

void utf8_put(struct buf *b, uint32_t c)
{
	uint8_t p[4];
	size_t n = c < 0x80 ? 1 : c < 0x800 ? 2 : c < 0x10000 ? 3 : 4;
	static const uint8_t marks[] = {0, 0, 0xc0, 0xe0, 0xf0};

	for (size_t i = n - 1; i > 0; i--, c >>= 6)
		p[i] = (uint8_t)(0x80 | (c & 0x3f));
	p[0] = (uint8_t)(marks[n] | c);
	buf_append(b, p, n);
}

void utf8_repair(struct buf *b, struct slice s)
{
	while (s.n > 0) {
		size_t sound = utf8_sound(s);

		buf_append(b, s.p, sound);
		s.p += sound;
		s.n -= sound;
		if (s.n > 0) {
			buf_append(b, "\xef\xbf\xbd", 3);
			s.p++;
			s.n--;
		}
	}
}
