#include "common/version.h"
#include "console/cluster/make_kubernetes.h"
#include "console/cluster/voters.h"
#include "console/cluster/init_hosts.h"
#include "console/cluster/control/control.h"
#include "console/cluster/control/ports.h"
#include "console/cli/cli.h"
#include "console/text/output.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static const struct flag flags[] = {
	{"nodes", 0, FLAG_NUMBER, "N", "3", "voting nodes, 1 to 9; an odd number is best"},
	{"replicas", 0, FLAG_NUMBER, "N", "0", "read replicas, which follow without voting"},
	{"shards", 0, FLAG_NUMBER, "N", "1", "data groups, 1 to 32"},
	{"base-port", 0, FLAG_NUMBER, "N", NULL,
	 "node i listens on N + 4 * (i - 1) and the three ports above (default: 9090 + i for "
	 "nodes, 7000 + i for clients, 8000 + i for HTTP, 3306 + i for the MySQL protocol)"},
	{"mysql-compat", 0, FLAG_TEXT, "8.4", NULL,
	 "recommended for MySQL applications: the metadata, result types and error numbers of "
	 "MySQL 8.4, and --mysql-defaults"},
	{"mysql-defaults", 0, FLAG_BOOL, NULL, NULL,
	 "MySQL sessions get linearizable reads, and MySQL's isolation, sql_mode and collation"},
	{"tls", 0, FLAG_BOOL, NULL, NULL,
	 "encrypt all connections: create a CA and certificates next to the keys"},
	{"hosts", 0, FLAG_TEXT, "HOST,...", NULL,
	 "run a node with TLS on each [USER@]HOST[:PORT], which ssh must reach without a password"},
	{"dir", 0, FLAG_TEXT, "DIR", CONTROL_STATE_DIR,
	 "with --hosts: where the nodes' directories are created"},
	{"containers", 0, FLAG_BOOL, NULL, NULL,
	 "run the nodes in docker or podman containers; also writes compose.yaml"},
	{"image", 0, FLAG_TEXT, "IMAGE", CONF_IMAGE ":" DROVER_VERSION,
	 "image for containers or Kubernetes"},
	{"subnet", 0, FLAG_TEXT, "A.B.C.0/24", NULL,
	 "subnet of the containers (default: a free one)"},
	{"kubernetes", 0, FLAG_BOOL, NULL, NULL,
	 "run the nodes on Kubernetes: writes kubernetes.yaml for 'kubectl apply'"},
	{"namespace", 0, FLAG_TEXT, "NAME", NULL,
	 "Kubernetes namespace; create it before 'kubectl apply'"},
	{"storage", 0, FLAG_TEXT, "SIZE", "10Gi", "volume size per node on Kubernetes"},
	{0},
};

static void warn_of_ports(const struct make_options *o)
{
	char address[CONF_ADDRESS_MAX], who[256];

	if (!make_cluster_taken(o, address))
		return;
	port_holder(address, who, sizeof who);
	fprintf(stderr,
		"drover init: %s is in use by %s, so some nodes cannot start; edit the ini files, "
		"or create the cluster with another --base-port\n",
		address, who);
}

static void print_made(const struct cli *cli, const struct cluster_conf *conf)
{
	json_t *nodes;

	if (cli->output != OUTPUT_JSON) {
		printf("Created the cluster %s: %u node%s, %s\n", conf->id, conf->nodes_n,
		       conf->nodes_n == 1 ? "" : "s", conf->path);
		return;
	}
	nodes = json_array();
	for (uint32_t i = 0; i < conf->nodes_n; i++) {
		const struct conf_node *node = &conf->nodes[i];
		json_array_append_new(nodes, json_pack("{s:i,s:s,s:s,s:s,s:s}", "id", (int)node->id,
						       "name", node->name, "dir", node->dir, "peer",
						       node->peer, "rpc", node->rpc));
	}
	output_json(stdout, json_pack("{s:s,s:s,s:i,s:o}", "cluster_id", conf->id, "config",
				      conf->path, "shards", (int)conf->shards, "nodes", nodes));
}

static void print_next(const struct cli *cli, const struct cluster_conf *conf)
{
	if (cli->output != OUTPUT_JSON && cli_given(cli, "namespace"))
		printf("'kubectl create namespace %s' creates the namespace if it does not exist\n",
		       cli_text(cli, "namespace"));
	if (cli->output != OUTPUT_JSON)
		printf("'kubectl apply -f %s/kubernetes.yaml' starts it; drover-kubernetes(7)\n",
		       conf->dir);
	if (!cli_given(cli, "image"))
		fprintf(stderr,
			"drover init: every Kubernetes machine needs the image %s; use --image to "
			"name one in a registry\n",
			cli_text(cli, "image"));
}

