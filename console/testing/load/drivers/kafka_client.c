#include "console/testing/load/drivers/kafka_client.h"

#include "common/clock.h"
#include "common/library.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

struct kafka_library rd;

static const struct library_symbol symbols[] = {
	{"rd_kafka_version_str", &rd.version_str},
	{"rd_kafka_err2str", &rd.err2str},
	{"rd_kafka_last_error", &rd.last_error},
	{"rd_kafka_conf_new", &rd.conf_new},
	{"rd_kafka_conf_destroy", &rd.conf_destroy},
	{"rd_kafka_conf_set", &rd.conf_set},
	{"rd_kafka_conf_set_opaque", &rd.conf_set_opaque},
	{"rd_kafka_conf_set_dr_msg_cb", &rd.conf_set_dr_msg_cb},
	{"rd_kafka_conf_set_error_cb", &rd.conf_set_error_cb},
	{"rd_kafka_conf_set_log_cb", &rd.conf_set_log_cb},
	{"rd_kafka_new", &rd.create},
	{"rd_kafka_destroy_flags", &rd.destroy_flags},
	{"rd_kafka_poll", &rd.poll},
	{"rd_kafka_flush", &rd.flush},
	{"rd_kafka_purge", &rd.purge},
	{"rd_kafka_topic_new", &rd.topic_new},
	{"rd_kafka_topic_destroy", &rd.topic_destroy},
	{"rd_kafka_produce", &rd.produce},
	{"rd_kafka_message_status", &rd.message_status},
	{"rd_kafka_metadata", &rd.metadata},
	{"rd_kafka_metadata_destroy", &rd.metadata_destroy},
	{"rd_kafka_query_watermark_offsets", &rd.query_watermark_offsets},
	{"rd_kafka_topic_partition_list_new", &rd.partitions_new},
	{"rd_kafka_topic_partition_list_destroy", &rd.partitions_destroy},
	{"rd_kafka_topic_partition_list_add", &rd.partitions_add},
	{"rd_kafka_topic_partition_list_set_offset", &rd.partitions_set_offset},
	{"rd_kafka_assign", &rd.assign},
	{"rd_kafka_consumer_poll", &rd.consumer_poll},
	{"rd_kafka_message_destroy", &rd.message_destroy},
	{"rd_kafka_queue_new", &rd.queue_new},
	{"rd_kafka_queue_destroy", &rd.queue_destroy},
	{"rd_kafka_queue_poll", &rd.queue_poll},
	{"rd_kafka_DeleteTopic_new", &rd.delete_topic_new},
	{"rd_kafka_DeleteTopic_destroy", &rd.delete_topic_destroy},
	{"rd_kafka_DeleteTopics", &rd.delete_topics},
	{"rd_kafka_event_error", &rd.event_error},
	{"rd_kafka_event_error_string", &rd.event_error_string},
	{"rd_kafka_event_DeleteTopics_result", &rd.event_delete_topics_result},
	{"rd_kafka_DeleteTopics_result_topics", &rd.delete_topics_result_topics},
	{"rd_kafka_topic_result_error", &rd.topic_result_error},
	{"rd_kafka_event_destroy", &rd.event_destroy},
	{0},
};

static struct library library = {
	.text = "Kafka's client library",
	.file = "librdkafka.so.1",
	.package = "librdkafka1",
	.symbols = symbols,
};

static const struct address_form form = {
	.schemes = {"kafka"},
	.example = "kafka://127.0.0.1:9092",
	.port = 9092,
	.several_hosts = true,
};

/* --- errors --- */

static void on_error(struct rd_kafka *rk, int err, const char *reason, void *client)
{
	struct kafka_client *c = client;

	(void)rk;
	c->down |= err == RD_ERR_ALL_DOWN;
	if (err != RD_ERR_ALL_DOWN || !c->trouble[0])
		snprintf(c->trouble, sizeof(c->trouble), "%s", reason);
}

static void on_log(const struct rd_kafka *rk, int level, const char *where, const char *text)
{
	(void)rk, (void)level, (void)where, (void)text; /* errors come to on_error as well */
}

