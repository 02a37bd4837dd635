package e2e

import (
	"context"
	"os"
	"strings"
	"syscall"
	"testing"

	"github.com/supvisors/supvisors/internal/config"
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
			p := newPlace(t)
			cmd := p.command(context.Background())
			cmd.Path, cmd.Args = argv[0], append(argv[1:], p.path("pidfile"), self, "play", "signals", p.path("pidfile"), p.path("signals"))
			d := p.launch(cmd)
			gets := func(sig syscall.Signal, file, want string) {
				t.Helper()
				cmd.Process.Signal(sig)
				p.until(file+" has "+want, func() bool { return strings.Contains(p.read(file), want) })
			}
			p.until("the program has told its pid", func() bool { return p.read("pidfile") != "" })
			gets(syscall.SIGHUP, "signals", "hangup")
			pidfile := p.read("pidfile")
			p.write("pidfile", "none")
			gets(syscall.SIGTERM, "stdout", "Can't read child pidfile "+p.path("pidfile")+"!\n")
			p.write("pidfile", pidfile)
			gets(syscall.SIGTERM, "signals", "hangup\nterminated\n")
			if code := d.end(); code != 0 {
				t.Errorf("exit status %d: %s", code, &d.errors)
			}
			p.until("the program has ended", func() bool { return len(p.processes()) == 0 })
		})
	}
}

func TestPidproxyIsUsedWrongly(t *testing.T) {
	t.Parallel()
	p := newPlace(t)
	for _, c := range []struct{ args, out, errors string }{
		{"pidfile", "Usage: ", ""},
		{"pidfile none", "", "pidproxy: fork/exec " + p.path("none") + ": no such file or directory\n"},
	} {
		r := p.run(append([]string{"pidproxy"}, strings.Fields(c.args)...)...)
		if r.code != 1 || !strings.Contains(r.stdout, c.out) || r.stderr != c.errors {
			t.Errorf("%s: %+v", c.args, r)
		}
	}
}

// The daemon runs with the sample as it is printed.
func TestSampleConf(t *testing.T) {
	t.Parallel()
	p := newPlace(t)
	cmd := p.command(t.Context())
	cmd.Args = []string{"echo_supervisord_conf"}
	out, err := cmd.Output()
	if err != nil || string(out) != config.Sample() {
		t.Errorf("%v: %s", err, out)
	}
	if r := p.run("echo_supervisord_conf"); r != (result{stdout: config.Sample()}) {
		t.Errorf("as a sub-command: %+v", r)
	}
	p.write("conf", strings.ReplaceAll(config.Sample(), "/tmp/", "@DIR@/"))
	cmd = p.command(context.Background(), "-n", "-c", p.path("conf"))
	d := p.launch(cmd)
	var pid int
	p.until("it answers", func() bool { return p.callAt("unix://"+p.path("supervisor.sock"), &pid, "supervisor.getPID") == nil })
	d.stop()
}
