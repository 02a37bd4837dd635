GO ?= go
SEEDS ?= 1000
FIRST ?= 1
SEED ?= 0
NODES ?= 5

TIME ?= 1m

RUFF ?= ruff
MYPY ?= mypy

# Every go command gets the same flags, also those that tests and linters run, so each package is compiled only once.
# The tests do not run go vet, because make lint does. With less garbage collection, the compiler, the linker and vet need a fifth
# less time. Their output and the tests are not affected.
export GOFLAGS := $(shell $(GO) env GOFLAGS) -trimpath -vet=off '-toolexec=env GOGC=400 GOMEMLIMIT=600MiB'
export CGO_ENABLED := 0

.PHONY: go build demo test test-all test-skipped race race-short conformance sim sim-new planted fuzz e2e nemesis
.PHONY: upgrade-test systemd platforms webui bench apps stacks ansible nightly
.PHONY: lint lint-go lint-scripts lint-workflows format vulncheck cross-client dist packages packages-test

# The messages of an older Go do not help: before 1.21 it cannot read go.mod, and some distributions have it fetch no other version
go:
	@$(GO) list -m >/dev/null || { echo 'This needs Go 1.26. Get it from https://go.dev/dl, or let Go 1.21 or later fetch it: export GOTOOLCHAIN=auto'; exit 1; }

# everything goes to bin/, as static binaries
build: go
	@[ -d bin ] || echo 'The first build takes a few minutes.'
	$(GO) build -o bin/ ./supvisors ./supervisorctl ./examples/shop ./examples/plant ./examples/quickstart/demo

# deploys an app to three nodes that run in the foreground
demo: build
	bin/demo

# SLOW matches the packages that test whole daemons. Of these, make test runs only the demo.
SLOW = ^github.com/supvisors/supvisors/test/(bench|nightly|system)
DEMO = test/system/examples/quickstart
# make test also leaves these packages to make test-all: the importers and the further interfaces, on which the rest of the
# daemon does not build, and the packages whose tests mostly try many inputs, large files or long stories.
LEAVES = ./internal/cli/importer/... ./rest/agent ./rest/device \
	$(patsubst %,./internal/parts/%/...,balena dashboard events horizon legacyui)
BROAD = $(addprefix ./internal/,config/ini history/eventlog history/usage ingress/launch node/enroll node/gossip \
	supervisor/address supervisor/logfile testutil/formattest)
# SHORTENED lists the packages whose tests do less with -short.
SHORTENED = $(sort $(dir $(shell grep -rl --include=*_test.go -e 'testing.Short()' -e storytest.ParseFlags ./internal ./rest ./rpc ./rules)))
# RUN_TESTS ends with the commands for failed and skipped tests. With SKIPPED=FILE, it appends the skipped tests to a file.
RUN_TESTS = PROGRAMS=$(CURDIR)/bin $(GO) -C tools run ./tests -save-skipped "$(abspath $(SKIPPED))"
TEST_FLAGS = -p 4 -parallel 4

# most unit tests, short simulations, and the demo's failover as four kinds of client see it
test: build
	$(RUN_TESTS) -- $(TEST_FLAGS) -short ./$(DEMO) \
		$$($(GO) list ./... | grep -Ev '$(SLOW)' | grep -Fxv "$$($(GO) list $(LEAVES) $(BROAD))")

# the Go tests that make test leaves out or shortens
test-all: build
	$(RUN_TESTS) -- $(TEST_FLAGS) -timeout 20m ./test/system/e2e $$($(GO) list ./... | grep -E '$(SLOW)' | grep -v $(DEMO)) \
		$(SHORTENED) $(LEAVES) $(BROAD)

# make test-skipped SKIPPED=FILE runs the tests that another user had to skip
test-skipped: build
	PROGRAMS=$(CURDIR)/bin $(GO) -C tools run ./tests -only "$(abspath $(SKIPPED))" -- $(TEST_FLAGS) -count=1

