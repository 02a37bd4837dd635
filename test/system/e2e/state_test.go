package e2e

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/supvisors/supvisors/internal/testutil/daemontest"
	"github.com/supvisors/supvisors/internal/testutil/porttest"
)

// keeper is a node with all that is kept: the programs and names are those of testdata/state.
const keeper = `[supervisord]
logfile=@DIR@/log
pidfile=@RUN@/supervisord.pid
childlogdir=@DIR@
identifier=solo
[unix_http_server]
file=@DIR@/sock
[inet_http_server]
port=127.0.0.1:@PORT@
[rpcinterface:supvisors]
supvisors_list=<solo>127.0.0.1:@PORT@
synchro_options=LIST
[rest:edge]
port=127.0.0.1:@REST@
apis=device,agent
[agent]
agreements=all
[device]
lock_dir=@DIR@/locks
[program:web]
command=/bin/sleep 1000
startsecs=0
[program:idle]
command=/bin/sleep 1000
startsecs=0
[program:off]
command=/bin/sleep 1000
startsecs=0
`

// newKeeper has what an earlier release left in run/, beside the pid file, which the daemon knows by another name.
func newKeeper(t *testing.T, run string) *contract {
	t.Helper()
	h, rest := daemontest.NewHost(t), porttest.Free(t, 1)[0]
	if err := errors.Join(os.Mkdir(h.Path("run"), 0o755), os.Mkdir(h.Path("lib"), 0o755)); err != nil {
		t.Fatal(err)
	}
	h.Write("conf", strings.NewReplacer("@RUN@", run, "@REST@", rest).Replace(keeper))
	if out, err := exec.Command("tar", "xzf", "testdata/state/state.tar.gz", "-C", h.Path("run")).CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	c := &contract{Host: h, api: "http://127.0.0.1:" + rest, vars: map[string]string{"DEVICE": h.Read("run/supervisord.state/device.json")}}
	c.key = strings.TrimSpace(h.Read("run/supervisord.state/global.key"))
	return c
}

// up starts the daemon, after a shell has done something in a mount namespace of its own, and waits until it runs.
func (c *contract) up(before string) *daemontest.Daemon {
	c.T.Helper()
	started := strings.Count(c.Read("log"), "supervisord started with pid")
	cmd := c.Command(context.Background(), "-n", "-s", "-c", c.Path("conf"))
	if before != "" {
		cmd.Args = append([]string{"sh", "-ec", before + "\nexec \"$@\"", "sh", cmd.Path}, cmd.Args[1:]...)
		cmd.Path, cmd.SysProcAttr = "/bin/sh", &syscall.SysProcAttr{Unshareflags: syscall.CLONE_NEWNS}
	}
	d := c.Launch(cmd)
	c.Until("the daemon is up", func() bool {
		if d.Exited() {
			c.T.Fatalf("the daemon has exited: %v", d.Cmd.ProcessState)
		}
		return strings.Count(c.Read("log"), "supervisord started with pid") > started
	})
	c.Until("programs run", func() bool {
		var info struct {
			State string `xmlrpc:"statename"`
		}
		return c.Call(&info, "supervisor.getProcessInfo", "idle") == nil && info.State == "RUNNING"
	})
	return d
}

// whole checks that nothing of the state of testdata is lost.
func (c *contract) whole() {
	c.T.Helper()
	c.Until("the cluster works", func() bool {
		var state struct {
			Name string `xmlrpc:"fsm_statename"`
		}
		return c.Call(&state, "supvisors.get_supvisors_state") == nil && state.Name == "OPERATION"
	})
	c.all(
		step{"GET /v1/device", 200, []string{"UUID:=uuid"}},
		step{"GET /service/configstate", 200, []string{"configstates[url=web].configState=suspended", "configstates[url=idle].configState=active"}},
		step{"GET /attribute", 200, []string{"attributes[type=UserInputAttributes].mappings.FOO=bar"}},
		step{"GET /trust", 200, []string{"pem[0]=ops.pem"}},
		step{"GET /eventlog/all?record_id=<10", 200, []string{"#=9", "[0].record_id=1"}},
		step{"GET /agreement", 200, nil},
	)
	if uuid := c.vars["UUID"]; !strings.Contains(c.vars["DEVICE"], uuid) {
		c.T.Errorf("the device is %s, and was %s", uuid, c.vars["DEVICE"])
	}
	for _, program := range []string{"web", "off"} {
		if err := c.Call(nil, "supervisor.startProcess", program); faultCode(err) != 103 {
			c.T.Errorf("%s is started although it is disabled: %v", program, err)
		}
	}
}

