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

// Main runs the tests of a package, and is meant to be called from TestMain. It also lets the test binary act
// as the fake child program, with the roles of package fakeprog and those in extra, which may be nil. The role
// "idle" exits when its stdin is closed.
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
		err = s.Subreaper() // The real daemon is a subreaper too.
		go s.Run()
	}
	return s, err
})

// Children returns the child.System that spawns and reaps the children of the test binary. All tests share it,
// because a process can have only one reaper.
func Children(tb testing.TB) *child.System {
	tb.Helper()
	s, err := children()
	if err != nil {
		tb.Fatal(err)
	}
	return s
}

// Text is an in-memory log that is safe for concurrent use.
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

// Count returns the number of occurrences of text in the log.
func (t *Text) Count(text string) int { return strings.Count(t.String(), text) }
