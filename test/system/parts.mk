# The parts of make test-system. test/README.md describes them.
include test/common.mk

# The previous release. Each release takes minutes to compile, so make nightly adds those that are too old.
RELEASES ?= c6bc151f9

.PHONY: all browser daemons upgrade preinstall skipped blackbox

# The browser mostly waits, so the other Go tests run beside it. The black-box suites run alone, because they
# measure times.
all:
	@$(MAKE) -f test/system/parts.mk --jobs=2 --output-sync browser daemons skipped upgrade preinstall; \
		status=$$?; $(MAKE) -f test/system/parts.mk blackbox && exit $$status

browser:
	cd test/system/webui && { npm ci --ignore-scripts --no-audit --no-fund || echo 'npm ci did not succeed: axe-core and TypeScript are left out'; }
	$(GO) -C test/system/webui test -count=1 -timeout 45m -parallel 1 ./...

# Package e2e takes longest, so it starts first. The demo belongs to make test. The suite for other platforms must also pass on this one.
daemons:
	$(RUN_TESTS) -- $(TEST_FLAGS) -timeout 30m -skip '^TestDemo$$' ./test/system/e2e ./test/system/... ./test/nightly/platforms ./test/blackbox/wire

upgrade:
	UPGRADE='$(RELEASES)' $(RUN_TESTS) -- -count=1 -timeout 30m ./test/system/upgrade

skipped: $(SKIPPED)
	$(RUN_TESTS) -only $(abspath $(SKIPPED)) -- $(TEST_FLAGS) -count=1

$(SKIPPED): $(shell find . -name '*_test.go' -not -path './test/*')
	$(MAKE) test

# The other tests of the packages take long, and are left to make nightly.
preinstall:
	$(GO) -C tools test -count=1 -run '^TestPreinst' ./package

# SHORT=1 leaves out the longest cases.
blackbox:
	$(BUILT) test/blackbox/run --retry $(if $(SHORT),--short)
