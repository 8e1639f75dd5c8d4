#include "console/testing/load/drivers/kafka.h"

#include "common/clock.h"
#include "console/testing/load/drivers/json_row.h"
#include "console/testing/load/drivers/kafka_client.h"
#include "console/testing/load/drivers/kafka_proto.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define MESSAGE_BYTES_MAX (64u << 20)

/* What has become of the messages of a batch. */
struct batch_outcome {
	uint32_t left;	 /* no answer yet */
	uint32_t stored; /* the server has them */
	uint32_t unsure; /* it may have them */
	int error;	 /* of the first that failed; 0: none */
	uint64_t row;	 /* its number */
};

struct kafka {
	struct source source;
	struct kafka_client client;
	struct batch_outcome outcome;
	struct buf key, value;
	const struct data_table *table; /* the table that the fields below describe */
	struct json_row names;
	uint8_t *arrived; /* a bit for each row that the topic had; NULL: not looked yet */
};

static void on_sent(struct rd_kafka *rk, const struct rd_message *m, void *client)
{
	struct kafka *k = (struct kafka *)((char *)client - offsetof(struct kafka, client));
	struct batch_outcome *o = &k->outcome;
	enum rd_status status = m->err ? rd.message_status(m) : RD_PERSISTED;

	(void)rk;
	o->left--;
	o->stored += status == RD_PERSISTED;
	o->unsure += status == RD_POSSIBLY_PERSISTED;
	if (m->err && !o->error) {
		o->error = m->err;
		o->row = (uint64_t)(uintptr_t)m->opaque;
	}
}

static void kafka_close(struct source *s)
{
	struct kafka *k = (struct kafka *)s;

	kafka_client_close(&k->client);
	json_row_done(&k->names);
	buf_done(&k->key);
	buf_done(&k->value);
	free(k->arrived);
	free(k);
}

static int kafka_open(struct source **ret_source, const struct connect_options *o, struct err *e)
{
	struct kafka *k = calloc(1, sizeof(*k));

	if (!k)
		return err_set(e, ERR_NOMEM, "out of memory for a source");
	k->source.kind = &source_kafka;
	buf_init(&k->key, MESSAGE_BYTES_MAX);
	buf_init(&k->value, MESSAGE_BYTES_MAX);
	int rc = kafka_client_open(&k->client, o, on_sent, e);
	if (rc < 0) {
		kafka_close(&k->source);
		return rc;
	}
	*ret_source = &k->source;
	return 0;
}

static void kafka_version(struct source *s, char *ret_text, size_t size)
{
	(void)s; /* brokers do not report their version */
	snprintf(ret_text, size, "Kafka (librdkafka %s)", rd.version_str());
}

/* --- topics --- */

static int kafka_check(const struct data_table *t, uint32_t batch, struct err *e)
{
	(void)batch;
	size_t n = strspn(t->name, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
				   "0123456789._-");

	if (t->name[n] || strcmp(t->name, ".") == 0 || strcmp(t->name, "..") == 0)
		return err_set(
			e, ERR_INVALID,
			"table '%s' cannot be a topic: Kafka allows letters, digits, '.', '_' "
			"and '-' in its name",
			t->name);
	return 0;
}

static int kafka_look(struct source *s, const struct data_table *t, struct source_found *ret_found,
		      struct err *e)
{
	struct kafka_client *c = &((struct kafka *)s)->client;
	struct source_found found = {0};
	int partitions = 0;
	int rc = kafka_client_partitions(c, t->name, &partitions, e);

	if (rc == 0 && partitions)
		rc = kafka_client_count(c, t->name, partitions, &found.rows, e);
	found.exists = partitions != 0;
	if (rc == 0)
		*ret_found = found;
	return rc;
}

/* Waits until a topic is there, or is gone. */
static int wait_for_topic(struct kafka_client *c, const char *topic, bool there, struct err *e)
{
	uint64_t end = clock_mono_ms() + c->timeout_ms;
	int partitions = 0;

	for (;;) {
		int rc = kafka_client_partitions(c, topic, &partitions, e);
		if (rc < 0 || (partitions != 0) == there)
			return rc;
		if (clock_mono_ms() >= end)
			return err_set(
				e, ERR_TIMEOUT, "topic %s is %s after %u ms%s", topic,
				there ? "missing" : "still present", c->timeout_ms,
				there ? "; if the server does not create topics automatically, "
					"create it with kafka-topics.sh --create"
				      : "");
		usleep(50000);
	}
}

/* A server makes a topic when a producer asks for it, with the number of partitions that it is set
 * to. */
