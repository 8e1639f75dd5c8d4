/* What drover declares of the client libraries that it loads, compared with their own headers: the
 * compiler does nearly all of this test.
 * Needs: client-headers */
#include "console/client/libmariadb.h"
#include "console/testing/load/drivers/postgresql/libpq.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>
#include <mariadb/errmsg.h>
#include <mariadb/mysql.h>
#include <postgresql/libpq-fe.h>

/* It needs mysql.h. */
#include <mariadb/mariadb_rpl.h>

#define SAME(ours, theirs) static_assert((long)(ours) == (long)(theirs), #theirs)
#define SAME_MEMBER(ours, theirs)                                              \
	SAME(offsetof(struct maria_bind, ours), offsetof(MYSQL_BIND, theirs)); \
	SAME(sizeof(((struct maria_bind *)0)->ours), sizeof(((MYSQL_BIND *)0)->theirs))

SAME(sizeof(struct maria_bind), sizeof(MYSQL_BIND));
SAME_MEMBER(length, length);
SAME_MEMBER(is_null, is_null);
SAME_MEMBER(buffer, buffer);
SAME_MEMBER(error, error);
SAME_MEMBER(indicator, u.indicator);
SAME_MEMBER(buffer_length, buffer_length);
SAME_MEMBER(buffer_type, buffer_type);
SAME_MEMBER(is_unsigned, is_unsigned);
SAME_MEMBER(is_null_value, is_null_value);

SAME(MARIA_FLOAT, MYSQL_TYPE_FLOAT);
SAME(MARIA_INT24, MYSQL_TYPE_INT24);
SAME(MARIA_BIT, MYSQL_TYPE_BIT);
SAME(MARIA_DECIMAL, MYSQL_TYPE_NEWDECIMAL);
SAME(MARIA_TINY_BLOB, MYSQL_TYPE_TINY_BLOB);
SAME(MARIA_LONG, MYSQL_TYPE_LONG);
SAME(MARIA_DOUBLE, MYSQL_TYPE_DOUBLE);
SAME(MARIA_LONGLONG, MYSQL_TYPE_LONGLONG);
SAME(MARIA_BLOB, MYSQL_TYPE_BLOB);
SAME(MARIA_STRING, MYSQL_TYPE_STRING);
SAME(MARIA_CONNECT_TIMEOUT, MYSQL_OPT_CONNECT_TIMEOUT);
SAME(MARIA_MULTI_STATEMENTS, MYSQL_OPTION_MULTI_STATEMENTS_ON);
SAME(MARIA_CHARSET, MYSQL_SET_CHARSET_NAME);
SAME(MARIA_LOCAL_INFILE, MYSQL_OPT_LOCAL_INFILE);
SAME(MARIA_PROTOCOL, MYSQL_OPT_PROTOCOL);
SAME(MARIA_READ_TIMEOUT, MYSQL_OPT_READ_TIMEOUT);
SAME(MARIA_WRITE_TIMEOUT, MYSQL_OPT_WRITE_TIMEOUT);
SAME(MARIA_TLS_VERIFY, MYSQL_OPT_SSL_VERIFY_SERVER_CERT);
SAME(MARIA_TLS_CA, MYSQL_OPT_SSL_CA);
SAME(MARIA_TLS_KEY, MYSQL_OPT_SSL_KEY);
SAME(MARIA_TLS_CERT, MYSQL_OPT_SSL_CERT);
SAME(MARIA_TLS_CA_DIRECTORY, MYSQL_OPT_SSL_CAPATH);
SAME(MARIA_TLS_LIBRARY, MARIADB_TLS_LIBRARY);
SAME(MARIA_TLS_ERROR, CR_SSL_CONNECTION_ERROR);
SAME(MARIA_TLS_FINGERPRINT, MARIADB_OPT_TLS_PEER_FP);
SAME(MARIA_TLS_ENFORCE, MYSQL_OPT_SSL_ENFORCE);
SAME(MARIA_FOUND_ROWS, CLIENT_FOUND_ROWS);
SAME(MARIA_PROTOCOL_TCP, MYSQL_PROTOCOL_TCP);
SAME(MARIA_PROTOCOL_SOCKET, MYSQL_PROTOCOL_SOCKET);
SAME(MARIA_ARRAY_SIZE, STMT_ATTR_ARRAY_SIZE);
SAME(MARIA_NO_DATA, MYSQL_NO_DATA);
SAME(MARIA_NULL, MYSQL_TYPE_NULL);
SAME(MARIA_TRUNCATED, MYSQL_DATA_TRUNCATED);
SAME(offsetof(struct maria_field, length), offsetof(MYSQL_FIELD, length));
SAME(offsetof(struct maria_field, type), offsetof(MYSQL_FIELD, type));
SAME(offsetof(struct maria_connection, packet), offsetof(MYSQL, net.read_pos));
SAME(MARIA_PACKET_ERROR, packet_error);
SAME(MARIA_RPL_VERSION, MARIADB_RPL_REQUIRED_VERSION);
SAME(MARIA_RPL_FILE, MARIADB_RPL_FILENAME);
SAME(MARIA_RPL_START, MARIADB_RPL_START);
SAME(MARIA_RPL_SERVER_ID, MARIADB_RPL_SERVER_ID);
SAME(MARIA_RPL_FLAGS, MARIADB_RPL_FLAGS);

SAME(sizeof(struct libpq_option), sizeof(PQconninfoOption));
SAME(offsetof(struct libpq_option, value), offsetof(PQconninfoOption, val));
SAME(LIBPQ_FAILED, PGRES_POLLING_FAILED);
SAME(LIBPQ_READING, PGRES_POLLING_READING);
SAME(LIBPQ_WRITING, PGRES_POLLING_WRITING);
SAME(LIBPQ_CONNECTED, PGRES_POLLING_OK);
SAME(LIBPQ_VERBOSE, PQERRORS_VERBOSE);
SAME(LIBPQ_DONE, PGRES_COMMAND_OK);
SAME(LIBPQ_ROWS, PGRES_TUPLES_OK);
SAME(LIBPQ_COPY_OUT, PGRES_COPY_OUT);
SAME(LIBPQ_COPY_IN, PGRES_COPY_IN);
SAME(LIBPQ_SQLSTATE, PG_DIAG_SQLSTATE);
SAME(LIBPQ_MESSAGE, PG_DIAG_MESSAGE_PRIMARY);
SAME(LIBPQ_DETAIL, PG_DIAG_MESSAGE_DETAIL);
SAME(LIBPQ_CONTEXT, PG_DIAG_CONTEXT);

static void the_libraries_have_all_functions(void **state)
{
	struct err e = {0};

	(void)state;
	if (maria_load(&e) || libpq_load(&e))
		fail_msg("%s", e.text);
	assert_non_null(maria.stmt_execute);
	assert_non_null(libpq.copy_put);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_libraries_have_all_functions),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
