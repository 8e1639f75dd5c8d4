/* The part of the ABI of MariaDB's client library that is used to reach MySQL and MariaDB
 * (mariadb/mysql.h), loaded when it is first needed (library.h).
 * tests/unit/testing/test_client_abi.c compares it with the real header. */
#ifndef DROVER_CONSOLE_CLIENT_LIBMARIADB_H
#define DROVER_CONSOLE_CLIENT_LIBMARIADB_H

#include "common/err.h"

#include <stddef.h>

#define MARIA_PACKAGE "libmariadb3"

enum maria_type {
	MARIA_LONG = 3,
	MARIA_FLOAT = 4,
	MARIA_DOUBLE = 5,
	MARIA_NULL = 6,
	MARIA_LONGLONG = 8,
	MARIA_INT24 = 9,
	MARIA_BIT = 16,
	MARIA_DECIMAL = 246,
	MARIA_TINY_BLOB = 249,
	MARIA_BLOB = 252,
	MARIA_STRING = 254,
};

/* A parameter of a prepared statement, or the parameters of many rows. */
struct maria_bind {
	unsigned long *length;
	char *is_null;
	void *buffer; /* for an array of strings, an array of pointers */
	char *error;
	char *indicator; /* in an array: 1 for a null */
	void (*private_functions[3])(void);
	unsigned long buffer_length;
	unsigned long offset, length_value;
	unsigned flags, pack_length;
	int buffer_type;
	char error_value, is_unsigned, long_data_used, is_null_value;
	void *extension;
};

/* A column of a result. Only the library allocates it. */
struct maria_field {
	char *name, *other_names[6];
	unsigned long length, max_length;
	unsigned name_lengths[7];
	unsigned flags, decimals, charset;
	int type;
};

/* The first fields of the library's connection struct. */
struct maria_connection {
	void *private_pointers[4];
	unsigned char *packet; /* after read_packet */
};

#define MARIA_PACKET_ERROR 0xffffffffu
#define MARIA_RPL_VERSION 2

enum maria_rpl_option { MARIA_RPL_FILE, MARIA_RPL_START, MARIA_RPL_SERVER_ID, MARIA_RPL_FLAGS };

enum maria_option {
	MARIA_CONNECT_TIMEOUT = 0, /* unsigned, seconds */
	MARIA_CHARSET = 7,
	MARIA_LOCAL_INFILE = 8,
	MARIA_PROTOCOL = 9,
	MARIA_READ_TIMEOUT = 11,
	MARIA_WRITE_TIMEOUT = 12,
	MARIA_TLS_VERIFY = 21,
	MARIA_TLS_KEY = 25,
	MARIA_TLS_CERT = 26,
	MARIA_TLS_CA = 27,
	MARIA_TLS_CA_DIRECTORY = 28,
	MARIA_TLS_ENFORCE = 38,
	MARIA_TLS_FINGERPRINT = 7006,
};

enum {
	/* Flag for connect: an UPDATE also counts matched rows that it did not change. */
	MARIA_FOUND_ROWS = 2,
	MARIA_MULTI_STATEMENTS = 0, /* of server_option */
	MARIA_BINARY_CHARSET = 63,
	/* Key for info(): the TLS library's name and version. */
	MARIA_TLS_LIBRARY = 22,
	MARIA_TLS_ERROR = 2026,
	MARIA_PROTOCOL_TCP = 1,
	MARIA_PROTOCOL_SOCKET = 2,
	MARIA_ARRAY_SIZE = 201, /* attribute of a statement: unsigned, rows */
	MARIA_NO_DATA = 100,	/* of stmt_fetch */
	MARIA_TRUNCATED = 101,	/* of stmt_fetch: a value is longer than its buffer */
};

/* Called after each read and write on any connection. */
typedef void maria_packet(int written, void *connection, const unsigned char *bytes, size_t n);