static int kafka_create(struct source *s, const struct data_table *t, struct err *e)
{
	struct kafka_client *c = &((struct kafka *)s)->client;
	const struct rd_metadata *m;
	int rc = kafka_check(t, 0, e);

	if (rc < 0)
		return rc;
	struct rd_topic *topic = rd.topic_new(c->producer, t->name, NULL);
	if (!topic)
		return kafka_client_error(c, rd.last_error(), t->name, e);
	int error = rd.metadata(c->producer, 0, topic, &m, (int)c->timeout_ms);
	if (error == 0)
		rd.metadata_destroy(m);
	rd.topic_destroy(topic);
	if (error)
		return kafka_client_error(c, error, t->name, e);
	return wait_for_topic(c, t->name, true, e);
}

static int delete_result(struct kafka_client *c, const char *name, void *event, struct err *e)
{
	size_t n = 0;

	if (!event)
		return err_set(e, ERR_TIMEOUT, "topic %s: no response to its deletion for %u ms",
			       name, c->timeout_ms);
	if (rd.event_error(event))
		return err_set(e, ERR_REFUSED, "topic %s cannot be deleted: %s", name,
			       rd.event_error_string(event));
	const void **topics =
		rd.delete_topics_result_topics(rd.event_delete_topics_result(event), &n);
	int error = n ? rd.topic_result_error(topics[0]) : 0;
	if (error && error != RD_ERR_UNKNOWN_TOPIC)
		return kafka_client_error(c, error, name, e);
	return 0;
}

static int kafka_drop(struct source *s, const struct data_table *t, struct err *e)
{
	struct kafka *k = (struct kafka *)s;
	struct kafka_client *c = &k->client;
	struct source_found found;
	int rc = kafka_look(s, t, &found, e);

	if (rc < 0 || !found.exists)
		return rc;
	void *queue = rd.queue_new(c->producer);
	void *topic = rd.delete_topic_new(t->name);
	rd.delete_topics(c->producer, &topic, 1, NULL, queue);
	void *event = rd.queue_poll(queue, (int)c->timeout_ms);
	rc = delete_result(c, t->name, event, e);
	if (event)
		rd.event_destroy(event);
	rd.delete_topic_destroy(topic);
	rd.queue_destroy(queue);
	return rc == 0 ? wait_for_topic(c, t->name, false, e) : rc;
}

/* --- what has arrived --- */

struct arrivals {
	struct kafka *k;
	struct rows *rows;
	struct pool pool;
};

static int note_arrival(void *ctx, const struct rd_message *m, struct err *e)
{
	struct arrivals *a = ctx;
	const struct data_table *t = a->k->table;
	struct cell key;
	uint64_t row;

	(void)e;
	if (m->key &&
	    cell_parse(&t->columns[t->key].type, slice_of(m->key, m->key_n), &a->pool, &key,
		       NULL) == 0 &&
	    rows_find(a->rows, &key, &row))
		a->k->arrived[row / 8] |= (uint8_t)(1 << row % 8);
	pool_clear(&a->pool);
	return 0;
}

static int find_arrived(struct kafka *k, struct rows *rows, struct err *e)
{
	struct arrivals a = {.k = k, .rows = rows};

	if (k->arrived)
		return 0;
	k->arrived = calloc(rows_count(rows) / 8 + 1, 1);
	if (!k->arrived)
		return err_set(e, ERR_NOMEM, "out of memory for a list of the rows of %s",
			       k->table->name);
	int rc = kafka_client_read(&k->client, k->table->name, note_arrival, &a, e);
	pool_done(&a.pool);
	if (rc == 0 || rc == ERR_NOT_FOUND)
		return 0;
	free(k->arrived);
	k->arrived = NULL;
	return rc;
}

/* --- writing --- */

static int take_table(struct kafka *k, const struct data_table *t, struct err *e)
{
	if (k->table == t)
		return 0;
	json_row_done(&k->names);
	free(k->arrived);
	k->arrived = NULL;
	k->table = NULL;
	int rc = json_row_init(&k->names, t, e);
	if (rc == 0)
		k->table = t;
	return rc;
}

/* Hands a row to the library, which sends it when it likes. */
static int send_row(struct kafka *k, struct rd_topic *topic, uint64_t row, const struct cell *cells,
		    uint64_t end_ms)
{
	const struct data_table *t = k->table;

	buf_clear(&k->key);
	buf_clear(&k->value);
	cell_text(&k->key, &t->columns[t->key].type, &cells[t->key]);
	if (k->client.json)
		json_row_put(&k->names, &k->value, cells);
	else
		kafka_proto_put(&k->value, t, cells);
	if (!buf_ok(&k->key) || !buf_ok(&k->value))
		return RD_ERR_MESSAGE_TOO_LARGE;
	while (rd.produce(topic, RD_PARTITION_ANY, RD_MSG_COPY, k->value.data, k->value.len,
			  k->key.data, k->key.len, (void *)(uintptr_t)row) != 0) {
		int error = rd.last_error();
		if (error != RD_ERR_QUEUE_FULL || clock_mono_ms() > end_ms)
			return error;
		rd.poll(k->client.producer, 10);
	}
	k->outcome.left++;
	return 0;
}

