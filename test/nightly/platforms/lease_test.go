package platforms

import (
	"errors"
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/supvisors/supvisors/internal/supervisor/leftover"
	"github.com/supvisors/supvisors/internal/testutil/daemontest"
	"github.com/supvisors/supvisors/internal/testutil/leasetest"
)

// startLeased starts a daemon with a program under QUORUM, and checks that the program survives several lease renewals.
func startLeased(t *testing.T) (d *daemontest.Daemon, pid int) {
	t.Helper()
	h := newHost(t, clusterOfOne+"ownership_lease=5\nrules_files=@DIR@/rules.xml\n"+reporter("a", "$SUPVISORS_FENCING_TOKEN",
		"autostart=false"))
	h.Write("rules.xml", `<root><application name="a"><partition_policy>QUORUM</partition_policy></application></root>`)
	d = h.Start()
	h.Until("a starts", func() bool { return h.Call(nil, "supervisor.startProcess", "a") == nil })
	if token := awaitLine(h, "a.log"); token == "" {
		t.Error("the program has no fencing token")
	}
	pid = awaitState(h, "a", "RUNNING").PID
	leasetest.AwaitRenewals(h, pid)
	if !isAlive(pid) {
		t.Fatal("the program has exited although its lease was renewed")
	}
	return d, pid
}

func isAlive(pid int) bool {
	_, _, lives := leftover.Lookup(pid)
	return lives
}

// The watchdog kills a program under QUORUM when the lease ends, although the daemon is frozen.
func TestLeaseOfFrozenDaemon(t *testing.T) {
	d, pid := startLeased(t)
	d.Signal(syscall.SIGSTOP)
	if !isAlive(pid) {
		t.Fatal("the program has ended before its lease")
	}
	d.Until("the watchdog has killed the program", func() bool { return !isAlive(pid) })
	d.Signal(syscall.SIGCONT)
	d.Until("the daemon has reaped the program", func() bool { return errors.Is(syscall.Kill(pid, 0), syscall.ESRCH) })
	d.Stop()
}

// The kernel kills a program under QUORUM when the daemon and the watchdog die together.
func TestLeaseOfKilledDaemonAndWatchdog(t *testing.T) {
	d, pid := startLeased(t)
	folder := string(leasetest.Folder(pid))
	t.Cleanup(func() { _ = errors.Join(os.RemoveAll(folder), os.Remove(filepath.Dir(folder))) })
	watchdog := leasetest.AwaitWatchdog(d.Host, pid, 0)
	d.Signal(syscall.SIGSTOP) // The daemon must not replace the watchdog.
	if err := syscall.Kill(watchdog, syscall.SIGKILL); err != nil {
		t.Fatal(err)
	}
	d.Kill()
	d.Until("the kernel has killed the program", func() bool { return !isAlive(pid) })
}
