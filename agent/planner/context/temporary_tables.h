/* The list of a session's temporary tables, by database. The session maintains it; the planner
 * looks up the hidden names under which the tables are stored (common/mysql/temporary.h). */
#ifndef DROVER_AGENT_PLANNER_CONTEXT_TEMPORARY_TABLES_H
#define DROVER_AGENT_PLANNER_CONTEXT_TEMPORARY_TABLES_H

#include "common/mysql/schema/catalog.h"
#include "common/mysql/temporary.h"

/* The session's tables in one database. */
struct temporary_database {
	struct temporary_database *next;
	char name[SQL_NAMESPACE_MAX];
	struct catalog *tables; /* by their stored names; NULL: none yet */
	bool stale;		/* `tables` must be read again */
	uint64_t least;		/* the lowest log index at which to read them */
};

/* A table that the session has dropped, and that may still be there. */
struct temporary_gone {
	struct temporary_gone *next;
	/* The entry is freed once this database lacks the table. NULL: when the session ends. */
	const struct temporary_database *in;
	size_t n;
	uint8_t name[]; /* as stored */
};

struct temporaries {
	char prefix[TEMPORARY_NUMBER_AT + 1]; /* of the stored names */
	uint32_t made_n;		      /* tables created or renamed; the next one's number */
	uint32_t from_n;		      /* all lower-numbered tables are gone */
	uint64_t made_in;		      /* the transaction in which the newest was made */
	struct temporary_database *first;
	struct temporary_gone *gone;
	uint16_t rows_params_n;
	struct buf rows; /* an INSERT … SELECT that follows the definition */
};

void temporaries_init(struct temporaries *t, uint64_t process, uint32_t connection);
void temporaries_done(struct temporaries *t);

/* Has the session any, or may it have? `t` may be NULL. */
bool temporaries_any(const struct temporaries *t);
/* NULL: the session has had none in that database. */
struct temporary_database *temporaries_in(const struct temporaries *t, const char *database);
/* Looks a table up by the name that the session uses; NULL if not found. */
const struct catalog_table *temporaries_find(const struct temporary_database *in,
					     struct slice name);
uint32_t temporaries_count(const struct temporaries *t);

#endif
