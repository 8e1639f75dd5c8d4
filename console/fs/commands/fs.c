/* drover fs: the group of its parts. */
#include "console/cli/command.h"

extern const struct command command_fs_create, command_fs_list, command_fs_drop, command_fs_df,
	command_fs_put, command_fs_get, command_fs_cat, command_fs_ls, command_fs_stat,
	command_fs_du, command_fs_mkdir, command_fs_mv, command_fs_rm, command_fs_ln,
	command_fs_mount, command_fs_umount, command_fs_check, command_fs_where, command_fs_set,
	command_fs_purge;

/* In the order in which people meet them. */
static const struct command *const parts[] = {
	&command_fs_create, &command_fs_list,	&command_fs_put,
	&command_fs_get,    &command_fs_ls,	&command_fs_cat,
	&command_fs_mkdir,  &command_fs_mv,	&command_fs_rm,
	&command_fs_ln,	    &command_fs_stat,	&command_fs_du,
	&command_fs_df,	    &command_fs_set,	&command_fs_purge,
	&command_fs_mount,  &command_fs_umount, &command_fs_check,
	&command_fs_where,  &command_fs_drop,	NULL,
};

const struct command command_fs = {
	.name = "fs",
	.arguments = "create|list|put|get|ls|cat|mkdir|mv|rm|ln|stat|du|df|set|purge|mount|umount|"
		     "check|where|drop",
	.arguments_min = 1,
	.arguments_max = -1,
	.traits = COMMAND_READS,
	.help = "store replicated files on the nodes and mount them as a directory",
	.details = "'drover fs create docs' creates a file system, 'drover fs put report.pdf "
		   "docs:' copies a file into it, and 'drover fs mount docs /mnt' mounts it. Paths "
		   "are NAME:/dir/file. See drover-fs(1) and drover-fs(7).",
	.parts = parts,
};
