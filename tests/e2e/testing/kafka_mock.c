/* A Kafka cluster of one broker, for tests: the one that librdkafka has for its own. It keeps
 * topics in memory, at most 5 MB of each of their four partitions, and knows no deletion of topics.
 *
 *   kafka_mock [ROUND-TRIP-MS]
 *
 * Prints its address, and runs until it is ended.
 */
#include "common/library.h"

#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

static struct {
	void *(*conf_new)(void);
	int (*conf_set)(void *conf, const char *name, const char *value, char *ret_text,
			size_t size);
	void *(*create)(int type, void *conf, char *ret_text, size_t size);
	void *(*cluster_new)(void *rk, int brokers);
	const char *(*bootstraps)(void *cluster);
	int (*set_round_trip)(void *cluster, int broker, int ms);
} rd;

static const struct library_symbol symbols[] = {
	{"rd_kafka_conf_new", &rd.conf_new},
	{"rd_kafka_conf_set", &rd.conf_set},
	{"rd_kafka_new", &rd.create},
	{"rd_kafka_mock_cluster_new", &rd.cluster_new},
	{"rd_kafka_mock_cluster_bootstraps", &rd.bootstraps},
	{"rd_kafka_mock_broker_set_rtt", &rd.set_round_trip},
	{0},
};

static struct library library = {
	.text = "Kafka's client library",
	.file = "librdkafka.so.1",
	.package = "librdkafka1",
	.symbols = symbols,
};

int main(int argc, char **argv)
{
	struct err e;
	char text[256];

	if (library_load(&library, &e) < 0) {
		fprintf(stderr, "%s\n", e.text);
		return 1;
	}
	void *conf = rd.conf_new();
	/* Otherwise each answer waits for the acknowledgement of the one before, up to 40 ms. */
	rd.conf_set(conf, "socket.nagle.disable", "true", text, sizeof(text));
	rd.conf_set(conf, "log_level", "2", text, sizeof(text));
	void *rk = rd.create(0, conf, text, sizeof(text));
	void *cluster = rk ? rd.cluster_new(rk, 1) : NULL;
	if (!cluster || (argc > 1 && rd.set_round_trip(cluster, 1, atoi(argv[1])))) {
		fprintf(stderr, "the cluster does not start\n");
		return 1;
	}
	printf("%s\n", rd.bootstraps(cluster));
	fflush(stdout);
	for (;;)
		pause();
}
