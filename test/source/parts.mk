# The parts of make lint, and make format. test/README.md describes them.
include test/common.mk

RUFF ?= ruff
MYPY ?= mypy
SHFMT = $(LINTER) mvdan.cc/sh/v3/cmd/shfmt
ACTIONLINT = $(LINTER) github.com/rhysd/actionlint/cmd/actionlint
TYPED_HARNESS = $(patsubst %,test/blackbox/harness/%.py,app_lifecycle app_requests children example_apps hosts link_lab link_table network on_call pairs probes recipe_page slow_links visits waiting)
TYPED_NIGHTLY = test/nightly/nemesis/run $(wildcard $(patsubst %,test/nightly/%/*.py,ansible apps links nemesis nemesis/histories steady))
SCRIPTS = $(wildcard .ci/* test/source/check-cases test/blackbox/cases/*.bash test/nightly/fuzz/run test/nightly/systemd/* test/nightly/windows/run test/nightly/windows/wine test/nightly/platforms/run test/nightly/platforms/*.sh internal/ctl/scaffold/phpserver/*.sh)
CASES = $(wildcard test/blackbox/cases/*/*.sh)

.PHONY: all go scripts workflows format

all: scripts workflows go

go:
	$(RUN_TESTS) -- -count=1 ./test/source/...
	@test -z "$$(gofmt -l .)" || { echo 'gofmt -w is needed for:'; gofmt -l .; exit 1; }
	$(GO) build -modfile=tools/go.mod -o bin/cache/ honnef.co/go/tools/cmd/staticcheck
	@set -e; for module in . tools test/system/webui; do \
		echo "== go vet and staticcheck in $$module"; \
		$(GO) -C $$module vet ./...; \
		(cd $$module && GOGC=400 GOMEMLIMIT=3GiB "$(CURDIR)/bin/cache/staticcheck" ./...); \
	done

scripts:
	@for tool in $(RUFF) $(MYPY) shellcheck; do \
		command -v $$tool >/dev/null || { echo "$$tool is missing: see CONTRIBUTING.md"; exit 1; }; \
	done
	$(RUFF) check
	$(RUFF) format --diff
	$(MYPY) --strict --cache-dir bin/cache/mypy test/blackbox/runner $(patsubst %,test/bench/bench_%.py,apps build data deploy nodes scale)
	$(MYPY) --strict --cache-dir bin/cache/mypy --follow-imports=silent --allow-untyped-calls $(patsubst %,test/bench/bench_%.py,bursts lines width) test/bench/width
	$(MYPY) --strict --cache-dir bin/cache/mypy $(TYPED_HARNESS) $(TYPED_NIGHTLY)
	$(MYPY) --strict --cache-dir bin/cache/mypy test/nightly/links/run test/system/stored/write_fixture.py
	$(MYPY) --strict --cache-dir bin/cache/mypy test/nightly/stacks/run $(wildcard test/nightly/stacks/*.py)
	MYPYPATH=test/blackbox/harness $(MYPY) --strict --cache-dir bin/cache/mypy --follow-imports=silent --allow-untyped-calls test/nightly/peer
	@echo shellcheck; shellcheck $(SCRIPTS)
	test/source/check-cases
	@echo shfmt; $(SHFMT) --diff $(SCRIPTS) $(CASES)

workflows:
	$(ACTIONLINT)
	sed -n '/^```yaml$$/,/^```$$/{/^```/!p;}' docs/apps/deploys.md | $(ACTIONLINT) -

format:
	gofmt -w .
	$(RUFF) check --select I --fix
	$(RUFF) format
	@echo shfmt; $(SHFMT) --write $(SCRIPTS) $(CASES)
