package platforms

import (
	"os"
	"testing"

	"github.com/supvisors/supvisors/internal/testutil/buildtest"
	"github.com/supvisors/supvisors/internal/testutil/daemontest"
)

// upgrade replaces the binary of a running daemon, and waits until the daemon has executed it.
func upgrade(t *testing.T, h *daemontest.Host) {
	t.Helper()
	if err := os.Remove(h.Binary); err != nil {
		t.Fatal(err)
	}
	buildtest.Programs(t, h.Dir, "supvisors")
	h.MustCall(nil, "ops.upgrade")
	h.AwaitLog("supervisord upgraded from", 1)
}

// A program keeps its pid and its pipes in an upgrade in place, and the new binary can stop and start it.
func TestUpgrade(t *testing.T) {
	h := newHost(t, "[program:a]\ncommand=cat\nstartsecs=0\nstdout_logfile=@DIR@/a.log\n")
	d := h.Start()
	before := awaitState(h, "a", "RUNNING").PID
	upgrade(t, h)
	if after := awaitState(h, "a", "RUNNING").PID; after != before {
		t.Errorf("the pid has changed from %d to %d", before, after)
	}
	h.MustCall(nil, "supervisor.sendProcessStdin", "a", "hello\n")
	if got := awaitLine(h, "a.log"); got != "hello" {
		t.Errorf("the log has %q, want hello", got)
	}
	h.MustCall(nil, "supervisor.stopProcess", "a")
	h.MustCall(nil, "supervisor.startProcess", "a")
	d.Stop()
}
