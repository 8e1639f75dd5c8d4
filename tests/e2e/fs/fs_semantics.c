/* What POSIX and Linux promise of a directory, each promise a test with its exact errno:
 * fs_semantics DIR. Prints "ok NAME" or "not ok NAME: why"; fs_mount.t runs it on a mount, and on a
 * local directory to judge the program itself. */
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/falloc.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/utsname.h>
#include <sys/wait.h>
#include <sys/xattr.h>
#include <unistd.h>

static int failed;

static void told(bool good, const char *name, const char *fmt, long got, long want)
{
	if (good) {
		printf("ok %s\n", name);
		return;
	}
	failed = 1;
	printf("not ok %s: ", name);
	printf(fmt, got, want);
	putchar('\n');
}

/* A call that returns -1 and errno, or 0 and more. */
#define REFUSES(want, name, call)                                               \
	do {                                                                    \
		errno = 0;                                                      \
		long rc_ = (long)(call);                                        \
		int code_ = rc_ < 0 ? errno : 0;                                \
		told(code_ == (want), name, "errno %ld, not %ld", code_, want); \
	} while (0)
#define DOES(name, call) REFUSES(0, name, call)
#define IS(got, want, name)                                                   \
	do {                                                                  \
		long got_ = (long)(got), want_ = (long)(want);                \
		told(got_ == want_, name, "it is %ld, not %ld", got_, want_); \
	} while (0)

static int make(const char *name, const char *content)
{
	int fd = open(name, O_CREAT | O_TRUNC | O_RDWR, 0644);

	if (fd >= 0 && write(fd, content, strlen(content)) != (ssize_t)strlen(content))
		perror(name);
	return fd;
}

static void put(const char *name, const char *content)
{
	close(make(name, content));
}

static bool holds(const char *name, const char *content)
{
	char got[256] = "";
	int fd = open(name, O_RDONLY);
	ssize_t n = fd < 0 ? -1 : read(fd, got, sizeof got - 1);

	close(fd);
	return n == (ssize_t)strlen(content) && memcmp(got, content, (size_t)n) == 0;
}

static struct stat look(const char *name)
{
	struct stat st = {0};

	if (lstat(name, &st))
		st.st_ino = 0;
	return st;
}

static void names(void)
{
	char name[300];

	put("a", "1");
	REFUSES(EEXIST, "O_EXCL refuses what is there",
		open("a", O_CREAT | O_EXCL | O_WRONLY, 0600));
	REFUSES(ENOENT, "what is not there cannot be opened", open("none", O_RDONLY));
	REFUSES(ENOTDIR, "a file has nothing in it", open("a/b", O_RDONLY));
	DOES("mkdir", mkdir("d", 0755));
	REFUSES(EEXIST, "mkdir refuses what is there", mkdir("d", 0755));
	REFUSES(EISDIR, "a directory cannot be written", open("d", O_WRONLY));
	REFUSES(EISDIR, "unlink refuses a directory", unlink("d"));
	REFUSES(ENOTDIR, "rmdir refuses a file", rmdir("a"));
	put("d/x", "x");
	REFUSES(ENOTEMPTY, "rmdir refuses a directory with something in it", rmdir("d"));
	REFUSES(ENOTEMPTY, "rename does, too", (mkdir("e", 0755), rename("e", "d")));
	REFUSES(EINVAL, "a directory does not move into itself", rename("d", "d/y"));
	REFUSES(EISDIR, "a file does not replace a directory", rename("a", "d"));
	REFUSES(ENOTDIR, "a directory does not replace a file", rename("d", "a"));
	memset(name, 'n', sizeof name);
	name[255] = 0;
	DOES("a name has 255 bytes", close(open(name, O_CREAT | O_WRONLY, 0600)));
	DOES("and can be removed", unlink(name));
	name[255] = 'n';
	name[256] = 0;
	REFUSES(ENAMETOOLONG, "but not 256", open(name, O_CREAT | O_WRONLY, 0600));
	IS(look("d").st_nlink, 2, "a directory has two links");
	mkdir("d/sub", 0755);
	IS(look("d").st_nlink, 3, "and one more for each in it");
	rmdir("d/sub");
}

