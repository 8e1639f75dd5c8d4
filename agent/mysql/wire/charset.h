/* Clients of other character sets than UTF-8: what they send becomes UTF-8, what they get is
 * converted for them (SET NAMES latin1, or the character set of their login).
 *
 * What a character set does not have becomes '?', as in MySQL. The bytes of _binary'…' stay as they
 * are; all other strings are converted, even those that go into a BLOB.
 *
 * Threads: the session's.
 */
#ifndef DROVER_AGENT_MYSQL_WIRE_CHARSET_H
#define DROVER_AGENT_MYSQL_WIRE_CHARSET_H

#include "agent/mysql/wire/params.h"
#include "agent/planner/context/variables.h"
#include "common/mysql/encoding.h"
#include "common/proto/sql.h"

/* encoding.h's names; NULL: UTF-8, or bytes. */
struct charsets {
	const char *client, *results;
	const struct my_collation *reported; /* of texts in a result's description; NULL: UTF-8's */
};

/* Chooses the session's character sets after its variables have changed. `login`: the collation
 * that the client named at login. */
void charset_choose(struct charsets *ret_sets, const struct variables *v, uint16_t login);
/* Sets the variables to what a client said at its login. */
void charset_login(struct variables *v, uint16_t collation);

/* Appends the text as UTF-8. */
void charset_read(const char *encoding, struct slice text, struct buf *to);
/* Converts the texts among the values, which then live in `to`. */
void charset_read_params(const char *encoding, struct param *params, uint32_t n, struct buf *to);
/* Converts the rows of a result, and stores them in `to`. Column names are converted by
 * charset_write_column(). */
void charset_write_rows(const char *encoding, struct sql_result *r, struct buf *to);
/* Writes the description of a column as this client reads it. */
void charset_write_column(const struct charsets *sets, struct packet_column column,
			  struct packet_out *o, bool with_default);

#endif
