#include "console/testing/load/drivers/mongodb_client.h"

#include "common/library.h"

#include <pthread.h>
#include <stdio.h>

#define LOG_WARNING 2 /* errors have lower numbers */

struct mongo_library mongo;
thread_local char mongo_warning[256];

/* The functions of libbson are found through libmongoc, which is linked with it. */
static const struct library_symbol symbols[] = {
	{"mongoc_init", &mongo.init},
	{"mongoc_log_set_handler", &mongo.log_set_handler},
	{"mongoc_get_version", &mongo.get_version},
	{"mongoc_uri_new_with_error", &mongo.uri_new_with_error},
	{"mongoc_uri_destroy", &mongo.uri_destroy},
	{"mongoc_uri_get_database", &mongo.uri_database},
	{"mongoc_uri_get_option_as_int32", &mongo.uri_number},
	{"mongoc_uri_set_option_as_int32", &mongo.uri_set_number},
	{"mongoc_read_prefs_new", &mongo.read_prefs_new},
	{"mongoc_read_prefs_destroy", &mongo.read_prefs_destroy},
	{"mongoc_client_new_from_uri_with_error", &mongo.client_new},
	{"mongoc_client_destroy", &mongo.client_destroy},
	{"mongoc_client_set_error_api", &mongo.client_set_error_api},
	{"mongoc_client_set_appname", &mongo.client_set_appname},
	{"mongoc_client_command_simple", &mongo.command},
	{"mongoc_client_write_command_with_opts", &mongo.write_command},
	{"mongoc_client_get_collection", &mongo.get_collection},
	{"mongoc_collection_destroy", &mongo.collection_destroy},
	{"mongoc_collection_insert_many", &mongo.insert_many},
	{"mongoc_collection_update_one", &mongo.update_one},
	{"mongoc_collection_find_with_opts", &mongo.find},
	{"mongoc_cursor_next", &mongo.cursor_next},
	{"mongoc_cursor_error", &mongo.cursor_error},
	{"mongoc_cursor_destroy", &mongo.cursor_destroy},
	{"bson_init", &mongo.document_init},
	{"bson_reinit", &mongo.document_clear},
	{"bson_append_value", &mongo.append},
	{"bson_append_document_begin", &mongo.begin_object},
	{"bson_append_document_end", &mongo.end_object},
	{"bson_append_array_begin", &mongo.begin_array},
	{"bson_append_array_end", &mongo.end_array},
	{"bson_iter_init_from_data", &mongo.iter_init},
	{"bson_iter_next", &mongo.iter_next},
	{"bson_iter_key", &mongo.iter_name},
	{"bson_iter_value", &mongo.iter_value},
	{"bson_decimal128_to_string", &mongo.decimal_text},
	{"bson_get_data", &mongo.document_data},
	{"bson_destroy", &mongo.document_destroy},
	{0},
};

static struct library library = {
	.text = "MongoDB's client library",
	.file = "libmongoc-1.0.so.0",
	.package = "libmongoc-1.0-0",
	.symbols = symbols,
};

static void on_log(int level, const char *domain, const char *text, void *ctx)
{
	(void)domain, (void)ctx;
	if (level <= LOG_WARNING && !mongo_warning[0])
		snprintf(mongo_warning, sizeof(mongo_warning), "%s", text);
}

static void init(void)
{
	mongo.init();
	mongo.log_set_handler((void *)on_log, NULL);
}

int mongo_library_load(struct err *e)
{
	static pthread_once_t once = PTHREAD_ONCE_INIT;
	int rc = library_load(&library, e);

	if (rc == 0)
		pthread_once(&once, init);
	return rc;
}
