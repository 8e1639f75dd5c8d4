#include "console/watch/ui/drawing/digits.h"

#include <stdint.h>
#include <string.h>

/* Five rows of three dots each; the first row is in the highest bits. */
static const uint16_t shapes[10] = {
	075557, 026227, 071747, 071717, 055711, 074717, 074757, 071111, 075757, 075717,
};

static size_t large(const char *number)
{
	return strspn(number, "0123456789.");
}

static const char *unit_of(const char *number)
{
	const char *unit = number + large(number);

	return unit + strspn(unit, " ");
}

int digits_width(const char *number, const char *name)
{
	int unit = pane_width(unit_of(number)), width = pane_width(name);

	if (unit > width)
		width = unit;
	for (size_t i = 0; i < large(number); i++)
		width += number[i] == '.' ? 2 : 4;
	return width;
}

/* A sixth row at the bottom is always empty. */
static bool dot(uint16_t shape, int row, int column)
{
	return row < 5 && shape >> (3 * (4 - row) + 2 - column) & 1;
}

int digits_put(struct pane p, int y, int x, enum style style, const char *number, const char *name)
{
	static const wchar_t halves[2][2] = {{' ', 0x2584}, {0x2580, 0x2588}};
	size_t n = large(number);
	int end = x + digits_width(number, name);

	for (size_t i = 0; i < n; i++) {
		if (number[i] == '.') {
			pane_char(p, y + 2, x, style, 0x2580);
			x += 2;
			continue;
		}
		uint16_t shape = shapes[number[i] - '0'];
		for (int row = 0; row < DIGITS_H; row++) {
			for (int k = 0; k < 3; k++)
				pane_char(
					p, y + row, x + k, style,
					halves[dot(shape, 2 * row, k)][dot(shape, 2 * row + 1, k)]);
		}
		x += 4;
	}
	pane_put(p, y + 1, x, STYLE_DIM, name);
	pane_put(p, y + 2, x, style, unit_of(number));
	return end;
}
