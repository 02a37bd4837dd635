package platforms

import (
	"errors"
	"os"
	"syscall"
	"testing"

	"github.com/supvisors/supvisors/internal/supervisor/leftover"
	"github.com/supvisors/supvisors/internal/testutil/buildtest"
)

// A program keeps its pid and its pipes in an upgrade in place, and the new binary can stop and start it.
func TestUpgrade(t *testing.T) {
	h := newHost(t, "[program:a]\ncommand=cat\nstartsecs=0\nstdout_logfile=@DIR@/a.log\n")
	d := h.Start()
	before := awaitState(h, "a", "RUNNING").PID
	if err := os.Remove(h.Binary); err != nil {
		t.Fatal(err)
	}
	buildtest.Programs(t, h.Dir, "supvisors")
	h.MustCall(nil, "ops.upgrade")
	h.AwaitLog("supervisord upgraded from", 1)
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

// The watchdog kills a program under QUORUM when the lease ends, although the daemon is frozen.
func TestLeaseOfFrozenDaemon(t *testing.T) {
	h := newHost(t, clusterOfOne+"rules_files=@DIR@/rules.xml\n"+reporter("a", "$SUPVISORS_FENCING_TOKEN",
		"autostart=false"))
	h.Write("rules.xml", `<root><application name="a"><partition_policy>QUORUM</partition_policy></application></root>`)
	d := h.Start()
	h.Until("a starts", func() bool { return h.Call(nil, "supervisor.startProcess", "a") == nil })
	if token := awaitLine(h, "a.log"); token == "" {
		t.Error("the program has no fencing token")
	}
	pid := awaitState(h, "a", "RUNNING").PID
	isAlive := func() bool {
		_, _, lives := leftover.Lookup(pid)
		return lives
	}
	d.Signal(syscall.SIGSTOP)
	if !isAlive() {
		t.Fatal("the program has ended before its lease")
	}
	h.Until("the watchdog has killed the program", func() bool { return !isAlive() })
	d.Signal(syscall.SIGCONT)
	h.Until("the daemon has reaped the program", func() bool { return errors.Is(syscall.Kill(pid, 0), syscall.ESRCH) })
	d.Stop()
}