/* X(struct member, the library's function, function type) */
#define MARIA_FUNCTIONS(X)                                                                         \
	X(library_init, mysql_server_init, int, (int, char **, char **))                           \
	X(init, mysql_init, void *, (void *))                                                      \
	X(options, mysql_options, int, (void *, int, const void *))                                \
	X(connect, mysql_real_connect, void *,                                                     \
	  (void *, const char *, const char *, const char *, const char *, unsigned, const char *, \
	   unsigned long))                                                                         \
	X(client_version, mysql_get_client_version, unsigned long, (void))                         \
	X(watch_packets, ma_pvio_register_callback, int, (char, maria_packet *))                   \
	X(cipher, mysql_get_ssl_cipher, const char *, (void *))                                    \
	X(close, mysql_close, void, (void *))                                                      \
	X(number, mysql_errno, unsigned, (void *))                                                 \
	X(error, mysql_error, const char *, (void *))                                              \
	X(server_info, mysql_get_server_info, char *, (void *))                                    \
	X(socket, mysql_get_socket, int, (void *))                                                 \
	X(select_database, mysql_select_db, int, (void *, const char *))                           \
	X(query, mysql_real_query, int, (void *, const char *, unsigned long))                     \
	X(send_query, mysql_send_query, int, (void *, const char *, unsigned long))                \
	X(read_response, mysql_read_query_result, char, (void *))                                  \
	X(use_result, mysql_use_result, void *, (void *))                                          \
	X(next_result, mysql_next_result, int, (void *))                                           \
	X(changes, mysql_affected_rows, unsigned long long, (void *))                              \
	X(warnings, mysql_warning_count, unsigned, (void *))                                       \
	X(server_option, mysql_set_server_option, int, (void *, int))                              \
	X(server_version, mysql_get_server_version, unsigned long, (void *))                       \
	X(field_count, mysql_field_count, unsigned, (void *))                                      \
	X(info, mariadb_get_infov, char, (void *, int, void *, ...))                               \
	X(columns, mysql_num_fields, unsigned, (void *))                                           \
	X(column, mysql_fetch_field_direct, struct maria_field *, (void *, unsigned))              \
	X(fetch_row, mysql_fetch_row, char **, (void *))                                           \
	X(fetch_lengths, mysql_fetch_lengths, unsigned long *, (void *))                           \
	X(free_result, mysql_free_result, void, (void *))                                          \
	X(rpl_init, mariadb_rpl_init_ex, void *, (void *, unsigned))                               \
	X(rpl_set, mariadb_rpl_optionsv, int, (void *, int, ...))                                  \
	X(rpl_open, mariadb_rpl_open, int, (void *))                                               \
	X(rpl_close, mariadb_rpl_close, void, (void *))                                            \
	X(read_packet, mysql_net_read_packet, unsigned long, (void *))                             \
	X(stmt_init, mysql_stmt_init, void *, (void *))                                            \
	X(stmt_prepare, mysql_stmt_prepare, int, (void *, const char *, unsigned long))            \
	X(stmt_set, mysql_stmt_attr_set, char, (void *, int, const void *))                        \
	X(stmt_bind, mysql_stmt_bind_param, char, (void *, struct maria_bind *))                   \
	X(stmt_execute, mysql_stmt_execute, int, (void *))                                         \
	X(stmt_parameters, mysql_stmt_param_count, unsigned long, (void *))                        \
	X(stmt_field_count, mysql_stmt_field_count, unsigned, (void *))                            \
	X(stmt_metadata, mysql_stmt_result_metadata, void *, (void *))                             \
	X(stmt_fetch_column, mysql_stmt_fetch_column, int,                                         \
	  (void *, struct maria_bind *, unsigned, unsigned long))                                  \
	X(stmt_more_results, mysql_stmt_more_results, char, (void *))                              \
	X(stmt_next_result, mysql_stmt_next_result, int, (void *))                                 \
	X(stmt_fetch, mysql_stmt_fetch, int, (void *))                                             \
	X(stmt_free_result, mysql_stmt_free_result, char, (void *))                                \
	X(stmt_changes, mysql_stmt_affected_rows, unsigned long long, (void *))                    \
	X(stmt_number, mysql_stmt_errno, unsigned, (void *))                                       \
	X(stmt_error, mysql_stmt_error, const char *, (void *))                                    \
	X(stmt_close, mysql_stmt_close, char, (void *))

extern struct maria {
#define X(member, function, type, parameters) type(*member) parameters;
	MARIA_FUNCTIONS(X)
#undef X
} maria;

int maria_load(struct err *e);

#endif
