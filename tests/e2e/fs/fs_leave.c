/* Ends the session of a mount at once, as the cluster does after a minute of silence:
 *
 *   fs_leave CLUSTER_INI NAME MOUNT_POINT
 *
 * Fails if the mount has no session.
 */
#include "console/cli/cli.h"
#include "console/fs/volume.h"

#include <stdio.h>
#include <string.h>

static struct cli cli;
static struct volume *volume;

static void check(bool failed, const char *why)
{
	if (!failed)
		return;
	fprintf(stderr, "fs_leave: %s\n", why);
	link_exit(1);
}

static struct slice request(struct fs_op op, struct buf *body)
{
	struct fs_reply reply;
	struct err e = {0};

	buf_init(body, FS_REQUEST_BYTES_MAX);
	check(volume_ask(volume, &op, 1, VOLUME_NEWEST, body, &reply, &e), e.text);
	check(reply.error, strerror(reply.error));
	return reply.data;
}

int main(int argc, char **argv)
{
	struct fs_session session;
	struct buf list, body;
	struct err e = {0};
	bool found = false;

	check(argc != 4, "usage: fs_leave CLUSTER_INI NAME MOUNT_POINT");
	cli.config = argv[1];
	check(cli_load(&cli, &e), e.text);
	check(cli_connect(&cli), cli.err.text);
	struct volume_options options = {.client = cli.client, .name = argv[2]};
	check(volume_open(&volume, &options, &e), e.text);
	struct rd sessions = rd_of(request((struct fs_op){.verb = FS_SESSIONS}, &list));
	while (fs_session_next(&sessions, &session)) {
		if (!slice_eq(session.mount_point, slice_str(argv[3])))
			continue;
		request((struct fs_op){.verb = FS_LEAVE, .session = session.session}, &body);
		buf_done(&body);
		found = true;
	}
	check(!found, "the mount has no session");
	buf_done(&list);
	volume_close(volume, 2000);
	cli_done(&cli);
	link_exit(0);
}
