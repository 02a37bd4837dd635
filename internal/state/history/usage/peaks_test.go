package usage

import (
	"os"
	"path/filepath"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/supvisors/supvisors/internal/process"
)

// TestLongHistoryKeepsPeaks reads a peak of one minute from a new file, and from the golden file.
func TestLongHistoryKeepsPeaks(t *testing.T) {
	const golden = "testdata/usage-peaks.jsonl"
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		file := filepath.Join(dir, "usage.jsonl")
		n := start(t, dir)
		n.is("web", process.Running)
		for i := range 30 {
			n.work["web"] = 0.1
			if i == 15 {
				n.work["web"] = 0.9
			}
			n.advance(time.Minute)
		}
		n.ends()
		if *update {
			copyFile(t, file, golden)
		}
		for _, source := range []string{file, golden} {
			copyFile(t, source, file)
			n = start(t, dir)
			web := n.read(24*time.Hour, "web").Programs["web"]
			if mean, peak := slices.Max(web.CPU), slices.Max(web.PeakCPU); mean != 18 || peak != 90 {
				t.Errorf("%s: got the highest mean %v and the peak %v, want 18 and 90", source, mean, peak)
			}
			n.ends()
		}
	})
}

func TestAggregateKeepsMemoryPeak(t *testing.T) {
	got := aggregate([]slot{{cpu: 1, memory: 100}, {}, {cpu: 1, memory: 500}})
	if want := (slot{cpu: 1, memory: 300, memoryExcess: 200}); got != want {
		t.Errorf("got %+v, want %+v", got, want)
	}
}

func copyFile(t *testing.T, from, to string) {
	t.Helper()
	data, err := os.ReadFile(from)
	if err == nil {
		err = os.WriteFile(to, data, 0o600)
	}
	if err != nil {
		t.Fatal(err)
	}
}
