/* Additions to jansson: reading optional fields, and writing JSON text without building objects.
 *
 * Threads: any.
 */
#ifndef DROVER_COMMON_JSON_H
#define DROVER_COMMON_JSON_H

#include "common/buf.h"

#include <jansson.h>

/* Fields of an object; 0 or "" when there is none of that type. */
int64_t json_field_int(const json_t *object, const char *key);
uint64_t json_field_count(const json_t *object, const char *key); /* never negative */
uint32_t json_field_count32(const json_t *object, const char *key);
bool json_field_flag(const json_t *object, const char *key);
double json_field_real(const json_t *object, const char *key);
const char *json_field_text(const json_t *object, const char *key);
/* false: there is no such string, or it does not fit. */
bool json_field_copy(const json_t *object, const char *key, char *ret_text, size_t size);
/* The first object in an array that has this integer field, or NULL. */
const json_t *json_find(const json_t *array, const char *key, int64_t value);

/* A new string; what is not UTF-8 is repaired. NULL: no memory. */
json_t *json_text(struct slice text);

/* A string with its quotes; what is not UTF-8 is repaired (utf8_repair). */
void json_put_text(struct buf *b, struct slice text);
/* An object or array in compact form. NULL makes the buffer fail. */
void json_put(struct buf *b, const json_t *json);

#endif
