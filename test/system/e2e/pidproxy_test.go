package e2e

import (
	"context"
	"os"
	"strings"
	"syscall"
	"testing"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/testutil/daemontest"
)

// Signals reach the process of the pidfile, however the program is called, and as with Supervisor's own.
func TestPidproxy(t *testing.T) {
	t.Parallel()
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	for name, argv := range map[string][]string{
		"link": {self, "/usr/bin/pidproxy"}, "subcommand": {self, "supvisors", "pidproxy"}, "Supervisor": {"/usr/bin/pidproxy", "pidproxy"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			if _, err := os.Stat(argv[0]); err != nil {
				t.Skip("needs Supervisor: sudo apt-get install supervisor")
			}
			h := daemontest.NewHost(t)
			cmd := h.Command(context.Background())
			cmd.Path, cmd.Args = argv[0], append(argv[1:], h.Path("pidfile"), self, "play", "signals", h.Path("pidfile"), h.Path("signals"))
			d := h.Launch(cmd)
			gets := func(sig syscall.Signal, file, want string) {
				t.Helper()
				cmd.Process.Signal(sig)
				h.Until(file+" has "+want, func() bool { return strings.Contains(h.Read(file), want) })
			}
			h.Until("the program has told its pid", func() bool { return h.Read("pidfile") != "" })
			gets(syscall.SIGHUP, "signals", "hangup")
			pidfile := h.Read("pidfile")
			h.Write("pidfile", "none")
			gets(syscall.SIGTERM, "stdout", "Can't read child pidfile "+h.Path("pidfile")+"!\n")
			h.Write("pidfile", pidfile)
			gets(syscall.SIGTERM, "signals", "hangup\nterminated\n")
			if code := d.Wait(); code != 0 {
				t.Errorf("exit status %d: %s", code, d.Stderr())
			}
			h.Until("the program has ended", func() bool { return len(h.Processes()) == 0 })
		})
	}
}

func TestPidproxyIsUsedWrongly(t *testing.T) {
	t.Parallel()
	h := daemontest.NewHost(t)
	for _, c := range []struct{ args, out, errors string }{
		{"pidfile", "Usage: ", ""},
		{"pidfile none", "", "pidproxy: fork/exec " + h.Path("none") + ": no such file or directory\n"},
	} {
		r := h.Run(append([]string{"pidproxy"}, strings.Fields(c.args)...)...)
		if r.Code != 1 || !strings.Contains(r.Stdout, c.out) || r.Stderr != c.errors {
			t.Errorf("%s: %+v", c.args, r)
		}
	}
}

// The daemon runs with the sample as it is printed.
func TestSampleConf(t *testing.T) {
	t.Parallel()
	h := daemontest.NewHost(t)
	cmd := h.Command(t.Context())
	cmd.Args = []string{"echo_supervisord_conf"}
	out, err := cmd.Output()
	if err != nil || string(out) != config.Sample() {
		t.Errorf("%v: %s", err, out)
	}
	if r := h.Run("echo_supervisord_conf"); r != (daemontest.Result{Stdout: config.Sample()}) {
		t.Errorf("as a sub-command: %+v", r)
	}
	h.Write("conf", strings.ReplaceAll(config.Sample(), "/tmp/", "@DIR@/"))
	cmd = h.Command(context.Background(), "-n", "-c", h.Path("conf"))
	d := h.Launch(cmd)
	var pid int
	h.Until("it answers", func() bool { return h.CallAt("unix://"+h.Path("supervisor.sock"), &pid, "supervisor.getPID") == nil })
	d.Stop()
}
