# drover: one file builds everything. `make help` lists the targets.
#
#   make            build/release/drover, build/release/droverd
#   make SAN=address,undefined  or  make SAN=thread     builds in build/asan, build/tsan
#   make DEBUG=1    build/debug, unoptimised
#   make COV=1      build/cov, counts branches: see coverage
#   make FUZZ=1     build/fuzz, by clang with libFuzzer: see fuzz
#   make WERROR=1   warnings are errors, as in CI
#
# CC, CPPFLAGS, CFLAGS, LDFLAGS and LDLIBS are honoured, from the environment or the command line. They
# come after the project's own flags. B=DIRECTORY builds somewhere else.

SHELL := /bin/bash
# Trying them on every source and dependency file would take over a second in each run of make.
MAKEFLAGS += --no-builtin-rules

PREFIX ?= /usr/local
DESTDIR ?=

# Neither Debian 12 nor 13 has GCC 16. This is their compiler that builds drover, as a package and as a command.
CLANG := clang-22
# What they need besides the compiler to build and run: libc6-dev comes with the libraries, libncurses-dev with
# libedit-dev. NNG and mbedTLS ship no pkg-config file; all others do.
DEBS_BUILD = $(filter $(CLANG),$(CC)) binutils make pkg-config libsqlite3-dev libzstd-dev libnng-dev libinih-dev libxxhash-dev \
	libjansson-dev libsodium-dev libmbedtls-dev libmicrohttpd-dev libedit-dev \
	libssh2-1-dev libyaml-dev libfuse3-dev libpcre2-dev zlib1g-dev
# The tests declare their own packages: tests/needs.
DEBS_CHECK = $(shell scripts/check --packages full)
DEBS_LINT := clang-format cppcheck shellcheck flake8 golang-go mandoc patch git \
	libperl-critic-perl
DEBS_DEB := debhelper
# The only static archives that the packages of the build do not depend on.
DEBS_DIST := libunistring-dev libcurl4-gnutls-dev
DEBS_FUZZ := $(CLANG) libclang-rt-22-dev llvm-22 # the last has the symbolizer for stack traces
# Those that figures are compared with: only 'make bench' installs them.
DEBS_BENCH := mariadb-server galera-4 etcd-server golang-etcd-server-dev libdqlite-dev glusterfs-server time haproxy
DEBS = $(DEBS_BUILD) $(DEBS_CHECK) $(DEBS_LINT)
# These may have been installed from elsewhere, and Debian's would replace them.
DEBS_PRESENT = $(shell type java >/dev/null 2>&1 && echo default-jre-headless; \
	type javac >/dev/null 2>&1 && echo default-jdk-headless)

PKGS := sqlite3 libzstd inih libxxhash jansson libsodium libmicrohttpd libpcre2-8 zlib
PKGS_CONSOLE := libedit ncursesw libssh2 yaml-0.1
PKGS_TEST := cmocka

SAN ?=
DEBUG ?=
COV ?=
FUZZ ?=
ifneq ($(COV),)
VARIANT := cov
else ifneq ($(FUZZ),)
VARIANT := fuzz
CC := $(CLANG)
else ifneq ($(filter thread,$(SAN)),)
VARIANT := tsan
else ifneq ($(SAN),)
VARIANT := asan
else ifneq ($(DEBUG),)
VARIANT := debug
else
VARIANT := release
endif
B := build/$(VARIANT)

# One line a step; V=1 shows the commands.
V ?=
Q := $(if $(V),,@)
say = $(if $(V),,@echo '  $(1)')

CSTD := -std=c23 -D_GNU_SOURCE -DSQLITE_ENABLE_PREUPDATE_HOOK
WARN := -Wall -Wextra -Wshadow -Wstrict-prototypes -Wmissing-prototypes -Wpointer-arith \
	-Wwrite-strings -Wvla -Wundef $(if $(filter-out 0 no,$(WERROR)),-Werror)
# clang takes a string that is continued on the next line of an array for a missing comma. It also lacks some
# warnings that we turn off for gcc.
ifneq ($(findstring clang,$(CC)),)
WARN += -Wno-string-concatenation -Wno-unknown-warning-option
endif
# AddressSanitizer guards the stack itself.
HARDEN := $(if $(findstring address,$(SAN)),,-fstack-protector-strong -fstack-clash-protection) -fPIE \
	-fno-strict-aliasing
ifeq ($(VARIANT),release)
OPT := -O2 -g $(if $(findstring _FORTIFY_SOURCE,$(CPPFLAGS) $(CFLAGS)),,-U_FORTIFY_SOURCE -D_FORTIFY_SOURCE=2)
else ifeq ($(VARIANT),debug)
OPT := -O0 -g3
else ifeq ($(VARIANT),cov)
OPT := -O1 -g
LDSAN := --coverage
else ifeq ($(VARIANT),fuzz)
OPT := -O1 -g -fsanitize=fuzzer-no-link,address,undefined -fno-sanitize-recover=all
LDSAN := -fsanitize=fuzzer,address,undefined
else ifeq ($(VARIANT),tsan)
# The sanitizer's own code makes gcc see overlaps that are not there.
OPT := -O1 -g1 -fno-omit-frame-pointer -fsanitize=$(SAN) -fno-sanitize-recover=all -Wno-restrict
LDSAN := -fsanitize=$(SAN)
else
# -Og compiles a quarter faster than -O1. With it and the sanitizers, gcc sees faults that are not there; the
# release build keeps these warnings. xxHash does not compile with -Og if it insists on inlining.
OPT := -Og -g1 -fno-omit-frame-pointer -fsanitize=$(SAN) -fno-sanitize-recover=all -DXXH_NO_INLINE_HINTS=1 \
	-Wno-restrict -Wno-format-truncation -Wno-format-overflow -Wno-maybe-uninitialized
