# This Makefile is deliberately thin: each recipe consists of plain commands that you can also type.

GO      ?= go
# Tests skip vet, which `make lint` runs, and are linked without debug information.
GOTEST   = $(GO) run ./internal/gotest -vet=off -ldflags=-w
# The compiler and the linker write no DWARF and collect garbage less often. Neither changes the generated code.
BUILDFLAGS = -trimpath -gcflags=all=-dwarf=false '-toolexec=env GOGC=400 GOMEMLIMIT=1GiB'
PANDAPERF = $(GO) run ./perf/cmd/pandaperf
SECONDS ?= 600# fuzzing time for each fuzz target
DURATION ?= 10m# running time of the soak targets
COUNT   ?= 6# runs of each benchmark
# The profile for PGO, which `make release`, `package`, `image` and `dist` use. It adds minutes to a cold build.
PROFILE  = appliance/cmd/panda/panda.pgo
DIR     ?=# where measurements put their data; default: the temporary directory
NEW     ?= .cache/bench-new.txt
OLD     ?= .cache/bench-old.txt

PREFIX  ?= /usr/local
DESTDIR ?=# prepended to PREFIX when a package is built
ARCHITECTURES ?= amd64 arm64# the architectures that `make package` and `make dist` build

PACKAGES ?= ./...# the packages that `make test-long` and `make fuzz` test

.PHONY: run cluster build release install package dist image image-test check test test-long peers gofmt vet lint race race-build cross sql
.PHONY: fuzz golden gen counts bench bench-peers bench-diff compare profile durable tier soak soak-durable soak-cluster crash recovery density events hits

# Builds panda, and serves memcache, Redis, MySQL and the console on loopback. Keys and tables are stored in DATA.
DATA ?= panda-data
run: build
	./bin/panda serve --data "$(DATA)" --mysql

# Runs three nodes on this machine until Ctrl-C. Each variable is the first port of a range: PORT for memcache, NODEPORT
# for traffic between nodes, REDISPORT for Redis and MYSQLPORT for MySQL. An empty REDISPORT or MYSQLPORT turns that
# protocol off.
PORT      ?= 11211
NODEPORT  ?= 21211
REDISPORT ?=
MYSQLPORT ?= 3306
cluster: build
	@sh cluster/try.sh bin/panda $(PORT) $(NODEPORT) '$(REDISPORT)' '$(MYSQLPORT)'

# The binary has no DWARF, which only a debugger needs. Stack traces and profiles work without it.
build:
	CGO_ENABLED=0 $(GO) build -trimpath -ldflags=-w -o bin/panda ./appliance/cmd/panda

# Like `make build`, but with DWARF, and with profile-guided optimization, as in the packages.
release:
	CGO_ENABLED=0 $(GO) build -trimpath -pgo=$(PROFILE) -o bin/panda ./appliance/cmd/panda

# Installs panda with its manual, man pages, shell completions and systemd units. It rebuilds bin/panda only if a source file is
# newer, so root does not need Go after `make build`.
install: bin/panda
	sh firmware/install.sh bin/panda "$(DESTDIR)" "$(PREFIX)"

