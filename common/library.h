/* Optional libraries, loaded when they are first needed.
 *
 * drover is not linked with them, so that it can be installed without them, and needs no headers of
 * theirs to be built. A module declares what it calls itself:
 *
 *	static struct {
 *		int (*libversion)(void);
 *	} pq;
 *	static const struct library_symbol symbols[] = {{"PQlibVersion", &pq.libversion}, {0}};
 *	static struct library library = {
 *		.text = "PostgreSQL's client library", .file = "libpq.so.5",
 *		.package = "libpq5", .symbols = symbols,
 *	};
 *
 * and calls library_load(&library, e) before it uses them. A library stays loaded until the program
 * ends.
 *
 * Threads: any.
 */
#ifndef DROVER_COMMON_LIBRARY_H
#define DROVER_COMMON_LIBRARY_H

#include "common/err.h"

struct library_symbol {
	const char *name;
	void *function; /* address of the pointer that gets the function's address */
};

struct library {
	const char *text;		      /* what it is, for messages */
	const char *file;		      /* with its ABI's number: "libpq.so.5" */
	const char *package;		      /* of Debian */
	const struct library_symbol *symbols; /* ends with a NULL name */
	/* Use the copy that is linked into the program, if it has one (scripts/dist). */
	bool may_be_linked;
	bool loaded; /* private */
};

/* Loads the library unless that was done. ERR_NOT_FOUND: it is not installed; the text names the
 * package. ERR_UNSUPPORTED: it lacks a function. */
int library_load(struct library *l, struct err *e);

#endif