/* Waits for all answers. Those that do not come in time are given up. */
static void wait_for_answers(struct kafka *k, uint64_t end_ms)
{
	while (k->outcome.left && clock_mono_ms() <= end_ms)
		rd.flush(k->client.producer, 100);
	if (k->outcome.left)
		rd.purge(k->client.producer, RD_PURGE_ALL);
	while (k->outcome.left)
		rd.flush(k->client.producer, 100);
}

static int tell_failure(struct kafka *k, struct err *e)
{
	const struct batch_outcome *o = &k->outcome;
	char what[128];

	if (!o->error)
		return 0;
	snprintf(what, sizeof(what), "table %s, row %llu", k->table->name,
		 (unsigned long long)o->row);
	int rc = kafka_client_error(&k->client, o->error, what, e);
	if (o->error == RD_ERR_PURGE_QUEUE || o->error == RD_ERR_PURGE_IN_FLIGHT)
		rc = ERR_UNREACHABLE;
	/* A permanent error keeps its code even after a partial write: a retry would fail too. */
	if (rc == ERR_UNREACHABLE && (o->stored || o->unsure))
		rc = ERR_UNKNOWN_OUTCOME;
	if (e)
		e->code = rc;
	return rc;
}

static int kafka_write(struct source *s, const struct source_batch *b, uint64_t *bytes,
		       struct err *e)
{
	struct kafka *k = (struct kafka *)s;
	uint64_t end_ms = clock_mono_ms() + k->client.timeout_ms;
	int rc = take_table(k, rows_table(b->rows), e);

	if (rc == 0 && b->again)
		rc = find_arrived(k, b->rows, e);
	if (rc < 0)
		return rc;
	struct rd_topic *topic = rd.topic_new(k->client.producer, k->table->name, NULL);
	if (!topic)
		return kafka_client_error(&k->client, rd.last_error(), k->table->name, e);
	k->outcome = (struct batch_outcome){0};
	int error = 0;
	uint64_t row = b->first;
	for (; row < b->first + b->n && !error; row++) {
		if (b->again && k->arrived[row / 8] >> row % 8 & 1)
			continue;
		error = send_row(k, topic, row, rows_make(b->rows, row, 0), end_ms);
		*bytes += error ? 0 : k->key.len + k->value.len;
	}
	wait_for_answers(k, end_ms + 1000);
	rd.topic_destroy(topic);
	if (error && !k->outcome.error) {
		k->outcome.error = error;
		k->outcome.row = row - 1;
	}
	/* Note the rows as arrived: the batch may be repeated with `again` on this connection. */
	for (row = b->first; k->arrived && !k->outcome.error && row < b->first + b->n; row++)
		k->arrived[row / 8] |= (uint8_t)(1 << row % 8);
	return tell_failure(k, e);
}

/* --- reading --- */

struct scanning {
	struct kafka *k;
	struct parsed_row row;
	int (*each)(void *ctx, const struct cell *cells);
	void *ctx;
};

static int read_value(struct scanning *g, struct slice value, struct err *e)
{
	json_error_t error;

	if (!g->k->client.json)
		return kafka_proto_get(&g->row, value, e);
	json_t *json = json_loadb((const char *)value.p, value.n, JSON_ALLOW_NUL, &error);
	if (!json_is_object(json)) {
		json_decref(json);
		return err_set(e, ERR_INVALID, "it is not a JSON object");
	}
	parsed_row_object(&g->row, json);
	json_decref(json);
	return 0;
}

static int scan_message(void *ctx, const struct rd_message *m, struct err *e)
{
	struct scanning *g = ctx;

	if (!m->payload)
		return 0; /* says that a key was deleted */
	parsed_row_clear(&g->row);
	int rc = read_value(g, slice_of(m->payload, m->payload_n), e);
	if (rc == 0)
		return g->each(g->ctx, g->row.cells);
	if (e)
		err_wrap(e, "topic %s, partition %d, message %lld", g->row.table->name,
			 m->partition, (long long)m->offset);
	return rc;
}

static int kafka_scan(struct source *s, const struct data_table *t,
		      int (*each)(void *ctx, const struct cell *cells), void *ctx, struct err *e)
{
	struct scanning g = {.k = (struct kafka *)s, .each = each, .ctx = ctx};
	int rc = parsed_row_init(&g.row, t, e);

	if (rc == 0)
		rc = kafka_client_read(&g.k->client, t->name, scan_message, &g, e);
	parsed_row_done(&g.row);
	return rc;
}

const struct source_kind source_kafka = {
	.name = "kafka",
	.text = "Kafka",
	.address = "kafka://127.0.0.1:9092",
	.check = kafka_check,
	.open = kafka_open,
	.close = kafka_close,
	.version = kafka_version,
	.look = kafka_look,
	.create = kafka_create,
	.drop = kafka_drop,
	.write = kafka_write,
	.finish = source_nothing_to_finish,
	.scan = kafka_scan,
};
