package appdata

import (
	"context"
	"errors"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/apps/appdata/datadir"
	"github.com/supvisors/supvisors/internal/apps/appdata/survey"
	"github.com/supvisors/supvisors/internal/cluster/sticky"
)

// checkInterval is the time between two looks at what no event announces, such as a user who removes a folder.
const checkInterval = 5 * time.Second

// A follower carries out the duties that the marks give this node for one app.
type follower struct{ *keeper }

func (f *follower) step(ctx context.Context, _ bool) time.Duration {
	if f.bestClaim().IsZero() && f.dir.Mark().Staged.IsZero() {
		if app, isHere := f.Supervisor.Loaded().App(f.app); isHere && f.setFolders(app) != nil {
			return checkInterval
		}
		return never
	}
	err := f.doDuties(ctx)
	if err != nil && ctx.Err() == nil && f.found().dutyErr == nil {
		f.Env.Log.Error("cannot bring the data of an app in line with its marks", "app", f.app, "error", err)
	}
	r, p := f.dir.Record(), f.placement()
	asides := slices.DeleteFunc(slices.Clone(r.Asides), func(a datadir.Aside) bool { return !a.HoldsOwnWrites() })
	if found := f.found(); !found.copyingSince.IsZero() && found.shrinkage == "" {
		_ = f.checkShrinkage() // A loss of data is reported as a problem, which the copier checks again.
	}
	watchesCopies := f.reviewCopies(ctx)
	isLost := p.State == sticky.Lost
	var hint string
	if isLost {
		hint = adviseOnLoss(f.app, listCopies(f.peers.survey(ctx, f.app, quickSurvey)))
	}
	f.note(func(found *findings) {
		found.dutyErr, found.asides, found.lostHint = err, asides, hint
	})
	switch {
	case err == nil && !r.Mark.Live.IsZero() && f.rollouts.IsRollingOut(f.app):
		return firstSearch // The shared folders are watched again as soon as the roll-out has ended.
	case err != nil, len(asides) > 0, watchesCopies, !r.Mark.Live.IsZero(), !r.Mark.Staged.IsZero():
		return checkInterval
	case isLost:
		return 3 * checkInterval
	}
	return never
}

