/* What the MongoDB driver needs of libmongoc and libbson: https://mongoc.org/libmongoc/1.23.1/ */
#ifndef DROVER_CONSOLE_TESTING_LOAD_DRIVERS_MONGODB_CLIENT_H
#define DROVER_CONSOLE_TESTING_LOAD_DRIVERS_MONGODB_CLIENT_H

#include "common/err.h"

#include <stddef.h>
#include <stdint.h>

/* bson_t. It may point into itself, so it cannot be copied. */
struct mongo_document {
	uint32_t flags;
	uint32_t len;
	uint8_t rest[120];
} __attribute__((aligned(128)));

enum mongo_type {
	MONGO_DOUBLE = 1,
	MONGO_TEXT = 2,
	MONGO_OBJECT = 3,
	MONGO_ARRAY = 4,
	MONGO_BINARY = 5,
	MONGO_ID = 7,
	MONGO_BOOL = 8,
	MONGO_DATE = 9,
	MONGO_NULL = 10,
	MONGO_INT32 = 16,
	MONGO_INT64 = 18,
	MONGO_DECIMAL = 19,
};

/* bson_value_t, with the members for the types above. */
struct mongo_value {
	enum mongo_type type;
	int32_t padding;
	union {
		double r;
		bool b;
		int32_t i32;
		int64_t i64; /* also a date, in milliseconds */
		uint8_t id[12];
		uint64_t decimal[2]; /* IEEE 754 decimal128: the low half, then the high one */
		struct { /* TEXT without its NUL, BINARY; OBJECT and ARRAY as documents */
			const uint8_t *p;
			uint32_t n, subtype;
		};
		uint8_t others[24];
	};
} __attribute__((aligned(8)));

/* bson_iter_t */
struct mongo_iter {
	uint8_t opaque[128];
} __attribute__((aligned(128)));

struct mongo_error {
	uint32_t domain;
	uint32_t code;
	char text[504];
} __attribute__((aligned(8)));

/* Domains of errors that are not the server's answer. */
enum {
	MONGO_CLIENT = 1,
	MONGO_STREAM = 2,
	MONGO_PROTOCOL = 3,
	MONGO_SERVER_SELECTION = 15,
	MONGO_WRITE_CONCERN = 16,
	MONGO_SERVER = 17, /* with error version 2: all of the server's own */
};

#define MONGO_CLIENT_AUTHENTICATE 11 /* a code of MONGO_CLIENT */
#define MONGO_READ_PRIMARY 1
#define MONGO_DECIMAL_TEXT_MAX 43

struct mongo_client;
struct mongo_collection;
struct mongo_cursor;

struct mongo_library {
	void (*init)(void);
	void (*log_set_handler)(void *f, void *ctx);
	const char *(*get_version)(void);
	void *(*uri_new_with_error)(const char *uri, struct mongo_error *error);
	void (*uri_destroy)(void *uri);
	const char *(*uri_database)(const void *uri);
	int32_t (*uri_number)(const void *uri, const char *option, int32_t fallback);
	bool (*uri_set_number)(void *uri, const char *option, int32_t value);
	void *(*read_prefs_new)(int mode);
	void (*read_prefs_destroy)(void *read_prefs);
	struct mongo_client *(*client_new)(const void *uri, struct mongo_error *error);
	void (*client_destroy)(struct mongo_client *c);
	bool (*client_set_error_api)(struct mongo_client *c, int32_t version);
	bool (*client_set_appname)(struct mongo_client *c, const char *name);
	bool (*command)(struct mongo_client *c, const char *db,
			const struct mongo_document *command, const void *read_prefs,
			struct mongo_document *ret_reply, struct mongo_error *error);
	bool (*write_command)(struct mongo_client *c, const char *db,
			      const struct mongo_document *command,
			      const struct mongo_document *options,
			      struct mongo_document *ret_reply, struct mongo_error *error);
	struct mongo_collection *(*get_collection)(struct mongo_client *c, const char *db,
						   const char *name);
	void (*collection_destroy)(struct mongo_collection *c);
	bool (*insert_many)(struct mongo_collection *c, const struct mongo_document **documents,
			    size_t n, const struct mongo_document *options,
			    struct mongo_document *ret_reply, struct mongo_error *error);
	bool (*update_one)(struct mongo_collection *c, const struct mongo_document *selector,
			   const struct mongo_document *update,
			   const struct mongo_document *options, struct mongo_document *ret_reply,
			   struct mongo_error *error);
	struct mongo_cursor *(*find)(struct mongo_collection *c,
				     const struct mongo_document *filter,
				     const struct mongo_document *options, const void *read_prefs);
	bool (*cursor_next)(struct mongo_cursor *c, const struct mongo_document **ret);
	bool (*cursor_error)(struct mongo_cursor *c, struct mongo_error *error);
	void (*cursor_destroy)(struct mongo_cursor *c);
	void (*document_init)(struct mongo_document *d);
	void (*document_clear)(struct mongo_document *d);
	bool (*append)(struct mongo_document *d, const char *name, int name_n,
		       const struct mongo_value *v);
	bool (*begin_object)(struct mongo_document *d, const char *name, int name_n,
			     struct mongo_document *ret_child);
	bool (*end_object)(struct mongo_document *d, struct mongo_document *child);
	bool (*begin_array)(struct mongo_document *d, const char *name, int name_n,
			    struct mongo_document *ret_child);
	bool (*end_array)(struct mongo_document *d, struct mongo_document *child);
	bool (*iter_init)(struct mongo_iter *it, const uint8_t *data, size_t n);
	bool (*iter_next)(struct mongo_iter *it);
	const char *(*iter_name)(const struct mongo_iter *it);
	const struct mongo_value *(*iter_value)(struct mongo_iter *it);
	void (*decimal_text)(const uint64_t decimal[2], char *ret_text);
	const uint8_t *(*document_data)(const struct mongo_document *d);
	void (*document_destroy)(struct mongo_document *d);
};

extern struct mongo_library mongo; /* after mongo_library_load */

/* The first warning that the library has logged in this thread since this was set to "". */
extern thread_local char mongo_warning[256];

int mongo_library_load(struct err *e);

#endif