LDSAN := -fsanitize=$(SAN)
endif
PKG_CONFIG ?= pkg-config
HAVE_PKGS := $(shell $(PKG_CONFIG) --exists $(PKGS) 2>/dev/null && echo yes)
PKG_CFLAGS := $(if $(HAVE_PKGS),$(shell $(PKG_CONFIG) --cflags $(PKGS)))
ALL_CFLAGS = $(CSTD) $(WARN) $(HARDEN) $(OPT) -I. --embed-dir=. -pthread $(PKG_CFLAGS) $(CPPFLAGS) $(CFLAGS)
ALL_LDFLAGS = $(LDSAN) -pthread -pie -Wl,--as-needed -Wl,-z,relro,-z,now -Wl,-z,noexecstack $(LDFLAGS)
ALL_LDLIBS := $(if $(HAVE_PKGS),$(shell $(PKG_CONFIG) --libs $(PKGS))) -lnng -lmbedtls -lmbedx509 -lmbedcrypto -lm \
	$(LDLIBS)
LDLIBS_CONSOLE := $(shell $(PKG_CONFIG) --libs $(PKGS_CONSOLE) 2>/dev/null)
LDLIBS_MOUNT = $(shell $(PKG_CONFIG) --libs fuse3 2>/dev/null)
LDLIBS_TEST := $(shell $(PKG_CONFIG) --libs $(PKGS_TEST) 2>/dev/null)

# All sources below a top-level directory go into its library; a program is its main.c and the libraries.
below = $(wildcard $(addsuffix /$(2),$(1) $(1)/* $(1)/*/* $(1)/*/*/* $(1)/*/*/*/*))
COMMON_SRC := $(call below,common,*.c)
AGENT_SRC := $(filter-out agent/main.c,$(call below,agent,*.c))
MOUNT_SRC := $(wildcard console/fs/mount/*.c)
CONSOLE_SRC := $(filter-out console/main.c $(MOUNT_SRC),$(call below,console,*.c))
UNIT_SRC := $(wildcard tests/unit/*/test_*.c)
TESTLIB_SRC := $(filter-out tests/unit/kits/alloc_failure.c,$(wildcard tests/unit/kits/*.c))
DQLITE_SRC := tests/bench/dqlite_load.c
PROG_SRC := $(filter-out $(DQLITE_SRC) tests/e2e/agents/%,$(wildcard tests/e2e/*.c tests/e2e/*/*.c tests/bench/*.c))
SIM_SRC := $(wildcard tests/sim/*.c)
TORTURE_SRC := $(wildcard tests/torture/*.c)
FUZZ_SRC := $(wildcard tests/fuzz/fuzz_*.c)
CLIENTS := tests/e2e/clients

# With SINCE=COMMIT the three slow linters skip the files that are the same as in that commit.
UNCHANGED := $(if $(SINCE),$(filter-out $(shell git diff --name-only $(SINCE)),$(shell git ls-tree -r --name-only $(SINCE))))

obj = $(patsubst %.c,$(B)/obj/%.o,$(1))
COMMON_LIB := $(B)/libcommon.a
AGENT_LIB := $(B)/libagent.a
CONSOLE_LIB := $(B)/libconsole.a
LIBS := $(CONSOLE_LIB) $(AGENT_LIB) $(COMMON_LIB)
# tests/KIND/SUBJECT/NAME.c becomes $(B)/KIND/NAME.
program = $(foreach s,$(1),$(B)/$(word 2,$(subst /, ,$(s)))/$(basename $(notdir $(s))))
UNIT_BIN := $(call program,$(UNIT_SRC))
# The unit tests that include a header of the console, directly or through one of the tests' own. The others are
# built without the console.
CONSOLE_KITS := $(shell grep -sl '"console/' tests/unit/kits/*.h)
CONSOLE_UNITS := $(basename $(notdir $(shell grep -slF -e '"console/' $(CONSOLE_KITS:%=-e %) tests/unit/*/test_*.c)))
PROG_BIN := $(call program,$(PROG_SRC))
FUZZ_BIN := $(patsubst tests/%.c,$(B)/%,$(FUZZ_SRC))
SIM_BIN := $(B)/sim/sim
TORTURE_BIN := $(B)/torture/torture

.PHONY: all help deps up image image-load screens docs test check check-full check-rest check-unit check-sim check-e2e \
	long scale sim torture coverage valgrind mutants coverage-run valgrind-run bench lint lint-cppcheck lint-rest fuzz fuzz-run install \
	uninstall deb dist clean progs peers single check-changed fuzz-targets sanitized-agent threaded-agent FORCE
