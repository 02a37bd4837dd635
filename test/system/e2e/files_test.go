package e2e

import (
	"fmt"
	"os"
	"strings"
	"syscall"
	"testing"

	"github.com/supvisors/supvisors/internal/testutil/daemontest"
)

// unixOnly is basics without a port, which would keep a second daemon from starting.
var unixOnly, _, _ = strings.Cut(basics, "[inet_http_server]")

// TestFilesAreSwept has a program that cleans up /tmp: the daemon puts its socket and its pid file back.
func TestFilesAreSwept(t *testing.T) {
	h := daemontest.NewHost(t)
	h.Write("conf", unixOnly)
	d := h.Start()
	for _, name := range []string{"sock", "pid"} {
		if err := os.Remove(h.Path(name)); err != nil {
			t.Fatal(err)
		}
	}
	var pid int
	d.Until("the socket is there again", func() bool { return d.Call(&pid, "supervisor.getPID") == nil })
	d.Until("the pid file is there again", func() bool { return h.Read("pid") == fmt.Sprintln(pid) })
	d.Stop()
}

// TestStartBesideADaemonWithoutSocket: without a socket that is taken, the second daemon would start all programs once more.
func TestStartBesideADaemonWithoutSocket(t *testing.T) {
	for _, more := range []string{"", "state_dir=@DIR@/state\n"} {
		h := daemontest.NewHost(t)
		h.Write("conf", strings.Replace(unixOnly, "user=root\n", "user=root\n"+more, 1)+idle)
		d := h.Start()
		d.AwaitLog("spawned: 'idle'", 1)
		d.Cmd.Process.Signal(syscall.SIGSTOP) // or it would make the socket again
		if err := os.Remove(h.Path("sock")); err != nil {
			t.Fatal(err)
		}
		second := h.Run("-n", "-c", h.Path("conf"))
		d.Cmd.Process.Signal(syscall.SIGCONT)
		if want := fmt.Sprintf("Error: supervisord is already running, with pid %d and the same pidfile", d.Cmd.Process.Pid); second.Code != 2 || !strings.HasPrefix(second.Stderr, want) {
			t.Errorf("%+v, want %s", second, want)
		}
		if n := strings.Count(h.Read("log"), "spawned: 'idle'"); n != 1 {
			t.Errorf("idle was started %d times", n)
		}
		d.Stop()
	}
}

// TestPIDFileStays: a monitor that finds no pid starts another daemon.
func TestPIDFileStays(t *testing.T) {
	h := daemontest.NewHost(t)
	h.Write("conf", basics)
	d := h.Start()
	want := h.Read("pid")
	over, wrong := make(chan struct{}), make(chan string)
	go func() {
		first := ""
		for {
			select {
			case <-over:
				wrong <- first
				return
			default:
			}
			if got, err := os.ReadFile(h.Path("pid")); first == "" && string(got) != want {
				first = fmt.Sprintf("%q, %v", got, err)
			}
		}
	}()
	for i := range 3 {
		d.Cmd.Process.Signal(syscall.SIGHUP)
		d.AwaitLog("supervisord started with pid", i+2)
		d.Cmd.Process.Signal(syscall.SIGUSR1)
		d.AwaitLog("supervisord upgraded from", i+1)
	}
	close(over)
	if got := <-wrong; got != "" {
		t.Error("the pid file had " + got)
	}
	h.Write("conf", strings.Replace(basics, "/pid", "/other", 1))
	d.Cmd.Process.Signal(syscall.SIGHUP)
	d.Until("the pid is in the other file", func() bool { return h.Read("other") == want })
	if text := h.Read("pid"); text != "" {
		t.Errorf("the former file has %q", text)
	}
	d.Stop()
}

// TestSecondInterrupt: the user does not want to wait for a program that takes its time.
func TestSecondInterrupt(t *testing.T) {
	h := daemontest.NewHost(t)
	h.Write("conf", basics+`[program:group]
command=/bin/sh -c "trap '' TERM; sleep 1000 & while :; do wait; done"
stopwaitsecs=1000
stopasgroup=true
[program:hook]
command=@SELF@ play idle
pre_stop=/bin/sleep 1000
hook_timeout=1000
priority=1
`)
	d := h.Start()
	d.AwaitLog("success: ", 2)
	d.Cmd.Process.Signal(syscall.SIGINT)
	d.AwaitLog("waiting for ", 1)
	d.Until("the daemon has ended", func() bool {
		d.Cmd.Process.Signal(syscall.SIGINT)
		return len(h.Processes()) == 0
	})
	if code := d.Wait(); code != 0 {
		t.Errorf("exit status %d", code)
	}
	has(t, "log", h.Read("log"), "received SIGINT again", "killing 'group' (", "killing 'hook' (")
	d.CheckClean()
}
