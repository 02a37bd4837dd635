package supervisor

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"runtime"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/activitylog"
	"github.com/supvisors/supvisors/internal/supervisor/event"
	"github.com/supvisors/supvisors/internal/testutil/slowtest"
)

// TestChangesSideBySide runs concurrent clients that add, remove, start, stop and resize the same groups, and
// sometimes cancel. Afterwards, all processes must be able to start.
func TestChangesSideBySide(t *testing.T) {
	const two = "numprocs=2\nprocess_name=%(program_name)s_%(process_num)d"
	conf := section("p", "run", two, "startsecs=0") + section("q", "exit 1 0.3", two) +
		section("r", "linger 0.2", two) +
		"[eventlistener:ears]\ncommand=listen\nevents=EVENT\nstdout_logfile=NONE\nstderr_logfile=NONE\n" + two + "\n"
	inWorldOfFile(t, conf, func(t *testing.T, w *world, _ func(string)) {
		w.Start()
		var clients sync.WaitGroup
		for i := range 8 {
			clients.Go(func() {
				r := rand.New(rand.NewPCG(uint64(i), 1))
				for range 300 {
					ctx, cancel := context.WithTimeout(t.Context(), time.Duration(r.IntN(1000))*time.Millisecond)
					w.change(ctx, r)
					cancel()
				}
			})
		}
		clients.Wait()
		time.Sleep(time.Minute)
		for _, name := range []string{"p", "q", "r", "ears"} {
			if err := w.AddGroup(t.Context(), name); err != nil && !errors.Is(err, ErrAlreadyAdded) {
				t.Error(err)
			}
		}
		for _, p := range w.Processes() {
			if err := w.StartProcess(t.Context(), byName, p.Info.Namespec(), false); err != nil &&
				!errors.Is(err, process.ErrAlreadyStarted) {
				t.Errorf("start %s: %v", p.Info.Name, err)
			}
		}
		for _, line := range w.log.take("") {
			if strings.Contains(line, "panic") || strings.Contains(line, "stray") {
				t.Error(line)
			}
		}
	})
}

// change makes a random request. Errors are ignored, because most requests are rejected.
func (w *world) change(ctx context.Context, r *rand.Rand) {
	group := []string{"p", "q", "r", "ears"}[r.IntN(4)]
	one := process.Namespec{Group: group, Process: fmt.Sprint(group, "_", r.IntN(3))}
	switch r.IntN(9) {
	case 0:
		_, _, _ = w.SetNumprocs(ctx, group, 1+r.IntN(4))
	case 1:
		_, _ = w.StopGroup(ctx, byName, group, true)
		_ = w.RemoveGroup(ctx, group)
	case 2:
		_ = w.AddGroup(ctx, group)
	case 3:
		_ = w.StartProcess(ctx, byName, one, r.IntN(2) == 0)
	case 4:
		_ = w.StopProcess(ctx, byName, one, r.IntN(2) == 0)
	case 5:
		_ = w.SignalProcess(ctx, one, syscall.SIGKILL)
	case 6:
		if changes, err := w.Reread(); err == nil {
			_ = updateAll(ctx, w.Supervisor, changes)
		}
	case 7:
		_, _ = w.StartAll(ctx, byName, false)
	case 8:
		w.Counted()
		w.Pools()
	}
}

// manyGroups returns a Supervisor without groups, and a function that updates it to n groups.
func manyGroups(tb testing.TB) (apply func(n int), s *Supervisor) {
	wanted := &config.Config{}
	s, err := New(&config.Config{}, Deps{
		Spawner: &fakeSpawner{},
		Log:     &activitylog.Log{Logger: slog.New(slog.DiscardHandler)},
		Bus:     event.NewBus(),
		Reload:  func() (*config.Config, error) { return wanted, nil },
	})
	if err != nil {
		tb.Fatal(err)
	}
	s.Start()
	tb.Cleanup(func() { _ = s.Shutdown(context.Background()) })
	return func(n int) {
		wanted = &config.Config{}
		for i := range n {
			wanted.Groups = append(wanted.Groups, program(fmt.Sprint("program-", i), "run", manual))
		}
		changes, err := s.Reread()
		if err == nil {
			err = updateAll(context.Background(), s, changes)
		}
		if err != nil || len(s.Processes()) != n {
			tb.Fatal(len(s.Processes()), err)
		}
	}, s
}

// TestUpdateGrowsWithTheGroups compares the cost per group for 1,000 and 10,000 groups. It measures
// allocations, which do not depend on the machine's speed.
func TestUpdateGrowsWithTheGroups(t *testing.T) {
	slowtest.SkipIfShort(t)
	perGroup := func(n int) float64 {
		apply, _ := manyGroups(t)
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		apply(n)
		apply(0)
		runtime.ReadMemStats(&after)
		return float64(after.TotalAlloc-before.TotalAlloc) / float64(n)
	}
	if few, many := perGroup(1000), perGroup(10000); many > 1.5*few {
		t.Errorf("a group takes %.0f bytes among 1,000 and %.0f among 10,000", few, many)
	}
}

// BenchmarkGroups measures the time per group to add, query and remove 1,000 and 10,000 groups.
func BenchmarkGroups(b *testing.B) {
	sizes := []int{1000, 10000}
	spent := map[string][2]time.Duration{}
	for b.Loop() {
		for i, n := range sizes {
			apply, s := manyGroups(b)
			for _, step := range []struct {
				name string
				// times repeats the step, because a single query is too short and would mostly measure page
				// faults.
				times int
				do    func()
			}{
				{"add", 1, func() { apply(n) }},
				{"ask", 50, func() { s.Processes() }},
				{"remove", 1, func() { apply(0) }},
			} {
				begin := time.Now()
				for range step.times {
					step.do()
				}
				both := spent[step.name]
				both[i] += time.Since(begin) / time.Duration(step.times)
				spent[step.name] = both
			}
		}
	}
	for name, both := range spent {
		few, many := float64(both[0])/float64(b.N*sizes[0]), float64(both[1])/float64(b.N*sizes[1])
		b.ReportMetric(few, name+"-ns/group-of-1000")
		b.ReportMetric(many/few, name+"-ratio")
	}
}