.DEFAULT_GOAL := all
.DELETE_ON_ERROR:
.SECONDARY:

all: $(B)/drover $(B)/droverd $(B)/drover-mount

help:
	@echo 'make up        install dependencies, build, start a three-node cluster in ./demo'
	@echo 'make check     install a few packages, build, and run unit tests, simulator and a test of each feature'
	@echo 'make check-full  all tests: also with containers, database servers and earlier releases'
	@echo 'make test      TESTS="kill test_wal": these tests, building only what they need'
	@echo 'make           build only          make bench   run the benchmarks; prints a table and JSON'
	@echo '               CC, CPPFLAGS, CFLAGS, LDFLAGS, LDLIBS, WERROR=1 and B=DIRECTORY: drover-contributing(7)'
	@echo 'make sim       SEEDS=1000000 (FROM=1 LAYER= JOBS=) simulated clusters, on all cores'
	@echo 'make torture   kill -9 under load, ROUNDS times (200); no acknowledged write may be lost'
	@echo 'make coverage  branch coverage of agent/raft and agent/wal'
	@echo 'make valgrind  memcheck over the unit tests and simulated seeds (TESTS=...)'
	@echo 'make mutants   inject known bugs one at a time (MUTANT=NN); the tests must detect each'
	@echo 'make long      the slow checks in tests/long; PARTS="fuzz valgrind": these; MINUTES=30: the most overdue'
	@echo 'make scale     5,000 clients, 1,000 namespaces, 100 million rows (ROWS=1000000 NAMESPACES=100)'
	@echo 'make screens   regenerate the console screens in tests/screens; git diff shows what changed'
	@echo 'make docs      regenerate the man pages and sample ini files'
	@echo 'make lint      check formatting, static analysis, documentation and layering'
	@echo 'make fuzz      fuzz every decoder, FUZZ_SECONDS each (60); TARGETS="undo queue": these'
	@echo 'make install   PREFIX=$(PREFIX) DESTDIR=$(DESTDIR); make uninstall removes it'
	@echo 'make deb       build Debian packages in build/deb'
	@echo 'make dist      build an archive of programs that need only glibc in build/dist'
	@echo 'make image     build a container image with docker or podman (BASE= IMAGE= ENGINE= FLAGS=)'
	@echo 'make image-load  also build the image for load test workers'
	@echo 'make clean     remove build/'

deps:
	@scripts/deps $(sort $(filter-out $(DEBS_PRESENT),$(DEBS)))

# The npm packages of the tests and of `make lint`, each set in a directory of its own.
NPM_LOCKS := $(patsubst %,build/%/package-lock.json,clients kubernetes neo4j orms prisma lint)
$(NPM_LOCKS): build/%/package-lock.json: tests/e2e/%/package-lock.json
	@node -e 'process.exit(+(parseInt(process.versions.node) < 26))' 2>/dev/null || \
		{ echo 'the tests of $* need Node.js 26 or later, with npm: install it from nodejs.org' >&2; exit 1; }
	@cmp -s $< $@ && touch $@ && exit 0; \
	echo 'npm: installing what the tests of $* need, into $(@D)'; \
	rm -rf $(@D) && mkdir -p $(@D) && cp $(<D)/package.json $< $(@D) && \
	(cd $(@D) && npm ci $(NPM_FLAGS) --ignore-scripts --no-audit --no-fund --prefer-offline --loglevel=error) || \
		{ rm -rf $(@D); exit 1; }
build/clients/package-lock.json: NPM_FLAGS := --omit=peer

# The S3 server of the tests. Debian has none that is small enough.
build/minio/bin/minio:
	@command -v micromamba >/dev/null || { echo 'the S3 tests need MinIO: install micromamba, which fetches' \
		'it from conda-forge, or put a minio program at $@' >&2; exit 1; }
	@echo 'micromamba: installing MinIO for the S3 tests, into build/minio'
	@rm -rf build/minio
	@micromamba create -q -y -p $(abspath build/minio) --override-channels -c conda-forge \
		minio-server=2025.01.20.14.49.07

# Programs of `make long` that Debian does not have.
build/gitea/bin/gitea: PACKAGE := gitea=1.25.5
build/mysql-client/bin/mysql: PACKAGE := mysql-client=8.4
build/mysql-server/bin/mysqld: PACKAGE := mysql-server=8.4.2
build/mysql-8.0/bin/mysqld: PACKAGE := mysql-server=8.0.33
build/mysql-9/bin/mysqld: PACKAGE := mysql-server=9.6 mysql-client=9.6
build/mongodb/bin/mongod: PACKAGE := mongodb=8.3 pymongo
build/postgresql/bin/postgres: PACKAGE := postgresql=18
build/compose/bin/docker-compose: PACKAGE := docker-compose=5.5
build/kubelet/bin/kubelet: PACKAGE := $(patsubst %,kubernetes-%=1.34,server client node) etcd coredns
build/gitea/bin/gitea build/mysql-client/bin/mysql build/mysql-server/bin/mysqld build/mysql-9/bin/mysqld \
		build/mongodb/bin/mongod build/postgresql/bin/postgres build/compose/bin/docker-compose \
		build/kubelet/bin/kubelet build/mysql-8.0/bin/mysqld:
	@command -v micromamba >/dev/null || { echo 'install micromamba, which fetches $(PACKAGE) from conda-forge' >&2; exit 1; }
	@micromamba create -q -y -p $(abspath $(@D)/..) --override-channels -c conda-forge $(PACKAGE)

