/* Quotes any text as a single word for a POSIX shell. */
#ifndef DROVER_CONSOLE_CLUSTER_CONTROL_QUOTE_H
#define DROVER_CONSOLE_CLUSTER_CONTROL_QUOTE_H

#include "common/buf.h"

/* Appends 'text'; a quote in the text becomes '\''. */
void quote_word(struct buf *b, const char *text);

#endif