static void renames(void)
{
	put("from", "new");
	put("to", "old");
	int old = open("to", O_RDONLY);
	char byte = 0;

	DOES("rename replaces a file", rename("from", "to"));
	IS(holds("to", "new"), 1, "which has the new content");
	IS(look("from").st_ino, 0, "the old name is gone");
	IS(read(old, &byte, 1), 1, "whoever has the old file open still reads it");
	IS(byte, 'o', "as it was");
	close(old);
	put("other", "other");
	REFUSES(EEXIST, "RENAME_NOREPLACE refuses",
		renameat2(AT_FDCWD, "to", AT_FDCWD, "other", RENAME_NOREPLACE));
	DOES("RENAME_EXCHANGE", renameat2(AT_FDCWD, "to", AT_FDCWD, "other", RENAME_EXCHANGE));
	IS(holds("to", "other") && holds("other", "new"), 1, "exchanges both");
	REFUSES(ENOENT, "and wants both",
		renameat2(AT_FDCWD, "to", AT_FDCWD, "none", RENAME_EXCHANGE));
}

static void links(void)
{
	char target[64];

	put("one", "1");
	DOES("link", link("one", "two"));
	IS(look("one").st_nlink, 2, "both names have two links");
	IS(look("one").st_ino == look("two").st_ino, 1, "and one inode");
	REFUSES(EEXIST, "link refuses what is there", link("one", "two"));
	REFUSES(EPERM, "directories have no hard links", link("d", "d2"));
	DOES("rename of a file to its other name does nothing", rename("one", "two"));
	IS(look("one").st_nlink, 2, "both are still there");
	unlink("one");
	IS(holds("two", "1"), 1, "one name is enough");
	DOES("symlink", symlink("two", "soft"));
	IS(readlink("soft", target, sizeof target), 3, "readlink");
	IS(holds("soft", "1"), 1, "it is followed");
	DOES("symlink to itself", symlink("loop", "loop"));
	REFUSES(ELOOP, "which leads nowhere", open("loop", O_RDONLY));
	REFUSES(ELOOP, "O_NOFOLLOW", open("soft", O_RDONLY | O_NOFOLLOW));
	DOES("mknod makes a pipe", mknod("pipe", S_IFIFO | 0600, 0));
	IS(S_ISFIFO(look("pipe").st_mode), 1, "which is one");
}

static void opened(void)
{
	char got[8] = "";
	int fd = make("gone", "alive");

	unlink("gone");
	IS(look("gone").st_ino, 0, "a removed file has no name");
	IS(pread(fd, got, 5, 0), 5, "but lives while it is open");
	IS(pwrite(fd, "ALIVE and well", 14, 0), 14, "can be written");
	IS(pread(fd, got, 5, 0), 5, "and read again");
	IS(memcmp(got, "ALIVE", 5), 0, "as it was written");
	struct stat st;
	fstat(fd, &st);
	IS(st.st_nlink, 0, "without a link");
	IS(st.st_size, 14, "with its size");
	DOES("fsync of it", fsync(fd));
	close(fd);
	fd = open("log", O_CREAT | O_WRONLY | O_APPEND, 0644);
	int other = open("log", O_WRONLY | O_APPEND);
	IS(write(fd, "a", 1) + write(other, "b", 1) + write(fd, "c", 1), 3, "O_APPEND");
	close(fd);
	close(other);
	IS(holds("log", "abc"), 1, "appends, whoever writes");
	close(open("log", O_WRONLY | O_TRUNC));
	IS(look("log").st_size, 0, "O_TRUNC");
}

