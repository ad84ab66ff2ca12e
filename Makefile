# Thin on purpose: every body is plain commands that can be typed.

GO      ?= go
# What `make lint` has vetted is not vetted again, and nobody debugs these programs.
GOTEST   = $(GO) run ./internal/gotest -vet=off -ldflags=-w
PANDAPERF = $(GO) run ./perf/cmd/pandaperf
SECONDS ?= 600# of fuzzing, for each fuzz target
DURATION ?= 10m# of soak and churn
COUNT   ?= 6# runs of each benchmark
# The profile for PGO, which `make release`, `package` and `image` use. It adds minutes to a cold build.
PROFILE  = appliance/cmd/panda/panda.pgo
DIR     ?=# of data folders that are measured, default: that of temporary files
NEW     ?= .cache/bench-new.txt
OLD     ?= .cache/bench-old.txt

PREFIX  ?= /usr/local
DESTDIR ?=# what stands before PREFIX while a package is made
ARCHITECTURES ?= amd64 arm64# of packages

PACKAGES ?= ./...# of make test-long

.PHONY: run cluster build release install package image image-test check test test-long peers gofmt vet lint race race-build cross sql
.PHONY: fuzz golden gen counts bench bench-peers bench-diff compare profile durable tier soak soak-durable crash recovery density events hits

# Builds, and serves memcache, Redis, MySQL and the console on loopback, with keys and tables in DATA.
DATA ?= panda-data
run: build
	./bin/panda serve --data "$(DATA)" --mysql

# Three nodes on this machine, until Ctrl-C: memcache's ports begin at PORT, their own at NODEPORT, and
# Redis's at REDISPORT, if that is set, and MySQL's at MYSQLPORT, unless that is empty.
PORT      ?= 11211
NODEPORT  ?= 21211
REDISPORT ?=
MYSQLPORT ?= 3306
cluster: build
	@sh cluster/try.sh bin/panda $(PORT) $(NODEPORT) '$(REDISPORT)' '$(MYSQLPORT)'

build:
	CGO_ENABLED=0 $(GO) build -trimpath -o bin/panda ./appliance/cmd/panda

# The same with profile-guided optimization, as in the packages.
release:
	CGO_ENABLED=0 $(GO) build -trimpath -pgo=$(PROFILE) -o bin/panda ./appliance/cmd/panda

# What was built, with man pages, completion and systemd's units. It builds only when
# something is newer than bin/panda, so that after `make build` root needs no Go.
install: bin/panda
	sh firmware/install.sh bin/panda "$(DESTDIR)" "$(PREFIX)"

