/* Reads and edits the text of definitions, for the files behind dictionary.h. Pure. */
#ifndef DROVER_CONSOLE_DATA_MIGRATE_DICTIONARY_TEXT_H
#define DROVER_CONSOLE_DATA_MIGRATE_DICTIONARY_TEXT_H

#include "common/mysql/parse/parse.h"
#include "console/data/migrate/dictionary.h"

/* `sql_mode` may be NULL. */
struct parse_options dictionary_text_options(const char *sql_mode);

enum schedule_status { SCHEDULE_UNCHANGED, SCHEDULE_ON, SCHEDULE_OFF, SCHEDULE_OF_REPLICA };
enum schedule_status dictionary_text_status(const struct stored_object *event);
/* Appends the ALTER EVENT that adds or removes the guard, and keeps the definer. */
void dictionary_text_put_switch(const struct stored_object *event, bool guarded, struct buf *b);

/* Appends o->sql, with a guard if it is a trigger or an enabled event. false: it is malformed. */
bool dictionary_text_put_guarded(const struct stored_object *o, struct buf *b);
/* Removes a guard from o->sql in place, and sets o->guarded if there was one. */
void dictionary_text_unguard(struct stored_object *o);

/* Whether the cluster has it in SQLite's dialect, of which o->sql is only an approximation. */
bool dictionary_text_is_sqlite(const struct stored_object *o);
/* Ignores the counters of tables. */
bool dictionary_text_is_same(const char *a, const char *b);
/* Returns the part of table->sql, possibly empty, with the trailing keys that can be added after
 * the rows. Unless `alter` is NULL, the ALTER TABLE that adds them is appended to it. */
struct slice dictionary_text_last_keys(const struct stored_object *table, struct buf *alter);

#endif
