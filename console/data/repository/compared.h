/* Names the voters whose digests were found equal to those of a base copy, i.e. a full copy of the
 * data in a continuous backup. */
#ifndef DROVER_CONSOLE_DATA_REPOSITORY_COMPARED_H
#define DROVER_CONSOLE_DATA_REPOSITORY_COMPARED_H

#include <jansson.h>

#define COMPARED_TEXT_MAX 512

/* "compared with n2, n3" for an array of names, or "not compared". */
void compared_text(const json_t *voters, char ret_text[COMPARED_TEXT_MAX]);

#endif
