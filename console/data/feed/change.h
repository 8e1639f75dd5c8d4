/* Prints the changes of a log entry, one line for each change, as a table, TSV or JSON.
 *
 * An entry can show the rows that transactions inserted, updated and deleted, the statements that
 * are replicated as text, and the counters of AUTOINCREMENT. An entry that changes no data (a new
 * leader's first entry, a barrier for digests, a membership change) gets one line.
 */
#ifndef DROVER_CONSOLE_DATA_FEED_CHANGE_H
#define DROVER_CONSOLE_DATA_FEED_CHANGE_H

#include "common/proto/change.h"
#include "common/proto/tx_position.h"
#include "common/err.h"
#include "console/data/feed/log_page.h"
#include "console/data/sql/print.h"

/* Receives a line with its newline; the text is valid only during the call. A result other than 0
 * stops the printing and is returned from it. */
typedef int change_take(void *ctx, struct slice line);

struct change_options {
	FILE *out;
	enum print_form form;
	change_take *take; /* JSON only: used instead of `out` */
	void *ctx;	   /* of `take` */
	struct change_scope scope;
};

struct change_printer;

/* Everything that the options point to must outlive the printer. */
int change_printer_new(struct change_printer **ret_printer, const struct change_options *o,
		       struct err *e);
void change_printer_free(struct change_printer *p);

/* Prints the column headings of table and TSV. */
void change_print_heads(struct change_printer *p);

/* ERR_PROTOCOL: the payload does not decode. Changes before the error have been printed. */
int change_print(struct change_printer *p, const struct log_entry *entry, struct err *e);

/* JSON: prints a line that is not a change. It says that the feed begins after `seq` (op "start")
 * or has reached it (op "position"). Other forms print nothing. */
int change_print_position(struct change_printer *p, const char *op, uint64_t seq, struct err *e);

/* Sets the incarnation id that these lines report. */
void change_printer_set_incarnation(struct change_printer *p, uint64_t incarnation);

/* Leaves out the transactions before `first` in its entry, and those after `last` in its entry. */
void change_printer_set_ends(struct change_printer *p, struct tx_position first,
			     struct tx_position last);

/* The index of the newest entry of which a line was printed. */
uint64_t change_printed(const struct change_printer *p);

#endif