# all packages under the race detector, which needs a C compiler. The simulations are short, because it slows them tenfold
race: build
	CGO_ENABLED=1 $(RUN_TESTS) -- -race -short -timeout 60m ./...

# CONCURRENT lists the packages in which the most goroutines share state.
CONCURRENT = ./internal/supervisor ./internal/supervisor/child ./internal/supervisor/logfile ./internal/node \
	./internal/node/gossip ./internal/history/eventlog ./internal/listener ./internal/ingress/proxy

race-short:
	CGO_ENABLED=1 $(RUN_TESTS) -- -race $(TEST_FLAGS) -short $(CONCURRENT)

# the black-box suites and cases, see test/README.md. With PEER=1, the real Supervisor and Supvisors are tested instead
conformance: $(if $(PEER),,build)
	SUPERVISORD=bin/supvisors SUPERVISORCTL=bin/supervisorctl test/blackbox/run --retry $(if $(PEER),--peer)

# make sim SEEDS=100000, or make sim SEED=42 NODES=5 to replay one story with its transcript
sim:
	$(GO) test ./internal/cluster/clustertest -count=1 -timeout 0 -run 'TestSimulation|TestRegressions|TestReplay' -seeds $(SEEDS) -first $(FIRST) -seed $(SEED) -nodes $(NODES) -v
	$(GO) test ./internal/supervisor/nodetest -count=1 -timeout 0 -run 'TestSimulation|TestRegressions|TestReplay' -seeds $(SEEDS) -first $(FIRST) -seed $(SEED) -v
	$(GO) test ./internal/cluster/rollout ./internal/cluster/lease -count=1 -timeout 0 -run 'TestSimulation|TestRegressions' -seeds $(SEEDS) -first $(FIRST)

# the simulations with other seeds each day. A failure prints its seed
sim-new:
	$(MAKE) sim FIRST=$$(date -u +%Y%m%d)000000

# takes cures out of the code, one at a time, and expects the simulations to find each of these bugs
planted:
	PLANTED=1 $(GO) test ./internal/cluster/... ./internal/process ./internal/supervisor/nodetest -count=1 -timeout 0 -run TestPlanted -v

# make fuzz TIME=10m: each fuzz target in turn
fuzz:
	@for file in $$(grep -rl '^func Fuzz' --include=*_test.go .); do \
		for name in $$(sed -n 's/^func \(Fuzz[A-Za-z]*\).*/\1/p' $$file); do \
			echo "== $$(dirname $$file) $$name"; \
			$(GO) test $$(dirname $$file) -run '^$$' -fuzz "^$$name$$" -fuzztime $(TIME) -fuzzminimizetime 5x || exit 1; \
		done; \
	done

# real daemons on loopback, and what happens to real hosts: kills, freezes, cut networks, full disks. Some of it is for root only
e2e: build
	$(GO) test -count=1 -v ./test/system/examples/... ./test/system/manual ./test/system/rules/...
	E2E=1 $(GO) test -count=1 -timeout 60m -parallel 2 -v ./test/nightly/faults
	E2E=1 $(GO) test -count=1 -v -run AmidUpgrade ./test/system/e2e

# random faults and commands on hosts that cluster init and join have formed, with other seeds each day. It needs root
nemesis: build
	test/nightly/nemesis/run

APPS ?= django node ruby php go