static void sizes(void)
{
	char got[8];
	int fd = make("sparse", "head");

	IS(pwrite(fd, "tail", 4, 100 << 20), 4, "a file has holes");
	IS(look("sparse").st_size, (100 << 20) + 4, "which count for its size");
	IS(pread(fd, got, 4, 50 << 20), 4, "and are read");
	IS(memcmp(got, "\0\0\0\0", 4), 0, "as zeros");
	DOES("ftruncate", ftruncate(fd, 2));
	DOES("and back", ftruncate(fd, 4));
	IS(pread(fd, got, 8, 0), 4, "what was cut off");
	IS(memcmp(got, "he\0\0", 4), 0, "is zeros then");
	DOES("fallocate", fallocate(fd, 0, 0, 100000));
	IS(look("sparse").st_size, 100000, "makes it longer");
	DOES("FALLOC_FL_KEEP_SIZE", fallocate(fd, FALLOC_FL_KEEP_SIZE, 0, 200000));
	IS(look("sparse").st_size, 100000, "does not");
	IS(pwrite(fd, "12345678", 8, 50000), 8, "with bytes in it");
	DOES("FALLOC_FL_PUNCH_HOLE",
	     fallocate(fd, FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, 50002, 2));
	IS(pread(fd, got, 8, 50000), 8, "leaves the size");
	IS(memcmp(got,
		  "12\0\0"
		  "5678",
		  8),
	   0, "and a hole");
	DOES("FALLOC_FL_ZERO_RANGE", fallocate(fd, FALLOC_FL_ZERO_RANGE, 50004, 2));
	IS(pread(fd, got, 8, 50000), 8, "which are read");
	IS(memcmp(got,
		  "12\0\0\0\0"
		  "78",
		  8),
	   0, "zeros");
	close(fd);
	DOES("truncate", truncate("sparse", 3));
	IS(holds("sparse", "he\0"), 0, "by name");
	IS(look("sparse").st_size, 3, "sets the size");
}