int kafka_client_error(struct kafka_client *c, int error, const char *what, struct err *e)
{
	bool away = error == RD_ERR_TRANSPORT || error == RD_ERR_RESOLVE ||
		    error == RD_ERR_ALL_DOWN || error == RD_ERR_TIMED_OUT ||
		    error == RD_ERR_MESSAGE_TIMED_OUT;
	int code = away ? ERR_UNREACHABLE : error == RD_ERR_AUTHENTICATION ? ERR_AUTH : ERR_REFUSED;

	return err_set(e, code, "Kafka at %s, %s: %s%s%s", c->place, what, rd.err2str(error),
		       away && c->trouble[0] ? "; " : "", away ? c->trouble : "");
}

/* --- connections --- */

struct kafka_setting {
	const char *name, *value;
};

/* A configuration that is being made. */
struct configuring {
	struct kafka_client *client;
	struct rd_conf *conf;
	bool tls_property; /* the address has an ssl.* */
	bool plaintext;	   /* its security.protocol has no TLS */
	bool has_protocol, has_user;
};

static int set(struct configuring *g, const char *name, const char *value, struct err *e)
{
	char text[256];

	if (rd.conf_set(g->conf, name, value, text, sizeof(text)) != 0)
		return address_rejected(g->client->options.address, text, e);
	return 0;
}

static int set_all(struct configuring *g, const struct kafka_setting *s, struct err *e)
{
	int rc = 0;

	for (; s->name && rc == 0; s++)
		rc = s->value ? set(g, s->name, s->value, e) : 0;
	return rc;
}

static int set_option(void *ctx, const char *name, const char *value, struct err *e)
{
	/* The brokers are the address's hosts, and every message must be reported. */
	static const char *const reserved[] = {"bootstrap.servers", "metadata.broker.list",
					       "delivery.report.only.error", "transactional.id"};
	struct configuring *g = ctx;

	if (strcmp(name, "format") == 0) {
		g->client->json = strcmp(value, "json") == 0;
		if (g->client->json || strcmp(value, "protobuf") == 0)
			return 0;
		return err_set(e, ERR_INVALID, "'format=%s' is neither protobuf nor json", value);
	}
	for (size_t i = 0; i < sizeof(reserved) / sizeof(*reserved); i++) {
		if (strcmp(name, reserved[i]) == 0)
			return err_set(e, ERR_INVALID,
				       "the property %s cannot be set; remove it from the address",
				       name);
	}
	if (strcmp(name, "security.protocol") == 0) {
		g->has_protocol = true;
		g->plaintext = strcasestr(value, "plaintext");
	}
	g->tls_property |= strncmp(name, "ssl.", 4) == 0;
	g->has_user |= strcmp(name, "sasl.username") == 0;
	return set(g, name, value, e);
}

/* Sets security.protocol, unless the address does, and the password from the options. */
static int set_security(struct configuring *g, struct err *e)
{
	static const char *const protocols[2][2] = {{"plaintext", "ssl"},
						    {"sasl_plaintext", "sasl_ssl"}};
	const struct kafka_setting settings[] = {
		{"security.protocol",
		 g->has_protocol ? NULL : protocols[g->has_user][g->tls_property]},
		{"sasl.password", g->client->options.password},
		{0},
	};

	if (g->tls_property && g->plaintext)
		return err_set(e, ERR_INVALID,
			       "the address has ssl.* properties, but its security.protocol does "
			       "not use TLS; use ssl or sasl_ssl");
	return set_all(g, settings, e);
}

/* The address's properties override `defaults`, and not `fixed`. */
static int configure(struct configuring *g, const struct kafka_setting *defaults,
		     const struct kafka_setting *fixed, struct err *e)
{
	struct kafka_client *c = g->client;
	const struct address *a = &c->address;
	const struct kafka_setting common[] = {
		{"bootstrap.servers", c->place},
		{"client.id", "drover"},
		/* The end of a batch must not wait for an acknowledgement of its beginning. */
		{"socket.nagle.disable", "true"},
		{"sasl.mechanism", "PLAIN"},
		{"sasl.username", a->user[0] ? a->user : NULL},
		{"sasl.password", a->user[0] ? a->password : NULL},
		{0},
	};

	rd.conf_set_opaque(g->conf, c);
	rd.conf_set_error_cb(g->conf, on_error);
	rd.conf_set_log_cb(g->conf, on_log);
	/* The default since librdkafka 2.0. It fails only in a library without TLS. */
	set(g, "ssl.endpoint.identification.algorithm", "https", NULL);
	g->has_user = a->user[0];
	int rc = set_all(g, common, e);
	if (rc == 0)
		rc = set_all(g, defaults, e);
	if (rc == 0)
		rc = address_each_option(a, set_option, g, e);
	if (rc == 0)
		rc = set_security(g, e);
	return rc ? rc : set_all(g, fixed, e);
}