# takes each app of examples/apps from deploy to undeploy, and counts lost requests. It fails without root or the servers of .ci/install --all-apps
apps: build
	@failed=; for app in $(APPS); do for test in "app_init.py $$app" "app_lifecycle.py $$app" "app_requests.py $$app 1" "app_requests.py $$app 3"; do \
		GO=$(GO) SUPERVISORD=bin/supvisors SUPERVISORCTL=bin/supervisorctl python3 -B test/blackbox/conformance/$$test || failed="$$failed ($$test)"; \
	done; done; SERVERS=all test/blackbox/run test/blackbox/cases/ingress/real-servers.sh || failed="$$failed (real-servers.sh)"; \
	for test in recipe_databases recipe_ci; do GO=$(GO) SUPERVISORD=bin/supvisors SUPERVISORCTL=bin/supervisorctl python3 -B test/blackbox/conformance/$$test.py || failed="$$failed ($$test)"; done; \
	test/blackbox/run test/blackbox/cases/apps/init-laravel.sh || failed="$$failed (init-laravel.sh)"; \
	[ -z "$$failed" ] || { echo "FAILED:$$failed"; exit 1; }

# deploys a project for each row of init with the real tools of .ci/install --stacks. make stacks STACKS='uv vite' picks some
stacks: build
	SUPERVISORD=bin/supvisors SUPERVISORCTL=bin/supervisorctl test/nightly/stacks/run $(STACKS)

# drives an app with Ansible's module and Python's supervisorctl. It fails without root or .ci/install --ansible
ansible: build
	SUPERVISORD=bin/supvisors SUPERVISORCTL=bin/supervisorctl python3 -B test/blackbox/conformance/app_ansible.py

RELEASES ?= 73eea01c f4466b3b 6b3611c5

# upgrades three nodes in place from each of RELEASES, which it builds from the git history and keeps in bin/cache
upgrade-test: build
	UPGRADE='$(RELEASES)' PROGRAMS=$(CURDIR)/bin $(GO) test -count=1 -timeout 30m -v ./test/system/upgrade

# the .deb under a real systemd, in a virtual machine. For root on Debian 12
systemd:
	$(MAKE) packages ARCH=amd64
	test/nightly/systemd/run bin/dist/*_amd64.deb $(filter-out %/lib.sh,$(wildcard test/nightly/systemd/*.sh))

# a short suite on ARM, under gVisor and under system call filters. For root on Debian 12; make platforms ON=arm64 picks one
platforms: go
	GO=$(GO) test/nightly/platforms/run $(ON)

# the dashboard in a real browser. Its tests are a module of their own
webui: build
	cd test/system/webui && { npm ci --ignore-scripts --no-audit --no-fund || echo 'npm ci did not succeed: axe-core and TypeScript are left out'; }
	cd test/system/webui && $(GO) test -count=1 -timeout 60m -parallel 1 ./...

# the size of the daemon as it is packaged, and a line for each benchmark that lives beside the code
bench:
	@$(GO) build -ldflags='-s -w' -o bin/cache/stripped ./supvisors && echo "The daemon has $$(wc -c <bin/cache/stripped) bytes."
	@$(GO) test -run '^$$' -bench . -benchmem -benchtime 200ms \
		$$(grep -rl '^func Benchmark' --include=*_test.go --exclude-dir=bench --exclude-dir=test . | xargs dirname | sort -u) | awk -f tools/bench.awk

# what takes too long for each change. It goes on after a failure, and takes hours
nightly:
	$(MAKE) --keep-going test test-all race e2e nemesis apps stacks ansible upgrade-test packages-test systemd platforms \
		cross-client sim planted fuzz bench vulncheck SEEDS=1700; \
		status=$$?; $(MAKE) sim-new && exit $$status

# builds and vets the client for macOS and Windows. Its tests need Linux, so an overlay hides them from go vet
# Nothing runs these builds, so the compiler need not optimize them
cross-client: export GOFLAGS += '-gcflags=all=-N -l -dwarf=false'
cross-client:
	@mkdir -p bin/cache
	@echo "{\"Replace\": {$$(find . -name '*_test.go' | sed 's/.*/"&": ""/' | paste -sd, -)}}" >bin/cache/no-tests.json
	@set -e; for target in darwin/arm64 windows/amd64; do \
		echo "== $$target"; \
		export GOOS=$${target%/*} GOARCH=$${target#*/}; \
		$(GO) build -o /dev/null ./supervisorctl; \
		packages=$$($(GO) list -deps -f '{{if and .Module .Module.Main}}{{.ImportPath}}{{end}}' ./supervisorctl); \
		$(GO) vet -overlay bin/cache/no-tests.json $$packages; \
	done

