/* The flags that `drover load generate` and `drover load run` have in common, and what they mean to
 * a plan. */
#ifndef DROVER_CONSOLE_TESTING_LOAD_DEPLOY_PLAN_FLAGS_H
#define DROVER_CONSOLE_TESTING_LOAD_DEPLOY_PLAN_FLAGS_H

#include "common/version.h"
#include "console/cli/command.h"
#include "console/testing/load/deploy/plan.h"

/* Rows of a command's table. */
#define PLAN_FLAGS                                                                               \
	{"source", 's',	 FLAG_TEXT,                                                              \
	 "NAME",   NULL, "mysql, postgresql, mongodb, neo4j, kafka, csv, jsonl or drover"},      \
		{"schema", 0, FLAG_TEXT, "FILE", NULL, "table definitions"},                     \
		{"workload", 0, FLAG_TEXT, "FILE", NULL, "statements to run for --duration"},    \
		{"preset", 0,	    FLAG_TEXT,                                                   \
		 "SIZE",   "small", "small, medium or large: defaults for the sizes below"},     \
		{"workers", 'w', FLAG_NUMBER, "N", NULL, "number of workers"},                   \
		{"row-count", 'r', FLAG_NUMBER, "N", NULL, "rows per table"},                    \
		{"batch-size", 0, FLAG_NUMBER, "N", NULL, "rows per batch"},                     \
		{"cpu-limit", 0, FLAG_TEXT, "CORES", NULL, "per container, such as 0.5"},        \
		{"memory-limit", 0, FLAG_TEXT, "SIZE", NULL, "per container, such as 512Mi"},    \
		{"tmpfs", 0, FLAG_BOOL, NULL, NULL, "the database keeps its data in memory"},    \
		{"tmpfs-size", 0, FLAG_TEXT, "SIZE", NULL, "size of the tmpfs, such as 1Gi"},    \
		{"seed", 0, FLAG_NUMBER, "N", "42", "seed for the generated rows"},              \
		{"duration", 0, FLAG_DURATION, "TIME", NULL, "duration of the mixed phase"},     \
		{"rate", 0, FLAG_REAL, "N", NULL, "operations per second per worker"},           \
		{"stages", 0,	 FLAG_TEXT,                                                      \
		 "LIST",   NULL, "rates to run one after the other, each for --duration"},       \
		{"find-limit", 0,    FLAG_TEXT,                                                  \
		 "LIMIT",      NULL, "search for the highest rate that keeps, say, 'p99<20ms'"}, \
		{"read-ratio", 0, FLAG_REAL, "SHARE", NULL, "fraction of reads, 0 to 1"},        \
		{"hot-keys", 0, FLAG_NUMBER, "N", NULL, "rows that get 80 % of operations"},     \
	{                                                                                        \
		"image", 0, FLAG_TEXT, "IMAGE", PLAN_IMAGE ":" DROVER_VERSION,                   \
			"worker image, from 'make image-load'"                                   \
	}

#define PLAN_IMAGE "localhost/drover-load"

/* ERR_INVALID: the text says which flag is missing or wrong, and what would be right. The options'
 * texts are borrowed from the command line. With --workload, `schema` may be NULL; plan_make
 * rejects that. The command also has the flag --warm-up, and checks the flags of the mixed phase
 * with mix_flags_read. */
int plan_flags_read(const struct cli *cli, struct plan_options *ret_options, struct err *e);

/* "512Mi", "1.5Gi", "2g", "268435456"; not 0. */
bool plan_parse_bytes(const char *text, uint64_t *ret_bytes);
/* "0.5", "2", "500m"; not 0. */
bool plan_parse_cpu(const char *text, uint32_t *ret_milli);

#endif