static int connect_with(struct kafka_client *c, struct rd_conf *take_conf, bool consumer,
			const struct kafka_setting *s, struct rd_kafka **ret, struct err *e)
{
	static const struct kafka_setting none[] = {{0}};
	struct configuring g = {.client = c, .conf = take_conf};
	char text[256];
	int rc = configure(&g, consumer ? none : s, consumer ? s : none, e);

	*ret = rc == 0 ? rd.create(consumer, g.conf, text, sizeof(text)) : NULL;
	if (*ret)
		return 0;
	rd.conf_destroy(g.conf);
	return rc < 0 ? rc : address_rejected(c->options.address, text, e);
}

/* The library goes on trying after a refused connection, so the first waits are short. They grow,
 * because a response counts only if it arrives during the wait for its own request. */
static int wait_for_server(struct kafka_client *c, struct err *e)
{
	uint64_t now_ms = clock_mono_ms(), end_ms = now_ms + c->timeout_ms, wait_ms = 100;
	int error;

	do {
		const struct rd_metadata *m;
		/* The last one gets all the time that is left. */
		if (now_ms + 3 * wait_ms > end_ms)
			wait_ms = end_ms - now_ms;
		error = rd.metadata(c->producer, 0, NULL, &m, (int)wait_ms);
		if (error == 0) {
			rd.metadata_destroy(m);
			c->trouble[0] = 0;
			return 0;
		}
		rd.poll(c->producer, 0);
		wait_ms *= 2;
		now_ms = clock_mono_ms();
	} while (!c->down && now_ms < end_ms);
	return kafka_client_error(c, error, "connecting", e);
}

int kafka_client_open(struct kafka_client *c, const struct connect_options *o,
		      void (*sent)(struct rd_kafka *rk, const struct rd_message *m, void *client),
		      struct err *e)
{
	char timeout[16];

	*c = (struct kafka_client){.options = *o, .timeout_ms = o->timeout_ms};
	int rc = address_parse(&c->address, o->address, &form, e);
	if (rc == 0)
		rc = library_load(&library, e);
	if (rc < 0)
		return rc;
	for (size_t i = 0; i < c->address.hosts_n; i++) {
		char *end = i ? stpcpy(strchr(c->place, 0), ",") : c->place;
		address_place(&c->address.hosts[i], end, ADDRESS_PLACE_MAX - 1);
	}
	snprintf(timeout, sizeof(timeout), "%u", o->timeout_ms);
	const struct kafka_setting settings[] = {
		{"enable.idempotence", "true"},
		{"message.timeout.ms", timeout},
		{"linger.ms", "20"}, /* the end of a batch is sent at once, by flush */
		/* The same partition for a key as Java's clients choose. */
		{"partitioner", "murmur2_random"},
		{0},
	};
	struct rd_conf *conf = rd.conf_new();
	rd.conf_set_dr_msg_cb(conf, sent);
	rc = connect_with(c, conf, false, settings, &c->producer, e);
	if (rc == 0)
		rc = wait_for_server(c, e);
	if (rc < 0)
		kafka_client_close(c);
	return rc;
}

void kafka_client_close(struct kafka_client *c)
{
	if (!c->producer)
		return;
	rd.purge(c->producer, RD_PURGE_ALL);
	rd.destroy_flags(c->producer, 0);
	c->producer = NULL;
}

/* --- topics --- */

int kafka_client_partitions(struct kafka_client *c, const char *topic, int *ret_n, struct err *e)
{
	const struct rd_metadata *m;
	/* All topics: if only one was asked for, the server would make it. */
	int error = rd.metadata(c->producer, 1, NULL, &m, (int)c->timeout_ms);

	if (error)
		return kafka_client_error(c, error, "looking for topics", e);
	*ret_n = 0;
	for (int i = 0; i < m->topics_n; i++) {
		if (strcmp(m->topics[i].name, topic) == 0 && m->topics[i].err == 0)
			*ret_n = m->topics[i].partitions_n;
	}
	rd.metadata_destroy(m);
	return 0;
}

int kafka_client_count(struct kafka_client *c, const char *topic, int partitions, uint64_t *ret_n,
		       struct err *e)
{
	uint64_t n = 0;