# The scripts of MariaDB's test suite.
build/mariadb-test:
	@rm -rf $@.new && mkdir -p $@.new
	@cd $@.new && apt-get -qq download mariadb-test-data && dpkg -x *.deb .
	@mv $@.new/usr/share/*/*-test/main $@ && rm -r $@.new

# Debian's WordPress and its default theme, unpacked: installing them would set up a web server.
build/wordpress:
	@rm -rf $@.new && mkdir -p $@.new
	@cd $@.new && apt-get -qq download wordpress $$(apt-cache depends wordpress | grep -o 'wordpress-theme-[a-z]*') && \
		for deb in *.deb; do dpkg -x $$deb . && rm $$deb || exit 1; done
	@ln -sfr $(CLIENTS)/wp-config.php $@.new/usr/share/wordpress/wp-config.php
	@mv $@.new $@

# The applications of tests/e2e/applications/applications.t. Remove one's directory to unpack it again.
.PHONY: applications
applications: $(patsubst tests/e2e/applications/scripts/%.py,build/applications/%, \
	$(wildcard tests/e2e/applications/scripts/*.py))
build/applications/%:
	@tests/e2e/applications/unpack $@

# Checks all libraries at once, so that a machine without them is told what to install, and not one header
# after the other. Only drover-mount needs FUSE.
$(B)/libraries: LIBRARIES = $(PKGS) $(PKGS_CONSOLE) nng mbedtls
$(B)/libraries-mount: LIBRARIES = fuse3
$(B)/libraries-mount: | $(B)/libraries
$(B)/libraries $(B)/libraries-mount:
	@scripts/deps --compiler $(CC) >&2
	@PKG_CONFIG='$(PKG_CONFIG)' scripts/deps --libraries '$(LIBRARIES)' $(CC) $(CPPFLAGS) $(CFLAGS) $(LDFLAGS) >&2 || \
		{ scripts/deps --tell $(DEBS_BUILD) >&2; exit 1; }
	@mkdir -p $(@D) && touch $@

# Rewritten only when the compiler or its flags change, so that the objects are rebuilt exactly then.
FLAGS_NOW := $(CC) $(ALL_CFLAGS) $(ALL_LDFLAGS) $(LDLIBS)
ifneq ($(strip $(FLAGS_NOW)),$(strip $(file <$(B)/flags)))
$(B)/flags: FORCE
endif
$(B)/flags:
	@mkdir -p $(@D)
	@printf '%s\n' '$(subst ','\'',$(FLAGS_NOW))' >$@

$(B)/obj/%.o: %.c $(B)/flags | $(B)/libraries
	@mkdir -p $(@D)
	$(call say,CC    $<)
	$(Q)$(CC) $(ALL_CFLAGS) -MMD -MP -c -o $@ $<

# Branches are counted where it matters; see coverage.
COUNTED := agent/raft agent/wal
ifeq ($(VARIANT),cov)
$(foreach d,$(COUNTED),$(B)/obj/$(d)/%.o $(B)/simobj/$(d)/%.o): ALL_CFLAGS += -O0 --coverage
endif

# Optimising the unit tests themselves would take longer than it saves when they run.
$(call obj,$(UNIT_SRC)): private OPT += -O0 -U_FORTIFY_SOURCE -Wno-format-truncation -Wno-format-overflow

# mariadb_rpl.h includes other headers from there.
$(B)/obj/tests/unit/testing/test_client_abi.o: private ALL_CFLAGS += -isystem /usr/include/mariadb

$(COMMON_LIB): $(call obj,$(COMMON_SRC))
$(AGENT_LIB): $(call obj,$(AGENT_SRC))
$(CONSOLE_LIB): $(call obj,$(CONSOLE_SRC))
$(LIBS):
	@mkdir -p $(@D)
	@rm -f $@
	$(call say,AR    $@)
	$(Q)$(AR) rcs $@ $^

$(B)/droverd: $(call obj,agent/main.c) $(AGENT_LIB) $(COMMON_LIB)
	$(call say,LINK  $@)
	$(Q)$(CC) $(ALL_LDFLAGS) -o $@ $^ $(ALL_LDLIBS)

$(B)/drover: $(call obj,console/main.c) $(CONSOLE_LIB) $(COMMON_LIB)
	$(call say,LINK  $@)
	$(Q)$(CC) $(ALL_LDFLAGS) -o $@ $^ $(ALL_LDLIBS) $(LDLIBS_CONSOLE)

# The only program that needs FUSE.
$(call obj,$(MOUNT_SRC)): | $(B)/libraries-mount
$(call obj,$(MOUNT_SRC)): ALL_CFLAGS += $(shell $(PKG_CONFIG) --cflags fuse3 2>/dev/null)
$(B)/drover-mount: $(call obj,$(MOUNT_SRC)) $(CONSOLE_LIB) $(COMMON_LIB)
	$(call say,LINK  $@)
	$(Q)$(CC) $(ALL_LDFLAGS) -o $@ $^ $(ALL_LDLIBS) $(LDLIBS_CONSOLE) $(LDLIBS_MOUNT)

# So that unit tests can let memory run out: tests/unit/kits/alloc_failure.h.
WRAP_ALLOC := -Wl,--wrap=malloc,--wrap=calloc,--wrap=realloc,--wrap=reallocarray

# An archive, so that a test gets only those of the tests' common parts that it asks for.
TEST_LIB := $(B)/libtest.a
$(TEST_LIB): $(call obj,$(TESTLIB_SRC))
	@rm -f $@
	$(call say,AR    $@)
	$(Q)$(AR) rcs $@ $^

# Where there is gold, it links the 300 test programs, in a third of the time. It warns about clang's sanitizers.
FAST_LINKER := $(if $(FUZZ),,$(shell $(CC) -fuse-ld=gold -Wl,--version >/dev/null 2>&1 && echo -fuse-ld=gold))

$(foreach s,$(UNIT_SRC) $(PROG_SRC) $(DQLITE_SRC),$(eval $(call program,$(s)): $(call obj,$(s))))

$(UNIT_BIN): $(call obj,tests/unit/kits/alloc_failure.c) $(TEST_LIB) $(AGENT_LIB) $(COMMON_LIB)
	@mkdir -p $(@D)
	$(call say,LINK  $@)
	$(Q)$(CC) $(FAST_LINKER) $(ALL_LDFLAGS) $(WRAP_ALLOC) -o $@ $(filter %.o,$^) \
		-Wl,--start-group $(TEST_LIB) $(filter $^,$(LIBS)) -Wl,--end-group $(ALL_LDLIBS) $(LDLIBS_CONSOLE) $(LDLIBS_TEST)
$(CONSOLE_UNITS:%=$(B)/unit/%): $(CONSOLE_LIB)

# They drive what figures are compared with, where that is installed.
DQLITE_BIN := $(B)/bench/dqlite_load
ETCD_BIN := $(B)/bench/etcd_load
PEER_BIN := $(if $(wildcard /usr/include/dqlite.h),$(DQLITE_BIN)) \
	$(if $(wildcard /usr/share/gocode/src/go.etcd.io/etcd/clientv3),$(ETCD_BIN))

$(PROG_BIN) $(DQLITE_BIN): $(LIBS)
	@mkdir -p $(@D)
	$(call say,LINK  $@)
	$(Q)$(CC) $(FAST_LINKER) $(ALL_LDFLAGS) -o $@ $(filter %.o,$^) -Wl,--start-group $(LIBS) -Wl,--end-group \
		$(ALL_LDLIBS) $(LDLIBS_CONSOLE)
$(filter $(B)/bench/%,$(PROG_BIN)) $(DQLITE_BIN): $(B)/obj/tests/unit/kits/figure.o
$(B)/bench/bench_console $(B)/bench/bench_observe: $(B)/obj/tests/unit/kits/model_kit.o
$(B)/e2e/connector_c $(B)/bench/bench_tables $(B)/bench/bench_online: ALL_LDLIBS += -lmariadb
$(addprefix $(B)/bench/bench_,placement unlock bulk lag conflicts undo): ALL_LDLIBS += -lmariadb
$(DQLITE_BIN): ALL_LDLIBS += -ldqlite

# With the libraries as Debian has them, and nothing from elsewhere.
GO_BIN := $(B)/e2e/go_driver
$(GO_BIN): $(CLIENTS)/driver.go
$(ETCD_BIN): tests/bench/etcd_load.go
$(GO_BIN) $(ETCD_BIN):
	@mkdir -p $(@D)
	$(call say,GO    $@)
	$(Q)GOPATH=/usr/share/gocode GO111MODULE=off GOFLAGS= GOCACHE=$(abspath build/go) go build -o $@ $<

# Where there are marks (common/mark.h) the simulator has objects of its own, in which they count.
# What it brings itself (clock, RPC, peers …) stands in for the archive's members of the same names.
$(B)/simobj/%.o: %.c $(B)/flags | $(B)/libraries
	@mkdir -p $(@D)
	$(call say,CC    $< (marks))
	$(Q)$(CC) $(ALL_CFLAGS) -DDROVER_MARKS -MMD -MP -c -o $@ $<

SIM_LIB := $(B)/libsim.a
LIB_SRC := $(COMMON_SRC) $(AGENT_SRC) $(filter console/testing/history/%,$(CONSOLE_SRC))
MARKED_SRC := $(shell grep -lw MARK $(LIB_SRC))
$(SIM_LIB): $(patsubst %.c,$(B)/simobj/%.o,$(MARKED_SRC)) $(call obj,$(filter-out $(MARKED_SRC),$(LIB_SRC)))
	@rm -f $@
	$(call say,AR    $@)
	$(Q)$(AR) rcs $@ $^

# Simulated processes' memory is known, so that a crash can free it (tests/sim/agent_memory.h).
SIM_WRAP := $(WRAP_ALLOC) -Wl,--wrap=free,--wrap=strdup,--wrap=pthread_mutex_lock,--wrap=pthread_mutex_unlock \
	-Wl,--wrap=ZSTD_createCCtx,--wrap=ZSTD_freeCCtx
$(SIM_BIN): $(patsubst %.c,$(B)/simobj/%.o,$(SIM_SRC) tests/unit/kits/disk_faulty.c tests/unit/kits/disk_names.c) $(SIM_LIB)
	@mkdir -p $(@D)
	$(call say,LINK  $@)
	$(Q)$(CC) $(ALL_LDFLAGS) $(SIM_WRAP) -o $@ $^ $(ALL_LDLIBS) $(LDLIBS_CONSOLE)

$(TORTURE_BIN): $(call obj,$(TORTURE_SRC)) $(LIBS)
	@mkdir -p $(@D)
	$(call say,LINK  $@)
	$(Q)$(CC) $(ALL_LDFLAGS) -o $@ $(filter %.o,$^) -Wl,--start-group $(LIBS) -Wl,--end-group \
		$(ALL_LDLIBS) $(LDLIBS_CONSOLE)

# For whoever did not say -j.
ALL_CORES = $(if $(findstring jobserver,$(MAKEFLAGS)),,-j$(shell nproc))

progs: all single $(PROG_BIN) $(GO_BIN) $(TORTURE_BIN) $(B)/e2e/droverd-scrambled \
	$(B)/e2e/droverd-checked $(B)/e2e/droverd-counting

peers: $(PEER_BIN)

# What check-unit and check-sim run.
single: $(UNIT_BIN) $(SIM_BIN)

# Everything a newcomer needs, then a cluster to look at.
up: DEBS = $(DEBS_BUILD)
up: deps
	@$(MAKE) $(ALL_CORES) --no-print-directory all
	@B=$(B) scripts/up

# Installs and builds what the selected tests need, and runs them: scripts/check --help.
check: TESTS = quick
check-rest: TESTS = rest
check-full: TESTS = full
check-unit: TESTS = unit
check-sim: TESTS = sim
check-changed: TESTS = changed fuzz combined $(filter-out %/agents_known.t,$(wildcard tests/sim/*.t))
check-e2e: TESTS = $(or $(E2E),e2e)
test check check-rest check-full check-unit check-sim check-changed check-e2e:
	@packages=$$(scripts/check --packages $(TESTS)) && \
		$(MAKE) --no-print-directory deps DEBS="$(DEBS_BUILD) $$(echo $$packages)"
	@$(MAKE) $(ALL_CORES) --no-print-directory -s $$(B=$(B) scripts/check --targets $(TESTS))
	@B=$(B) scripts/check $(TESTS)

# The releases that the upgrade tests run beside this version.
released-%:
	$(call say,BUILD release $*)
	@scripts/released $* >/dev/null

# An agent whose own error messages are unreadable.
$(B)/e2e/droverd-scrambled: common/err.c $(call obj,agent/main.c) $(AGENT_LIB) $(COMMON_LIB)
	@mkdir -p $(@D)
	$(call say,LINK  $@)
	$(Q)$(CC) $(ALL_CFLAGS) -DDROVER_SCRAMBLE $(ALL_LDFLAGS) -o $@ $^ $(ALL_LDLIBS)

# Agents that check the planner's descriptors, measure serial time, and count SQLite's steps.
WRAP_checked := claims_run
WRAP_serial := strand_start
WRAP_steps := sqlite3_step
$(addprefix $(B)/e2e/droverd-,checked serial steps): $(B)/e2e/droverd-%: $(B)/obj/tests/e2e/agents/%.o \
		$(call obj,agent/main.c) $(AGENT_LIB) $(COMMON_LIB)
	@mkdir -p $(@D)
	$(call say,LINK  $@)
	$(Q)$(CC) $(ALL_LDFLAGS) -Wl,--wrap=$(WRAP_$*) -o $@ $^ $(ALL_LDLIBS)

# An agent that logs what SQLite compiles.
$(B)/e2e/droverd-counting: $(call obj,tests/e2e/agents/counting.c agent/main.c) $(AGENT_LIB) $(COMMON_LIB)
	@mkdir -p $(@D)
	$(call say,LINK  $@)
	$(Q)$(CC) $(ALL_LDFLAGS) -Wl,--wrap=sqlite3_prepare_v2,--wrap=sqlite3_prepare_v3 \
		-Wl,--wrap=sqlite3_exec,--wrap=sqlite3_step -o $@ $^ $(ALL_LDLIBS)

# Other versions of SQLite, for the tests of clusters whose nodes differ.
sqlite-%:
	@scripts/sqlite-library $* >/dev/null

# The agents of the combined tests, whatever variant is being built.
sanitized-agent: build/asan/droverd
threaded-agent: build/tsan/droverd
ifneq ($(B),build/asan)
build/asan/droverd: FORCE
	@$(MAKE) --no-print-directory SAN=address,undefined COV= B=$(@D) $@
endif
ifneq ($(B),build/tsan)
build/tsan/droverd: FORCE
	@$(MAKE) --no-print-directory SAN=thread COV= B=$(@D) $@
endif

# The console's screens as they are now, into tests/screens and README.md: to be looked at as a diff.
screens: all $(B)/unit/test_screens
	@DROVER_SCREENS=write $(B)/unit/test_screens >/dev/null 2>&1 || \
		{ echo 'screens: they cannot be drawn; run $(B)/unit/test_screens' >&2; exit 1; }
	@scripts/screens
	@git status --short -- tests/screens README.md

# The reference pages and the sample ini files from the programs' tables, and section 7 from docs/.
docs: DEBS = $(DEBS_BUILD) lowdown
docs: deps
	@$(MAKE) $(ALL_CORES) --no-print-directory all
	@B=$(B) scripts/reference
	@scripts/manual
	@git status --short -- man ini

# One seed after the other, spread over JOBS processes (one a core): drover-testing(7).
SEEDS ?= 100000
FROM ?= 1
JOBS ?=
LAYER ?=
sim: $(SIM_BIN)
	@$(SIM_BIN) $(LAYER) --seeds $(SEEDS) --from $(FROM) $(if $(JOBS),--jobs $(JOBS))

# kill -9 at random moments under load; SEED=0x… repeats one campaign's decisions.
ROUNDS ?= 200
torture: DEBS = $(DEBS_BUILD)
torture: deps
	@$(MAKE) $(ALL_CORES) --no-print-directory all $(TORTURE_BIN)
	@$(TORTURE_BIN) --rounds $(ROUNDS) $(if $(SEED),--seed $(SEED))

# Branches of agent/raft and agent/wal that unit tests and simulator take: scripts/coverage.
COV_TESTS := $(foreach d,$(COUNTED),$(wildcard tests/unit/*/test_$(notdir $(d))*.c))
coverage: deps
	@$(MAKE) $(ALL_CORES) --no-print-directory COV=1 coverage-run

