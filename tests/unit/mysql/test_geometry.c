/* The readers of WKT and WKB, on valid and on damaged input. */
#include "common/mysql/geometry.h"
#include "common/proto/wire.h"
#include "tests/unit/kits/seed.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#define BYTES_MAX (1u << 24)
#define ROUNDS 20000

static const char *const samples[] = {
	"POINT(-0 1.5e300)",
	"LINESTRING(0.1 2,3 -4)",
	"POLYGON((0 0,9 0,9 9,0 0),(1 1,2 1,2 2,1 1))",
	"MULTIPOINT((1 2),(3 4))",
	"MULTILINESTRING((1 2,3 4),(5 6,7 8))",
	"MULTIPOLYGON(((0 0,1 0,1 1,0 0)))",
	"GEOMETRYCOLLECTION(POINT(1 2),GEOMETRYCOLLECTION EMPTY,MULTIPOINT((1 2)))",
};
#define SAMPLES_N (sizeof samples / sizeof samples[0])

static struct buf input, wkb, wkt, again;
static unsigned seed;

static size_t below(size_t n)
{
	return (size_t)rand_r(&seed) % n;
}

/* Returns whether the WKB is valid. If so, its WKT must describe the same value. */
static bool converts(struct slice given)
{
	struct geometry g;

	buf_clear(&wkb);
	buf_clear(&wkt);
	buf_clear(&again);
	wire_u32(&wkb, 4326);
	if (!geometry_convert(given, (struct geometry_output){.wkb = &wkb, .wkt = &wkt}))
		return false;
	assert_true(geometry_read(buf_slice(&wkb), &g));
	assert_int_equal(g.srid, 4326);
	assert_int_equal(g.wkb.n, given.n);
	assert_true(geometry_parse(buf_slice(&wkt), &again));
	assert_true(slice_eq(buf_slice(&again), g.wkb));
	return true;
}

static bool parses(struct slice text)
{
	buf_clear(&input);
	return geometry_parse(text, &input) && converts(buf_slice(&input));
}

/* The copy has no spare bytes, so that a sanitizer sees a read past its end. */
static bool accepts_damaged(struct slice valid, bool (*read)(struct slice))
{
	static const char likely[] = "(), -.e19\0\1\2\3\4\5\6\7\177\377";
	size_t n = below(4) ? valid.n : 1 + below(valid.n + 8);
	uint8_t *copy = malloc(n);

	assert_non_null(copy);
	for (size_t i = 0; i < n; i++)
		copy[i] = valid.p[i % valid.n];
	for (size_t left = 1 + below(3); left > 0; left--) {
		size_t at = below(n);
		copy[at] = below(4) ? (uint8_t)likely[below(sizeof likely)] : (uint8_t)below(256);
	}

	bool accepted = read(slice_of(copy, n));
	free(copy);
	return accepted;
}

static void values_convert_back_and_no_part_of_one_is_valid(void **state)
{
	(void)state;
	for (size_t i = 0; i < SAMPLES_N; i++) {
		assert_true(parses(slice_str(samples[i])));
		assert_string_equal(buf_str(&wkt), samples[i]);
		for (size_t n = 0; n < input.len; n++)
			assert_false(converts(slice_of(input.data, n)));
		for (size_t n = 0; samples[i][n]; n++)
			assert_false(parses(slice_of(samples[i], n)));
	}
}

static void damaged_input_is_rejected_or_converts_back(void **state)
{
	unsigned texts = 0, binaries = 0;

	(void)state;
	seed = (unsigned)(getenv("SEED") ? strtoul(getenv("SEED"), NULL, 10) : default_seed());
	print_message("SEED=%u\n", seed);
	for (unsigned i = 0; i < ROUNDS; i++) {
		struct slice sample = slice_str(samples[i % SAMPLES_N]);
		texts += accepts_damaged(sample, parses);
		assert_true(parses(sample));
		binaries += accepts_damaged(buf_slice(&input), converts);
	}
	assert_in_range(texts, ROUNDS / 200, ROUNDS / 2);
	assert_in_range(binaries, ROUNDS / 10, ROUNDS * 9 / 10);
}

static void nesting_is_bounded(void **state)
{
	static const unsigned depths[] = {GEOMETRY_DEPTH_MAX, GEOMETRY_DEPTH_MAX + 1, 300000};

	(void)state;
	for (size_t i = 0; i < sizeof depths / sizeof depths[0]; i++) {
		buf_clear(&input);
		buf_clear(&wkt);
		for (unsigned k = 0; k <= depths[i]; k++) {
			geometry_put_kind(&input, GEOMETRY_COLLECTION);
			wire_u32(&input, k < depths[i]);
			buf_put_text(&wkt, "GEOMETRYCOLLECTION(");
		}
		for (unsigned k = 0; k <= depths[i]; k++)
			buf_put_text(&wkt, ")");
		assert_int_equal(geometry_parse(buf_slice(&wkt), &again), i == 0);
		assert_int_equal(converts(buf_slice(&input)), i == 0);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(values_convert_back_and_no_part_of_one_is_valid),
		cmocka_unit_test(damaged_input_is_rejected_or_converts_back),
		cmocka_unit_test(nesting_is_bounded),
	};
	struct buf *const all[] = {&input, &wkb, &wkt, &again, NULL};

	for (size_t i = 0; all[i]; i++)
		buf_init(all[i], BYTES_MAX);
	int failed = cmocka_run_group_tests(tests, NULL, NULL);
	for (size_t i = 0; all[i]; i++)
		buf_done(all[i]);
	return failed;
}
