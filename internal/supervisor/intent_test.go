package supervisor

import (
	"testing"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/intent"
)

// TestBook checks that the book says how users have stopped a program and a job.
func TestBook(t *testing.T) {
	groups := []config.Group{job("report", "exit 0 1", "@every 1h"), program("web", "run")}
	inWorld(t, groups, func(t *testing.T, w *world) {
		check := func(step, name string, want intent.Want, via intent.Via) {
			t.Helper()
			book := w.Book(ns(name))
			r := book.Resolve(ns(name), w.deps.Node)
			if r.Want != want || r.Via != via || book.IsStoppedEverywhere() != (want == intent.Stop) {
				t.Errorf("after %s, the book of %s is %+v", step, name, book)
			}
		}
		w.Start()
		check("the start", "web", intent.NoWish, intent.ByName)
		check("the start", "report", intent.NoWish, intent.ByName)
		_, _ = w.StopAll(t.Context(), byName, true)
		check("stop all", "web", intent.Stop, intent.ByAll)
		check("stop all", "report", intent.Stop, intent.ByAll)
		_, _ = w.StopGroup(t.Context(), byName, "web", true)
		check("a stop of the group", "web", intent.Stop, intent.ByGroup)
		_ = w.StopProcess(t.Context(), byName, ns("report"), true)
		check("a stop by name", "report", intent.Stop, intent.ByName)
		_, _ = w.StartAll(t.Context(), byName, true)
		check("start all", "web", intent.NoWish, intent.ByName)
		check("start all", "report", intent.NoWish, intent.ByName)
	})
}
