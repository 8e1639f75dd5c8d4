/* Rewrites an INSERT or UPDATE so that it reveals the existing rows whose keys it collides with,
 * its duplicates (transaction/duplicates.h). Each rewritten statement is called a form. */
#ifndef DROVER_AGENT_STORE_FOOTPRINT_DUPLICATE_FORMS_H
#define DROVER_AGENT_STORE_FOOTPRINT_DUPLICATE_FORMS_H

#include "agent/store/footprint/footprint.h"

enum duplicates_form {
	DUPLICATES_SAME_EFFECT,
	DUPLICATES_SKIP_ALL, /* no duplicate is an error, and foreign keys are checked at the end */
};

/* These return NULL if the statement has no such form, or on an error. */
sqlite3_stmt *duplicates_prepare_insert(struct schema *s, const struct statement *st,
					enum duplicates_form form);
sqlite3_stmt *duplicates_prepare_update(struct schema *s, const struct statement *st);

/* Records in the footprint where this trigger may skip rows, as with OR IGNORE. false: no
 * memory. */
bool duplicates_read_trigger(struct footprint *f, struct slice sql);

#endif
