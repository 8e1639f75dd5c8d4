/* Cypher statements sent to Neo4j over HTTP: https://neo4j.com/docs/http-api/5/
 *
 * Neo4j 3 has another path and writes some statements in another way; which one it is comes out
 * when the connection is made. Errors come with HTTP status 200, in the answer.
 */
#ifndef DROVER_CONSOLE_TESTING_LOAD_DRIVERS_NEO4J_SERVER_H
#define DROVER_CONSOLE_TESTING_LOAD_DRIVERS_NEO4J_SERVER_H

#include "console/client/address.h"
#include "console/client/http.h"
#include "console/testing/load/drivers/source.h"

#include <jansson.h>

struct neo4j_server {
	struct http *http;
	char place[ADDRESS_PLACE_MAX];
	char path[800];
	char version[64];	/* "5.15.0" */
	bool has_datetime;	/* from 3.4 */
	bool names_constraints; /* from 4.4: FOR … REQUIRE … */
	struct buf body, answer;
};

int neo4j_server_open(struct neo4j_server *s, const struct connect_options *o, struct err *e);
void neo4j_server_close(struct neo4j_server *s);

/* A request is put together in s->body: begin, the Cypher statement (the caller appends it with
 * neo4j_cypher), its parameters as JSON after neo4j_parameters, and then it is asked.
 *
 * *ret_rows (may be NULL) gets the rows of the answer, an array of arrays, to be released. After an
 * error nothing was written, but for ERR_UNKNOWN_OUTCOME. */
void neo4j_begin(struct neo4j_server *s);
void neo4j_cypher(struct neo4j_server *s, const char *fmt, ...)
	__attribute__((format(printf, 2, 3)));
void neo4j_parameters(struct neo4j_server *s);
int neo4j_ask(struct neo4j_server *s, const char *table, json_t **ret_rows, uint64_t *bytes,
	      struct err *e);

/* Writes a name as Cypher wants it, `like this`; at least NEO4J_NAME_MAX bytes. */
#define NEO4J_NAME_MAX (2 * 80 + 3)
const char *neo4j_name(char *ret_text, const char *name);

#endif
