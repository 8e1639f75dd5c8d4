/* What the files behind compare.h share. Arrays of two have the source first. */
#ifndef DROVER_CONSOLE_DATA_MIGRATE_COMPARE_STATE_H
#define DROVER_CONSOLE_DATA_MIGRATE_COMPARE_STATE_H

#include "console/data/migrate/compare.h"

#include "console/data/migrate/compare_facts.h"
#include "console/data/migrate/relation.h"

enum { SOURCE, TARGET, SIDES };

/* A table that both sides have. */
struct table_pair {
	size_t database;
	const struct stored_object *definitions[SIDES];
	struct relation *relation;	  /* the source's; NULL until compare_describe() */
	struct relation *target_relation; /* NULL until the target's log needs it */
	uint64_t estimated_rows;
	bool has_snapshot; /* its engine has transactions */

	/* Which rows to compare: all, or those for which one of the conditions holds. */
	bool whole;
	struct buf conditions; /* each ends with a NUL */
	uint64_t conditions_n;

	bool written, altered; /* after the snapshot, as far as compare_log_ahead() has read */
	bool suspect;	       /* its rows differ or could not be read */
};

struct database_pair {
	struct stored_objects objects[SIDES];
	char collations[SIDES][DICTIONARY_COLLATION_SIZE];
};

struct comparison_pair {
	const struct migration *m;
	struct remote remotes[SIDES], *server;
	struct positions at;
	struct database_pair databases[MIGRATION_DATABASES_MAX];
	struct table_pair *tables; /* in the order of their databases */
	size_t tables_n;
	struct compared result;
	uint8_t hash_key[16]; /* random, so that no two rows collide in every run */

	struct remote watcher;	/* the source, outside its snapshot */
	struct positions ahead; /* how far compare_log_ahead() has read */
	bool lacks_log, schema_changed;
};

/* --- compare.c --- */

int compare_no_memory(struct err *e);
/* Selects the database on both sides. */
int compare_use(struct comparison_pair *p, size_t database, struct err *e);
int compare_describe(struct comparison_pair *p, struct table_pair *t, struct err *e);
/* Counts a difference, and lists it if there is space. `take_fields` may be NULL. */
void compare_report(struct comparison_pair *p, size_t database, const char *object,
		    const char *kind, json_t *take_fields, const char *format, ...)
	__attribute__((format(printf, 6, 7)));

/* --- compare_objects.c --- */

/* Compares the selected database's definitions, and adds to p->tables. */
int compare_objects(struct comparison_pair *p, size_t database, struct err *e);

/* --- compare_log.c --- */

/* Reduces the rows to compare to those that may have changed, if the log tells which. */
int compare_log_since(struct comparison_pair *p, const struct compared_before *since,
		      struct err *e);
/* Finds out what the source has changed after its snapshot, up to now. */
int compare_log_ahead(struct comparison_pair *p, struct err *e);

/* --- compare_rows.c --- */

/* The table's database is selected. After a failure, the connections can only be closed. */
int compare_rows(struct comparison_pair *p, struct table_pair *t, struct err *e);

#endif
