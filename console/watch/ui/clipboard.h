/* Copies text to the clipboard of the user's terminal with OSC 52, which also works through ssh.
 *
 * tmux ignores that sequence by default, so a tmux on this machine is also given the text itself,
 * and passes it on. A terminal does not confirm that it has taken the text.
 *
 * Threads: the console's only one.
 */
#ifndef DROVER_CONSOLE_WATCH_UI_CLIPBOARD_H
#define DROVER_CONSOLE_WATCH_UI_CLIPBOARD_H

#include "common/buf.h"
#include "common/err.h"

#define CLIPBOARD_BYTES_MAX 74000 /* what common terminals accept */

/* ERR_LIMIT, ERR_IO */
int clipboard_copy(struct slice text, struct err *e);

#endif
