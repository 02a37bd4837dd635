// Package e2e tests the daemon from the outside, as real processes that package daemontest starts.
package e2e

import (
	"bytes"
	"os"
	"os/signal"
	"runtime/pprof"
	"syscall"
	"testing"

	"github.com/supvisors/supvisors/internal/cli/entrypoint"
	"github.com/supvisors/supvisors/internal/daemon"
	"github.com/supvisors/supvisors/internal/supervisor/fence"
	"github.com/supvisors/supvisors/internal/testutil/daemontest"
	"github.com/supvisors/supvisors/internal/testutil/fakeprog"
)

// TestMain makes the test binary also the daemon that tests start, and the programs that the daemon starts.
func TestMain(m *testing.M) {
	fakeprog.Dispatch(map[string]fakeprog.Role{"refused": execOnOldKernel})
	switch {
	case len(os.Args) > 1 && (os.Args[1] == fence.WatchdogCommand || os.Args[1] == fence.FailoverCommand):
		entrypoint.Main() // A watchdog gets none of the daemon's variables.
	case daemontest.IsDaemon():
		go dumpGoroutinesOnSignal()
		if os.Getenv(withTrial) != "" && os.Args[1] != "check" {
			os.Exit(daemon.Main(os.Args, os.Stdout, os.Stderr, openPartsWithTrial))
		}
		if os.Getenv(withSignalGate) != "" && os.Args[1] != "check" {
			os.Exit(daemon.Main(os.Args, os.Stdout, os.Stderr, openPartsWithSignalGate))
		}
		entrypoint.Main()
	}
	os.Exit(m.Run())
}

// dumpGoroutinesOnSignal writes the stacks of the daemon's goroutines to the file "goroutines" on each SIGWINCH.
func dumpGoroutinesOnSignal() {
	asked := make(chan os.Signal, 1)
	signal.Notify(asked, syscall.SIGWINCH)
	for range asked {
		var b bytes.Buffer
		pprof.Lookup("goroutine").WriteTo(&b, 1)
		os.WriteFile("goroutines.new", b.Bytes(), 0o600)
		os.Rename("goroutines.new", "goroutines")
	}
}
