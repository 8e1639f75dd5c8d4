/* Formats values of the JSON that `drover sql` and the change feed print for a table: text as it
 * is, NULL, blobs as x'00ff', real numbers in the shortest form that reads back exactly. Text
 * beyond the buffer's maximum size is cut off.
 *
 * Threads: any.
 */
#ifndef DROVER_CONSOLE_TEXT_CELL_H
#define DROVER_CONSOLE_TEXT_CELL_H

#include "common/buf.h"

#include <jansson.h>

void cell_put(struct buf *b, const json_t *value);
/* Writes an object's columns as "id=7 name=Ann"; nothing for NULL and JSON's null. */
void cell_put_row(struct buf *b, const json_t *row);

#endif
