/* Shows a scrollable text over the views, such as a command's output or a complete entry. Output of
 * a running command appears as it arrives. */
#ifndef DROVER_CONSOLE_WATCH_UI_PAGE_H
#define DROVER_CONSOLE_WATCH_UI_PAGE_H

#include "console/watch/ui/job.h"
#include "console/watch/ui/view.h"

/* Only the end of a longer text is shown. */
#define PAGE_BYTES_MAX (512u << 10)

struct page {
	const char *title;
	const char *text; /* lines; copied */
	uint32_t job;	  /* the job whose output this is, which may continue; 0: none */
};

/* `about`: a struct page. */
extern const struct view view_page;

/* Updates the job's page with its newest output. Returns false if no such page is open. */
bool page_follow(struct ui *ui, const struct ui_job *job);

#endif
