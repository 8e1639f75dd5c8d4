/* What a worker of a load test reports at the end, and its form as JSON: results/worker-1.json.
 *
 * A load test has two phases (result_phase.h). First the tables are filled ("populate"), then rows
 * are read and updated at random, or a workload runs ("mixed"); either may be missing.
 */
#ifndef DROVER_CONSOLE_TESTING_LOAD_RESULT_RESULT_H
#define DROVER_CONSOLE_TESTING_LOAD_RESULT_RESULT_H

#include "common/err.h"
#include "console/testing/load/result/result_phase.h"

#include <jansson.h>

#define RESULT_ERRORS_MAX 16
#define RESULT_SETTINGS_MAX 24

struct result_error {
	char code[32]; /* "CONFLICT" */
	uint64_t count;
	char text[ERR_TEXT_MAX]; /* of the newest one */
};

struct result_table {
	char name[64];
	uint64_t rows; /* written by this worker, also before a restart */
};

struct result_environment {
	uint32_t cpu_cores;
	uint64_t memory_mb;
	bool tmpfs; /* the results or data directory is on a tmpfs */
	uint64_t tmpfs_size_mb;
	double cpu_limit; /* cores; 0: none */
	uint64_t memory_limit_mb;
	char warning[256]; /* about fewer resources than requested; "": none */
};

/* Outcome of comparing the data with what must be there. */
struct result_verification {
	bool present;
	uint64_t expected, found, missing, differing, additional;
	char examples[10][256]; /* "users: row 17 (id 18) is missing" */
	uint32_t examples_n;
};

/* A flag that the worker ran with. */
struct result_setting {
	char name[24];	 /* "row-count" */
	char value[256]; /* "": it takes none */
};

struct result {
	char worker[64]; /* "worker-1" */
	char host[256];
	char source[32];     /* "postgresql" */
	char server[128];    /* product and version */
	uint64_t started_ms; /* since 1970 */
	uint64_t completed_ms;
	bool success;
	uint32_t restarts;
	struct result_setting settings[RESULT_SETTINGS_MAX];
	size_t settings_n;
	struct result_environment environment;
	struct result_table *tables;
	size_t tables_n;
	struct result_phase populate, mixed;
	struct result_error errors[RESULT_ERRORS_MAX]; /* the most frequent first */
	size_t errors_n;
	struct result_verification verification;
};

/* NULL: no memory. */
json_t *result_json(const struct result *r);
/* ERR_INVALID: the text names the key that is missing or wrong. */
int result_from_json(struct result **ret_result, const json_t *json, struct err *e);

json_t *result_settings_json(const struct result *r);
/* NULL: the worker had no such flag. */
const char *result_setting(const struct result *r, const char *name);

/* Writes it whole or not at all: a reader never sees half a file. */
int result_write(const struct result *r, const char *path, struct err *e);
int result_read(struct result **ret_result, const char *path, struct err *e);
struct result *result_copy(const struct result *r); /* NULL: no memory */
void result_free(struct result *r);

/* Adds errors of one kind; `text` is the newest one. */
void result_error_add(struct result *r, const char *code, uint64_t count, const char *text);

#endif
