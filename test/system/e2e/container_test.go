package e2e

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/testutil/daemontest"
)

// In the foreground print_output shows what all programs say, line by line after their names, and no log file is made for it.
func TestPrintOutput(t *testing.T) {
	t.Parallel()
	h := daemontest.NewHost(t)
	h.Write("conf", strings.Replace(basics, "user=root", "user=root\nprint_output=true\nsilent=true", 1)+`
[program:web]
command=/bin/sh -c 'echo one; printf tw; sleep 0.1; echo o; echo three >&2; printf "no end"; echo > @DIR@/done; exec sleep 1000'
[program:own]
command=/bin/sh -c 'echo kept; exec sleep 1000'
stdout_logfile=@DIR@/own.log
[eventlistener:deaf]
command=@SELF@ play events @DIR@/events
events=PROCESS_STATE
[group:shop]
programs=web
`)
	d := h.Start()
	h.Until("all is printed", func() bool {
		return strings.Count(h.Read("stdout"), "\n") >= 3 && h.Read("done") != "" && h.Read("own.log") == "kept\n"
	})
	d.Stop()
	lines := strings.Split(strings.TrimSpace(h.Read("stdout")), "\n")
	slices.Sort(lines)
	if want := []string{"shop:web | no end", "shop:web | one", "shop:web | three", "shop:web | two"}; !slices.Equal(lines, want) {
		t.Errorf("printed %q, want %q", lines, want)
	}
	files, err := os.ReadDir(h.Dir)
	if err != nil {
		t.Fatal(err)
	}
	for _, f := range files {
		if strings.Contains(f.Name(), "---supervisor-") {
			t.Errorf("there is an automatic log %s", f.Name())
		}
	}
}

// With end_daemon the end of a program is that of the daemon, which others can tell by the exit status.
func TestEndDaemon(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		program string
		want    int
	}{
		{"command=/bin/sh -c 'sleep 0.2; exit 3'\nstartsecs=0\nautorestart=false\nend_daemon=exited", 3},
		{"command=/bin/true\nstartsecs=0\nautorestart=false\nend_daemon=exited", 0},
		{"command=/bin/sh -c 'kill -9 $$'\nstartsecs=0\nautorestart=false\nend_daemon=exited", 137},
		{"command=/bin/sh -c 'exit 4'\nstartretries=0\nend_daemon=fatal", 4},
		{"command=/bin/true\nstartretries=0\nend_daemon=fatal", 1},
		{"command=/none\nstartretries=0\nend_daemon=exited", 1},
	} {
		t.Run(fmt.Sprint(c.want), func(t *testing.T) {
			t.Parallel()
			h := daemontest.NewHost(t)
			h.Write("conf", basics+idle+"[program:main]\n"+c.program+"\n")
			d := h.StartNoWait()
			if code := d.Wait(); code != c.want {
				t.Errorf("exit status %d, want %d: %s", code, c.want, d.Stderr())
			}
			d.CheckClean()
			inOrder(t, h.Read("log"), "and the daemon ends with it", "stopped: idle")
		})
	}
}

// Where a default path cannot be written, the message has the option for another one.
func TestReadOnlyDefaults(t *testing.T) {
	t.Parallel()
	h := daemontest.NewHost(t)
	if err := os.Mkdir(h.Path("log"), 0o700); err != nil { // nobody can write to a directory, not even root
		t.Fatal(err)
	}
	h.Write("conf", "[supervisord]\nuser=root\nlogfile=@DIR@/log\npidfile=@DIR@/pid\n")
	if r := h.Run("-n", "-c", h.Path("conf")); r.Code != 2 || !strings.Contains(r.Stderr, "; set another file, or /dev/null, with [supervisord] logfile=") {
		t.Errorf("log: %+v", r)
	}
	h.Write("conf", "[supervisord]\nuser=root\nlogfile=/dev/null\npidfile=@DIR@/log\n[program:quick]\ncommand=/bin/true\nstartsecs=0\nautorestart=false\nend_daemon=exited\n")
	if r := h.Run("-n", "-c", h.Path("conf")); r.Code != 0 || !strings.Contains(r.Stdout, "; choose another path with [supervisord] pidfile=") {
		t.Errorf("pidfile: %+v", r)
	}
	h.Write("conf", "[supervisord]\nuser=root\nlogfile=/dev/null\npidfile=@DIR@/pid\nchildlogdir=/proc\n[program:quick]\ncommand=/bin/true\n")
	if r := h.Run("-n", "-c", h.Path("conf")); r.Code != 2 || !strings.Contains(r.Stderr, "; choose another directory with [supervisord] childlogdir=") {
		t.Errorf("childlogdir: %+v", r)
	}
	os.Remove(h.Path("log"))
}
