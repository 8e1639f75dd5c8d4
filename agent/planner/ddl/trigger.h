/* Plans CREATE TRIGGER.
 *
 * From feature level 3 on, bodies are compiled by rules/program.h. The rest of this describes the
 * format of release 0.2.0, whose order of triggers both share.
 *
 * SQLite's triggers have statements on rows and nothing else. So an IF becomes a condition in each
 * statement, and a variable is replaced by what it was set to. What is read from tables is read
 * when MySQL would, and kept in a row of sqlite_sequence until the trigger ends: that table takes
 * any value, and logs and locks nothing that is gone at the end of a statement (sequence.h).
 *
 * SET NEW.a changes the row after the write. Meanwhile a row `TABLE#set` in sqlite_sequence tells
 * the table's other triggers that this is not a client's UPDATE. They read the row's current
 * values, and so have to fire later: SQLite begins with the newest trigger. So a table's triggers
 * are recreated, in order, when one is added to those that set something. */
#ifndef DROVER_AGENT_PLANNER_DDL_TRIGGER_H
#define DROVER_AGENT_PLANNER_DDL_TRIGGER_H

#include "agent/planner/emit.h"

/* Placeholders in a body: for a saved value, TRIGGER_KEPT('name'), for a column that a BEFORE
 * trigger has set, TRIGGER_STORED('table', 'column'), and for one that may still be NULL,
 * TRIGGER_GIVEN('column'). */
#define TRIGGER_KEPT "DROVER_KEPT"
#define TRIGGER_STORED "DROVER_STORED"
#define TRIGGER_GIVEN "DROVER_GIVEN"

struct trigger {
	struct slice name;
	enum word time, event;	/* BEFORE, AFTER; INSERT, UPDATE, DELETE */
	const struct ast *body; /* a statement */
	struct slice sql;	/* the text that its offsets refer to */
	bool sets;		/* it has SET NEW.a */
	/* Format 2: it is a program (rules/program.h) with these settings of its creator. */
	bool compiled;
	bool interpreted; /* routine/compile.h */
	uint16_t collation;
	unsigned modes; /* sql_mode */
	struct attributes attributes;
};

/* Reads a trigger's definition by MySQL's text in it. false: it has none. */
bool trigger_read(struct emit *m, const struct catalog_trigger *from, struct trigger *ret);
/* Does the body set a column of NEW? Also marks each such column in ret_columns, unless that is
 * NULL. */
bool trigger_sets(const struct my_table *t, const struct ast *body, bool *ret_columns);
/* Which columns do the table's BEFORE INSERT triggers set? NULL: the database has no triggers. */
const bool *trigger_gives(struct emit *m, const struct catalog *c, const struct my_table *t);
/* A column that a BEFORE INSERT trigger sets may be NULL until then, even if it is NOT NULL. Does
 * this column need a placeholder for that NULL? The placeholder is x'', which is not a value of its
 * type. */
bool trigger_keeps_null(const struct my_column *c);

/* Drops and creates the table's triggers. The last statement may be left for the caller to end. */
void trigger_remake(struct emit *m, const struct catalog *c, const struct my_table *t);
/* Compiles the triggers again that depend on a new, altered or renamed table or view. */
enum table_change { TABLE_CREATED, TABLE_ALTERED, TABLE_RENAMED };
void trigger_refresh(struct emit *m, const struct catalog *c, const struct my_table *t,
		     enum table_change change);

/* The same for a list of views that are dropped. */
void trigger_refresh_dropped(struct emit *m, const struct catalog *c, const struct ast *views);
/* The same for a routine. `now`: NULL if it is dropped. */
void trigger_refresh_routine(struct emit *m, const struct catalog *c, enum word word,
			     struct slice name, const struct definition *now);

/* Writes the statements between BEGIN and END. `stored`: the columns that others have set
 * before; NULL: none. */
void trigger_put_body(struct emit *m, const struct catalog *c, const struct my_table *t,
		      const struct trigger *trigger, const bool *stored);

/* For the body: an expression of MySQL's in SQLite's SQL, and an INSERT, UPDATE or DELETE that
 * happens if `when` is true or empty. false: it cannot be expressed. */
bool trigger_put_expression(struct emit *m, struct slice text);
/* A value as the column stores it, as far as SQLite's functions can. */
bool trigger_put_stored(struct emit *m, const struct my_table *t, const struct my_column *column,
			const struct ast *x);
bool trigger_put_change(struct emit *m, const struct catalog *c, const struct ast *x,
			struct slice when);

void plan_create_trigger(struct emit *m, const struct ast *x);

#endif
