/* Addresses of databases, as people write them for --connection-string:
 *
 *	scheme://user:password@host:port,host:port/database?option=value&option=value
 *
 * Only a host is required. An IPv6 address is in brackets, and the path of a Unix socket is written
 * as the host, with %2F for each slash: mysql://root@%2Frun%2Fmysqld%2Fmysqld.sock/shop. All parts
 * are percent-decoded. A "jdbc:" prefix is ignored.
 *
 * Drivers whose client library parses URLs use address_split and give it the rest; the others use
 * address_parse.
 *
 * Client libraries have defaults for what is missing, such as a server on this machine. An empty
 * address, an empty host or a foreign scheme is therefore rejected before a library connects. No
 * message contains a password, whatever is wrong with the address.
 *
 * Threads: pure.
 */
#ifndef DROVER_CONSOLE_CLIENT_ADDRESS_H
#define DROVER_CONSOLE_CLIENT_ADDRESS_H

#include "common/err.h"

#include <stddef.h>
#include <stdint.h>

#define ADDRESS_HOSTS_MAX 16
#define ADDRESS_VALUE_MAX 1024 /* of a password or an option */
#define ADDRESS_PLACE_MAX 300

struct address_host {
	char name[256]; /* a name, an IP address without brackets, or the path of a socket */
	uint16_t port;
};

/* The pointers are into the text. */
struct address {
	const char *scheme; /* one of the form's; its first one if the text has none */
	char user[256];	    /* "": none */
	char password[ADDRESS_VALUE_MAX];
	const char *location; /* everything from the hosts on, still encoded */

	/* Only address_parse sets these. */
	struct address_host hosts[ADDRESS_HOSTS_MAX];
	size_t hosts_n;
	char path[256];	     /* the database; "": none */
	const char *options; /* what follows the ?, still encoded; "": none */
};

/* Where a client connects. The strings must outlive the client, which may connect again. */
struct connect_options {
	/* A URL or a directory, with which database to use: mysql://root@127.0.0.1:3306/loadtest.
	 * Never empty, so that no library falls back to an address of its own. */
	const char *address;
	const char *password; /* NULL: the one in the address, or none */
	uint32_t timeout_ms;  /* for one batch or one operation */
	uint32_t worker;      /* from 1; in a directory, each worker writes files of its own */
};

/* What a client accepts. */
struct address_form {
	const char *schemes[12]; /* ends with NULL */
	const char *example;	 /* for messages: "mysql://root@127.0.0.1:3306/loadtest" */
	uint16_t port;		 /* the default */
	bool several_hosts;
	bool sockets; /* a host may be a socket; or be missing, if an option names the socket */
};

/* All of these fail with ERR_INVALID, and a message that says what is wrong. */

/* Finds the scheme, the user, the password and the location. */
int address_split(struct address *ret_address, const char *text, const struct address_form *form,
		  struct err *e);
/* Also finds the hosts, the database and the options. */
int address_parse(struct address *ret_address, const char *text, const struct address_form *form,
		  struct err *e);
/* Calls `each` for every option that has a value, until it fails. */
int address_each_option(const struct address *a,
			int (*each)(void *ctx, const char *name, const char *value, struct err *e),
			void *ctx, struct err *e);
/* Always fails: there is no host, or one in a list is empty. */
int address_no_host(const struct address_form *form, struct err *e);

/* For messages: "127.0.0.1:3306", "[::1]:3306" or "/run/mysqld/mysqld.sock". */
void address_place(const struct address_host *h, char *ret_text, size_t size);

/* Whether the address is a URL with this scheme, in any case, with or without "jdbc:" before it and
 * "+driver" after it. */
bool address_is(const char *text, const char *scheme);
/* Whether it is in libpq's other form: "host=db1 dbname=shop". */
bool address_has_keywords(const char *text);

/* Copies an address of any form for display, with *** in place of passwords and other secrets. If
 * the address is malformed, more than the password may be hidden. */
void address_redact(const char *text, char *ret_text, size_t size);
/* Always fails, with the message of a library that has rejected the address `text`. What the
 * message quotes is kept only if address_redact shows it too. */
int address_rejected(const char *text, const char *message, struct err *e);

#endif
