#include "console/watch/ui/drawing/graph.h"
#include "console/watch/ui/drawing/pane.h"
#include "console/watch/ui/views/spark.h"
#include "console/watch/ui/views/heat.h"
#include "console/watch/ui/views/log_progress.h"

#include <math.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <cmocka.h>

/* Rows are one behind the other in `expected`. */
static void assert_graph(enum graph_ink ink, const double *values, bool area, double top, int h,
			 int w, const wchar_t *expected)
{
	struct graph_line line = {values, STYLE_GOOD, area, 0};
	struct graph_cell cells[64];

	graph_draw(ink, &line, 1, top, h, w, cells);
	assert_int_equal(wcslen(expected), h * w);
	for (int i = 0; i < h * w; i++) {
		if (cells[i].c != expected[i])
			fail_msg("cell %d is U+%04x, not U+%04x", i, (unsigned)cells[i].c,
				 (unsigned)expected[i]);
		assert_int_equal(cells[i].style, cells[i].c == ' ' ? STYLE_PLAIN : STYLE_GOOD);
	}
}

static void a_line_goes_from_dot_to_dot(void **state)
{
	const double rising[] = {0, 1, 2, 3}, steep[] = {0, 3};

	(void)state;
	assert_graph(GRAPH_BRAILLE, rising, false, 3, 1, 2, L"⡠⠊");
	/* What lies between two values is drawn too, so that no peak floats alone. */
	assert_graph(GRAPH_BRAILLE, steep, false, 3, 1, 1, L"⡸");
	assert_graph(GRAPH_ASCII, (double[]){0, 1, 2}, false, 2, 1, 3, L".-'");
}

static void an_area_is_filled_to_the_ground(void **state)
{
	const double values[] = {7, 7, 3, 3};

	(void)state;
	assert_graph(GRAPH_BRAILLE, values, true, 7, 2, 2, L"⣿ ⣿⣿");
	assert_graph(GRAPH_BLOCKS, (double[]){0, 3, 7, 15}, false, 15, 2, 4, L"   █▁▄██");
}

static void a_gap_stays_empty_and_joins_nothing(void **state)
{
	const double values[] = {3, 3, NAN, NAN, 0, 0}, lone[] = {NAN, 0};

	(void)state;
	assert_graph(GRAPH_BRAILLE, values, false, 3, 1, 3, L"⠉ ⣀");
	assert_graph(GRAPH_BRAILLE, lone, false, 3, 1, 1, L"⢀");
	assert_graph(GRAPH_BLOCKS, (double[]){NAN, 1, NAN}, false, 1, 1, 3, L" █ ");
}

static void what_is_off_the_scale_is_drawn_at_its_edge(void **state)
{
	const double values[] = {1e300, INFINITY, -5, 0};

	(void)state;
	assert_graph(GRAPH_BLOCKS, values, false, 10, 1, 4, L"██▁▁");
}

static void in_blocks_the_lower_line_stands_in_front(void **state)
{
	const double low[] = {7}, high[] = {15};
	struct graph_line lines[] = {{low, STYLE_GOOD, false, 0}, {high, STYLE_BAD, false, 0}};
	struct graph_cell cells[2];

	(void)state;
	graph_draw(GRAPH_BLOCKS, lines, 2, 15, 2, 1, cells);
	assert_int_equal(cells[0].style, STYLE_BAD);
	assert_int_equal(cells[1].style, STYLE_GOOD);
}

static void sparks_show_each_value_in_a_cell(void **state)
{
	(void)state;
	pane_set_utf8(true);
	assert_int_equal(spark_cell(0, 7), L'▁');
	assert_int_equal(spark_cell(0.01, 7), L'▂'); /* next to nothing is seen */
	assert_int_equal(spark_cell(7, 7), L'█');
	assert_int_equal(spark_cell(8, 7), L'█');
	assert_int_equal(spark_cell(0, 0), L'▁');
	assert_int_equal(spark_cell(NAN, 7), L' ');
	pane_set_utf8(false);
	assert_int_equal(spark_cell(7, 7), L'#');
	pane_set_utf8(true);
}

static void scales_end_at_round_numbers(void **state)
{
	(void)state;
	assert_true(graph_top(0) == 1);
	assert_true(graph_top(NAN) == 1);
	assert_true(fabs(graph_top(0.24) - 0.3) < 1e-9);
	assert_true(graph_top(1) == 1);
	assert_true(graph_top(1000) == 1000);
	assert_true(graph_top(1001) == 2000);
	assert_true(graph_top(95) == 100);
	assert_true(graph_top(6.5e12) == 8e12);
}

static void assert_number(double value, enum graph_unit unit, const char *expected)
{
	char text[24];

	graph_number(value, unit, text, sizeof text);
	assert_string_equal(text, expected);
}