coverage-run: $(call program,$(COV_TESTS)) $(SIM_BIN)
	@B=$(B) scripts/coverage $(COUNTED)

# Memory that is used wrongly or never given back: scripts/valgrind.
valgrind: DEBS += valgrind
valgrind: deps
	@$(MAKE) $(ALL_CORES) --no-print-directory valgrind-run

valgrind-run: all $(UNIT_BIN) $(SIM_BIN)
	@B=$(B) scripts/valgrind $(TESTS)

# Mistakes put in one at a time; the tests must see each. MUTANT="01 17": only these.
mutants: deps
	@scripts/mutants $(MUTANT)

SCALE_BIN := $(addprefix $(B)/bench/bench_,connections namespaces online dump tables data)

# The container tests on a Docker engine, with each client that is installed.
.PHONY: check-docker
check-docker:
	@scripts/deps docker.io
	@for client in $$(which -a docker | xargs realpath | sort -u); do \
		E2E_DOCKER=$$client E2E_PATIENCE=4 $(MAKE) --no-print-directory test \
			TESTS="container_reconnect container_cluster compose_v2 load_compose proxy_container" || exit; \
	done

# What takes longer than a change can wait for. It needs root.
long: deps
	@scripts/long $(if $(MINUTES),--minutes $(MINUTES)) $(PARTS)

