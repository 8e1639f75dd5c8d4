/* The main function of drover. Everything else is in the library, so that tests can use it. */
#include "console/cli/cli.h"

#include "common/durable.h"

#include <locale.h>
#include <unistd.h>

int main(int argc, char **argv)
{
	setlocale(LC_CTYPE, "");
	cli_catch_interrupt();
	/* The kernel keeps SIGTERM from a container's first process if it does not catch it. */
	if (getpid() == 1)
		cli_catch_end();
	int code = durable_exit_code("drover", command_main(argc, argv));
	/* Skips the exit handlers of the network library, which can hang. */
	_exit(code);
}
