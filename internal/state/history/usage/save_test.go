package usage

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/supvisors/supvisors/internal/process"
)

// kill ends the daemon without a last write.
func (n *node) kill() {
	n.t.Helper()
	n.stop()
	n.lockDisk()
	defer n.unlockDisk()
	if err := n.store.close(); err != nil {
		n.t.Error(err)
	}
}

// countValue returns how many steps of a series have a value.
func countValue(series []float64, value float64) int {
	return len(slices.DeleteFunc(slices.Clone(series), func(v float64) bool { return v != value }))
}

func TestKillLosesAtMostOneMinute(t *testing.T) {
	for _, downtime := range []time.Duration{time.Second, time.Hour} {
		t.Run(fmt.Sprint("down for ", downtime), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				dir := t.TempDir()
				wantMinutes := 0
				for _, minutes := range []int{1, 3, 14, 2} {
					n := start(t, dir)
					n.work["web"] = 0.5
					n.is("web", process.Running)
					n.advance(time.Duration(minutes)*time.Minute + (time.Minute - time.Second))
					n.kill()
					wantMinutes += minutes
					time.Sleep(downtime)
					time.Sleep(time.Until(time.Now().Add(time.Minute - 1).Truncate(time.Minute)))
				}
				// The second daemon shows that the first one has merged each checkpoint only once.
				for range 2 {
					n := start(t, dir)
					h := n.read(6*time.Hour, "web")
					web := h.Programs["web"]
					if sum(web.Up) != float64(60*wantMinutes) || countValue(web.CPU, 50) != wantMinutes {
						t.Errorf("web was up for %v s and measured %d times, want %d minutes",
							sum(web.Up), countValue(web.CPU, 50), wantMinutes)
					}
					if got := countValue(h.Host.CPU, 37.5); got != wantMinutes {
						t.Errorf("the host was measured %d times, want %d", got, wantMinutes)
					}
					n.ends()
				}
			})
		})
	}
}

func TestHangingDisk(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := start(t, t.TempDir())
		n.advance(time.Minute)
		n.lockDisk() // A write that hangs holds this lock.
		n.advance(8 * time.Hour)
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if _, err := n.Read(ctx, nil, time.Hour); !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("Read returned %v, want a timeout", err)
		}
		if len(n.recent) > maxRecent {
			t.Errorf("%d portions wait in memory, want at most %d", len(n.recent), maxRecent)
		}
		n.stop()
		n.unlockDisk()
		if got := countValue(n.read(time.Hour).Host.Memory, 60); got != 59 {
			t.Errorf("the host was measured in %d complete minutes of the last hour, want 59", got)
		}
		n.ends()
	})
}

// TestCheckpointFormat opens the file of a daemon that recorded its host, and was killed after 25 minutes of the year
// 2000.
func TestCheckpointFormat(t *testing.T) {
	const sample = "testdata/usage-killed.jsonl"
	copyFile := func(from, to string) {
		data, err := os.ReadFile(from)
		if err == nil {
			err = os.WriteFile(to, data, 0o644)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	dir := t.TempDir()
	file := filepath.Join(dir, "usage.jsonl")
	if *update {
		synctest.Test(t, func(t *testing.T) {
			n := start(t, dir)
			n.is("web", process.Running)
			n.advance(25 * time.Minute)
			n.kill()
		})
		copyFile(file, sample)
	}
	copyFile(sample, file)
	synctest.Test(t, func(t *testing.T) {
		time.Sleep(time.Hour)
		n := start(t, dir)
		defer n.ends()
		for during, steps := range map[time.Duration]int{6 * time.Hour: 25, 24 * time.Hour: 3} {
			h := n.read(during, "web")
			if names := slices.Collect(maps.Keys(h.Programs)); len(names) != 1 || sum(h.Programs["web"].Up) != 25*60 {
				t.Errorf("%v: got the programs %q, web up for %v s", during, names, sum(h.Programs["web"].Up))
			}
			got := []int{
				countValue(h.Host.CPU, 37.5), countValue(h.Host.Memory, 60),
				countValue(h.Host.Disks["/"], 80), countValue(h.Host.Disks["/var/my data"], 0),
				len(h.Known) - countValue(h.Host.CPU, -1),
			}
			if !slices.Equal(got, slices.Repeat([]int{steps}, len(got))) {
				t.Errorf("%v: the series of the host have %v measured steps, want %d each", during, got, steps)
			}
		}
	})
}
