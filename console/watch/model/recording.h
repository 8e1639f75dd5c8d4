/* Saves the news of a session in a file, one line of JSON each (news.h), compressed with zstd:
 * `zstdcat FILE` shows it. The first line is {"drover_recording":1}.
 *
 * Data reaches the file after one second at the latest, so that little is missing after a crash. A
 * file that ends in the middle of a line or of a compressed frame is read up to that point.
 *
 * Threads: one for each recording.
 */
#ifndef DROVER_CONSOLE_WATCH_MODEL_RECORDING_H
#define DROVER_CONSOLE_WATCH_MODEL_RECORDING_H

#include "console/watch/model/news.h"

#include <stdio.h>

/* Longer news are left out. A recording with a longer line is invalid. */
#define RECORDING_LINE_MAX (16u << 20)

struct recorder;
/* ERR_EXISTS: an existing file is never overwritten; ERR_IO. The mode is 0600, because the file
 * contains logs and data. */
int recorder_new(struct recorder **ret_recorder, const char *path, struct err *e);
/* An error (such as a full disk) is final: it is reported once, and later news is dropped. */
int recorder_put(struct recorder *r, const struct news *news, struct err *e);
/* Writes data that has waited too long, as each recorder_put does too. Call it a few times a
 * second, since news may be rare. Errors: as recorder_put. */
int recorder_tick(struct recorder *r, struct err *e);
/* NULL is fine. */
int recorder_end(struct recorder *r, struct err *e);

struct player;
/* ERR_NOT_FOUND; ERR_INVALID: it is not a recording, or its version is too new; ERR_IO. */
int player_new(struct player **ret_player, const char *path, struct err *e);
/* Returns 1 with the next news, which the caller frees; 0 at the end, even if the file was cut off;
 * ERR_INVALID if it is damaged, with the number of the line. */
int player_next(struct player *p, struct news *ret_news, struct err *e);
void player_free(struct player *p);

/* Writes the operator's commands in a recording as a shell script that repeats them with the same
 * pauses. If the recording is damaged, writes those before the damage and returns ERR_INVALID. */
int recording_script(const char *path, FILE *f, struct err *e);

#endif
