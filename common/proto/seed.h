/* How `drover restore` gives database files to a node that has never run.
 *
 * It runs `droverd seed STEP AGENT_INI` on the node's host. A step exits with 0, or prints one line
 * and exits with 1. Each step is completed on all founding nodes before the next one begins:
 *
 *   check     changes nothing; exits with SEED_EXIT_USED if the node is not a new founder
 *   begin     creates the empty directory DATA/seed.part and prints its absolute path. While that
 *             exists, the agent refuses to start. The console copies ns-ID.db and SEED_LIST there
 *   prepare   verifies the files and turns them into one directory for each group
 *   commit    renames the directory to DATA/seed, which the agent installs at its first start;
 *             does nothing if there is no DATA/seed.part
 *
 * So wherever this is interrupted, the nodes that can start all have the same data. `begin` starts
 * over from any state before the first start.
 *
 * SEED_LIST has a line "ID BYTES XXH3-128 NAME [(OPTIONS)]" for each namespace and user shard; main
 * has the id 1.
 */
#ifndef DROVER_COMMON_PROTO_SEED_H
#define DROVER_COMMON_PROTO_SEED_H

#define SEED_LIST "namespaces"
#define SEED_EXIT_USED 8

#endif
