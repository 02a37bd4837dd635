package crash

import (
	"log/slog"
	"path/filepath"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/testutil/costtest"
)

// BenchmarkKilled is the report of a process that got SIGKILL. It must not read the thousands of messages of the kernel.
func BenchmarkKilled(b *testing.B) {
	s := Open(filepath.Join(b.TempDir(), "crashes.jsonl"), slog.New(slog.DiscardHandler))
	defer s.Close()
	costtest.Guard(b, costtest.Budget{Allocs: 40, Calls: 15}, func() {
		s.Add(Report{Name: "p", PID: 7, ended: time.Now()})
		s.writing.Try()
	})
}
