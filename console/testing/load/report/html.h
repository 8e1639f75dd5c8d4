/* Text of users and servers in a page of HTML. Threads: any. */
#ifndef DROVER_CONSOLE_TESTING_LOAD_REPORT_HTML_H
#define DROVER_CONSOLE_TESTING_LOAD_REPORT_HTML_H

#include "common/buf.h"

/* Appends the text so that none of it is markup, also within an attribute. */
void html_text(struct buf *b, const char *text);

#endif
