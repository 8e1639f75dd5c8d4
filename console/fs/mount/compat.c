#include "console/fs/mount/compat.h"

#include <linux/fuse.h>
#include <sys/uio.h>
#include <unistd.h>

/* Not in the headers of older kernels. */
#define OPCODE_TMPFILE 51
#define FLAGS2_DIRECT_IO_ALLOW_MMAP (1u << 4)

void compat_adapt_request(struct fuse_buf *request)
{
	struct fuse_in_header *in = request->mem;

	if (!(request->flags & FUSE_BUF_IS_FD) && in->opcode == OPCODE_TMPFILE)
		in->opcode = FUSE_CREATE;
}

#if defined FUSE_CAP_DIRECT_IO_ALLOW_MMAP || FUSE_MINOR_VERSION < 14
void compat_start(struct fuse_session *fuse)
{
	(void)fuse; /* session.c enables shared mappings through libfuse, or that is too old */
}
#else
static ssize_t read_request(int fd, void *to, size_t n, void *ctx)
{
	(void)ctx;
	return read(fd, to, n);
}

/* The first reply is that to FUSE_INIT. A kernel ignores flags that it does not know. */
static ssize_t write_reply(int fd, struct iovec *parts, int n, void *ctx)
{
	static atomic_bool initialized;

	(void)ctx;
	if (!atomic_exchange(&initialized, true) && n == 2 &&
	    parts[1].iov_len == sizeof(struct fuse_init_out)) {
		struct fuse_init_out *out = parts[1].iov_base;
		out->flags |= FUSE_INIT_EXT;
		out->flags2 |= FLAGS2_DIRECT_IO_ALLOW_MMAP;
	}
	return writev(fd, parts, n);
}

void compat_start(struct fuse_session *fuse)
{
	static const struct fuse_custom_io io = {.read = read_request, .writev = write_reply};

	fuse_session_custom_io(fuse, &io, fuse_session_fd(fuse));
}
#endif
