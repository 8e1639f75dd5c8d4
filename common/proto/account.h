/* Accounts: a user's name, and the host part that says from where the user may log in.
 *
 * An account is written "name@host", or "name" if the host is %. Names contain no @. One name with
 * two hosts is two accounts, each with its own password and privileges. A login gets the account
 * whose host matches the client's address most specifically. From the most specific one:
 *
 *   10.1.2.3, fd00::1                    this address
 *   localhost                            127.0.0.1 and ::1
 *   10.1.0.0/16, 10.1.0.0/255.255.0.0    a network; the longer prefix first
 *   10.1.%, 10.1.2._                     a LIKE pattern for IPv4; more fixed characters first
 *   %                                    any client
 *
 * Host names are not accepted, since nodes would have to trust DNS and could disagree.
 *
 * Threads: pure.
 */
#ifndef DROVER_COMMON_PROTO_ACCOUNT_H
#define DROVER_COMMON_PROTO_ACCOUNT_H

#include "common/buf.h"
#include "common/err.h"

#define ACCOUNT_HOST_MAX 64 /* NUL included */
#define ACCOUNT_MAX 128

/* Makes an account of a valid name and a host as it was typed. ERR_UNSUPPORTED: the host has none
 * of the forms above. */
int account_make(const char *name, const char *host, char *ret_account, struct err *e);
struct slice account_name(const char *account);
const char *account_host(const char *account);
/* How specifically the account's host matches a numeric address: higher is more specific, 0 is no
 * match. An unknown address ("") matches only %. */
unsigned account_rank(const char *account, const char *address);

#endif
