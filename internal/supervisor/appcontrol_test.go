package supervisor

import (
	"context"
	"testing"
	"time"
)

func TestHoldJobs(t *testing.T) {
	withAppJob(t, slowJob, func(t *testing.T, w *jobWorld) {
		w.expectAt(110, "RUNNING v1 next 200")
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if _, err := w.HoldJobs(ctx, "g"); err == nil || w.AwaitAppGone(ctx, "g") == nil {
			t.Error("a wait has ended before the run")
		}
		w.expectAt(120, "RUNNING v1 next 200")
		release, err := w.HoldJobs(t.Context(), "g")
		w.must(err)
		if w.HasAppProcesses("g") {
			t.Error("the job still runs")
		}
		w.expectAt(210, "EXITED v1")
		release()
		w.expectAt(310, "RUNNING v1 next 400")
	})
}