func (f *follower) doDuties(ctx context.Context) error {
	for ctx.Err() == nil {
		var checkErr, err error
		if app, isHere := f.Supervisor.Loaded().App(f.app); isHere {
			checkErr = f.setFolders(app)
			if !f.rollouts.IsRollingOut(f.app) { // See unwatchShared.
				checkErr = errors.Join(checkErr, f.dir.SetSharedItems(app.Shared))
			}
		}
		checkErr = errors.Join(checkErr, f.dir.Check(), f.storeCause(f.Scheduler.View().DataCause(f.app)))
		f.Marks.publish(f.app)
		p := f.placement()
		switch f.nextDuty(p) {
		case sticky.Learn:
			err = f.dir.Learn(p.Claim)
		case sticky.Unmark:
			err = f.dir.Unmark()
		case sticky.SetAside:
			err = f.setAside(ctx, f.hasOwnWrites)
		case sticky.Install:
			err = f.install(ctx)
		case sticky.DropStaged, sticky.NoDuty:
			return errors.Join(checkErr, f.cleanUp(ctx))
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// nextDuty is like Mark.NextDuty, but first finishes what was interrupted on disk.
func (f *follower) nextDuty(p sticky.Placement) sticky.Duty {
	r, m := f.dir.Record(), f.dir.Mark()
	hasArrived := f.Scheduler.View().DataMarks(f.app)[p.Node].Live.Is(m.Known)
	switch duty := m.NextDuty(p); {
	case duty == sticky.Learn:
		return duty
	case r.IsInstalling && !m.Staged.IsZero():
		return sticky.Install
	case r.Clearing != "" && m.Live.IsZero() && m.Known.Node != "":
		return sticky.SetAside
	case duty == sticky.SetAside && m.Known.Is(r.Handover) && !hasArrived:
		return sticky.NoDuty // Until the target of a move has the data in place, this data may be all there is.
	default:
		return duty
	}
}

// hasOwnWrites reports whether the data on this node has writes that its successor lacks.
func (f *follower) hasOwnWrites(ctx context.Context) bool {
	r := f.dir.Record()
	switch {
	case r.Mark.Known.Is(r.Handover):
		return false
	case r.Mark.Live.IsZero() && !r.Mark.Known.Is(r.Temporary):
		// Every eligible node has the files with which versions seed the data, and a former data node keeps settings.
		files := f.findWrittenData(ctx)
		if slices.ContainsFunc(files, survey.Finding.IsSQLiteData) {
			return true
		}
		return len(files) > 0 && len(r.Asides) == 0 && f.hasRun()
	}
	s, err := f.peers.askStatus(ctx, r.Mark.Known.Node, f.app, quickSurvey)
	if err != nil || s.Restored.Node != f.NodeName {
		return true
	}
	return r.Folders.HasWritesAfter(s.Restored.Time)
}

// setAside empties the app's folders once it has stopped.
func (k *keeper) setAside(ctx context.Context, hasOwnWrites func(context.Context) bool) error {
	if err := k.awaitStop(ctx); err != nil {
		return err
	}
	before := k.lastAside()
	if err := k.rollouts.CollectSaves(k.app); err != nil {
		k.Env.Log.Warn("a shared file stays in the folder of its version", "app", k.app, "error", err)
	}
	app, _ := k.Supervisor.Loaded().App(k.app)
	if err := k.dir.SetAside(hasOwnWrites(ctx), app.Shared, k.listUsedByOthers()); err != nil {
		return err
	}
	for _, text := range k.describeAsideSince(before) {
		k.record(ctx, "%s", text)
	}
	return nil
}

// lastAside returns the paths of the data that was set aside last.
func (k *keeper) lastAside() string {
	asides := k.dir.Record().Asides
	if len(asides) == 0 {
		return ""
	}
	return strings.Join(asides[len(asides)-1].Paths, " and ")
}

// describeAsideSince returns a note for the user if more data has been set aside. The argument is an earlier result of
// lastAside.
func (k *keeper) describeAsideSince(before string) []string {
	if last := k.lastAside(); last != before {
		return []string{
			"the former data of " + k.app + " on " + k.NodeName + " is set aside in " + last,
			"if you ever need that former data, this rewinds the app to it: " + k.restoreCommand(filepath.Base(last)),
		}
	}
	return nil
}

func (f *follower) install(ctx context.Context) error {
	if !f.dir.Record().IsInstalling {
		if err := f.setAside(ctx, f.hasOwnWrites); err != nil {
			return err
		}
	}
	return f.dir.Install(func() {
		if err := f.rollouts.AdoptData(f.app); err != nil { // The start shows whether the app can do without.
			f.Env.Log.Warn("cannot prepare the shared paths of an app", "app", f.app, "error", err)
		}
	})
}

// cleanUp removes what an interrupted command has left: a temporary claim, or staged data that cannot win any more.
func (f *follower) cleanUp(ctx context.Context) error {
	m := f.dir.Mark()
	isTemporary := !m.Live.IsZero() && m.Live.Is(m.Known) && m.Live.Is(f.dir.Record().Temporary)
	if !isTemporary && m.Staged.IsZero() {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, checkInterval)
	defer cancel()
	ctx, end, err := f.turns.take(ctx, background)
	if err != nil {
		return nil // The command still runs.
	}
	defer end()
	switch {
	case m != f.dir.Mark():
		return nil
	case isTemporary:
		return f.release(ctx)
	case m.Known.Node != "" && !m.Known.Beats(m.Staged):
		s, err := f.peers.askStatus(ctx, m.Known.Node, f.app, quickSurvey)
		if err != nil || s.IsChanging || !s.Known.Is(m.Known) {
			return nil // The source may have decided for the staged data, or may still do so.
		}
	}
	defer f.Marks.publish(f.app)
	return f.dir.DropStaged()
}