static void mapped(void)
{
	int fd = make("map", "0123456789");
	char *shared = mmap(NULL, 4096, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
	char *own = mmap(NULL, 4096, PROT_READ | PROT_WRITE, MAP_PRIVATE, fd, 0);
	char got[10];

	IS(shared != MAP_FAILED && own != MAP_FAILED, 1, "mmap");
	own[0] = 'x';
	shared[1] = 'y';
	DOES("msync", msync(shared, 4096, MS_SYNC));
	IS(pread(fd, got, 10, 0), 10, "what is mapped is read");
	IS(memcmp(got, "0y23456789", 10), 0, "and only what is shared changes the file");
	IS(pwrite(fd, "Z", 1, 2), 1, "what is written");
	IS(shared[2], 'Z', "shows in the map");
	munmap(shared, 4096);
	munmap(own, 4096);
	close(fd);
	IS(holds("map", "0yZ3456789"), 1, "and in the file");
}

static void attributes(void)
{
	struct timespec times[2] = {{1000000000, 123456789}, {1100000000, 987654321}};
	char value[64];
	struct statvfs space;

	put("attr", "x");
	DOES("utimensat", utimensat(AT_FDCWD, "attr", times, 0));
	IS(look("attr").st_mtim.tv_nsec, 987654321, "sets nanoseconds");
	IS(look("attr").st_atim.tv_sec, 1000000000, "of both times");
	times[0].tv_nsec = UTIME_OMIT;
	times[1].tv_nsec = UTIME_NOW;
	utimensat(AT_FDCWD, "attr", times, 0);
	IS(look("attr").st_atim.tv_sec, 1000000000, "UTIME_OMIT leaves one");
	IS(look("attr").st_mtim.tv_sec > 1700000000, 1, "UTIME_NOW sets the other");
	DOES("chmod", chmod("attr", 04750));
	IS(look("attr").st_mode, S_IFREG | 04750, "sets all bits");
	if (geteuid() == 0) {
		DOES("chown", chown("attr", 12, 34));
		IS(look("attr").st_uid * 100 + look("attr").st_gid, 1234, "sets owner and group");
		IS(look("attr").st_mode & S_ISUID, 0, "and clears setuid");
		DOES("chmod of another's file", chmod("attr", 04755));
		DOES("as its owner", setegid(34) || seteuid(12));
		int fd = open("attr", O_WRONLY | O_TRUNC);
		DOES("O_TRUNC", fd);
		close(fd);
		DOES("as root again", seteuid(0) || setegid(0));
		IS(look("attr").st_mode & S_ISUID, 0, "clears setuid, too");
	}
	DOES("setxattr", setxattr("attr", "user.a", "value", 5, 0));
	IS(getxattr("attr", "user.a", value, sizeof value), 5, "getxattr");
	REFUSES(ERANGE, "into too little room", getxattr("attr", "user.a", value, 3));
	REFUSES(EEXIST, "XATTR_CREATE", setxattr("attr", "user.a", "v", 1, XATTR_CREATE));
	REFUSES(ENODATA, "XATTR_REPLACE", setxattr("attr", "user.b", "v", 1, XATTR_REPLACE));
	IS(listxattr("attr", value, sizeof value), 7, "listxattr");
	DOES("removexattr", removexattr("attr", "user.a"));
	REFUSES(ENODATA, "what is not there", getxattr("attr", "user.a", value, sizeof value));
	DOES("statvfs", statvfs(".", &space));
	IS(space.f_blocks > 0 && space.f_bavail > 0 && space.f_bavail <= space.f_blocks, 1,
	   "has the space");
	IS(space.f_files > 0 && space.f_ffree > 0, 1, "and the number of files");
	IS(space.f_namemax, 255, "and the length of names");
}

/* Runs one lock request in another process: its errno. */
static int elsewhere(const char *name, bool flocks, int how)
{
	int status;
	pid_t child = fork();

	if (child == 0) {
		int fd = open(name, O_RDWR);
		struct flock lock = {.l_type = (short)how, .l_start = 5, .l_len = 1};
		int rc = flocks ? flock(fd, how | LOCK_NB) : fcntl(fd, F_SETLK, &lock);
		_exit(rc ? errno : 0);
	}
	waitpid(child, &status, 0);
	return WEXITSTATUS(status);
}

static void locks(void)
{
	int fd = make("lock", "0123456789");
	struct flock lock = {.l_type = F_WRLCK, .l_start = 0, .l_len = 6};
	int status;

	DOES("flock", flock(fd, LOCK_EX));
	IS(elsewhere("lock", true, LOCK_SH), EWOULDBLOCK, "keeps others out");
	DOES("until it is given back", flock(fd, LOCK_UN));
	IS(elsewhere("lock", true, LOCK_EX), 0, "then they get it");
	DOES("fcntl locks bytes", fcntl(fd, F_SETLK, &lock));
	IS(elsewhere("lock", false, F_RDLCK), EAGAIN, "against others");
	lock = (struct flock){.l_type = F_UNLCK, .l_start = 5, .l_len = 1};
	DOES("a part is given back", fcntl(fd, F_SETLK, &lock));
	IS(elsewhere("lock", false, F_WRLCK), 0, "and free");
	lock = (struct flock){.l_type = F_WRLCK, .l_start = 0, .l_len = 1};
	pid_t child = fork();
	if (child == 0) {
		int own = open("lock", O_RDWR);
		_exit(fcntl(own, F_SETLKW, &lock) ? errno : 0);
	}
	usleep(100000);
	IS(waitpid(child, &status, WNOHANG), 0, "F_SETLKW waits");
	close(fd); /* which gives back all of this process */
	waitpid(child, &status, 0);
	IS(WEXITSTATUS(status), 0, "until a close gives the lock back");
	fd = open("lock", O_RDWR);
	fcntl(fd, F_SETLK, &lock);
	child = fork();
	if (child == 0) {
		alarm(1);
		int own = open("lock", O_RDWR);
		_exit(fcntl(own, F_SETLKW, &lock) ? errno : 0);
	}
	waitpid(child, &status, 0);
	IS(WIFSIGNALED(status) && WTERMSIG(status) == SIGALRM, 1, "a signal ends the wait");
	close(fd);
}

/* Reads a directory while its entries go: the others come once each. */
static void listings(void)
{
	enum { FILES = 3000 };
	char name[32];
	static int seen[FILES];
	int n = 0, kept = 0, twice = 0, missing = 0, removed = 0;
	struct dirent *entry;

	mkdir("many", 0755);
	for (int i = 0; i < FILES; i++) {
		snprintf(name, sizeof name, "many/%d", i);
		close(open(name, O_CREAT | O_WRONLY, 0600));
	}
	DIR *directory = opendir("many");
	while ((entry = readdir(directory))) {
		if (entry->d_name[0] == '.')
			continue;
		int i = atoi(entry->d_name);
		twice += seen[i]++ > 0;
		if (n++ % 2 == 0) {
			snprintf(name, sizeof name, "many/%d", i);
			removed += unlink(name) == 0;
		}
	}
	for (int i = 0; i < FILES; i++)
		missing += seen[i] == 0;
	IS(twice, 0, "a listing has nothing twice while entries are removed");
	IS(missing, 0, "and lacks nothing");
	rewinddir(directory);
	while ((entry = readdir(directory)))
		kept += entry->d_name[0] != '.';
	IS(kept, FILES - removed, "rewinddir shows what is left");
	closedir(directory);
}

/* Runs a test in a child, as nobody if possible, and returns its exit code. */
static int in_child(int (*test)(void), bool unprivileged)
{
	int status = -1;
	pid_t child = fork();

	if (child == 0)
		_exit(unprivileged && geteuid() == 0 && setuid(65534) ? 100 : test());
	waitpid(child, &status, 0);
	return WEXITSTATUS(status);
}

static int append_to_setuid(void)
{
	int fd = open("setuid", O_WRONLY | O_APPEND);

	return write(fd, "x", 1) != 1 || look("setuid").st_mode & S_ISUID || close(fd);
}

static void appends(void)
{
	char got[16] = "";
	int plain = make("log", "ab"), fd = open("log", O_RDWR | O_APPEND);

	IS(pread(plain, got, sizeof got, 0), 2, "a reader has cached the end of a file");
	DOES("an append", write(fd, "cd", 2));
	IS(pread(plain, got, sizeof got, 0) == 4 && !memcmp(got, "abcd", 4), 1, "which it sees");
	IS(lseek(fd, 0, SEEK_CUR), 4, "the offset is after the appended bytes");
	DOES("a write at an offset", pwrite(plain, "X", 1, 3));
	DOES("pwrite with O_APPEND appends", pwrite(fd, "e", 1, 0));
	IS(pread(fd, got, sizeof got, 0) == 5 && !memcmp(got, "abcXe", 5), 1, "both are read");
	DOES("a truncation", ftruncate(plain, 1));
	DOES("O_APPEND is set later", fcntl(plain, F_SETFL, O_APPEND));
	DOES("and used", write(plain, "f", 1));
	DOES("O_APPEND is cleared", fcntl(fd, F_SETFL, 0));
	DOES("and not used", pwrite(fd, "g", 1, 0));
	IS(holds("log", "gf"), 1, "each write is in its place");
	close(fd);
	close(plain);
	put("setuid", "");
	chmod("setuid", 04777);
	IS(in_child(append_to_setuid, true), 0, "an unprivileged append clears setuid");
	IS(look("setuid").st_mode & S_ISUID, 0, "for good");
}

static void new_files(void)
{
	char path[64];
	struct stat st = {0};
	int fd = make("blocks", "not saved yet");

	IS(fstat(fd, &st) == 0 && st.st_blocks > 0, 1, "unsaved bytes count in st_blocks");
	struct timespec far[2] = {{.tv_nsec = UTIME_OMIT}, {.tv_sec = 10413792000}};
	IS(futimens(fd, far) ? errno == EINVAL : look("blocks").st_mtime > 2000000000, 1,
	   "a time in 2300 is rejected, or stays in the future");
	close(fd);
	fd = open(".", O_TMPFILE | O_RDWR, 0600);
	DOES("O_TMPFILE", write(fd, "unnamed", 7));
	IS(fstat(fd, &st) == 0 && st.st_nlink == 0, 1, "has no link");
	snprintf(path, sizeof path, "/proc/self/fd/%d", fd);
	DOES("until it gets one", linkat(AT_FDCWD, path, AT_FDCWD, "named", AT_SYMLINK_FOLLOW));
	DOES("it is written further", write(fd, "!", 1));
	close(fd);
	IS(holds("named", "unnamed!"), 1, "and stays");
	if (geteuid() != 0)
		return;
	int wrong = mkdir("setgid", 0755) || chown("setgid", 0, 77) || chmod("setgid", 02755);
	DIR *directory = opendir("setgid");
	while (readdir(directory))
		;
	closedir(directory);
	for (int i = 0; i < 20; i++) {
		snprintf(path, sizeof path, "setgid/%d", i);
		fd = make(path, "");
		wrong += fstat(fd, &st) || st.st_gid != 77;
		close(fd);
	}
	IS(wrong, 0, "files have the group of a setgid directory from the start");
}

static int find_parents_lock(void)
{
	struct flock lock = {.l_type = F_WRLCK};

	return fcntl(open("ranges", O_RDWR), F_GETLK, &lock) || lock.l_type != F_RDLCK ||
	       lock.l_start != 10 || lock.l_len != 20 || lock.l_pid != getppid();
}

static int wait_for_byte(int fd, off_t at)
{
	struct flock lock = {.l_type = F_WRLCK, .l_start = at, .l_len = 1};

	return fcntl(fd, F_SETLKW, &lock) ? errno : 0;
}

static void lock_owners(void)
{
	struct flock lock = {.l_type = F_RDLCK, .l_start = 10, .l_len = 20};
	int fd = make("ranges", ""), ends[2], status = -1;
	char ready;

	fcntl(fd, F_SETLK, &lock);
	IS(in_child(find_parents_lock, false), 0, "F_GETLK gives a lock's range and process");
	close(fd);
	lock.l_type = F_WRLCK;
	int refused = 0;
	for (int i = 0; i < 20; i++) {
		fd = open("ranges", O_RDWR);
		refused += fcntl(fd, F_OFD_SETLK, &lock) || flock(fd, LOCK_EX | LOCK_NB);
		close(fd);
	}
	IS(refused, 0, "close releases OFD locks and flock");
	fd = open("ranges", O_RDWR);
	if (wait_for_byte(fd, 0) || pipe(ends))
		perror("ranges");
	pid_t child = fork();
	if (child == 0)
		_exit(wait_for_byte(fd, 1) || write(ends[1], "", 1) != 1 ? 1
									 : wait_for_byte(fd, 0));
	close(ends[1]);
	int own = read(ends[0], &ready, 1) == 1 ? wait_for_byte(fd, 1) : -1;
	close(fd);
	waitpid(child, &status, 0);
	IS(own + WEXITSTATUS(status), EDEADLK, "one of two that wait for each other gets EDEADLK");
}

/* Kernels before 6.6 cannot map a descriptor that bypasses the page cache. */
static void mapped_appends(void)
{
	struct utsname kernel;
	int fd = open("mapped log", O_CREAT | O_RDWR | O_APPEND, 0644);

	DOES("an append to a file that will be mapped", write(fd, "ab", 2));
	char *p = mmap(NULL, 4096, PROT_READ, MAP_SHARED, fd, 0);
	if (p == MAP_FAILED) {
		IS(errno == ENODEV && !uname(&kernel) && strverscmp(kernel.release, "6.6") < 0, 1,
		   "only an old kernel refuses to map it");
	} else {
		IS(p[1] == 'b' && write(fd, "c", 1) == 1 && p[2] == 'c', 1,
		   "a mapping shows appends");
		munmap(p, 4096);
	}
	close(fd);
}

int main(int argc, char **argv)
{
	if (argc != 2 || chdir(argv[1])) {
		fprintf(stderr, "usage: fs_semantics DIR\n");
		return 2;
	}
	setvbuf(stdout, NULL, _IOLBF, 0);
	umask(022);
	names();
	renames();
	links();
	opened();
	sizes();
	mapped();
	attributes();
	locks();
	lock_owners();
	appends();
	mapped_appends();
	new_files();
	listings();
	return failed;
}
