/* SQL results as the JSON that the HTTP API returns.
 *
 * {"status":"success","results":[{"schema":[…],"rows":[["1","a"]],"row_count":1}],"took":1.2,
 * "seq":7}
 *
 * 64-bit integers are strings, since JavaScript numbers cannot hold them. Bytes are {"hex":"00ff"}.
 * Invalid UTF-8 is replaced by U+FFFD.
 *
 * Threads: pure.
 */
#ifndef DROVER_AGENT_HTTP_ANSWER_H
#define DROVER_AGENT_HTTP_ANSWER_H

#include "agent/http/request.h"

/* Appends the results of an answer as JSON objects, separated by commas, with a leading comma if *b
 * already holds some. Returns false if the answer is malformed. */
bool http_answer_results(struct buf *b, const struct sql_answer *a,
			 const struct http_statement *statements, uint32_t n);

/* Appends a line for each row, after one with the schema if this is the first part (stream.h). */
void http_answer_lines(struct buf *b, const struct sql_result *r, bool first);

/* Returns the HTTP status of an error and its code for programs. */
unsigned http_answer_code(int err, const char **ret_code);

#endif
