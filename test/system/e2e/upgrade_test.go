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
	"github.com/supvisors/supvisors/internal/testutil/daemontest"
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
			h := daemontest.NewHost(t)
			h.Write("conf", basics+idle+"startsecs=0\n[program:a]\n"+slow+"[program:b]\n"+slow)
			d := h.Start()
			awaitRunning(h, "a")
			awaitRunning(h, "b")
			if strings.HasPrefix(args, "update") {
				h.Write("conf", basics+idle+"startsecs=0\n[program:a]\n"+slow+"priority=5\n[program:b]\n"+slow)
			}
			cmd := exec.Command(control, append([]string{"-s", "unix://" + h.Path("sock")}, strings.Fields(args)...)...)
			var out strings.Builder
			cmd.Stdout = &out
			if err := cmd.Start(); err != nil {
				t.Fatal(err)
			}
			for i, state := range []string{"STOPPING", "STARTING"} {
				if i == 1 && !strings.Contains(args, "restart") {
					break
				}
				name := "a"
				if i == 1 && args == "restart a b idle" {
					name, state = "b", "STOPPING" // This upgrade interrupts a call that the client has resumed.
				}
				h.Until(name+" is "+state, func() bool { return pidInState(h, name, state) != 0 })
				if err := h.Call(nil, "ops.upgrade"); err != nil {
					t.Fatal(err)
				}
				d.AwaitLog("supervisord upgraded from", i+1)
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
				awaitRunning(h, "a")
			}
			d.Stop()
		})
	}
}

// TestUpgradeNodes has the nodes of a cluster upgraded one after the other, and no further than the first that refuses.
func TestUpgradeNodes(t *testing.T) {
	t.Parallel()
	control := buildControl(t)
	c := newCluster(t, 2)
	c.Start(0)
	c.Start(1)
	master := c.AwaitAgreement(0, 1)
	c.Until("the program runs", func() bool { return c.Shared.Read("lock") != "" })
	for _, step := range []struct {
		args   []string
		want   string
		status int
	}{
		{[]string{"--nodes", "all"}, `^node1 upgraded: \S+ -> \S+\nnode2 upgraded: \S+ -> \S+\n$`, 0},
		{[]string{"--nodes=node2"}, `^node2 upgraded: \S+ -> \S+\n$`, 0},
		{[]string{"--nodes", "all", "/bin/true"}, `^node1 upgrade: ERROR \(/bin/true is not a supvisors binary, .*\)\n$`, 1},
		{[]string{"--nodes", "node2,node7,other"}, `^ERROR: no such node: node7, other\n$`, 2},
	} {
		cmd := exec.Command(control, append([]string{"-s", "http://127.0.0.1:" + c.Nodes[0].Port, "-u", "u", "-p", "p", "upgrade"}, step.args...)...)
		out, err := cmd.CombinedOutput()
		if _, failed := errors.AsType[*exec.ExitError](err); err != nil && !failed {
			t.Fatal(err)
		}
		if status := cmd.ProcessState.ExitCode(); status != step.status || !regexp.MustCompile(step.want).Match(out) {
			t.Errorf("upgrade %q: %q and status %d", step.args, out, status)
		}
	}
	if now := c.AwaitAgreement(0, 1); now != master {
		t.Errorf("Master was %s and is %s", master, now)
	}
	if lines := lockLines(c); len(lines) != 1 {
		t.Errorf("the program was started or stopped: %q", lines)
	}
	c.Nodes[1].Stop()
	c.Nodes[0].Stop()
}

// TestRestartFailsAfterUpgrade: a restart that fails does not bring back the image that was before the upgrade.
func TestRestartFailsAfterUpgrade(t *testing.T) {
	t.Setenv(withTrial, "x")
	h := daemontest.NewHost(t)
	h.Write("conf", basics)
	d := h.Start()
	d.Cmd.Process.Signal(syscall.SIGUSR1)
	d.AwaitLog("supervisord upgraded from", 1)
	h.Write("fail", "")
	d.Cmd.Process.Signal(syscall.SIGHUP)
	d.AwaitLog("supervisord started with pid", 2) // with the configuration that it had
	if n := strings.Count(h.Read("log"), "supervisord upgraded from"); n != 1 {
		t.Errorf("%d upgrades", n)
	}
	d.Stop()
}

// TestUpgradesMeet sends upgrade requests from two clients at the same time. The daemon must perform every upgrade that
// it accepts.
func TestUpgradesMeet(t *testing.T) {
	h := daemontest.NewHost(t)
	h.Write("conf", basics+idle)
	d := h.Start()
	upgraded := 0
	for range 5 {
		answers := make(chan error, 2)
		for range 2 {
			go func() { answers <- h.Call(nil, "ops.upgrade") }()
		}
		for range 2 {
			if err := <-answers; err == nil { // else it was told to try again
				upgraded++
			}
		}
		d.AwaitLog("supervisord upgraded from", upgraded)
	}
	d.Stop()
}

// TestWayBack: an image that cannot take over gives way to the one before, and no client is refused.
func TestWayBack(t *testing.T) {
	t.Setenv(withTrial, "x")
	h := daemontest.NewHost(t)
	h.Write("conf", basics+idle+"[fcgi-program:web]\ncommand=@SELF@ play idle\nstartsecs=0\nsocket=unix://@DIR@/web.fcgi\n")
	d := h.Start()
	pid := awaitRunning(h, "idle")
	awaitRunning(h, "web:web")
	h.Write("fail", "")
	if err := h.Call(nil, "ops.upgrade"); err != nil {
		t.Fatal(err)
	}
	var info struct {
		Upgrades  int    `xmlrpc:"upgrades"`
		LastError string `xmlrpc:"last_error"`
	}
	for info.LastError == "" {
		if err := h.Call(&info, "ops.info"); err != nil && !strings.Contains(err.Error(), "503") {
			t.Fatal(err)
		}
	}
	if info.Upgrades != 0 || !strings.Contains(info.LastError, "the trial has failed") || awaitRunning(h, "idle") != pid {
		t.Errorf("%+v", info)
	}
	if conn, err := net.Dial("unix", h.Path("web.fcgi")); err != nil {
		t.Error(err)
	} else {
		conn.Close()
	}
	if err := h.Call(nil, "supervisor.stopProcess", "web:web"); err != nil {
		t.Error(err)
	}
	if err := h.Call(nil, "supervisor.startProcess", "web:web"); err != nil {
		t.Error(err)
	}
	d.Stop()
}

// TestFilesGone upgrades a daemon that could not open its files again: it says so. Its socket it makes anew.
func TestFilesGone(t *testing.T) {
	t.Parallel()
	h := daemontest.NewHost(t)
	h.Write("conf", basics+idle+"stdout_logfile=@DIR@/out\n")
	d := h.Start()
	pid := awaitRunning(h, "idle")
	os.Remove(h.Path("out"))
	if err := os.Mkdir(h.Path("out"), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := h.Call(nil, "ops.upgrade"); err == nil || !strings.Contains(err.Error(), "out of idle cannot be opened again: ") {
		t.Errorf("it is %v that a log is a directory", err)
	}
	os.Remove(h.Path("out"))
	os.Remove(h.Path("sock"))
	if err := h.CallAt(h.URL(), nil, "ops.upgrade"); err != nil {
		t.Fatal(err)
	}
	d.AwaitLog("supervisord upgraded from", 1)
	if now := awaitRunning(h, "idle"); now != pid || strings.Contains(h.Read("log"), "Cannot open") {
		t.Errorf("pid %d, then %d", pid, now)
	}
	d.Stop()
}
