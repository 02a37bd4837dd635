package supervisor

import (
	"testing"

	"github.com/supvisors/supvisors/internal/config"
)

func TestRemovedJobsAreForgotten(t *testing.T) {
	active, coming := job("active", "run", "@every 1h"), job("coming", "run", "@every 1h")
	reload := func(d *Deps) {
		d.Reload = func() (*config.Config, error) { return &config.Config{Groups: []config.Group{coming}}, nil }
	}
	inWorldOf(t, &config.Config{Groups: []config.Group{active}}, reload, func(t *testing.T, w *world) {
		stays := map[string]bool{"active": true, "coming": true, "removed": false, "coming:renamed": false}
		w.jobs.mu.Lock()
		for name := range stays {
			w.jobs.set(name, Job{Stopped: true})
		}
		w.jobs.mu.Unlock()
		if err := w.stage(func(*config.Config) error { return nil }); err != nil {
			t.Fatal(err)
		}
		for name, want := range stays {
			if got := w.jobs.get(name) != (Job{}); got != want {
				t.Errorf("%s is remembered: %v, want %v", name, got, want)
			}
		}
	})
}
