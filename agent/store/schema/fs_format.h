/* The statements that make the tables of a file system; fsdb.h says what is in them.
 *
 * They are data of released versions: followers get them as text, and a backup has them. The view
 * marks the namespace as a file system, so its text never changes.
 */
#ifndef DROVER_AGENT_STORE_SCHEMA_FS_FORMAT_H
#define DROVER_AGENT_STORE_SCHEMA_FS_FORMAT_H

#define FSDB_TABLES                                                                              \
	"CREATE TABLE fs_super(k INTEGER PRIMARY KEY, v INTEGER)",                               \
		"CREATE TABLE fs_inode(ino INTEGER PRIMARY KEY, flags INTEGER, mode INTEGER, "   \
		"uid INTEGER, gid INTEGER, nlink INTEGER, rdev INTEGER, size INTEGER, "          \
		"stored INTEGER, atime INTEGER, mtime INTEGER, ctime INTEGER, gen INTEGER, "     \
		"parent INTEGER, target BLOB)",                                                  \
		"CREATE TABLE fs_dentry(parent INTEGER, name BLOB, ino INTEGER, type INTEGER, "  \
		"PRIMARY KEY(parent, name)) WITHOUT ROWID",                                      \
		"CREATE TABLE fs_inline(ino INTEGER PRIMARY KEY, data BLOB)",                    \
		"CREATE TABLE fs_piece(ino INTEGER, off INTEGER, len INTEGER, session INTEGER, " \
		"number INTEGER, chunk_off INTEGER, PRIMARY KEY(ino, off)) WITHOUT ROWID",       \
		"CREATE TABLE fs_chunk(session INTEGER, number INTEGER, len INTEGER, "           \
		"sum INTEGER, refs INTEGER, since INTEGER, copies TEXT, "                        \
		"PRIMARY KEY(session, number)) WITHOUT ROWID",                                   \
		"CREATE TABLE fs_session(session INTEGER PRIMARY KEY, host BLOB, "               \
		"mount_point BLOB, process INTEGER, seen INTEGER)",                              \
		"CREATE TABLE fs_held(ino INTEGER, session INTEGER, PRIMARY KEY(ino, session)) " \
		"WITHOUT ROWID",                                                                 \
		"CREATE TABLE fs_lock(ino INTEGER, flock INTEGER, session INTEGER, "             \
		"owner INTEGER, start INTEGER, stop INTEGER, exclusive INTEGER, "                \
		"PRIMARY KEY(ino, flock, session, owner, start)) WITHOUT ROWID",                 \
		"CREATE TABLE fs_xattr(ino INTEGER, name BLOB, value BLOB, "                     \
		"PRIMARY KEY(ino, name)) WITHOUT ROWID"

#define FSDB_VIEW "CREATE VIEW fs_volume AS SELECT k, v FROM fs_super"

#endif
