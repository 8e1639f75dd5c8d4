#include "console/admin/pod/pod_enter.h"
#include "console/admin/pod/pod_leave.h"
#include "console/cli/cli.h"

#include <string.h>
#include <sys/stat.h>

static const struct flag flags[] = {
	{"dir", 0, FLAG_TEXT, "DIR", "/var/lib/drover", "the node's directory"},
	{0},
};

static int run_pod(struct cli *cli)
{
	const bool enters = strcmp(cli->argv[0], "enter") == 0;
	struct pod *p = &(struct pod){0};
	struct err e = {0};
	char text[400] = "";

	if (!enters && strcmp(cli->argv[0], "leave") != 0)
		return cli_usage(cli, "'%s' is neither enter nor leave", cli->argv[0]);
	umask(077);
	int rc = pod_init(p, cli, cli_text(cli, "dir"), &e);
	if (rc == 0 && enters)
		rc = cli_load(cli, &e);
	if (rc == 0)
		rc = enters ? pod_enter(p, text, sizeof text, &e)
			    : pod_leave(p, text, sizeof text, &e);
	if (rc)
		return cli_fail(cli, &e);
	printf("%s: %s\n", p->host, text);
	return EXIT_DONE;
}

const struct command command_pod = {
	.name = "pod",
	.arguments = "enter|leave",
	.arguments_min = 1,
	.arguments_max = 1,
	.traits = COMMAND_INTERNAL,
	.help = "run by the Pods of kubernetes.yaml before and after their agent",
	.details = "See drover-kubernetes(7).",
	.flags = flags,
	.run = run_pod,
};
