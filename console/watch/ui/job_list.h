/* Lists the running commands, to view or interrupt them. */
#ifndef DROVER_CONSOLE_WATCH_UI_JOB_LIST_H
#define DROVER_CONSOLE_WATCH_UI_JOB_LIST_H

#include "console/watch/ui/view.h"

/* `about`: not used. */
extern const struct view view_job_list;

#endif
