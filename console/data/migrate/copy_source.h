/* The source of a copy: a snapshot, and the definitions as they were at its position.
 *
 * While it is open, schema changes of a server's tables wait. Tables without transactions are not
 * in the snapshot, so writes to them wait too, until `locker` is closed.
 *
 * Threads: one.
 */
#ifndef DROVER_CONSOLE_DATA_MIGRATE_COPY_SOURCE_H
#define DROVER_CONSOLE_DATA_MIGRATE_COPY_SOURCE_H

#include "console/data/migrate/dictionary.h"
#include "console/data/migrate/relation.h"

struct source_table {
	const struct stored_object *object;
	struct relation *relation;
	bool transactional;   /* by its ENGINE, which in the cluster is only a name */
	bool locked;	      /* it must be read through `locker` */
	uint64_t rows, bytes; /* estimates, at least 1 */
};

struct source_database {
	char collation[DICTIONARY_COLLATION_SIZE];
	struct stored_objects objects; /* the first tables_n are the tables */
	struct source_table *tables;
	size_t tables_n;
};

struct copy_source {
	struct remote reader, locker;
	struct positions at;
	struct source_database databases[MIGRATION_DATABASES_MAX];
};

/* Close it also after a failure. ERR_CONFLICT: definitions kept changing. */
int copy_source_open(struct copy_source *s, const struct migration *m, struct err *e);
void copy_source_close(struct copy_source *s);

#endif
