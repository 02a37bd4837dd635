package daemontest

import (
	"os"
	"slices"
	"strings"
	"testing"
)

// script stands in for a daemon. It starts one program, writes its pid file, and cleans up on SIGTERM.
const script = `#!/bin/sh
sleep 1000 >/dev/null 2>&1 &
trap 'kill -9 $!; wait; rm pid; exit 0' TERM
echo "$GREETING $*" >&2
echo $$ >pid
wait
`

func newScriptHost(t *testing.T) *Host {
	h := NewHost(t)
	h.Write("daemon", script)
	h.Wrapper = []string{"env", "GREETING=hello", "/bin/sh"}
	h.Binary = h.Path("daemon")
	return h
}

func TestStartAndStop(t *testing.T) {
	var dir string
	t.Run("test with a host", func(t *testing.T) {
		h := newScriptHost(t)
		dir = h.Dir
		d := h.Start("-s")
		if pids := h.Processes(); d.Exited() || !slices.Contains(pids, d.Cmd.Process.Pid) {
			t.Errorf("got processes %v, want the running daemon %d among them", pids, d.Cmd.Process.Pid)
		}
		d.Stop()
		if got, want := d.Stderr(), "hello -n -c "+h.Path("conf")+" -s\n"; !strings.HasPrefix(got, want) {
			t.Errorf("got standard error %q, want it to begin with %q", got, want)
		}
	})
	if _, err := os.Stat(dir); !os.IsNotExist(err) {
		t.Errorf("got %v for the host's directory after the test, want it removed", err)
	}
}

func TestKillSparesPrograms(t *testing.T) {
	h := newScriptHost(t)
	d := h.Start()
	d.Kill()
	if got := d.Wait(); got != -1 {
		t.Errorf("got exit status %d, want -1", got)
	}
	h.Until("only the program is left", func() bool { return len(h.Processes()) == 1 })
	h.KillAll()
	if got := h.Processes(); len(got) > 0 {
		t.Errorf("got processes %v after KillAll, want none", got)
	}
}

func TestRun(t *testing.T) {
	h := NewHost(t)
	h.Binary = "/bin/sh"
	h.Env = []string{"WORD=out"}
	got := h.Run("-c", "echo $WORD; echo err >&2; exit 3")
	if want := (Result{Code: 3, Stdout: "out\n", Stderr: "err\n"}); got != want {
		t.Errorf("got %+v, want %+v", got, want)
	}
}
