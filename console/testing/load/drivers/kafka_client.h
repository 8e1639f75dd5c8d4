/* What kafka.c needs of librdkafka, and connections to a Kafka cluster made with it.
 *
 * https://docs.confluent.io/platform/current/clients/librdkafka/html/rdkafka_8h.html
 * The library's promises used here: structs and numbers of its header never change within
 * librdkafka.so.1. */
#ifndef DROVER_CONSOLE_TESTING_LOAD_DRIVERS_KAFKA_CLIENT_H
#define DROVER_CONSOLE_TESTING_LOAD_DRIVERS_KAFKA_CLIENT_H

#include "common/err.h"
#include "console/client/address.h"
#include "console/testing/load/drivers/source.h"

/* --- librdkafka --- */

struct rd_kafka;
struct rd_conf;
struct rd_topic;
struct rd_partitions;

struct rd_message {
	int err;
	struct rd_topic *topic;
	int32_t partition;
	void *payload;
	size_t payload_n;
	void *key;
	size_t key_n;
	int64_t offset;
	void *opaque; /* as given to produce */
};

struct rd_metadata_partition {
	int32_t id;
	int err;
	int32_t leader;
	int replicas_n;
	int32_t *replicas;
	int in_sync_n;
	int32_t *in_sync;
};

struct rd_metadata_topic {
	char *name;
	int partitions_n;
	struct rd_metadata_partition *partitions;
	int err;
};

struct rd_metadata {
	int brokers_n;
	void *brokers;
	int topics_n;
	struct rd_metadata_topic *topics;
	int32_t broker_id;
	char *broker_name;
};

enum {
	RD_MSG_COPY = 2,
	RD_PARTITION_ANY = -1,
	RD_DESTROY_NO_CONSUMER_CLOSE = 8,
	RD_PURGE_ALL = 3,

	RD_ERR_TRANSPORT = -195,
	RD_ERR_RESOLVE = -193,
	RD_ERR_MESSAGE_TIMED_OUT = -192,
	RD_ERR_PARTITION_EOF = -191,
	RD_ERR_ALL_DOWN = -187,
	RD_ERR_TIMED_OUT = -185,
	RD_ERR_QUEUE_FULL = -184,
	RD_ERR_AUTHENTICATION = -169,
	RD_ERR_PURGE_QUEUE = -152,
	RD_ERR_PURGE_IN_FLIGHT = -151,
	RD_ERR_UNKNOWN_TOPIC = 3,
	RD_ERR_MESSAGE_TOO_LARGE = 10,
};

enum rd_status { RD_NOT_PERSISTED, RD_POSSIBLY_PERSISTED, RD_PERSISTED };

struct kafka_library {
	const char *(*version_str)(void);
	const char *(*err2str)(int err);
	int (*last_error)(void);
	struct rd_conf *(*conf_new)(void);
	void (*conf_destroy)(struct rd_conf *c);
	int (*conf_set)(struct rd_conf *c, const char *name, const char *value, char *ret_text,
			size_t size);
	void (*conf_set_opaque)(struct rd_conf *c, void *opaque);
	void (*conf_set_dr_msg_cb)(struct rd_conf *c,
				   void (*f)(struct rd_kafka *rk, const struct rd_message *m,
					     void *opaque));
	void (*conf_set_error_cb)(struct rd_conf *c, void (*f)(struct rd_kafka *rk, int err,
							       const char *reason, void *opaque));
	void (*conf_set_log_cb)(struct rd_conf *c, void (*f)(const struct rd_kafka *rk, int level,
							     const char *where, const char *text));
	struct rd_kafka *(*create)(int type, struct rd_conf *take_conf, char *ret_text,
				   size_t size);
	void (*destroy_flags)(struct rd_kafka *rk, int flags);
	int (*poll)(struct rd_kafka *rk, int timeout_ms);
	int (*flush)(struct rd_kafka *rk, int timeout_ms);
	int (*purge)(struct rd_kafka *rk, int flags);
	struct rd_topic *(*topic_new)(struct rd_kafka *rk, const char *name, void *conf);
	void (*topic_destroy)(struct rd_topic *t);
	int (*produce)(struct rd_topic *t, int32_t partition, int flags, void *payload, size_t n,
		       const void *key, size_t key_n, void *opaque);
	enum rd_status (*message_status)(const struct rd_message *m);
	int (*metadata)(struct rd_kafka *rk, int all, struct rd_topic *only,
			const struct rd_metadata **ret_metadata, int timeout_ms);
	void (*metadata_destroy)(const struct rd_metadata *m);
	int (*query_watermark_offsets)(struct rd_kafka *rk, const char *topic, int32_t partition,
				       int64_t *ret_low, int64_t *ret_high, int timeout_ms);
	struct rd_partitions *(*partitions_new)(int size);
	void (*partitions_destroy)(struct rd_partitions *p);
	void *(*partitions_add)(struct rd_partitions *p, const char *topic, int32_t partition);
	int (*partitions_set_offset)(struct rd_partitions *p, const char *topic, int32_t partition,
				     int64_t offset);
	int (*assign)(struct rd_kafka *rk, const struct rd_partitions *p);
	struct rd_message *(*consumer_poll)(struct rd_kafka *rk, int timeout_ms);
	void (*message_destroy)(struct rd_message *m);
	void *(*queue_new)(struct rd_kafka *rk);
	void (*queue_destroy)(void *queue);
	void *(*queue_poll)(void *queue, int timeout_ms);
	void *(*delete_topic_new)(const char *name);
	void (*delete_topic_destroy)(void *topic);
	void (*delete_topics)(struct rd_kafka *rk, void **topics, size_t n, const void *options,
			      void *queue);
	int (*event_error)(void *event);
	const char *(*event_error_string)(void *event);
	const void *(*event_delete_topics_result)(void *event);
	const void **(*delete_topics_result_topics)(const void *result, size_t *ret_n);
	int (*topic_result_error)(const void *result);
	void (*event_destroy)(void *event);
};

extern struct kafka_library rd; /* after kafka_client_open */

/* --- a connection --- */

struct kafka_client {
	struct connect_options options;
	struct address address;
	char place[ADDRESS_HOSTS_MAX * ADDRESS_PLACE_MAX]; /* "host:port,host:port" */
	bool json;					   /* the address has format=json */
	uint32_t timeout_ms;
	struct rd_kafka *producer;
	char trouble[256]; /* what the library last said is wrong; "" */
	bool down;	   /* no broker can be reached */
};

/* Connects, and waits for an answer. `sent` is called for each message that was written or failed,
 * from within rd.poll and rd.flush, with the client. */
int kafka_client_open(struct kafka_client *c, const struct connect_options *o,
		      void (*sent)(struct rd_kafka *rk, const struct rd_message *m, void *client),
		      struct err *e);
void kafka_client_close(struct kafka_client *c);

/* How many partitions a topic has; 0: there is no such topic, and none is made. */
int kafka_client_partitions(struct kafka_client *c, const char *topic, int *ret_n, struct err *e);
/* How many messages it holds. */
int kafka_client_count(struct kafka_client *c, const char *topic, int partitions, uint64_t *ret_n,
		       struct err *e);
/* Calls `each` for all messages that a topic holds now, until it returns not 0. */
int kafka_client_read(struct kafka_client *c, const char *topic,
		      int (*each)(void *ctx, const struct rd_message *m, struct err *e), void *ctx,
		      struct err *e);

/* Fills *e for an error of the library. */
int kafka_client_error(struct kafka_client *c, int error, const char *what, struct err *e);

#endif
