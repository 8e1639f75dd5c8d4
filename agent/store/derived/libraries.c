#include "agent/store/derived/libraries.h"

#define PCRE2_CODE_UNIT_WIDTH 8

#include <math.h>
#include <pcre2.h>
#include <sqlite3.h>
#include <stdatomic.h>
#include <string.h>
#include <xxhash.h>
#include <zlib.h>

#define SAMPLES 1000

/* Called through pointers, or the compiler would combine sin() and cos() into sincos(). */
static double (*const volatile functions[])(double) = {acos, acosh, asin, asinh, atan,	atanh,
						       cos,  cosh,  exp,  log,	 log10, log2,
						       sin,  sinh,  tan,  tanh};

static uint64_t add_result(uint64_t hash, double result)
{
	return isnan(result) ? hash : XXH64(&result, sizeof result, hash);
}

static uint64_t sample_math(double x, uint64_t hash)
{
	for (size_t i = 0; i < sizeof functions / sizeof functions[0]; i++)
		hash = add_result(add_result(hash, functions[i](x)), functions[i](1 / x));
	return add_result(add_result(hash, pow(x, 0.3)), atan2(x, 3));
}

static uint64_t compute(void)
{
	char pcre2[64] = "";
	uint64_t hash = XXH64(zlibVersion(), strlen(zlibVersion()), 0);

	pcre2_config(PCRE2_CONFIG_VERSION, pcre2);
	hash = XXH64(pcre2, strlen(pcre2), hash);
	for (int i = 1; i <= SAMPLES; i++)
		hash = sample_math(i / 97.0, hash);
	return hash | 1;
}

uint64_t libraries_fingerprint(void)
{
	static atomic_uint_fast64_t known;

	if (!known)
		known = compute();
	return known;
}

uint64_t libraries_with_sqlite(void)
{
	return XXH64(sqlite3_sourceid(), strlen(sqlite3_sourceid()), libraries_fingerprint()) | 1;
}