bin/panda: go.mod $(shell find appliance cluster disk firmware netio slab wire -name '*.go' ! -name '*_test.go') $(wildcard appliance/dashboard/assets/*.*)
	@$(MAKE) --no-print-directory build
	@touch $@

# Builds a .deb, an .rpm and a .tar.gz for each architecture, and their checksums, in bin/packages.
package:
	GO="$(GO)" PROFILE="$(PROFILE)" sh firmware/package.sh bin/packages $(ARCHITECTURES)

# Builds a whole release in bin/dist: the packages, the container image, the boot image and SHA256SUMS.
dist:
	GO="$(GO)" PROFILE="$(PROFILE)" sh firmware/dist.sh bin/dist $(ARCHITECTURES)

# Builds a disk image that boots into panda; see docs/appliance.md.
image:
	CGO_ENABLED=0 $(GO) build -trimpath -pgo=$(PROFILE) -ldflags=-s -o bin/image/panda ./appliance/cmd/panda
	GO="$(GO)" sh firmware/image/image.sh bin/image/panda bin/image

# Tests the image in QEMU with clients of all protocols, power failures, updates and a full disk. The update images use
# a low compression level to save time.
image-test: image
	ZSTD_CLEVEL=5 CMDLINE=test=good GO="$(GO)" sh firmware/image/image.sh bin/image/panda bin/image/good
	ZSTD_CLEVEL=5 CMDLINE="panda.set=no.such=setting" GO="$(GO)" sh firmware/image/image.sh bin/image/panda bin/image/bad
	PANDA_IMAGE=$(CURDIR)/bin/image/panda.img PANDA_IMAGE_LONG=1 $(GO) test -timeout 30m -count 1 -v ./firmware/image

# The test tiers; internal/testenv explains them. They all use the flags of `make build`, so the code is compiled once.
check test test-long bench vet lint: export CGO_ENABLED = 0
build check test test-long bench vet lint race race-build peers: export GOFLAGS := $(BUILDFLAGS) $(GOFLAGS)

# Before every commit: the tests that start no server process.
check: gofmt vet
	$(GOTEST) -short ./...

# The CI gate. It installs the original servers, and prints the name of each test that cannot run, with the reason. The
# packages that take longest start first. Naming the binary saves each package the check that it is up to date.
LONGEST = ./appliance ./wire/compat/...
TESTED  = $(CURDIR)/.cache/bin/plain/panda
test: peers
	$(GO) build -trimpath -ldflags=-w -o "$(TESTED)" ./appliance/cmd/panda
	@status=0; \
	PANDA_TEST_BINARY="$${PANDA_TEST_BINARY:-$(TESTED)}" $(GOTEST) -count 1 -p 4 -timeout 20m $(LONGEST) ./... || status=1; \
	$(MAKE) --no-print-directory race || status=1; \
	exit $$status

# The long tier: whole suites, all clients, crash loops, new seeds, all race tests and cross builds. For all packages,
# it takes hours. Run it on an otherwise idle machine, because the originals' suites have their own time limits.
test-long: export PANDA_TEST = long
test-long: peers cross
	@status=0; \
	$(GOTEST) -count 1 -p 2 -timeout 4h $(PACKAGES) || status=1; \
	PANDA_TEST= $(MAKE) --no-print-directory race SHARED='$(PACKAGES)' || status=1; \
	exit $$status

peers:
	@if [ -n "$$PANDA_NO_INSTALL" ]; then echo "peers: not installed, since PANDA_NO_INSTALL is set"; \
	else for script in $$(find . -name install-peers.sh ! -path './.cache/*' | sort); do sh $$script; done; fi

# The packages with the most concurrency, which the gate runs under the race detector. InnoDB, SQL and Redis are left
# to test-long, because each of them takes minutes.
SHARED = ./netio/... ./slab/effects ./wire/worker ./disk/buffer ./cluster/link

# The race detector skips these tests. They are slow under it and would reveal nothing, because they have only one
# goroutine or because a shorter test covers the same code.
ALONE = ^Test(CacheBesideFixed|LargeValueAmongHotItems|ShiftingSizes|FewEvictableItemsAreFound|TierStubsStayWithinTheirShare|$\
	Policies|LimitDownAndUp|LongKeysAreEvicted|FieldExpiry|ShortPathEqualsGeneralPath|EffectsReplay|LagCountsUnreadEntries|$\
	Crashes|RecoverSmallBeforeLarge|RecoveredIndexFits|Workloads|ServerRecovers|PlansLoseNothing|GrowthMovesTheLeast|$\
	DiskFails|MoreChangesThanPool|ReadWhileLargeCommitIsWritten|ForgottenReader|LogIsShort|$\
	FlushDuringDump|DumpsArePointInTimeSnapshots|Random|RandomBarriers|HotKeysZipf|ScriptLimits|Patterns|$\
	HashOfExpiredFieldsIsMissing|ExpiredFieldsAreRemovedInTheBackground|DeadKeysAreMissingKeys|SizesNearLimits|$\
	RandomLua|RandomLuaSyntax|RandomArguments|FlushedDatabaseFreesMemoryAtOnce|FreedMemoryServesOtherSizes|ScriptAllocations|$\
	SmallChangeOfLargeValueLogsLittle|FieldSurvivesAnExpiryThatCannotBeStored|EditsOfLongStrings|GroupReadsWithoutMemory|$\
	CountOfHyperLogLogOnRedisReplica|ScriptReusesTheMemoryThatItFrees|TLSLarge)$$

race race-build: export CGO_ENABLED = 1
race:
	@if ! command -v cc >/dev/null; then echo "SKIPPED: tests under the race detector: they need a C compiler"; \
	else $(GOTEST) -race -short -count 1 -timeout 1h -skip '$(ALONE)' $(SHARED); fi

# Fills the build cache for `make race`.
race-build:
	@if command -v cc >/dev/null; then $(GO) list -race -export -deps -test $(SHARED) >/dev/null; fi

# A larger heap makes the compiler and the analyzers faster.
lint: export GOGC = 300
lint: gofmt vet
	$(GO) tool staticcheck ./...

gofmt:
	@unformatted=$$(gofmt -l $$(find . -name '*.go' ! -path './.cache/*')); [ -z "$$unformatted" ] || { echo "gofmt: $$unformatted"; exit 1; }

vet:
	$(GO) vet ./...

# Linux is the supported platform, but the code must also compile for macOS and FreeBSD.
cross:
	GOOS=linux GOARCH=arm64 $(GO) build ./...
	GOOS=darwin GOARCH=arm64 $(GO) vet ./...
	GOOS=freebsd GOARCH=amd64 $(GO) vet ./...

# Runs MySQL 5.5's own tests. Set MYSQL_TESTS to the folder mysql-test of MySQL's source.
sql:
	@if [ -n "$(MYSQL_TESTS)" ]; then sh wire/compat/mysql-suite.sh "$(MYSQL_TESTS)"; else echo "SKIPPED: MySQL's own tests: MYSQL_TESTS names no folder"; fi

# Runs the fuzz targets of PACKAGES, goes on after a finding, and fails at the end.
FUZZ    ?= .# a regular expression that selects targets by name
WORKERS ?=# processes that fuzz; default: one for each core
fuzz:
	@GO="$(GO)" WORKERS="$(WORKERS)" sh internal/testenv/fuzz.sh $(SECONDS) '$(FUZZ)' $(PACKAGES)

# Rewrites the expected output of tests; review the diff before you commit.
golden:
	$(GO) test ./appliance/config -run 'TestHelp|TestConfigErrors|TestPrintConfig' -rewrite
	$(GO) test ./appliance/status -run 'TestReading|TestReport|TestPages' -rewrite
	$(GO) test ./appliance/cli -run TestBenchResult -rewrite
	$(GO) test ./perf -run 'TestTable|TestBench' -rewrite
	$(GO) test ./perf/hits -run TestTable -rewrite
	$(GO) test ./wire/compat -run Transcript -rewrite # records from the original, so memcached must be installed

gen:
	$(GO) generate ./...

# Rewrites the numbers of the benchmark gate, perf/gate/testdata/counts.txt; review the diff.
counts:
	$(GO) test -count 1 -v -run TestCounts ./perf/gate -rewrite

# Compares panda with current releases of its peers; run it on an idle machine. It saves CPU profiles and rewrites
# perf/results/peers.*, including the README's chart. For binaries that are not in PATH, put the flags -memcached,
# -valkey or -redis in PEERS.
PEERS ?=
bench-peers:
	$(PANDAPERF) peers -results perf/results -profile .cache/profiles $(PEERS)

# Runs bench-peers, then the tests that assert durations or ratios, then the microbenchmarks.
bench: peers bench-peers
	@status=0; for file in $$(grep -rlE 'testenv\.(Bench|Within)' --include='*_test.go' --exclude-dir=.cache .); do \
		tests=$$(sed -n 's/^func \(Test[A-Za-z0-9_]*\)(t .*/\1/p' $$file | paste -s -d '|' -); \
		PANDA_TEST=bench $(GO) test -count 1 -timeout 1h -v -run "^($$tests)$$" $$(dirname $$file) || status=1; \
	done; exit $$status
	@mkdir -p .cache
	$(GO) test -run '^$$' -bench . -benchmem -count $(COUNT) ./slab ./netio/... ./wire/... | tee $(NEW)

# The following targets run perf/cmd/pandaperf, whose package comment explains them. Each takes minutes.
# Compares panda with memcached and with the floor, a minimal server (perf/floor).
compare:
	$(PANDAPERF) compare

# Records a new profile for PGO. It takes two minutes, and needs sysbench and an idle machine.
profile:
	$(PANDAPERF) profile -profile $(PROFILE)

# Measures the cost of durability on the disk that holds DIR, compared with no durability and with Redis.
durable:
	$(PANDAPERF) durable -dir "$(DIR)"

# Compares the flash tier with memcached's extstore, using files in DIR. It needs 4 GB.
tier:
	$(PANDAPERF) tier -dir "$(DIR)"

# Compares hit ratios with memcached's, including after the size of the values changes.
hits:
	$(PANDAPERF) hits

# Checks every reply while the server is under memory pressure.
soak:
	$(PANDAPERF) soak -duration $(DURATION)
	$(PANDAPERF) exhaust

# Like `make soak`, for a server with a log, with continuous snapshots and five restarts.
soak-durable:
	$(PANDAPERF) soak -fsync always,everysec -duration $(DURATION) -dir "$(DIR)"

# Runs three nodes with clients of all protocols, backups and faults, and looks for lost writes and leaks. It needs root.
soak-cluster:
	PANDA_TEST=long $(GO) test -count 1 -timeout 0 -v -run TestSoak ./wire/compat/soak -duration $(DURATION)

# Kills the server 100 times under load and 100 times during recovery, and checks that no durable write is lost. A
# second test kills it 30 times while all of Redis's data types are in use.
crash:
	$(PANDAPERF) crash -dir "$(DIR)"
	PANDA_TEST=long $(GO) test -timeout 20m -count 1 -run TestRedisAfterKill ./appliance

# Measures slow replies and memory use during snapshots, and the cost of recovery. It needs 5 GB.
recovery:
	$(PANDAPERF) snapshot -dir "$(DIR)"
	$(PANDAPERF) recovery -dir "$(DIR)"

# Measures how many items fit in memory, compared with memcached.
density:
	$(PANDAPERF) items
	$(PANDAPERF) fit

# Measures slow replies while memory is redistributed, an index grows or items expire.
events:
	$(PANDAPERF) events

bench-diff:
	$(GO) tool benchstat $(OLD) $(NEW)
