/* MongoDB's connection strings, which libmongoc parses. It only warns of an unknown option or a bad
 * value; here both are errors, since a mistyped tls=true would send everything unencrypted.
 *
 * Threads: any. */
#ifndef DROVER_CONSOLE_TESTING_LOAD_DRIVERS_MONGODB_ADDRESS_H
#define DROVER_CONSOLE_TESTING_LOAD_DRIVERS_MONGODB_ADDRESS_H

#include "console/client/address.h"
#include "console/testing/load/drivers/mongodb_client.h"
#include "console/testing/load/drivers/source.h"

struct mongodb_address {
	char database[256];	       /* "loadtest" if the address has none */
	char place[ADDRESS_PLACE_MAX]; /* for messages */
};

/* Loads the library and makes a client, which connects when it is first used. ERR_INVALID: the
 * address is wrong. ERR_UNREACHABLE: the DNS lookup for mongodb+srv:// failed. */
int mongodb_address_open(struct mongodb_address *a, const struct connect_options *o,
			 struct mongo_client **ret_client, struct err *e);

#endif
