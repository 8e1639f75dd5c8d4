/* Version numbers that programs, nodes and stored data use to recognise each other.
 *
 * DROVER_VERSION is the program's own version; drover-upgrades(7) says what it guarantees. The
 * other numbers are versions of formats, and each is stored in the data or messages that it
 * describes.
 *
 * A format changes in one of two ways. If the other side, or the previous program, ignores what it
 * does not know (members of JSON, flags that it does not check), extend the format and keep the
 * number. Every other change gets a new number, and these rules apply:
 *   - the program reads the old format for as long as data of a released version may exist;
 *   - it writes the new format only when every possible reader knows it;
 *   - a program that does not know a number refuses the data without changing them, and its message
 *     gives both numbers and what to do.
 *
 * VERSION_FEATURES is the newest feature level that this program understands. It covers all formats
 * that the nodes of a cluster share: log entries, the tables of group 0 and of namespaces, and
 * messages between nodes. The cluster has a level of its own, which rises when all its members
 * support a higher one. agent/members/features.h lists what each level adds, and is checked before
 * a new format is written. Each new level comes with a new release, and is added to VERSION_SINCE.
 */
#ifndef DROVER_COMMON_VERSION_H
#define DROVER_COMMON_VERSION_H

#define DROVER_VERSION "0.5.0"

/* A link's first bytes (common/link/hello.h). Agents refuse every other number, so it never
 * changes; new features are negotiated after the greeting. */
#define VERSION_GREETING 1
/* A segment of the log, in its header (agent/wal/segment.h). */
#define VERSION_LOG 1
/* A replica's subscription (agent/stream/wire.h). */
#define VERSION_STREAM 1
/* A snapshot's list of files, stored and sent (agent/store/snapshot/manifest.h). */
#define VERSION_MANIFEST 1
/* The file `members` beside agent.ini (agent/members/member_list.h). */
#define VERSION_MEMBERS 1
/* What the console records of a cluster (console/watch/model/recording.h). */
#define VERSION_RECORDING 1
/* Histories of operations that are checked (console/testing/history/). */
#define VERSION_HISTORY 1
/* The repository of a continuous backup (agent/backup/repository/repository.h). */
#define VERSION_REPOSITORY 1
/* The sessions that a proxy passes to its successor (console/proxy/transfer.h). */
#define VERSION_TRANSFER 1

#define VERSION_FEATURES 5
#define VERSION_FEATURES_FIRST 1 /* of agents that do not send their level */
/* The release that introduced each level, from VERSION_FEATURES_FIRST on. */
#define VERSION_SINCE                                       \
	{                                                   \
		"0.1.0", "0.2.0", "0.3.0", "0.4.0", "0.5.0" \
	}

#define VERSION_TEXT_MAX 32 /* a program's version, with its NUL */

#endif
