/* Shared by duplicates.c and duplicates_text.c (other forms of a statement). */
#ifndef DROVER_AGENT_STORE_TRANSACTION_DUPLICATES_STATE_H
#define DROVER_AGENT_STORE_TRANSACTION_DUPLICATES_STATE_H

#include "agent/store/transaction/duplicates.h"

enum duplicates_form {
	DUPLICATES_SAME_EFFECT,
	DUPLICATES_SKIP_ALL, /* no duplicate is an error, and foreign keys are checked at the end */
};

/* These return NULL if the statement has no such form, or on an error. */
sqlite3_stmt *duplicates_prepare_insert(struct schema *s, const struct statement *st,
					enum duplicates_form form);
sqlite3_stmt *duplicates_prepare_update(struct schema *s, const struct statement *st);

#endif