static void numbers_have_three_figures_and_a_unit(void **state)
{
	(void)state;
	assert_number(0, GRAPH_COUNT, "0");
	assert_number(845.4, GRAPH_RATE, "845/s");
	assert_number(12345, GRAPH_RATE, "12.3k/s");
	assert_number(999.7, GRAPH_COUNT, "1k");
	assert_number(0.42, GRAPH_MS, "0.42 ms");
	assert_number(1500, GRAPH_MS, "1.5 s");
	assert_number(34e6, GRAPH_BYTES, "34 MB");
	assert_number(10, GRAPH_BYTES_RATE, "10 B/s");
	assert_number(NAN, GRAPH_MS, "-");
}

static void what_is_measured_keeps_its_width(void **state)
{
	static const struct {
		double value;
		enum graph_unit unit;
		const char *text;
	} all[] = {
		{0.4, GRAPH_MS, "0.40 ms"},	{12, GRAPH_MS, "12.0 ms"},
		{1500, GRAPH_MS, "1.50 s"},	{0, GRAPH_MS, "0 ms"},
		{34e6, GRAPH_BYTES, "34.0 MB"}, {5, GRAPH_BYTES, "5 B"},
		{1500, GRAPH_RATE, "1.50k/s"},	{390, GRAPH_RATE, "390/s"},
		{NAN, GRAPH_MS, "-"},
	};
	char text[32];

	(void)state;
	for (size_t i = 0; i < sizeof all / sizeof all[0]; i++) {
		graph_measured(all[i].value, all[i].unit, text, sizeof text);
		assert_string_equal(text, all[i].text);
	}
}

static void heat_is_where_most_commits_are(void **state)
{
	double shares[8], sum = 0;

	(void)state;
	/* Rows are half decades: 1 ms to 3.2 ms is the third. */
	heat_shares(2, 8, 8, shares);
	for (int i = 0; i < 8; i++) {
		assert_true(shares[i] >= 0 && shares[i] <= shares[2]);
		sum += shares[i];
	}
	assert_true(fabs(sum - 1) < 1e-9);
	heat_shares(0, 0, 8, shares);
	assert_true(shares[0] == 0 && shares[7] == 0);
	heat_shares(NAN, NAN, 8, shares);
	assert_true(shares[0] == 0 && shares[7] == 0);
	/* Slower than the scale: its last row. */
	heat_shares(5000, 5000, 8, shares);
	assert_true(shares[7] > 0.99);
}

static void the_logs_scale_reaches_from_the_slowest_to_the_newest(void **state)
{
	struct log_progress_row rows[3] = {
		{true, {5000, 5000, 4990, 4980}},
		{true, {4900, 4900, 4850, 4800}},
		{false, {0, 0, 0, 0}}, /* of a node that tells nothing nothing is known */
	};
	struct log_progress_scale s = log_progress_scale_of(rows, 3);

	(void)state;
	assert_int_equal(s.to, 5000);
	assert_int_equal(s.from, 4700);
	assert_int_equal(log_progress_columns(&s, 5000, 30), 30);
	assert_int_equal(log_progress_columns(&s, 4999, 30), 29);
	assert_int_equal(log_progress_columns(&s, 4800, 30), 10);
	assert_int_equal(log_progress_columns(&s, 4, 30), 0);
	/* One that is far behind does not flatten the others' race. */
	rows[2] = (struct log_progress_row){true, {90, 90, 90, 90}};
	s = log_progress_scale_of(rows, 3);
	assert_int_equal(s.from, 4700);
	assert_true(log_progress_is_behind(&s, 90));
	assert_false(log_progress_is_behind(&s, 4800));
	rows[2].known = false;
	/* A new cluster, and one that is silent. */
	rows[0] = rows[1] = (struct log_progress_row){true, {2, 2, 2, 1}};
	s = log_progress_scale_of(rows, 3);
	assert_int_equal(s.from, 0);
	assert_int_equal(s.to, 10);
	s = log_progress_scale_of(rows, 0);
	assert_true(s.to > s.from);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_line_goes_from_dot_to_dot),
		cmocka_unit_test(an_area_is_filled_to_the_ground),
		cmocka_unit_test(a_gap_stays_empty_and_joins_nothing),
		cmocka_unit_test(what_is_off_the_scale_is_drawn_at_its_edge),
		cmocka_unit_test(in_blocks_the_lower_line_stands_in_front),
		cmocka_unit_test(sparks_show_each_value_in_a_cell),
		cmocka_unit_test(scales_end_at_round_numbers),
		cmocka_unit_test(numbers_have_three_figures_and_a_unit),
		cmocka_unit_test(what_is_measured_keeps_its_width),
		cmocka_unit_test(heat_is_where_most_commits_are),
		cmocka_unit_test(the_logs_scale_reaches_from_the_slowest_to_the_newest),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
