/* The keys of every list: filter, copy and save. They act on the topmost view, through its `rows`
 * and `search`.
 *
 * Rows are copied as TSV. A file's name selects its format: .tsv, .json, or else aligned text. In
 * TSV, a string that a spreadsheet would take for a formula gets an apostrophe in front.
 */
#ifndef DROVER_CONSOLE_WATCH_UI_LIST_KEYS_H
#define DROVER_CONSOLE_WATCH_UI_LIST_KEYS_H

#include "console/watch/ui/ui.h"

void list_keys_filter(struct ui *ui, void *state);
void list_keys_copy(struct ui *ui, void *state);
void list_keys_copy_all(struct ui *ui, void *state);
void list_keys_save(struct ui *ui, void *state);

/* Whether the text contains each word of the filter, in any case. */
bool list_keys_match(const char *filter, const char *text);

/* clang-format off */
#define FILTER_KEY(works) \
	{'/', NULL, "filter", "show only rows with these words; Esc shows all", \
	 list_keys_filter, works, 0}
#define LIST_KEYS(works) \
	FILTER_KEY(works), \
	{'y', NULL, "copy", "copy the row to the clipboard", list_keys_copy, works, 0}, \
	{'Y', NULL, NULL, "copy all rows", list_keys_copy_all, works, 0}, \
	{'w', NULL, "save", "save all rows as TSV, JSON or text", list_keys_save, works, 0}
/* clang-format on */

#endif