bin/panda: go.mod $(shell find appliance cluster disk firmware netio slab wire -name '*.go' ! -name '*_test.go') $(wildcard appliance/dashboard/assets/*.*)
	@$(MAKE) --no-print-directory build
	@touch $@

# A .deb and a .tar.gz for each architecture, and their checksums, in bin/packages.
package:
	GO="$(GO)" PROFILE="$(PROFILE)" sh firmware/package.sh bin/packages $(ARCHITECTURES)

# A disk image that boots into panda: docs/appliance.md.
image:
	CGO_ENABLED=0 $(GO) build -trimpath -pgo=$(PROFILE) -ldflags=-s -o bin/image/panda ./appliance/cmd/panda
	GO="$(GO)" sh firmware/image/image.sh bin/image/panda bin/image

# The image in QEMU: clients of all protocols, power failures, updates, a full disk. What it is updated to is packed
# quickly.
image-test: image
	ZSTD_CLEVEL=5 CMDLINE=test=good GO="$(GO)" sh firmware/image/image.sh bin/image/panda bin/image/good
	ZSTD_CLEVEL=5 CMDLINE="panda.set=no.such=setting" GO="$(GO)" sh firmware/image/image.sh bin/image/panda bin/image/bad
	PANDA_IMAGE=$(CURDIR)/bin/image/panda.img PANDA_IMAGE_LONG=1 $(GO) test -timeout 30m -count 1 -v ./firmware/image

# The test tiers; internal/testenv explains them. All compile the code once, in the way `make build` does.
check test test-long bench vet lint: export CGO_ENABLED = 0
check test test-long bench vet lint race race-build: export GOFLAGS := $(GOFLAGS) -trimpath

# Before every commit: the tests that start no server process.
check: gofmt vet
	$(GOTEST) -short ./...

# The gate. It installs the originals, and names each test that cannot run with its reason. The packages that
# take longest start first.
LONGEST = ./appliance ./wire/compat/...
test: peers
	@status=0; \
	$(GOTEST) -count 1 -p 3 -timeout 20m $(LONGEST) ./... || status=1; \
	$(MAKE) --no-print-directory race || status=1; \
	exit $$status

# Hours for all packages: whole suites and all clients, crash loops, new seeds, all race tests, cross builds.
test-long: export PANDA_TEST = long
test-long: peers cross
	@status=0; \
	$(GOTEST) -count 1 -p 2 -timeout 4h $(PACKAGES) || status=1; \
	PANDA_TEST= $(MAKE) --no-print-directory race SHARED='$(PACKAGES)' || status=1; \
	exit $$status

peers:
	@if [ -n "$$PANDA_NO_INSTALL" ]; then echo "peers: not installed, since PANDA_NO_INSTALL is set"; \
	else for script in $$(find . -name install-peers.sh ! -path './.cache/*' | sort); do sh $$script; done; fi

# The packages with the most concurrency, which the gate runs under the race detector. InnoDB and SQL are left to
# test-long, because their race build alone takes minutes.
SHARED = ./netio/... ./slab/effects ./wire/worker ./wire/redis ./disk/buffer ./cluster/link ./cluster/forward

# Tests that are slow under the race detector and could show it nothing: they have one goroutine, or a shorter test
# covers the same code.
ALONE = ^Test(CacheBesideFixed|LargeValueAmongHotItems|ShiftingSizes|FewEvictableItemsAreFound|TierStubsStayWithinTheirShare|$\
	Policies|LimitDownAndUp|$\
	Crashes|RecoverSmallBeforeLarge|RecoveredIndexFits|Workloads|ServerRecovers|PlansLoseNothing|GrowthMovesTheLeast|$\
	DiskFails|MoreChangesThanPool|ReadWhileLargeCommitIsWritten|ForgottenReader|LogIsShort|$\
	RandomLua|RandomLuaSyntax|AnyWords|FlushedDatabaseFreesMemoryAtOnce|FreedMemoryServesOtherSizes|ScriptAllocations)$$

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

# macOS and FreeBSD must build; Linux is the product.
cross:
	GOOS=linux GOARCH=arm64 $(GO) build ./...
	GOOS=darwin GOARCH=arm64 $(GO) vet ./...
	GOOS=freebsd GOARCH=amd64 $(GO) vet ./...

# MySQL 5.5's own tests, whose folder mysql-test comes with its source: make sql MYSQL_TESTS=…
sql:
	@if [ -n "$(MYSQL_TESTS)" ]; then sh wire/compat/mysql-suite.sh "$(MYSQL_TESTS)"; else echo "SKIPPED: MySQL's own tests: MYSQL_TESTS names no folder"; fi

fuzz:
	@for package in $$($(GO) list ./...); do \
		for target in $$($(GO) test -list '^Fuzz' $$package | grep '^Fuzz'); do \
			echo "$(GO) test -run '^$$' -fuzz '^$$target$$' -fuzztime $(SECONDS)s -fuzzminimizetime 100x $$package"; \
			$(GO) test -run '^$$' -fuzz "^$$target$$" -fuzztime $(SECONDS)s -fuzzminimizetime 100x $$package || exit 1; \
		done; \
	done

# Rewrites the expected texts of tests; look at the difference before you commit.
golden:
	$(GO) test ./appliance/config -run 'TestHelp|TestConfigErrors|TestPrintConfig' -rewrite
	$(GO) test ./appliance/status -run 'TestReading|TestReport|TestPages' -rewrite
	$(GO) test ./appliance/cli -run TestBenchResult -rewrite
	$(GO) test ./perf -run 'TestTable|TestBench' -rewrite
	$(GO) test ./perf/hits -run TestTable -rewrite
	$(GO) test ./wire/compat -run Transcript -rewrite # from the originals; asks for memcached itself

gen:
	$(GO) generate ./...

# Rewrites the numbers of the benchmark gate, perf/gate/testdata/counts.txt; review the diff.
counts:
	$(GO) test -count 1 -v -run TestCounts ./perf/gate -rewrite

# For a quiet machine: panda beside current releases of its peers. It rewrites perf/results/peers.*, which include the
# README's chart, and saves CPU profiles. PEERS names binaries that are not in PATH: -memcached, -valkey, -redis.
PEERS ?=
bench-peers:
	$(PANDAPERF) peers -results perf/results -profile .cache/profiles $(PEERS)

# The same, then the tests that assert durations or ratios, then the microbenchmarks.
bench: peers bench-peers
	@status=0; for file in $$(grep -rlE 'testenv\.(Bench|Within)' --include='*_test.go' --exclude-dir=.cache .); do \
		tests=$$(sed -n 's/^func \(Test[A-Za-z0-9_]*\)(t .*/\1/p' $$file | paste -s -d '|' -); \
		PANDA_TEST=bench $(GO) test -count 1 -timeout 1h -v -run "^($$tests)$$" $$(dirname $$file) || status=1; \
	done; exit $$status
	@mkdir -p .cache
	$(GO) test -run '^$$' -bench . -benchmem -count $(COUNT) ./slab ./netio/... ./wire/... | tee $(NEW)

# What perf/cmd/pandaperf measures, each for minutes; its package comment explains them.
# panda beside memcached and the floor.
compare:
	$(PANDAPERF) compare

# Takes the profile anew: 80 s on a machine that does nothing else.
profile:
	$(PANDAPERF) profile -profile $(PROFILE)

# What durability costs, beside none and beside redis, on the disk below DIR.
durable:
	$(PANDAPERF) durable -dir "$(DIR)"

# Values on flash beside memcached's extstore, in files below DIR. 4 GB.
tier:
	$(PANDAPERF) tier -dir "$(DIR)"

# Hit ratios beside memcached's, and what becomes of them when values change their size.
hits:
	$(PANDAPERF) hits

# Every answer checked, under memory pressure.
soak:
	$(PANDAPERF) soak -duration $(DURATION)
	$(PANDAPERF) exhaust

# The same of a server that keeps a log, with snapshots all the time and five restarts.
soak-durable:
	$(PANDAPERF) soak -fsync always,everysec -duration $(DURATION) -dir "$(DIR)"

# 100 kills under load, and as many recoveries that are killed: nothing promised is missing. 30 with all of
# Redis's types.
crash:
	$(PANDAPERF) crash -dir "$(DIR)"
	PANDA_TEST=long $(GO) test -timeout 20m -count 1 -run TestRedisAfterKill ./appliance

# Late replies and memory while snapshots are taken; what it costs to recover. 5 GB.
recovery:
	$(PANDAPERF) snapshot -dir "$(DIR)"
	$(PANDAPERF) recovery -dir "$(DIR)"

# What memory holds, beside memcached.
density:
	$(PANDAPERF) items
	$(PANDAPERF) fit

# Late replies while memory moves, an index grows, items expire.
events:
	$(PANDAPERF) events

bench-diff:
	$(GO) tool benchstat $(OLD) $(NEW)