/* Returns an error message if the flags conflict, else NULL. */
static const char *contradiction(const struct cli *cli)
{
	bool kubernetes = cli_flag(cli, "kubernetes"), containers = cli_flag(cli, "containers");

	if (cli_given(cli, "hosts") && (kubernetes || containers || cli_given(cli, "nodes")))
		return "--hosts cannot be combined with --nodes, --containers or --kubernetes";
	if (cli_given(cli, "dir") && (!cli_given(cli, "hosts") || !cli_text(cli, "dir")[0]))
		return "--dir requires --hosts and a directory";
	if (kubernetes && containers)
		return "--kubernetes and --containers cannot be combined";
	if (!kubernetes && (cli_given(cli, "namespace") || cli_given(cli, "storage")))
		return "--namespace and --storage require --kubernetes";
	if (!containers && cli_given(cli, "subnet"))
		return "--subnet requires --containers";
	if (!containers && !kubernetes && cli_given(cli, "image"))
		return "--image requires --containers or --kubernetes";
	if (kubernetes && (cli_given(cli, "base-port") || cli_given(cli, "replicas")))
		return "--base-port and --replicas cannot be used with --kubernetes";
	return NULL;
}

/* Shortens a path to its parent's; "" for a single name. */
static void cut_last(char *path)
{
	char *slash = strrchr(path, '/');

	*(slash ? slash : path) = 0;
}

/* A failure leaves no new directory, in which `up` would create a local cluster instead. */
static int make(const struct cli *cli, const struct make_options *o, struct cluster_conf *conf,
		struct err *e)
{
	const struct kubernetes_options k = {.cluster = *o,
					     .namespace = cli_text(cli, "namespace"),
					     .storage = cli_text(cli, "storage")};
	char existing[CONF_PATH_MAX], made[CONF_PATH_MAX];

	snprintf(existing, sizeof existing, "%s", o->dir);
	memcpy(made, existing, sizeof made);
	while (existing[0] && access(existing, F_OK) != 0)
		cut_last(existing);
	int rc = cli_flag(cli, "kubernetes") ? make_kubernetes(&k, conf, e)
					     : make_cluster(o, conf, e);
	for (; rc && strcmp(made, existing) != 0; cut_last(made))
		rmdir(made);
	return rc;
}

/* The last hosts get the replicas. */
static int use_hosts(const struct cli *cli, struct make_options *o, struct err *e)
{
	o->hosts = cli_text(cli, "hosts");
	o->hosts_dir = cli_text(cli, "dir");
	o->place = init_hosts_place;
	o->tls = true;
	int rc = init_hosts_count(o->hosts, &o->nodes, e);
	if (rc)
		return rc;
	if (o->replicas >= o->nodes || o->replicas < o->nodes - CONF_VOTERS_MAX)
		return err_set(e, ERR_INVALID,
			       "--hosts must name 1 to %d voters, followed by any --replicas",
			       CONF_VOTERS_MAX);
	o->nodes -= o->replicas;
	return 0;
}

static int run_init(struct cli *cli)
{
	const char *wrong = contradiction(cli);
	struct cluster_conf *conf;
	struct make_options o = {
		.dir = cli->argc ? cli->argv[0] : ".",
		.nodes = cli_number(cli, "nodes"),
		.replicas = cli_number(cli, "replicas"),
		.shards = cli_number(cli, "shards"),
		.base_port = cli_number(cli, "base-port"),
		.mysql_defaults = cli_flag(cli, "mysql-defaults"),
		.mysql_compat = cli_text(cli, "mysql-compat"),
		.tls = cli_flag(cli, "tls"),
		.image = cli_flag(cli, "containers") || cli_flag(cli, "kubernetes")
				 ? cli_text(cli, "image")
				 : NULL,
		.subnet = cli_text(cli, "subnet"),
	};
	struct err e = {0};
	int rc, code = EXIT_DONE;

	if (wrong)
		return cli_usage(cli, "%s", wrong);
	if (make_check_compat(o.mysql_compat, &e))
		return cli_fail(cli, &e);
	if (cli_given(cli, "hosts") && use_hosts(cli, &o, &e))
		return cli_fail(cli, &e);
	conf = malloc(sizeof *conf);
	if (!conf)
		return EXIT_FAILED;
	rc = make(cli, &o, conf, &e);
	if (rc) {
		code = cli_fail(cli, &e);
		/* An existing file is reported as a refusal, so that scripts can recognise it. */
		if (rc == ERR_EXISTS)
			code = EXIT_REFUSED;
	} else {
		print_made(cli, conf);
		voters_warn_if_even(voters_count(conf));
		if (cli_flag(cli, "kubernetes"))
			print_next(cli, conf);
		else if (!o.hosts)
			warn_of_ports(&o);
		else if (cli->output != OUTPUT_JSON)
			printf("'drover up %s' installs and starts it\n", conf->dir);
	}
	free(conf);
	return code;
}

const struct command command_init = {
	.name = "init",
	.arguments = "[DIR]",
	.arguments_max = 1,
	.traits = COMMAND_OUTPUT,
	.help = "write a cluster's files: local, for ssh hosts, containers or Kubernetes",
	.details = "Starts nothing and overwrites nothing. Keys are readable only by you.",
	.flags = flags,
	.run = run_init,
};
