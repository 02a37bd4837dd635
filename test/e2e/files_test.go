package e2e

import (
	"fmt"
	"os"
	"strings"
	"syscall"
	"testing"
)

// unixOnly is basics without a port, which would keep a second daemon from starting.
var unixOnly, _, _ = strings.Cut(basics, "[inet_http_server]")

// TestFilesAreSwept has a program that cleans up /tmp: the daemon puts its socket and its pid file back.
func TestFilesAreSwept(t *testing.T) {
	p := newPlace(t)
	p.write("conf", unixOnly)
	d := p.start()
	for _, name := range []string{"sock", "pid"} {
		if err := os.Remove(p.path(name)); err != nil {
			t.Fatal(err)
		}
	}
	var pid int
	d.until("the socket is there again", func() bool { return d.call(&pid, "supervisor.getPID") == nil })
	d.until("the pid file is there again", func() bool { return p.read("pid") == fmt.Sprintln(pid) })
	d.stop()
}

// TestStartBesideADaemonWithoutSocket: without a socket that is taken, the second daemon would start all programs once more.
func TestStartBesideADaemonWithoutSocket(t *testing.T) {
	for _, more := range []string{"", "state_dir=@DIR@/state\n"} {
		p := newPlace(t)
		p.write("conf", strings.Replace(unixOnly, "user=root\n", "user=root\n"+more, 1)+idle)
		d := p.start()
		d.logged("spawned: 'idle'", 1)
		d.cmd.Process.Signal(syscall.SIGSTOP) // or it would make the socket again
		if err := os.Remove(p.path("sock")); err != nil {
			t.Fatal(err)
		}
		second := p.run("-n", "-c", p.path("conf"))
		d.cmd.Process.Signal(syscall.SIGCONT)
		if want := fmt.Sprintf("Error: supervisord runs already, with pid %d and the same pidfile", d.cmd.Process.Pid); second.code != 2 || !strings.HasPrefix(second.stderr, want) {
			t.Errorf("%+v, want %s", second, want)
		}
		if n := strings.Count(p.read("log"), "spawned: 'idle'"); n != 1 {
			t.Errorf("idle was started %d times", n)
		}
		d.stop()
	}
}

// TestPIDFileStays: a monitor that finds no pid starts another daemon.
func TestPIDFileStays(t *testing.T) {
	p := newPlace(t)
	p.write("conf", basics)
	d := p.start()
	want := p.read("pid")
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
			if got, err := os.ReadFile(p.path("pid")); first == "" && string(got) != want {
				first = fmt.Sprintf("%q, %v", got, err)
			}
		}
	}()
	for i := range 3 {
		d.cmd.Process.Signal(syscall.SIGHUP)
		d.logged("supervisord started with pid", i+2)
		d.cmd.Process.Signal(syscall.SIGUSR1)
		d.logged("supervisord upgraded from", i+1)
	}
	close(over)
	if got := <-wrong; got != "" {
		t.Error("the pid file had " + got)
	}
	p.write("conf", strings.Replace(basics, "/pid", "/other", 1))
	d.cmd.Process.Signal(syscall.SIGHUP)
	d.until("the pid is in the other file", func() bool { return p.read("other") == want })
	if text := p.read("pid"); text != "" {
		t.Errorf("the former file has %q", text)
	}
	d.stop()
}

// TestSecondInterrupt: the user does not want to wait for a program that takes its time.
func TestSecondInterrupt(t *testing.T) {
	p := newPlace(t)
	p.write("conf", basics+`[program:group]
command=/bin/sh -c "trap '' TERM; sleep 1000 & while :; do wait; done"
stopwaitsecs=1000
stopasgroup=true
[program:hook]
command=@SELF@ play idle
pre_stop=/bin/sleep 1000
hook_timeout=1000
priority=1
`)
	d := p.start()
	d.logged("success: ", 2)
	d.cmd.Process.Signal(syscall.SIGINT)
	d.logged("waiting for ", 1)
	d.until("the daemon has ended", func() bool {
		d.cmd.Process.Signal(syscall.SIGINT)
		return len(p.processes()) == 0
	})
	if code := d.end(); code != 0 {
		t.Errorf("exit status %d", code)
	}
	has(t, "log", p.read("log"), "received SIGINT again", "killing 'group' (", "killing 'hook' (")
	d.clean()
}

// TestRoomForDescriptors: the table is large enough before the programs need it. Each time that it grows, all starts wait.
func TestRoomForDescriptors(t *testing.T) {
	p := newPlace(t)
	p.write("conf", basics+idle+"autostart=false\nnumprocs=100\nprocess_name=%(process_num)d\n")
	d := p.start()
	d.until("there is room for 100 programs", func() bool {
		status, _ := os.ReadFile(fmt.Sprintf("/proc/%d/status", d.cmd.Process.Pid))
		_, rest, _ := strings.Cut(string(status), "FDSize:")
		var size int
		_, err := fmt.Sscan(rest, &size)
		return err == nil && size > 500
	})
	d.stop()
}
