/* Private to authorize.h. authorize.c has the rules of statements, authorize_rows.c those of
 * queries and changes, and authorize_uses.c collects what they use and looks into stored objects.
 */
#ifndef DROVER_AGENT_PLANNER_AUTHORIZE_STATE_H
#define DROVER_AGENT_PLANNER_AUTHORIZE_STATE_H

#include "agent/planner/authorize.h"

/* An object that is used, or the name of a call that may be a stored routine. */
struct use {
	struct use *next;     /* in the order of the statement */
	struct use *below[2]; /* in the search tree */
	struct permission r;
	enum word routine; /* FUNCTION, PROCEDURE, or 0 */
	bool opens;	   /* the object's rows are used; for a view, also those of its tables */
	bool may_warn;	   /* release 0.4.0 did not require it: see emit_reject() */
};

struct authorization {
	struct use *first, **last; /* each only once */
	struct use *root;	   /* the same uses as a search tree */
	bool calls_stored;	   /* otherwise all calls are built-in functions */
	/* The routines that the statement uses or creates become part of a trigger. */
	bool in_trigger;
	bool deferred; /* it is for a trigger, and nothing is checked now */
	bool exempt;   /* it names a table that needs no privileges */
};

struct auth_walk {
	struct emit *m;
	struct authorization *a;
	struct slice database;	     /* the default for unqualified names */
	struct slice view, definers; /* as in struct permission */
	uint32_t flags;		     /* likewise */
	uint32_t ignored;	     /* privileges that are not required */
	bool opens, may_warn;	     /* as in struct use */
	bool stored;		     /* it is in a view, routine or trigger */
	struct slice defined_in;     /* the database of the table that is created or altered */
	struct slice row;	     /* the table of NEW and OLD */
	/* The table that is changed, if it is not known yet whether its columns are read. */
	const struct ast *target;
	const struct enclosing *enclosing;
};

/* --- authorize_uses.c. `x` names an object, perhaps with its database. --- */

/* NULL: there is none, or it has to be loaded (m->waits). */
const struct catalog *authorize_catalog(const struct auth_walk *w, const struct ast *x);
struct slice authorize_database(const struct auth_walk *w, const struct ast *x);
void authorize_require(const struct auth_walk *w, const struct ast *x, uint32_t privileges);
/* For a table of w->database, or with an empty name for all of it. */
void authorize_require_on(const struct auth_walk *w, struct slice table, uint32_t privileges);
void authorize_note_call(const struct auth_walk *w, const struct ast *x);

/* --- authorize_rows.c --- */

/* Requires what the queries and changes in the tree need. */
void authorize_visit(struct auth_walk *w, const struct ast *x);
/* For the tables that are children of `x`, also through joins. */
void authorize_require_tables(const struct auth_walk *w, const struct ast *x, uint32_t privileges);

#endif
