/* RPC_REPAIR: how a node gets a copy of one namespace from another, and how an admin asks for that.
 *
 * A request is JSON with a "verb". Errors are the call's status. Namespaces are named by id, except
 * in the verbs for admins.
 *
 *   probe  {group, ns, min_index, forced}: would `open` succeed? -> {agreed}: whether the copy
 *          has had the digest of all voters since it was last copied
 *   open   the same -> {token, index, pages, page_bytes}: the source holds one state of the file,
 *          which has the namespace's entries up to `index`, until REPAIR_IDLE_MS after the last
 *          read. ERR_STALE: it has not reached min_index. ERR_CORRUPT: its copy is damaged, or
 *          nothing vouches for it; `forced` accepts one that only differs from the others.
 *          -> {unwritten, index}: the namespace has no entries up to `index`, and so no file.
 *   read   {token, first, n}: pages, numbered from 1 -> their bytes
 *   close  {token} -> {}
 *
 *   list   -> [name]: the namespaces whose copies are damaged on this node
 *   order  {id, namespace, from}: replaces this node's copy by that of member `from`, or of any
 *          intact voter if that is 0 -> {done}. Repeat it until it is done or fails. `id` is
 * random.
 */
#ifndef DROVER_COMMON_PROTO_REPAIR_H
#define DROVER_COMMON_PROTO_REPAIR_H

#define REPAIR_READ_BYTES_MAX (1u << 20)
#define REPAIR_IDLE_MS 30000
#define REPAIR_META "meta" /* the name of group 0's database */

#endif
