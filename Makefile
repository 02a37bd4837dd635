# Five commands check the product: test, test-system, race, lint and nightly. test/README.md says what each runs.
# Three of them have parts that can run alone, as in "make nightly ONLY=nemesis".
include test/common.mk

.PHONY: build demo test test-system race lint nightly format pictures dist packages

# Writes static binaries to bin/. An older Go cannot read go.mod, and its own message does not help.
build:
	@$(GO) list -m >/dev/null || { echo 'This needs Go 1.27. Get it from https://go.dev/dl, or let Go 1.21 or later fetch it: export GOTOOLCHAIN=auto'; exit 1; }
	@[ -d bin ] || echo 'The first build takes a few minutes.'
	$(GO) build -o bin/ ./supvisors ./supervisorctl ./examples/shop ./examples/plant ./examples/quickstart/demo ./examples/clients/goclient
	@$(GO) build -o bin/cache/ ./test/blackbox/wire

# Deploys an app to three nodes that run in the foreground.
demo: build
	bin/demo

# Tests the demo, the stored data of all releases, and every package outside test/. A slow test skips itself.
test:
	@echo 'The first run takes about 8 minutes on two cores, most of it for compiling.'
	@$(MAKE) build
	$(RUN_TESTS) -save-skipped $(abspath $(SKIPPED)) -- $(TEST_FLAGS) -short ./test/system/examples/quickstart ./test/system/stored $(OUTSIDE_TEST)

# Tests whole daemons, and runs what make test has skipped. Some of these tests need root.
test-system: build
	@$(MAKE) --keep-going -f test/system/parts.mk $(ONLY)

# Runs the packages in which the most goroutines share state, and the cases with a line "# race", under the race detector.
# That needs a C compiler. The tags keep the lookups of names and users as they are in a static binary.
RACE = -race -tags netgo,osusergo
# These tests take minutes under the race detector because of their bulk data. Only make nightly runs them with it.
BULK_TESTS = ^Test(LongLines|MaxRead)$$
RACE_PACKAGES = $(addprefix ./internal/,supervisor supervisor/child supervisor/logfile cluster/node cluster/node/gossip \
	state/history/eventlog access/listener apps/ingress/proxy apps/appdata/snapshot/... apps/appdata apps/appdata/datadir apps/appdir)
race: build
	CGO_ENABLED=1 $(GO) build $(RACE) -o bin/race/ ./supvisors
	CGO_ENABLED=1 $(RUN_TESTS) -- $(RACE) $(ONE_THREAD) $(TEST_FLAGS) -short -skip '$(BULK_TESTS)' $(RACE_PACKAGES)
	SUPERVISORD=bin/race/supvisors test/blackbox/run -j 4 --retry $$(grep -rlx '# race' test/blackbox/cases)

# Checks Go, Python, shell scripts and workflows without running them.
lint:
	@$(MAKE) --keep-going -f test/source/parts.mk $(ONLY)

# Runs what takes too long for each change. It takes hours.
nightly: build
	@$(MAKE) --keep-going -f test/nightly/parts.mk $(ONLY)

# Formats Go, Python and shell code as make lint expects it.
format:
	@$(MAKE) -f test/source/parts.mk format

# Renews the screenshots of the manual and the README. That needs Chromium.
pictures: build
	rm -rf bin/pictures && mkdir bin/pictures
	$(GO) -C test/system/webui test -timeout 30m -run '^Test(ClusterOverview|Apps|LogsScreen)$$' -screens "$(CURDIR)/bin/pictures" .
	cp $(patsubst docs/%,bin/%,$(wildcard docs/pictures/*.png)) docs/pictures

# Writes to bin/dist an archive for each architecture, archives of the client for macOS and Windows, a bill of materials and
# SHA256SUMS. With ARCH=amd64, it writes only those for Linux on one architecture.
dist:
	cd tools && $(GO) run ./package -arch "$(ARCH)"

# Is like dist, and adds a .deb and an .rpm.
packages:
	cd tools && $(GO) run ./package -packages -arch "$(ARCH)"
