/* The databases that a load test can start by itself: image, settings that fit the limits, health
 * check.
 *
 * Settings are those of a database that is there to be filled fast, and may lose its data when the
 * machine fails. None costs more memory than the container has.
 */
#ifndef DROVER_CONSOLE_TESTING_LOAD_DEPLOY_DATABASES_H
#define DROVER_CONSOLE_TESTING_LOAD_DEPLOY_DATABASES_H

#include "console/testing/load/deploy/plan.h"

struct database {
	const char *name;     /* as --source takes it; also of its service */
	const char *other;    /* another name, or NULL */
	const char *image;    /* NULL: workers write files, there is no service */
	uint16_t port;	      /* that workers connect to */
	const char *address;  /* what workers connect to, without a password; contains NAME:PORT */
	const char *data;     /* directory with the data; of files: where workers write them */
	uint64_t memory_min;  /* with less it does not start */
	uint64_t tmpfs_min;   /* size of the empty database's files, plus a margin */
	uint32_t user, group; /* as in struct plan_service */
	bool password;	      /* workers log in with one */
	/* Adds command, environment and health check. memory_bytes is what the settings may count
	 * on, without a tmpfs. */
	void (*fill)(struct deploy_plan *p, struct plan_service *s, uint64_t memory_bytes);
	/* Appends what readers of a table need to know; with it "EXTENSION/TABLE.EXTENSION" is
	 * written beside the schema. NULL: nothing. */
	void (*describe)(const struct data_table *t, struct buf *b);
	const char *extension;
};

extern const struct database databases[];		/* ends with name NULL */
const struct database *database_find(const char *name); /* NULL: none */

#endif
