package deploy

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/supvisors/supvisors/internal/api/ops/progress"
	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/process"
)

const (
	// waitInterval is the interval for polling what a task is waiting for. It limits the rate of notes.
	waitInterval = time.Second
	// maxNotesPerWait keeps a process whose answers keep changing from crowding out the others.
	maxNotesPerWait = 5
)

// reportWaits adds the noticeable waits of an app's task to the notes of its roll-out, until stop is called.
func (d *driver) reportWaits(ctx context.Context, t rollout.Task) (stop func()) {
	if t.Rollout.Subject.Kind() != rollout.App || t.Action == rollout.ReplaceSpared {
		return func() {}
	}
	ctx, cancel := context.WithCancel(ctx)
	var reporter sync.WaitGroup
	reporter.Go(func() {
		filter := waitFilter{}
		for ticks := time.Tick(waitInterval); ctx.Err() == nil; {
			for _, note := range filter.selectNews(time.Now(), d.describeWaits(t)) {
				d.noteWait(t.Rollout.Subject, note)
			}
			select {
			case <-ticks:
			case <-ctx.Done():
			}
		}
	})
	return func() {
		cancel()
		reporter.Wait()
	}
}

// reportSoak tells users that a node begins the soak of an app.
func (d *driver) reportSoak(r *rollout.Rollout) {
	if r.Subject.Kind() == rollout.App && r.Soak > progress.NoticeableWait {
		note := newWait("the soak of " + r.Soak.String() + " to end")
		note.Display = "waiting for the observation period (--soak) of " + r.Soak.String() + " to end"
		d.noteWait(r.Subject, note)
	}
}

func (d *driver) noteWait(subject rollout.Subject, note progress.Note) {
	d.dispatch(func(c *rollout.Core) { c.NoteWait(subject, note) })
}

// newWait returns the note for a phrase that completes "waiting for". The phrase may quote the response of a program.
func newWait(phrase string) progress.Note {
	return progress.New(progress.KindWait, "waiting for "+progress.EscapeControls(phrase))
}

// describeWaits returns the current waits of a task. Each has a key that stays the same while the wait lasts.
func (d *driver) describeWaits(t rollout.Task) map[string]progress.Note {
	waits := map[string]progress.Note{}
	switch t.Action {
	case rollout.Prepare:
		waits["task"] = newWait("the version to be unpacked and prepared")
	case rollout.Migrate:
		waits["task"] = newWait("the prepare_once command")
	case rollout.RunAfter:
		waits["task"] = newWait("the after command")
	case rollout.CheckSite:
		waits["task"] = newWait("the front page to serve")
	case rollout.Launch:
		for _, text := range findUnsettled(d.deps.Scheduler.View(), &t.Rollout).changing {
			waits[text] = newWait("a replica: " + text)
		}
	case rollout.Try, rollout.Confirm, rollout.Rollback, rollout.Commit:
		isInApp := func(spec *process.Spec) bool { return spec.App.Name == t.Rollout.Subject.Name() }
		for name, wait := range d.deps.Supervisor.DescribeWaits(isInApp) {
			note := newWait(name.String() + " " + wait.Phrase)
			note.Process = name.String()
			if wait.HasFailedCheck {
				note.Kind = progress.KindFailedCheck
			}
			waits[note.Process] = note
		}
	}
	return waits
}

// waitFilter remembers the current waits of a task by their keys, and selects those that users should see.
type waitFilter map[string]*observedWait

type observedWait struct {
	since time.Time
	noted []string
}

// selectNews returns the notes of the waits that have lasted for progress.NoticeableWait. It omits notes that it has
// returned before.
func (f waitFilter) selectNews(now time.Time, current map[string]progress.Note) (news []progress.Note) {
	maps.DeleteFunc(f, func(key string, _ *observedWait) bool { return current[key].Text == "" })
	for key, note := range current {
		if f[key] == nil {
			f[key] = &observedWait{since: now}
		}
		w := f[key]
		isNoticeable := now.Sub(w.since).Round(waitInterval) >= progress.NoticeableWait
		if isNoticeable && len(w.noted) < maxNotesPerWait && !slices.Contains(w.noted, note.Text) {
			w.noted = append(w.noted, note.Text)
			news = append(news, note)
		}
	}
	slices.SortFunc(news, func(a, b progress.Note) int { return cmp.Compare(a.Text, b.Text) })
	return news
}
