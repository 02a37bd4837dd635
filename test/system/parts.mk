# The parts of make test-system. test/README.md describes them.
include test/common.mk

# Each release takes minutes to compile, so the starts from the older ones are left to make nightly.
RELEASES ?= ac2bbf4d7

.PHONY: all browser daemons upgrade skipped blackbox histories

# The browser mostly waits, so the other Go tests run beside it. The black-box suites and the histories run alone,
# because they measure times.
all:
	@$(MAKE) -f test/system/parts.mk --jobs=2 --output-sync browser daemons skipped upgrade; \
		status=$$?; $(MAKE) -f test/system/parts.mk --keep-going blackbox histories && exit $$status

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

blackbox:
	$(BUILT) test/blackbox/run --retry

# Together, these seeds have most kinds of events. Status 77 means that the histories need root.
histories:
	$(BUILT) test/nightly/nemesis/run histories 2 4 7 9 12 14 --shrink 0 || [ $$? = 77 ]
