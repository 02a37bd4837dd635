package e2e

import (
	"errors"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/supvisors/supvisors/internal/testutil/buildtest"
)

func buildControl(t *testing.T) string {
	t.Helper()
	dir := t.TempDir()
	buildtest.Programs(t, dir, "supervisorctl")
	return filepath.Join(dir, "supervisorctl")
}

// TestCommandsGoOn upgrades the daemon while supervisorctl waits for it.
func TestCommandsGoOn(t *testing.T) {
	t.Parallel()
	control := buildControl(t)
	slow := "command=/bin/sh -c 'trap \"sleep 2; exit\" TERM; while :; do sleep 0.05; done'\nstartsecs=1\n"
	stopped, started := "a: stopped\nb: stopped\nidle: stopped\n", "a: started\nb: started\nidle: started\n"
	for args, want := range map[string]string{"stop all": stopped, "restart all": stopped + started, "restart a:* b:* idle:*": stopped + started,
		"restart a b idle": stopped + started, "update": "a: stopped\na: updated process group\n", "update --rolling": "a: stopped\na: updated process group\n"} {
		t.Run(args, func(t *testing.T) {
			t.Parallel()
			p := newPlace(t)
			p.write("conf", basics+idle+"startsecs=0\n[program:a]\n"+slow+"[program:b]\n"+slow)
			d := p.start()
			p.runs("a")
			p.runs("b")
			if strings.HasPrefix(args, "update") {
				p.write("conf", basics+idle+"startsecs=0\n[program:a]\n"+slow+"priority=5\n[program:b]\n"+slow)
			}
			cmd := exec.Command(control, append([]string{"-s", "unix://" + p.path("sock")}, strings.Fields(args)...)...)
			var out strings.Builder
			cmd.Stdout = &out
			if err := cmd.Start(); err != nil {
				t.Fatal(err)
			}
			for i, state := range []string{"STOPPING", "STARTING"} {
				if i == 1 && !strings.Contains(args, "restart") {
					break
				}
				p.until("it is "+state, func() bool { return p.state("a", state) != 0 })
				if err := p.call(nil, "ops.upgrade"); err != nil {
					t.Fatal(err)
				}
				d.logged("supervisord upgraded from", i+1)
			}
			if err := cmd.Wait(); err != nil {
				t.Errorf("%v", err)
			}
			lines := strings.SplitAfter(out.String(), "\n")
			if half := len(lines) / 2; strings.Contains(args, "restart") {
				slices.Sort(lines[:half])
				slices.Sort(lines[half : len(lines)-1])
			} else if args == "stop all" {
				slices.Sort(lines[:len(lines)-1])
			}
			if got := strings.Join(lines, ""); got != want {
				t.Errorf("%q", got)
			}
			if args != "stop all" {
				p.runs("a")
			}
			d.stop()
		})
	}
}

// TestUpgradeNodes has the nodes of a cluster upgraded one after the other, and no further than the first that refuses.
func TestUpgradeNodes(t *testing.T) {
	t.Parallel()
	control := buildControl(t)
	c := newCluster(t, 2)
	c.start(0)
	c.start(1)
	master := c.agreed(0, 1)
	c.until("the program runs", func() bool { return c.read("lock") != "" })
	for _, step := range []struct {
		args   []string
		want   string
		status int
	}{
		{[]string{"--nodes", "all"}, `^node1 upgraded: \S+ -> \S+\nnode2 upgraded: \S+ -> \S+\n$`, 0},
		{[]string{"--nodes=node2"}, `^node2 upgraded: \S+ -> \S+\n$`, 0},
		{[]string{"--nodes", "all", "/bin/true"}, `^node1 upgrade: ERROR \(/bin/true is not this daemon, .*\)\n$`, 1},
		{[]string{"--nodes", "node2,node7,other"}, `^ERROR: no such node: node7, other\n$`, 2},
	} {
		cmd := exec.Command(control, append([]string{"-s", "http://127.0.0.1:" + c.nodes[0].port, "-u", "u", "-p", "p", "upgrade"}, step.args...)...)
		out, err := cmd.CombinedOutput()
		if _, failed := errors.AsType[*exec.ExitError](err); err != nil && !failed {
			t.Fatal(err)
		}
		if status := cmd.ProcessState.ExitCode(); status != step.status || !regexp.MustCompile(step.want).Match(out) {
			t.Errorf("upgrade %q: %q and status %d", step.args, out, status)
		}
	}
	if now := c.agreed(0, 1); now != master {
		t.Errorf("Master was %s and is %s", master, now)
	}
	if lines := c.lines(); len(lines) != 1 {
		t.Errorf("the program was started or stopped: %q", lines)
	}
	c.nodes[1].stop()
	c.nodes[0].stop()
}

