package supervisortest

import (
	"io"
	"log/slog"
	"maps"
	"os"
	"strings"
	"sync"
	"testing"

	"github.com/supvisors/supvisors/internal/supervisor/child"
	"github.com/supvisors/supvisors/internal/testutil/fakeprog"
)

// Main runs the tests of a package. It makes the test binary also the fake program that they start, with the roles of
// package fakeprog and those in extra, which may be nil. The role "idle" exits when its Supervisor has gone.
func Main(m *testing.M, extra map[string]fakeprog.Role) {
	if len(os.Args) > 1 && os.Args[1] == child.ShimCommand {
		child.ExecShim(os.Args[2:])
	}
	roles := map[string]fakeprog.Role{"idle": func([]string) { io.Copy(io.Discard, os.Stdin) }}
	maps.Copy(roles, extra)
	fakeprog.Dispatch(roles)
	os.Exit(m.Run())
}

var children = sync.OnceValues(func() (*child.System, error) {
	s, err := child.NewSystem(slog.New(slog.DiscardHandler))
	if err == nil {
		err = s.Subreaper() // as in the daemon
		go s.Run()
	}
	return s, err
})

// Children returns what starts the children of the test process and waits for them, which can be only one.
func Children(tb testing.TB) *child.System {
	tb.Helper()
	s, err := children()
	if err != nil {
		tb.Fatal(err)
	}
	return s
}

// Text is a log in memory.
type Text struct {
	mu  sync.Mutex
	all strings.Builder
}

// Write implements io.Writer.
func (t *Text) Write(p []byte) (int, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.all.Write(p)
}

// String returns what was written so far.
func (t *Text) String() string {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.all.String()
}

// Count returns how often a text was written.
func (t *Text) Count(text string) int { return strings.Count(t.String(), text) }