lint: lint-go lint-scripts lint-workflows

# checks the product's module, and those of the tools and of the browser tests
lint-go:
	@test -z "$$(gofmt -l .)" || { echo 'gofmt -w is needed for:'; gofmt -l .; exit 1; }
	$(GO) build -modfile=tools/go.mod -o bin/cache/ honnef.co/go/tools/cmd/staticcheck
	@set -e; for module in . tools test/system/webui; do \
		echo "== go vet and staticcheck in $$module"; \
		$(GO) -C $$module vet ./...; \
		(cd $$module && GOGC=400 GOMEMLIMIT=3GiB "$(CURDIR)/bin/cache/staticcheck" ./...); \
	done

# "go tool" would ignore -trimpath, and so compile the standard library a second time.
LINTER = $(GO) run -modfile=tools/lint/go.mod
SHFMT = $(LINTER) mvdan.cc/sh/v3/cmd/shfmt
ACTIONLINT = $(LINTER) github.com/rhysd/actionlint/cmd/actionlint
TYPED_HARNESS = $(patsubst %,test/blackbox/conformance/%.py,app_ansible app_init app_lifecycle app_requests children example_apps hosts network on_call probes recipe_ci recipe_databases recipe_page visits waiting) test/nightly/nemesis/run $(wildcard test/nightly/nemesis/*.py)
SCRIPTS = $(wildcard .ci/* test/blackbox/cases/*.bash test/blackbox/cases/*/*.sh test/nightly/systemd/* test/nightly/platforms/run test/nightly/platforms/*.sh internal/ctl/scaffold/phpserver/*.sh)

lint-scripts:
	@for tool in $(RUFF) $(MYPY) shellcheck; do \
		command -v $$tool >/dev/null || { echo "$$tool is missing: see CONTRIBUTING.md"; exit 1; }; \
	done
	$(RUFF) check
	$(RUFF) format --diff
	$(MYPY) --strict --cache-dir bin/cache/mypy test/blackbox/runner $(patsubst %,test/bench/bench_%.py,apps data deploy nodes)
	$(MYPY) --strict --cache-dir bin/cache/mypy $(TYPED_HARNESS)
	$(MYPY) --strict --cache-dir bin/cache/mypy test/nightly/stacks/run $(wildcard test/nightly/stacks/*.py)
	@echo shellcheck; shellcheck $(SCRIPTS)
	@echo shfmt; $(SHFMT) --diff $(SCRIPTS)

lint-workflows:
	$(ACTIONLINT)
	sed -n '/^```yaml$$/,/^```$$/{/^```/!p;}' docs/apps/ci.md | $(ACTIONLINT) -

# formats Go, Python and shell code as lint wants it
format:
	gofmt -w .
	$(RUFF) check --select I --fix
	$(RUFF) format
	@echo shfmt; $(SHFMT) --write $(SCRIPTS)

# known vulnerabilities in the code that the programs call. It needs the network
vulncheck:
	$(LINTER) golang.org/x/vuln/cmd/govulncheck ./...

# what users install, in bin/dist: an archive for each architecture, a bill of materials, SHA256SUMS; with packages a .deb and an .rpm too
# There are also archives of the client for macOS and Windows. make packages ARCH=amd64 makes only those for Linux on one architecture
dist:
	cd tools && $(GO) run ./package -arch "$(ARCH)"

packages:
	cd tools && $(GO) run ./package -packages -arch "$(ARCH)"

# the .deb takes the place of Debian's supervisor and gives it back, in a copy of this machine. For root on Debian, with lintian
packages-test:
	cd tools && $(GO) test -count=1 -timeout 30m -v ./package
