/* Addresses of databases, as people write them for --connection-string:
 *
 *	scheme://user:password@host:port/database?option=value
 *
 * Only the host is needed; an IPv6 address stands in brackets, and the path of a Unix socket is
 * written as host with %2F for each slash: mysql://root@%2Frun%2Fmysqld%2Fmysqld.sock/shop. All
 * parts are percent-decoded.
 *
 * Client libraries have defaults of their own for what is missing, such as a server on this
 * machine. An empty address, an empty host or a foreign scheme is therefore refused here,
 * before any library sees it. No message contains a password, whatever is wrong with the
 * address.
 *
 * Threads: pure.
 */
#ifndef DROVER_CONSOLE_LOAD_DRIVERS_ADDRESS_H
#define DROVER_CONSOLE_LOAD_DRIVERS_ADDRESS_H

#include "common/err.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define ADDRESS_OPTIONS_MAX 4

struct address {
	const char *scheme; /* one of the form's; its first one where the text has none */
	char user[128];	    /* "": none */
	char password[256];
	char host[256]; /* a name, or an IP address without brackets; "" with a socket */
	uint16_t port;	/* with a socket: 0, unless the address has one */
	char socket[108];
	char path[256]; /* the database, or what else follows the first slash; "": none */
	/* In the order of the form's options; "": not given. */
	char options[ADDRESS_OPTIONS_MAX][128];
};

/* What a source takes. */
struct address_form {
	const char *schemes[4]; /* ends with NULL */
	const char *example;	/* for messages: "mysql://root@127.0.0.1:3306/loadtest" */
	uint16_t port;		/* where none is given */
	const char *options[ADDRESS_OPTIONS_MAX + 1]; /* ends with NULL */
};

/* ERR_INVALID: the text says what is wrong and gives the example. */
int address_parse(struct address *ret_address, const char *text, const struct address_form *form,
		  struct err *e);

/* Where it leads, for messages: "127.0.0.1:3306", "[::1]:3306" or "/run/mysqld/mysqld.sock". */
void address_place(const struct address *a, char *ret_text, size_t size);

/* Whether the address is a URL with this scheme, in any case, with or without "jdbc:" before it and
 * "+driver" after it. */
bool address_is(const char *text, const char *scheme);

/* Copies an address of any form for display, with *** in place of passwords and other secrets. If
 * the address is malformed, more than the password may be hidden. */
void address_redact(const char *text, char *ret_text, size_t size);

#endif
