# The parts of make nightly. test/README.md describes them.
include test/common.mk

SEEDS ?= 1700
FIRST ?= 1
SEED ?= 0
NODES ?= 5
TIME ?= 1m
MINUTES ?= 20
APPS ?= django node ruby php go
RELEASES ?= c6bc151f9 ac2bbf4d7 51f60cf3

# RUN_SCRIPT runs a Python script that imports the harness of the black-box tests.
HARNESS = test/blackbox/harness
RUN_SCRIPT = $(BUILT) PYTHONPATH=$(HARNESS) python3 -B

PARTS = long race sim sim-new planted fuzz faults nemesis histories links steady pairs apps stacks ansible peer upgrade packages systemd \
	platforms windows cross-client bench vulncheck
.PHONY: all $(PARTS)

all: $(PARTS)

long:
	$(RUN_TESTS) -- $(TEST_FLAGS) -timeout 60m $(OUTSIDE_TEST)

# The simulations are short, because the race detector slows them tenfold.
race:
	CGO_ENABLED=1 $(RUN_TESTS) -- -race $(ONE_THREAD) -short -timeout 60m ./...

sim:
	$(GO) test ./internal/cluster/clustertest -count=1 -timeout 0 -run 'TestSimulation|TestOrdinary|TestRegressions|TestReplay' -seeds $(SEEDS) -first $(FIRST) -seed $(SEED) -nodes $(NODES) -v
	$(GO) test ./internal/supervisor/nodetest -count=1 -timeout 0 -run 'TestSimulation|TestRegressions|TestReplay' -seeds $(SEEDS) -first $(FIRST) -seed $(SEED) -v
	$(GO) test ./internal/apps/rollout ./internal/cluster/lease -count=1 -timeout 0 -run 'TestSimulation|TestRegressions' -seeds $(SEEDS) -first $(FIRST)

sim-new:
	$(MAKE) -f test/nightly/parts.mk sim FIRST=$$(date -u +%Y%m%d)000000

planted:
	PLANTED=1 $(GO) test ./internal/cluster/... ./internal/apps/rollout ./internal/process ./internal/supervisor/nodetest -count=1 -timeout 0 -run TestPlanted -v

fuzz:
	GO=$(GO) test/nightly/fuzz/run $(TIME) $(FILES)

faults:
	E2E=1 $(GO) test -count=1 -timeout 60m -parallel 2 -v ./test/nightly/faults

nemesis:
	test/nightly/nemesis/run

histories:
	status=0; test/nightly/nemesis/run histories $(HISTORIES) || status=1; \
		test/nightly/nemesis/run histories $(HISTORIES) --on upgrade && exit $$status

links:
	test/nightly/links/run

steady:
	$(RUN_SCRIPT) test/nightly/steady/steady.py $(MINUTES)

pairs:
	$(RUN_SCRIPT) $(HARNESS)/pairs.py

apps:
	@failed=; for app in $(APPS); do for test in "test/nightly/apps/app_init.py $$app" "$(HARNESS)/app_lifecycle.py $$app" \
		"$(HARNESS)/app_requests.py $$app 1" "$(HARNESS)/app_requests.py $$app 3"; do \
		GO=$(GO) $(RUN_SCRIPT) $$test || failed="$$failed ($$test)"; \
	done; done; SERVERS=all test/blackbox/run test/blackbox/cases/ingress/real-servers.sh || failed="$$failed (real-servers.sh)"; \
	for test in recipe_backup recipe_databases recipe_ci recipe_wildcard; do GO=$(GO) $(RUN_SCRIPT) test/nightly/apps/$$test.py || failed="$$failed ($$test)"; done; \
	test/blackbox/run test/blackbox/cases/apps/init-laravel.sh || failed="$$failed (init-laravel.sh)"; \
	[ -z "$$failed" ] || { echo "FAILED:$$failed"; exit 1; }

stacks:
	$(BUILT) test/nightly/stacks/run $(STACKS)

ansible:
	$(RUN_SCRIPT) test/nightly/ansible/app_ansible.py

peer:
	status=0; test/blackbox/run --retry --peer || status=1; $(BUILT) test/nightly/peer/run.py $(STORIES) && exit $$status

upgrade:
	$(MAKE) -f test/system/parts.mk upgrade RELEASES='$(RELEASES)'

packages:
	cd tools && $(GO) test -count=1 -timeout 30m -v ./...

systemd:
	$(MAKE) packages ARCH=amd64
	test/nightly/systemd/run bin/dist/*_amd64.deb $(filter-out %/lib.sh,$(wildcard test/nightly/systemd/*.sh))

platforms:
	GO=$(GO) test/nightly/platforms/run $(ON)

windows:
	GOOS=windows GOARCH=amd64 $(GO) build -o bin/windows/ ./supervisorctl ./test/nightly/windows/gitrelay
	$(GO) build -o bin/windows/ ./test/nightly/windows/gitrelay
	$(BUILT) test/nightly/windows/run

# The client's tests need Linux, so an overlay hides them from go vet. Nothing runs these builds, so they are not optimized.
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

bench:
	@$(GO) build -ldflags='-s -w' -o bin/cache/stripped ./supvisors && echo "The daemon has $$(wc -c <bin/cache/stripped) bytes."
	@$(GO) test -run '^$$' -bench . -benchmem -benchtime 200ms \
		$$(grep -rl '^func Benchmark' --include=*_test.go --exclude-dir=test . | xargs dirname | sort -u) | awk -f tools/bench.awk

vulncheck:
	$(LINTER) golang.org/x/vuln/cmd/govulncheck ./...
