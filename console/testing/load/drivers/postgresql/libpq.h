/* The part of libpq's ABI that is used to reach PostgreSQL (postgresql/libpq-fe.h), loaded when it
 * is first needed (library.h). tests/unit/testing/test_client_abi.c compares it with the real
 * header. */
#ifndef DROVER_CONSOLE_TESTING_LOAD_DRIVERS_POSTGRESQL_LIBPQ_H
#define DROVER_CONSOLE_TESTING_LOAD_DRIVERS_POSTGRESQL_LIBPQ_H

#include "common/err.h"

#include <stddef.h>

#define LIBPQ_PACKAGE "libpq5"

enum libpq_connecting {
	LIBPQ_FAILED = 0,
	LIBPQ_READING = 1,
	LIBPQ_WRITING = 2,
	LIBPQ_CONNECTED = 3,
};

enum { LIBPQ_VERBOSE = 2 }; /* errors are told with their SQLSTATE */

enum libpq_result {
	LIBPQ_DONE = 1,
	LIBPQ_ROWS = 2,
	LIBPQ_COPY_OUT = 3,
	LIBPQ_COPY_IN = 4,
};

enum libpq_field {
	LIBPQ_SQLSTATE = 'C',
	LIBPQ_MESSAGE = 'M',
	LIBPQ_DETAIL = 'D',
	LIBPQ_CONTEXT = 'W',
};

/* PQconninfoOption */
struct libpq_option {
	char *name, *variable, *compiled;
	char *value; /* NULL: not given */
	char *label, *display;
	int display_size;
};

typedef void libpq_notice(void *ctx, const char *message);

/* name of the member, of the function, its type */
#define LIBPQ_FUNCTIONS(X)                                                                    \
	X(parse_address, PQconninfoParse, struct libpq_option *, (const char *, char **))     \
	X(free_options, PQconninfoFree, void, (struct libpq_option *))                        \
	X(connect_start, PQconnectStartParams, void *,                                        \
	  (const char *const *, const char *const *, int))                                    \
	X(connect_poll, PQconnectPoll, int, (void *))                                         \
	X(needs_password, PQconnectionNeedsPassword, int, (const void *))                     \
	X(set_verbosity, PQsetErrorVerbosity, int, (void *, int))                             \
	X(finish, PQfinish, void, (void *))                                                   \
	X(connection_error, PQerrorMessage, char *, (const void *))                           \
	X(parameter, PQparameterStatus, const char *, (const void *, const char *))           \
	X(set_notice, PQsetNoticeProcessor, libpq_notice *, (void *, libpq_notice *, void *)) \
	X(socket, PQsocket, int, (const void *))                                              \
	X(set_nonblocking, PQsetnonblocking, int, (void *, int))                              \
	X(flush, PQflush, int, (void *))                                                      \
	X(consume, PQconsumeInput, int, (void *))                                             \
	X(is_busy, PQisBusy, int, (void *))                                                   \
	X(send, PQsendQuery, int, (void *, const char *))                                     \
	X(send_prepare, PQsendPrepare, int,                                                   \
	  (void *, const char *, const char *, int, const unsigned *))                        \
	X(send_prepared, PQsendQueryPrepared, int,                                            \
	  (void *, const char *, int, const char *const *, const int *, const int *, int))    \
	X(send_describe, PQsendDescribePrepared, int, (void *, const char *))                 \
	X(result, PQgetResult, void *, (void *))                                              \
	X(result_status, PQresultStatus, int, (const void *))                                 \
	X(result_field, PQresultErrorField, char *, (const void *, int))                      \
	X(result_error, PQresultErrorMessage, char *, (const void *))                         \
	X(rows, PQntuples, int, (const void *))                                               \
	X(value, PQgetvalue, char *, (const void *, int, int))                                \
	X(columns, PQnfields, int, (const void *))                                            \
	X(is_null, PQgetisnull, int, (const void *, int, int))                                \
	X(changes, PQcmdTuples, char *, (void *))                                             \
	X(clear, PQclear, void, (void *))                                                     \
	X(copy_put, PQputCopyData, int, (void *, const char *, int))                          \
	X(copy_end, PQputCopyEnd, int, (void *, const char *))                                \
	X(copy_get, PQgetCopyData, int, (void *, char **, int))                               \
	X(free, PQfreemem, void, (void *))

extern struct libpq {
#define X(member, function, type, parameters) type(*member) parameters;
	LIBPQ_FUNCTIONS(X)
#undef X
} libpq;

int libpq_load(struct err *e);

#endif