// TestRestartFailsAfterUpgrade: a restart that fails does not bring back the image that was before the upgrade.
func TestRestartFailsAfterUpgrade(t *testing.T) {
	t.Setenv(withTrial, "x")
	p := newPlace(t)
	p.write("conf", basics)
	d := p.start()
	d.cmd.Process.Signal(syscall.SIGUSR1)
	d.logged("supervisord upgraded from", 1)
	p.write("fail", "")
	d.cmd.Process.Signal(syscall.SIGHUP)
	d.logged("supervisord started with pid", 2) // with the configuration that it had
	if n := strings.Count(p.read("log"), "supervisord upgraded from"); n != 1 {
		t.Errorf("%d upgrades", n)
	}
	d.stop()
}

// TestUpgradesMeet has two clients, or two signals, ask at the same time: what was promised to either is done.
func TestUpgradesMeet(t *testing.T) {
	p := newPlace(t)
	p.write("conf", basics+idle)
	d := p.start()
	upgraded := 0
	for range 5 {
		answers := make(chan error, 2)
		for range 2 {
			go func() { answers <- p.call(nil, "ops.upgrade") }()
		}
		for range 2 {
			if err := <-answers; err == nil { // else it was told to try again
				upgraded++
			}
		}
		d.logged("supervisord upgraded from", upgraded)
	}
	count := func(text string) int { return strings.Count(p.read("log"), text) }
	for i := range 10 {
		amid := []string{"received SIGUSR1", "upgrading to"}[i%2] // the new binary is looked at, and this one gives way to it
		before, upgraded := count(amid), count("supervisord upgraded from")
		d.cmd.Process.Signal(syscall.SIGUSR1)
		d.logged(amid, before+1)
		d.cmd.Process.Signal(syscall.SIGUSR1)
		d.logged("supervisord upgraded from", upgraded+2)
	}
	d.stop()
}

// TestRestartAmidUpgrade checks that a restart counts that is asked for while the daemon becomes another image. On a busy machine its signal may come in the
// moment of the exec, in which it is lost.
func TestRestartAmidUpgrade(t *testing.T) {
	if os.Getenv("E2E") == "" {
		t.Skip("for make e2e")
	}
	p := newPlace(t)
	p.write("conf", basics+idle)
	d := p.start()
	d.logged("spawned: 'idle'", 1)
	for i := range 10 {
		d.cmd.Process.Signal(syscall.SIGUSR1)
		d.logged("upgrading to", i+1)
		d.cmd.Process.Signal(syscall.SIGHUP)
		d.logged("spawned: 'idle'", i+2)
	}
	d.stop()
}

// TestWayBack: an image that cannot take over gives way to the one before, and no client is refused.
func TestWayBack(t *testing.T) {
	t.Setenv(withTrial, "x")
	p := newPlace(t)
	p.write("conf", basics+idle+"[fcgi-program:web]\ncommand=@SELF@ play idle\nstartsecs=0\nsocket=unix://@DIR@/web.fcgi\n")
	d := p.start()
	pid := p.runs("idle")
	p.runs("web:web")
	p.write("fail", "")
	if err := p.call(nil, "ops.upgrade"); err != nil {
		t.Fatal(err)
	}
	var info struct {
		Upgrades  int    `xmlrpc:"upgrades"`
		LastError string `xmlrpc:"last_error"`
	}
	for info.LastError == "" {
		if err := p.call(&info, "ops.info"); err != nil && !strings.Contains(err.Error(), "503") {
			t.Fatal(err)
		}
	}
	if info.Upgrades != 0 || !strings.Contains(info.LastError, "the trial has failed") || p.runs("idle") != pid {
		t.Errorf("%+v", info)
	}
	if conn, err := net.Dial("unix", p.path("web.fcgi")); err != nil {
		t.Error(err)
	} else {
		conn.Close()
	}
	if err := p.call(nil, "supervisor.stopProcess", "web:web"); err != nil {
		t.Error(err)
	}
	if err := p.call(nil, "supervisor.startProcess", "web:web"); err != nil {
		t.Error(err)
	}
	d.stop()
}

// TestFilesGone upgrades a daemon that could not open its files again: it says so. Its socket it makes anew.
func TestFilesGone(t *testing.T) {
	t.Parallel()
	p := newPlace(t)
	p.write("conf", basics+idle+"stdout_logfile=@DIR@/out\n")
	d := p.start()
	pid := p.runs("idle")
	os.Remove(p.path("out"))
	if err := os.Mkdir(p.path("out"), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := p.call(nil, "ops.upgrade"); err == nil || !strings.Contains(err.Error(), "out of idle cannot be opened again: ") {
		t.Errorf("it is %v that a log is a directory", err)
	}
	os.Remove(p.path("out"))
	os.Remove(p.path("sock"))
	if err := p.callAt("http://127.0.0.1:"+p.port, nil, "ops.upgrade"); err != nil {
		t.Fatal(err)
	}
	d.logged("supervisord upgraded from", 1)
	if now := p.runs("idle"); now != pid || strings.Contains(p.read("log"), "Cannot open") {
		t.Errorf("pid %d, then %d", pid, now)
	}
	d.stop()
}
