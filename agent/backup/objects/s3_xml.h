/* Reads the text of elements in S3's XML responses. The elements of interest have no attributes or
 * children, so this searches instead of parsing. Threads: pure. */
#ifndef DROVER_AGENT_BACKUP_OBJECTS_S3_XML_H
#define DROVER_AGENT_BACKUP_OBJECTS_S3_XML_H

#include <stddef.h>

/* Copies the unescaped text of the first element with the start tag `tag`, such as "<Key>", with
 * '?' for bytes that are not printable ASCII. Returns where to search for the next, or NULL if
 * there is none. `text` is empty if the element is missing or does not fit. */
const char *s3_xml_text(const char *xml, const char *tag, char *text, size_t size);

#endif
