package crash

import (
	"log/slog"
	"path/filepath"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/testutil/costtest"
)

// BenchmarkKilled measures the report for a process that got SIGKILL, which must not reread thousands of kernel
// messages.
func BenchmarkKilled(b *testing.B) {
	s := Open(filepath.Join(b.TempDir(), "crashes.jsonl"), slog.New(slog.DiscardHandler))
	defer s.Close()
	costtest.Guard(b, costtest.Budget{Allocs: 40, Calls: 15}, func() {
		s.Add(Report{Name: "p", PID: 7, killedAt: time.Now()})
		s.writing.RunWithTimeout()
	})
}
