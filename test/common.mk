# The settings that the Makefile shares with the parts of its targets. All recipes run at the top of the repository.
GO ?= go
MAKEFLAGS += --no-print-directory

# Every go command gets the same flags, also those that tests and linters run, so each package is compiled only once.
# The tests do not run go vet, because make lint does. With less garbage collection, the compiler, the linker and vet need a fifth
# less time. Their output and the tests are not affected.
export GOFLAGS := $(shell $(GO) env GOFLAGS) -trimpath -vet=off '-toolexec=env GOGC=400 GOMEMLIMIT=600MiB'
export CGO_ENABLED := 0
# Builds are quicker without debug information and symbols. Debuggers and perf need "make build DEBUG=1".
ifndef DEBUG
GOFLAGS += -gcflags=all=-dwarf=false '-ldflags=-s -w'
endif

# The tests of whole daemons use the programs that make build has written.
export PROGRAMS := $(CURDIR)/bin
BUILT = SUPERVISORD=bin/supvisors SUPERVISORCTL=bin/supervisorctl

# RUN_TESTS is go test with a summary, which ends with the commands for failed and skipped tests.
RUN_TESTS = $(GO) -C tools run ./tests
TEST_FLAGS = -p 4 -parallel 4
# The race detector can crash if two threads fire timers of one synctest bubble at once (https://go.dev/issue/78156).
# The detector still finds races on one thread, because it looks for missing synchronization, not for simultaneous accesses.
ONE_THREAD = -cpu 1
OUTSIDE_TEST = $$($(GO) list ./... | grep -v '^github.com/supvisors/supvisors/test/')
# make test lists the tests that it has skipped in this file, and make test-system runs them.
SKIPPED ?= bin/skipped-tests

# "go tool" would ignore -trimpath, and so compile the standard library a second time.
LINTER = $(GO) run -modfile=tools/lint/go.mod
