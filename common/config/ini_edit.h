/* Changes single keys of an ini file that a person may have edited. Everything else in the file
 * stays as it is, comments included. The file is replaced as a whole (rename), so that it is never
 * half written. */
#ifndef DROVER_COMMON_CONFIG_INI_EDIT_H
#define DROVER_COMMON_CONFIG_INI_EDIT_H

#include "common/buf.h"
#include "common/err.h"

#define INI_EDIT_BYTES_MAX (1u << 20)

/* Appends the file's text. */
int ini_edit_read(const char *path, struct buf *b, struct err *e);
/* The new file keeps the old one's permissions. */
int ini_edit_write(const char *path, struct buf *b, struct err *e);

/* Returns the next line, including its newline. */
struct slice ini_edit_line(struct slice *rest);
bool ini_edit_is_section(struct slice line);
/* Whether the line is "key = ..." or "key: ...". */
bool ini_edit_is_key(struct slice line, const char *key);

struct ini_setting {
	const char *key, *value;
};
/* Appends `text` to b with these keys of [section] set. A key that exists is changed in its line,
 * and the comment after it stays; other keys are added at the end of the section, which is made if
 * it is missing. */
void ini_edit_set(struct buf *b, struct slice text, const char *section,
		  const struct ini_setting *settings, size_t n);
/* The same for a file. */
int ini_edit_file(const char *path, const char *section, const struct ini_setting *settings,
		  size_t n, struct err *e);

#endif