# Ten times the usual sizes: each program prints its figures, and build/scale.json has them too. The
# last one takes ten minutes and 58 GiB of free disk; it says so if there is less.
scale: DEBS = $(DEBS_BUILD) mariadb-server libmariadb-dev
scale: deps
	@$(MAKE) $(ALL_CORES) --no-print-directory all $(SCALE_BIN)
	@for program in $(SCALE_BIN); do \
		DROVER_AGENT=$(abspath $(B)/droverd) DROVER_COMMAND=$(abspath $(B)/drover) $$program || exit 1; \
	done >build/scale.json

bench: DEBS += $(DEBS_BENCH)
bench: deps
	@$(MAKE) $(ALL_CORES) --no-print-directory progs peers $(B)/e2e/droverd-serial build/wordpress
	-@$(MAKE) -s build/mysql-server/bin/mysqld # without it, only the comparisons with MySQL fail
	-@$(MAKE) -s build/minio/bin/minio
	@B=$(B) scripts/bench $(BENCH)

ALL_C := $(foreach d,common agent console,$(call below,$(d),*.[ch])) $(wildcard tests/*/*.[ch] tests/e2e/*/*.c tests/unit/*/*.[ch])
SCRIPTS = $(wildcard scripts/* scripts/*/* tests/data/*/make tests/data/*/contents.sh $(call below,console,*.sh) \
	tests/e2e/applications/* tests/e2e/*/*.t tests/e2e/*.sh tests/e2e/*/*.sh \
	tests/bench/*.sh tests/sim/*.t tests/fuzz/*.t tests/portable/*.t .ci/run)
SHELL_SCRIPTS = $(shell grep -slE '^\#!.*(bash|/sh)' $(SCRIPTS))
# The C tests of release 0.2.0 are older than their check.
CPPCHECK_TESTS = $(filter-out $(addprefix %/,$(notdir $(shell git ls-tree -r --name-only 687728aa tests))), \
	$(filter tests/%.c,$(ALL_C)))

CHANGED_C = $(filter-out $(UNCHANGED),$(ALL_C))

lint: lint-cppcheck lint-rest

lint-cppcheck:
	$(call say,CPPCHECK)
	$(Q)echo $(filter-out $(UNCHANGED),$(foreach d,common agent console,$(call below,$(d),*.c)) $(CPPCHECK_TESTS)) | \
		xargs -r cppcheck --quiet --std=c11 --enable=warning,performance,portability --inline-suppr \
		--suppressions-list=tests/cppcheck.supp --error-exitcode=1 -DCPPCHECK -D_GNU_SOURCE -I. \
		-DMBEDTLS_VERSION_MAJOR=2 -DMBEDTLS_VERSION_MINOR=28

lint-rest: all build/lint/package-lock.json
	$(call say,FORMAT)
	$(Q)$(if $(CHANGED_C),clang-format --dry-run -Werror $(CHANGED_C))
	$(call say,SHELLCHECK)
	$(Q)echo $(sort $(filter-out $(UNCHANGED),$(SHELL_SCRIPTS))) | xargs -r shellcheck -x
	$(call say,PERLCRITIC)
	$(Q)perlcritic --quiet scripts/check scripts/check_modules scripts/check_saved scripts/lint_e2e scripts/long scripts/manual tests/runner
	$(call say,FLAKE8)
	$(Q)flake8 --max-line-length=110 $(wildcard tests/*/*.py tests/*/*/*.py tests/*/*/*/*.py)
	$(call say,GOFMT)
	$(Q)diff=$$(gofmt -d $(wildcard examples/*.go tests/*/*.go tests/*/*/*.go)) && [ -z "$$diff" ] || { echo "$$diff"; exit 1; }
	$(call say,ESLINT)
	$(Q)NODE_PATH=build/lint/node_modules build/lint/node_modules/.bin/eslint --config tests/e2e/lint/eslint.config.js \
		$(wildcard tests/*/*.js tests/*/*/*.js) examples/*.mjs
	$(call say,MANDOC)
	$(Q)mandoc -Tlint -Wwarning man/*.[1-8]
	$(Q)scripts/check_arrows
	$(Q)scripts/check_modules
	$(Q)scripts/check_saved
	$(Q)scripts/lint_e2e
	$(Q)for p in tests/mutants/*.patch; do patch --dry-run -F1 -sfp1 <$$p || { echo "$$p does not fit its file any more" >&2; exit 1; }; done
	$(Q)B=$(B) scripts/check_docs

# Without libFuzzer, a fuzz target only runs the inputs that it is given.
FUZZ_KIT := tests/fuzz/scratch_store.c tests/unit/kits/binlog_kit.c $(if $(FUZZ),,tests/fuzz/replay.c)
fuzz-targets: $(FUZZ_BIN)
$(FUZZ_BIN): $(B)/%: $(B)/obj/tests/%.o $(call obj,$(FUZZ_KIT)) $(LIBS)
	@mkdir -p $(@D)
	$(call say,LINK  $@)
	$(Q)$(CC) $(FAST_LINKER) $(ALL_LDFLAGS) -o $@ $(filter %.o,$^) -Wl,--start-group $(LIBS) -Wl,--end-group \
		$(ALL_LDLIBS) $(LDLIBS_CONSOLE)

fuzz: DEBS = $(DEBS_BUILD) $(DEBS_FUZZ)
fuzz: deps
	@$(MAKE) $(ALL_CORES) --no-print-directory FUZZ=1 fuzz-run

fuzz-run: fuzz-targets
	@B=$(B) scripts/fuzz run $(TARGETS)

install: DEBS = $(DEBS_BUILD)
install: deps
	@$(MAKE) $(ALL_CORES) --no-print-directory all
	@B=$(B) PREFIX='$(PREFIX)' DESTDIR='$(DESTDIR)' scripts/install put

uninstall:
	@PREFIX='$(PREFIX)' DESTDIR='$(DESTDIR)' scripts/install remove

# Packages for Debian, into build/deb: the command line and the agent.
deb: DEBS = $(DEBS_BUILD) $(DEBS_DEB)
deb: deps
	@$(MAKE) $(ALL_CORES) --no-print-directory all
	@B=$(B) scripts/deb/build

dist: DEBS = $(DEBS_BUILD) $(DEBS_DIST)
dist: deps
	@$(MAKE) $(ALL_CORES) --no-print-directory all
	@B=$(B) CC='$(CC)' scripts/dist

# It is built in containers, so nothing is needed here but docker or podman: drover-containers(7).
image:
	@BASE='$(BASE)' IMAGE='$(IMAGE)' ENGINE='$(ENGINE)' FLAGS='$(FLAGS)' scripts/container/image

# The workers of 'drover load run', with the databases' client libraries.
image-load: image
	@DROVER='$(IMAGE)' ENGINE='$(ENGINE)' FLAGS='$(FLAGS)' scripts/container/image load

-include $(shell find $(B)/obj $(B)/simobj -name '*.d' 2>/dev/null)

clean:
	rm -rf build
