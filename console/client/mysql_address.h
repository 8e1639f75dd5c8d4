/* MySQL URLs, for which the client library has no parser. The options are those that the common
 * connectors have, under their various names; each has its effect or is rejected by name. If
 * several of them ask for TLS, the strictest applies. Threads: pure. */
#ifndef DROVER_CONSOLE_CLIENT_MYSQL_ADDRESS_H
#define DROVER_CONSOLE_CLIENT_MYSQL_ADDRESS_H

#include "console/client/address.h"

/* The values of MySQL's ssl-mode, from weak to strict. */
enum mysql_tls {
	MYSQL_TLS_DISABLED,
	MYSQL_TLS_PREFERRED,
	MYSQL_TLS_REQUIRED,
	MYSQL_TLS_VERIFY_CA,
	MYSQL_TLS_VERIFY_IDENTITY,
};

struct mysql_address {
	struct address url; /* with at least one host, a user, and the password to use */
	enum mysql_tls tls;
	bool has_user; /* it is not the default */
	bool has_mode; /* an option has set `tls` */
	char ca[ADDRESS_VALUE_MAX], cert[ADDRESS_VALUE_MAX], key[ADDRESS_VALUE_MAX]; /* "": none */
	char fingerprint[41];	  /* SHA-1 of the only certificate that is accepted; "": none */
	unsigned connect_seconds; /* 0: not given */
};

/* ERR_INVALID: the message says what is wrong. */
int mysql_address_parse(struct mysql_address *a, const struct connect_options *o, struct err *e);

#endif