// asHost has a daemon see run/ and lib/ as /run and /var/lib.
func (c *contract) asHost() string {
	if os.Geteuid() != 0 {
		c.T.Skip("needs root")
	}
	return c.Expand("mount --bind @DIR@/run /run\nmount --bind @DIR@/lib /var/lib")
}

// TestStateOfAnEarlierRelease starts on what a daemon of an earlier release has left.
func TestStateOfAnEarlierRelease(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name, run, now string
		uid            int
	}{
		{"beside the pid file", "@DIR@/run", "run", 0},
		{"below run", "/run", "lib/supvisors", 0},
		{"below run, of another user", "/run", "lib/supvisors", 65534},
	} {
		t.Run(c.name, func(t *testing.T) {
			n, before := newKeeper(t, c.run), ""
			if c.run == "/run" {
				before = n.asHost()
			}
			if c.uid != 0 {
				n.Write("conf", strings.Replace(n.Read("conf"), "[supervisord]", fmt.Sprint("[supervisord]\nuser=", c.uid), 1))
				if out, err := exec.Command("chown", "-R", fmt.Sprint(c.uid), n.Dir).CombinedOutput(); err != nil {
					t.Fatalf("%v: %s", err, out)
				}
				if err := os.Chown(n.Path("lib"), 0, 0); err != nil {
					t.Fatal(err)
				}
			}
			for range 2 {
				d := n.up(before)
				n.whole()
				d.Stop()
				if c.run == "/run" { // the end of the host leaves nothing there
					if err := errors.Join(os.RemoveAll(n.Path("run")), os.Mkdir(n.Path("run"), 0o755), os.Chown(n.Path("run"), c.uid, 0)); err != nil {
						t.Fatal(err)
					}
				}
			}
			if term := n.Read(c.now + "/supervisord.state/term"); term != "4\n" || n.Read("run/supervisord.term") != "" {
				t.Errorf("the term is %q: 2, and one for each start", term)
			}
			if log := n.Read("log"); strings.Contains(log, " ERRO ") || strings.Count(log, "state was moved to the new directory") != strings.Count(before, "/run\n") {
				t.Error("that is not what is to be logged")
			}
		})
	}
}

// TestDamagedState harms each file of the state as power cuts, full disks and restores do. The programs run all the same, and the log says once
// what is lost.
func TestDamagedState(t *testing.T) {
	t.Parallel()
	files := []string{"keys.json", "device.json", "disabilities.json", "settings.json", "definitions.json", "events.db", "ledger.db"}
	for name, harm := range map[string]func(path string, data []byte) error{
		"empty":       func(path string, _ []byte) error { return os.Truncate(path, 0) },
		"cut":         func(path string, data []byte) error { return os.Truncate(path, int64(len(data)/2)) },
		"zeros":       func(path string, data []byte) error { return os.WriteFile(path, make([]byte, len(data)), 0o600) },
		"other text":  func(path string, _ []byte) error { return os.WriteFile(path, []byte("<html>\n"), 0o600) },
		"directories": func(path string, _ []byte) error { return errors.Join(os.Remove(path), os.Mkdir(path, 0o700)) },
	} {
		t.Run(name, func(t *testing.T) {
			n := newKeeper(t, "@DIR@/run")
			for _, file := range files {
				path := n.Path("run/supervisord.state/" + file)
				data, err := os.ReadFile(path)
				if err = errors.Join(err, harm(path, data)); err != nil {
					t.Fatal(err)
				}
			}
			n.Write("run/supervisord.term", "many")
			for range 2 {
				n.up("").Stop()
			}
			var told []string
			for line := range strings.Lines(n.Read("log")) {
				if strings.Contains(line, " ERRO ") && strings.Contains(line, "damaged") {
					told = append(told, line)
				}
			}
			for _, file := range append(files, "supervisord.term") {
				if !slices.ContainsFunc(told, func(line string) bool { return strings.Contains(line, "/"+file+".damaged-") }) {
					t.Errorf("nothing is said of %s", file)
				}
			}
			if len(told) != len(files)+1 {
				t.Errorf("%d errors are logged", len(told))
			}
		})
	}
}

