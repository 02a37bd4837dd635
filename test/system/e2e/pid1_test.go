package e2e

import (
	"context"
	"errors"
	"os/exec"
	"strings"
	"syscall"
	"testing"

	"github.com/supvisors/supvisors/internal/testutil/daemontest"
)

// TestAsFirstProcess runs the daemon as pid 1 of a container: it must reap what others leave behind, and its end is that of all.
func TestAsFirstProcess(t *testing.T) {
	t.Parallel()
	inNamespace := &syscall.SysProcAttr{Cloneflags: syscall.CLONE_NEWPID | syscall.CLONE_NEWNS, Pdeathsig: syscall.SIGKILL}
	probe := exec.Command("/bin/true")
	probe.SysProcAttr = inNamespace
	if err := probe.Run(); errors.Is(err, syscall.EPERM) {
		t.Skip("needs root")
	} else if err != nil {
		t.Fatalf("PID namespace: %v", err)
	}
	h := daemontest.NewHost(t)
	h.Write("conf", basics+idle+"[program:orphan]\ncommand=@SELF@ play orphan @DIR@/orphan\nstartsecs=0\nautorestart=false\n"+
		"[program:killer]\ncommand=/bin/sh -c 'kill -9 $(cat @DIR@/orphan)'\nautostart=false\nstartsecs=0\nautorestart=false\n")
	cmd := h.Command(context.Background(), "-n", "-c", h.Path("conf"))
	cmd.SysProcAttr = inNamespace
	d := h.Launch(cmd)
	d.AwaitLog("supervisord started with pid 1\n", 1)
	d.AwaitLog("exited: orphan (exit status 0; expected)", 1)
	d.Until("the orphan has told its pid", func() bool { return h.Read("orphan") != "" })

	var started bool
	if err := d.Call(&started, "supervisor.startProcess", "killer"); err != nil {
		t.Fatal(err)
	}
	d.AwaitLog("reaped unknown pid "+h.Read("orphan")+" (terminated by SIGKILL)", 1)
	d.Cmd.Process.Signal(syscall.SIGHUP)
	d.AwaitLog("supervisord started with pid 1\n", 2)
	d.Until("there is a new orphan", func() bool { return strings.Count(h.Read("log"), "exited: orphan") == 2 })
	if err := d.Call(&started, "supervisor.startProcess", "killer"); err != nil {
		t.Fatal(err)
	}
	d.AwaitLog("reaped unknown pid ", 2) // by the log of the restarted daemon, too

	d.Cmd.Process.Signal(syscall.SIGTERM)
	if code := d.Wait(); code != 0 {
		t.Errorf("exit status %d: %s", code, d.Stderr())
	}
	d.CheckClean()
	inOrder(t, h.Read("log"), "received SIGHUP", "stopped: idle", "received SIGTERM", "stopped: idle")
}
