#include "console/watch/ui/drawing/graph.h"

#include <math.h>
#include <stdint.h>
#include <stdio.h>

/* Number of dots in a cell. */
static const struct {
	int across, up;
} dots[] = {
	[GRAPH_BRAILLE] = {2, 4},
	[GRAPH_BLOCKS] = {1, 8},
	[GRAPH_ASCII] = {1, 3},
};

int graph_values(enum graph_ink ink, int w)
{
	return w * dots[ink].across;
}

/* Collects dots as bits in the cell's `c`, in columns of `up` bits, starting at the bottom. */
static void set_dots(struct graph_cell *cells, enum graph_ink ink, int h, int w, int column,
		     int from, int to, enum style style)
{
	int across = dots[ink].across, up = dots[ink].up;

	for (int y = from; y <= to; y++) {
		struct graph_cell *cell = &cells[(h - 1 - y / up) * w + column / across];
		cell->c |= 1 << (column % across * up + y % up);
		cell->style = style;
	}
}

/* Returns the row of dots for a value, counted from the bottom; -1: a gap. */
static int height_of(double value, double top, int highest)
{
	if (isnan(value))
		return -1;
	return value <= 0 ? 0 : value >= top ? highest : (int)lround(value / top * highest);
}

static void draw_line(struct graph_cell *cells, enum graph_ink ink, const struct graph_line *l,
		      double top, int h, int w)
{
	int before = -1;

	for (int i = 0; i < graph_values(ink, w); i++) {
		int y = height_of(l->values[i], top, h * dots[ink].up - 1);
		/* Connects the line to the previous value. */
		int from = before < 0 ? y : before < y ? before + 1 : before > y ? before - 1 : y;
		if (l->area)
			from = 0;
		if (y >= 0)
			set_dots(cells, ink, h, w, i, from < y ? from : y, from < y ? y : from,
				 l->style);
		before = y;
	}
}

/* Blocks start at the bottom, so in each column the lower ones are drawn in front of the higher
 * ones. */
static void draw_blocks(struct graph_cell *cells, const struct graph_line *lines, size_t n,
			double top, int h, int w)
{
	int highest = h * dots[GRAPH_BLOCKS].up - 1;

	for (int i = 0; i < w; i++) {
		int limit = highest + 1;
		while (limit > 0) {
			int next = -1;
			enum style style = STYLE_PLAIN;
			for (size_t k = 0; k < n; k++) {
				int y = height_of(lines[k].values[i], top, highest);
				if (y < limit && y > next) {
					next = y;
					style = lines[k].style;
				}
			}
			if (next >= 0)
				set_dots(cells, GRAPH_BLOCKS, h, w, i, 0, next, style);
			limit = next;
		}
	}
}

static wchar_t braille_of(unsigned bits)
{
	/* Unicode numbers the dots like braille: 1 to 3 on the left, 4 to 6 on the right, 7 and 8
	 * at the bottom. */
	static const uint8_t places[8] = {0x40, 0x04, 0x02, 0x01, 0x80, 0x20, 0x10, 0x08};
	wchar_t c = 0x2800;

	for (unsigned i = 0; i < 8; i++)
		c |= bits >> i & 1 ? places[i] : 0;
	return c;
}

static wchar_t char_of(enum graph_ink ink, unsigned bits)
{
	if (bits == 0)
		return ' ';
	if (ink == GRAPH_BRAILLE)
		return braille_of(bits);
	if (ink == GRAPH_BLOCKS)
		return 0x2580 + __builtin_popcount(bits);
	return " .-:':||"[bits];
}

void graph_draw(enum graph_ink ink, const struct graph_line *lines, size_t n, double top, int h,
		int w, struct graph_cell *ret_cells)
{
	for (int i = 0; i < h * w; i++)
		ret_cells[i] = (struct graph_cell){0, STYLE_PLAIN};
	if (ink == GRAPH_BLOCKS)
		draw_blocks(ret_cells, lines, n, top, h, w);
	for (size_t i = 0; i < n && ink != GRAPH_BLOCKS; i++)
		draw_line(ret_cells, ink, &lines[i], top, h, w);
	for (int i = 0; i < h * w; i++)
		ret_cells[i].c = char_of(ink, (unsigned)ret_cells[i].c);
}

double graph_highest(const double *values, size_t n)
{
	double highest = 0;

	for (size_t i = 0; i < n; i++) {
		if (values[i] > highest)
			highest = values[i];
	}
	return highest;
}

double graph_top(double highest)
{
	static const double steps[] = {1, 2, 3, 4, 5, 6, 8, 10};
	size_t i = 0;

	if (!(highest > 0) || isinf(highest))
		return 1;
	double power = pow(10, floor(log10(highest)));
	/* A value that is above a round number only because of rounding errors counts as that
	 * number. */
	while (i < sizeof steps / sizeof steps[0] - 1 && steps[i] * power * (1 + 1e-9) < highest)
		i++;
	return steps[i] * power;
}

/* Writes three digits: "0.4", "12.3", "845". zeros: keep the zeros after the decimal point. */
static void figures(double value, bool zeros, const char *unit, char *ret_text, size_t size)
{
	int places = value >= 99.95 ? 0 : value >= 9.995 ? 1 : 2;
	char text[400]; /* room for the largest double */
	int n = snprintf(text, sizeof text, "%.*f", places, value);

	while (places > 0 && !zeros && text[n - 1] == '0') {
		text[--n] = 0;
		if (text[n - 1] == '.') {
			text[--n] = 0;
			break;
		}
	}
	snprintf(ret_text, size, "%s%s", text, unit);
}

static void number(double value, enum graph_unit unit, bool measured, char *ret_text, size_t size)
{
	static const char *const counts[] = {"", "k", "M", "G", "T"};
	static const char *const rates[] = {"/s", "k/s", "M/s", "G/s", "T/s"};
	static const char *const bytes[] = {" B", " kB", " MB", " GB", " TB"};
	static const char *const byte_rates[] = {" B/s", " kB/s", " MB/s", " GB/s", " TB/s"};
	static const char *const times[] = {" ms", " s"};
	static const struct {
		const char *const *names;
		size_t n;
	} units[] = {
		[GRAPH_COUNT] = {counts, 5},
		[GRAPH_RATE] = {rates, 5},
		[GRAPH_MS] = {times, 2},
		[GRAPH_BYTES] = {bytes, 5},
		[GRAPH_BYTES_RATE] = {byte_rates, 5},
	};
	size_t i = 0;

	if (isnan(value)) {
		snprintf(ret_text, size, "-");
		return;
	}
	while (value >= 999.5 && i + 1 < units[unit].n) {
		value /= 1000;
		i++;
	}
	/* Bytes and writes are whole numbers. */
	bool zeros = measured && value > 0 && (i > 0 || unit == GRAPH_MS);
	figures(value, zeros, units[unit].names[i], ret_text, size);
}

void graph_number(double value, enum graph_unit unit, char *ret_text, size_t size)
{
	number(value, unit, false, ret_text, size);
}

void graph_measured(double value, enum graph_unit unit, char *ret_text, size_t size)
{
	number(value, unit, true, ret_text, size);
}
