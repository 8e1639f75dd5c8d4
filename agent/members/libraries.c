#include "agent/members/libraries.h"

#define PCRE2_CODE_UNIT_WIDTH 8

#include <math.h>
#include <pcre2.h>
#include <string.h>
#include <xxhash.h>
#include <zlib.h>

#define SAMPLES 2000

static uint64_t sample_math(double x, uint64_t hash)
{
	const double results[] = {
		acos(1 / (1 + x)),
		acosh(1 + x),
		asin(1 / (1 + x)),
		asinh(x),
		atan(x),
		atan2(x, 3),
		atanh(1 / (2 + x)),
		cos(x),
		cosh(x),
		exp(x),
		log(x),
		log10(x),
		log2(x),
		pow(x, 0.3),
		sin(x),
		sinh(x),
		tan(x),
		tanh(x),
	};

	return XXH64(results, sizeof results, hash);
}

uint64_t libraries_fingerprint(void)
{
	char pcre2[64] = "";
	uint64_t hash = XXH64(zlibVersion(), strlen(zlibVersion()), 0);

	pcre2_config(PCRE2_CONFIG_VERSION, pcre2);
	hash = XXH64(pcre2, strlen(pcre2), hash);
	for (int i = 1; i <= SAMPLES; i++)
		hash = sample_math(i / 97.0, hash);
	return hash | 1;
}
