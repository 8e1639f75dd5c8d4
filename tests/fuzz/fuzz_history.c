/* History files. Any input must give either a history that is the same after writing and reading it
 * and can be checked, or an error that names the line. */
#include "common/buf.h"
#include "console/testing/history/verdict.h"
#include "tests/fuzz/target.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

static char *written(const struct history *h, size_t *ret_n)
{
	char *text = NULL;
	FILE *f = open_memstream(&text, ret_n);

	int rc = history_write(h, f, NULL);
	fclose(f);
	assert(rc == 0);
	return text;
}

static void judge(const struct history *h)
{
	static const struct verdict_limits limits = {20000, 1 << 20};
	struct judgement j;
	struct err e = {0};
	int rc = history_judge(h, &limits, &j, &e);

	if (rc) {
		assert(rc == ERR_INVALID && strlen(e.text) > 0);
		return;
	}
	assert(strlen(j.summary) > 0);
	assert((j.verdict == VERDICT_VIOLATED) == (j.anomaly[0] != 0));
	judgement_done(&j);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct history *h, *again;
	struct err e = {0};

	if (size == 0)
		return 0;
	FILE *f = fmemopen((void *)(uintptr_t)data, size, "r");
	int rc = history_read(&h, f, "f", &e);
	fclose(f);
	if (rc) {
		assert((rc == ERR_INVALID || rc == ERR_LIMIT) && strncmp(e.text, "f:", 2) == 0);
		return 0;
	}
	size_t n, m;
	char *first = written(h, &n), *second;
	f = fmemopen(first, n, "r");
	rc = history_read(&again, f, "f", &e);
	fclose(f);
	assert(rc == 0);
	second = written(again, &m);
	assert(n == m && memcmp(first, second, n) == 0);
	judge(again);
	history_free(h);
	history_free(again);
	free(first);
	free(second);
	return 0;
}