// TestStateThatIsWithheld has a daemon start without its state, which stays as it is.
func TestStateThatIsWithheld(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name   string
		harm   func(t *testing.T, dir string) error
		user   string // who runs the daemon, and has all files
		before string // see up
		says   string
	}{
		{name: "others may write", says: "is writable by other users", harm: func(_ *testing.T, dir string) error { return os.Chmod(dir, 0o777) }},
		{name: "of somebody else", says: "belongs to user 1", harm: func(_ *testing.T, dir string) error { return os.Chown(dir, 1, 1) }},
		{name: "a file", says: "is not a directory", harm: func(_ *testing.T, dir string) error {
			return errors.Join(os.Rename(dir, dir+".old"), os.WriteFile(dir, nil, 0o600))
		}},
		{name: "another daemon's", says: "in use by another process", harm: func(t *testing.T, dir string) error {
			d, err := os.Open(dir)
			t.Cleanup(func() { d.Close() })
			return errors.Join(err, syscall.Flock(int(d.Fd()), syscall.LOCK_EX))
		}},
		{name: "read only", says: "read-only file system",
			before: "mount --bind @DIR@/run/supervisord.state @DIR@/run/supervisord.state\nmount -o remount,ro,bind @DIR@/run/supervisord.state"},
		{name: "nobody may read", says: "keys.json: permission denied", user: "65534",
			harm: func(_ *testing.T, dir string) error { return os.Chmod(dir+"/keys.json", 0) }},
		{name: "a later release", says: "it has format version 99, and this release cannot read it", harm: func(_ *testing.T, dir string) error {
			return os.WriteFile(dir+"/keys.json", []byte(`{"version": 99, "secret": {"of": "another kind"}}`), 0o600)
		}},
	} {
		t.Run(c.name, func(t *testing.T) {
			if os.Geteuid() != 0 {
				t.Skip("needs root")
			}
			n := newKeeper(t, "@DIR@/run")
			if c.harm != nil {
				if err := c.harm(t, n.Path("run/supervisord.state")); err != nil {
					t.Fatal(err)
				}
			}
			if c.user != "" {
				n.Write("conf", strings.Replace(n.Read("conf"), "[supervisord]", "[supervisord]\nuser="+c.user, 1))
				if out, err := exec.Command("chown", "-R", c.user, n.Dir).CombinedOutput(); err != nil {
					t.Fatalf("%v: %s", err, out)
				}
			}
			keys := n.Path("run/supervisord.state/keys.json")
			before, _ := os.ReadFile(keys) // there may be none
			for range 2 {
				n.up(n.Expand(c.before)).Stop()
			}
			has(t, "log", n.Read("log"), c.says)
			if now, _ := os.ReadFile(keys); !bytes.Equal(now, before) {
				t.Errorf("the keys are now %s", now)
			}
		})
	}
}

// TestStateOnAVolume: who has mounted something at the place below /run has his state stay there. This one does not last, which is said.
func TestStateOnAVolume(t *testing.T) {
	t.Parallel()
	n := newKeeper(t, "/run")
	n.up(n.asHost() + "\nmount -t tmpfs -o mode=700 none /run/supervisord.state").Stop()
	has(t, "log", n.Read("log"), "WARN state directory is in memory: its files are lost when the host restarts")
	if made, err := os.ReadDir(n.Path("lib")); len(made) > 0 || err != nil {
		t.Errorf("/var/lib has %v, %v", made, err)
	}
}

// TestBackup saves the state of a running node as docs/cluster/backups.md says, loses it, and starts on the backup.
func TestBackup(t *testing.T) {
	t.Parallel()
	n := newKeeper(t, "@DIR@/run")
	d := n.up("")
	out, err := exec.Command(buildControl(t), "-s", "unix://"+n.Path("sock"), "backup", n.Path("backup")).CombinedOutput()
	if err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	d.Stop()
	if err := os.RemoveAll(n.Path("run/supervisord.state")); err != nil {
		t.Fatal(err)
	}
	n.MustRun("restore", n.Path("backup"), "-c", n.Path("conf"))
	d = n.up("")
	n.whole()
	d.Stop()
	if strings.Contains(n.Read("log"), "damaged") {
		t.Error("the copy is damaged")
	}
}

// TestPlainNodeKeepsNothing: a Supervisor without clusters, APIs and history has no state, wherever it would be.
func TestPlainNodeKeepsNothing(t *testing.T) {
	t.Parallel()
	h := daemontest.NewHost(t)
	plain := strings.Replace(basics, "user=root", "user=root\nhistory=false", 1) + idle
	h.Write("conf", plain)
	h.Start().Stop()
	h.Write("conf", strings.Replace(plain, "user=root", "user=root\nstate_dir=@DIR@/state", 1))
	h.Start().Stop()
	for _, name := range []string{"state", "pid.state", "pid.term"} {
		if _, err := os.Lstat(h.Path(name)); !errors.Is(err, fs.ErrNotExist) {
			t.Errorf("there is %s, %v", name, err)
		}
	}
}
