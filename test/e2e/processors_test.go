package e2e

import (
	"os"
	"regexp"
	"runtime"
	"testing"

	"github.com/supvisors/supvisors/internal/testutil/daemontest"
)

// An idle daemon runs on one processor and a busy one on all, also after an upgrade that began while it was idle.
func TestProcessorsFollowTheLoad(t *testing.T) {
	t.Parallel()
	if runtime.GOMAXPROCS(0) == 1 || os.Getenv("GOMAXPROCS") != "" {
		t.Skip("the number of processors is fixed")
	}
	h := daemontest.NewHost(t)
	h.Write("conf", basics+idle)
	cmd := h.Command(t.Context(), "-n", "-c", h.Path("conf"))
	cmd.Path, cmd.Args = "/bin/sh", append([]string{"sh", "-c", `exec "$@" 2>trace`, "sh"}, cmd.Args...)
	cmd.Env = append(cmd.Env, "GODEBUG=schedtrace=100") // a question to the daemon would make it busy
	d := h.Launch(cmd)
	h.AwaitLog("spawned: 'idle'", 1)
	read := 0
	next := func(pattern string) func() bool { // finds a line after those that were found before
		line := regexp.MustCompile("gomaxprocs=" + pattern + " ")
		return func() bool {
			at := line.FindStringIndex(h.Read("trace")[read:])
			if at != nil {
				read += at[1]
			}
			return at != nil
		}
	}
	one, all := next("1"), next(`([2-9]|\d\d+)`)
	h.Until("the daemon has one processor", one)
	if err := h.Call(nil, "ops.upgrade"); err != nil {
		t.Fatal(err)
	}
	h.AwaitLog("supervisord upgraded from", 1)
	read = len(h.Read("trace"))
	h.Until("the new image has one processor", one)
	h.Until("the busy daemon has all processors", func() bool {
		for range 100 {
			if err := h.Call(nil, "supervisor.getState"); err != nil {
				t.Fatal(err)
			}
		}
		return all()
	})
	d.Stop()
}