	for (int32_t i = 0; i < partitions; i++) {
		int64_t low = 0, high = 0;
		int error = rd.query_watermark_offsets(c->producer, topic, i, &low, &high,
						       (int)c->timeout_ms);
		if (error)
			return kafka_client_error(c, error, topic, e);
		n += (uint64_t)(high - low);
	}
	*ret_n = n;
	return 0;
}

/* --- reading --- */

struct topic_reading {
	const char *topic;
	int partitions_n;
	int64_t *ends; /* of each partition; 0: read to its end */
	int left;      /* partitions not yet read to their end */
	struct rd_kafka *consumer;
	struct rd_partitions *partitions;
};

static int begin_reading(struct kafka_client *c, struct topic_reading *r, struct err *e)
{
	static const struct kafka_setting settings[] = {
		{"group.id", "drover"}, /* the library wants one, but no group is joined */
		{"enable.auto.commit", "false"},
		{"enable.partition.eof", "true"},
		{"auto.offset.reset", "earliest"},
		{0},
	};
	int rc = connect_with(c, rd.conf_new(), true, settings, &r->consumer, e);

	if (rc < 0)
		return rc;
	r->ends = calloc((size_t)r->partitions_n, sizeof(*r->ends));
	r->partitions = rd.partitions_new(r->partitions_n);
	if (!r->ends)
		return err_set(e, ERR_NOMEM, "out of memory for %s", r->topic);
	for (int32_t i = 0; i < r->partitions_n; i++) {
		int64_t low = 0, high = 0;
		int error = rd.query_watermark_offsets(c->producer, r->topic, i, &low, &high,
						       (int)c->timeout_ms);
		if (error)
			return kafka_client_error(c, error, r->topic, e);
		if (low == high)
			continue;
		r->ends[i] = high;
		r->left++;
		rd.partitions_add(r->partitions, r->topic, i);
		rd.partitions_set_offset(r->partitions, r->topic, i, low);
	}
	int error = r->left ? rd.assign(r->consumer, r->partitions) : 0;
	return error ? kafka_client_error(c, error, r->topic, e) : 0;
}

/* Handles an event that is no message: the end of a partition, or an error. */
static int on_event(struct kafka_client *c, struct topic_reading *r, const struct rd_message *m,
		    struct err *e)
{
	if (m->err != RD_ERR_PARTITION_EOF)
		return kafka_client_error(c, m->err, r->topic, e);
	if (m->partition < r->partitions_n && r->ends[m->partition]) {
		r->ends[m->partition] = 0;
		r->left--;
	}
	return 0;
}

static int read_on(struct kafka_client *c, struct topic_reading *r,
		   int (*each)(void *ctx, const struct rd_message *m, struct err *e), void *ctx,
		   struct err *e)
{
	int rc = 0;

	while (r->left && rc == 0) {
		struct rd_message *m = rd.consumer_poll(r->consumer, (int)c->timeout_ms);
		if (!m)
			return err_set(e, ERR_TIMEOUT,
				       "Kafka at %s sent no messages from %s for %u ms", c->place,
				       r->topic, c->timeout_ms);
		if (m->err) {
			rc = on_event(c, r, m, e);
		} else if (m->offset < r->ends[m->partition]) {
			rc = each(ctx, m, e);
			if (m->offset + 1 == r->ends[m->partition]) {
				r->ends[m->partition] = 0;
				r->left--;
			}
		}
		rd.message_destroy(m);
	}
	return rc;
}

int kafka_client_read(struct kafka_client *c, const char *topic,
		      int (*each)(void *ctx, const struct rd_message *m, struct err *e), void *ctx,
		      struct err *e)
{
	struct topic_reading r = {.topic = topic};
	int rc = kafka_client_partitions(c, topic, &r.partitions_n, e);

	if (rc == 0 && r.partitions_n == 0)
		return err_set(e, ERR_NOT_FOUND, "Kafka at %s has no topic %s", c->place, topic);
	if (rc == 0)
		rc = begin_reading(c, &r, e);
	if (rc == 0)
		rc = read_on(c, &r, each, ctx, e);
	if (r.partitions)
		rd.partitions_destroy(r.partitions);
	if (r.consumer)
		rd.destroy_flags(r.consumer, RD_DESTROY_NO_CONSUMER_CLOSE);
	free(r.ends);
	return rc;
}
