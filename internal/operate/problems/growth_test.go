package problems

import (
	"context"
	"log/slog"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/state/history/usage"
	"github.com/supvisors/supvisors/internal/supervisor"
	"github.com/supvisors/supvisors/internal/supervisor/event"
	"github.com/supvisors/supvisors/internal/supervisor/stats"
)

func TestLeakLastsUntilRestart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var used stats.Usage
		recorder := usage.New(usage.Config{
			Path:   filepath.Join(t.TempDir(), "usage"),
			Claim:  func() error { return nil },
			Logger: slog.New(slog.DiscardHandler),
			Measure: func() (map[string]stats.Usage, error) {
				used.Memory += 15 << 20
				return map[string]stats.Usage{"web": used}, nil
			},
		})
		defer recorder.Close()
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		go recorder.Run(ctx)
		info := process.Info{Group: "web", Name: "web", State: process.Running, Start: time.Now()}
		processes := func() []supervisor.Process { return []supervisor.Process{{Info: info, Spec: &process.Spec{}}} }
		g := growthFinder{recorder: recorder}
		for minute := 1; minute <= 300; minute++ {
			time.Sleep(time.Minute)
			recorder.HandleEvent(event.Tick{Period: event.Every60})
			synctest.Wait()
			if found := g.find(ctx, processes); (len(found) == 1) != (minute >= 20) {
				t.Fatalf("minute %d: got %+v, want one leak from minute 20 on", minute, found)
			}
		}
		info.Start = time.Now()
		if found := g.find(ctx, processes); len(found) > 0 {
			t.Errorf("after a restart: got %+v", found)
		}
	})
}
