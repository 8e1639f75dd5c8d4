/* Describes a SQLite library, and what a construct needs of one.
 *
 * Every node uses its system's library. Versions are numbers as sqlite3_libversion_number() returns
 * them. Some features also depend on how the library was built.
 *
 * Threads: pure.
 */
#ifndef DROVER_COMMON_SQLITE_NEED_H
#define DROVER_COMMON_SQLITE_NEED_H

#include "common/err.h"

#include <jansson.h>
#include <stdint.h>

#define SQLITE_3(minor) (3000000u + 1000u * (minor))
#define SQLITE_OLDEST SQLITE_3(40)  /* that drover runs with */
#define SQLITE_UNKNOWN SQLITE_3(55) /* the first whose additions dialect.h does not know */

/* The values are sent and stored. */
enum sqlite_option { SQLITE_WITH_GEOPOLY = 1, SQLITE_WITH_PERCENTILE = 2 };

struct sqlite_library {
	uint32_t version; /* 0: not known; it then meets only what all supported versions meet */
	uint32_t options;
};

#define SQLITE_WHAT_MAX 64

/* What a library does with a construct that it lacks. */
enum sqlite_lack {
	SQLITE_LACK_OTHER,    /* it gives another result, or perhaps fails */
	SQLITE_LACK_FUNCTION, /* it fails when it resolves the expression */
	SQLITE_LACK_SYNTAX,   /* it cannot parse the definition */
};

struct sqlite_need {
	uint32_t since;	  /* the first version that has the construct; or 0 */
	uint32_t until;	  /* the first version that refuses it; or 0 */
	uint32_t options; /* enum sqlite_option */
	enum sqlite_lack lack;
	char what[SQLITE_WHAT_MAX]; /* "timediff()": ASCII, and never a client's names or data */
};

/* Called for each need that is found. A result other than 0 ends the search and is returned. */
typedef int sqlite_need_found(void *ctx, const struct sqlite_need *need, struct err *e);

/* How code that runs SQL asks about the other nodes' libraries. All NULL: there are none. */
struct sqlite_gate {
	sqlite_need_found *admit; /* fails if some node lacks the construct */
	sqlite_need_found *used;  /* notes that the data or the log contain it; never fails */
	void *ctx;
};

/* The library of this process. */
struct sqlite_library sqlite_library_own(void);
bool sqlite_library_meets(struct sqlite_library library, const struct sqlite_need *need);

struct sqlite_text {
	char text[80];
};
struct sqlite_text sqlite_version_text(uint32_t version);	     /* "3.46.1" */
struct sqlite_text sqlite_need_text(const struct sqlite_need *need); /* "SQLite 3.44 or later" */

/* {"version":"3.46.1","number":3046001,"options":0}; the version is null if it is not known. */
json_t *sqlite_library_json(struct sqlite_library library);
struct sqlite_library sqlite_library_of_json(const json_t *json);

/* ERR_UNSUPPORTED: the library of this process lacks it. A sqlite_need_found; ctx is not used. */
int sqlite_need_check_own(void *ctx, const struct sqlite_need *need, struct err *e);
/* Checks a construct against a cluster's members: a list of libraries in JSON, each with a "name".
 * ERR_UNSUPPORTED: the text names the construct, the member with the oldest library that lacks it,
 * and what to do. A construct that no member has is accepted: it fails in the same way everywhere,
 * and a view may always have named a function that does not exist. That does not hold for
 * syntax. */
int sqlite_need_check_members(const json_t *members, const struct sqlite_need *need, struct err *e);

#endif
