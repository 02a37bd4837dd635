package deploy

import (
	"cmp"
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"strconv"

	"github.com/supvisors/supvisors/internal/api/ops/progress"
	"github.com/supvisors/supvisors/internal/apps/appdata/survey"
	"github.com/supvisors/supvisors/internal/apps/appdir"
	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/process"
)

// Both versions of an app serve after checkWritten, while the spare soaks and the replicas are replaced. Both accept
// writes in that time, so neither a commit nor a rollback saves all files. This file handles those of the version that
// goes, once its processes have stopped.

// switchFromReplaced returns the switch from a version that has been replaced to the version with the options of dir.
func switchFromReplaced(dir appdir.Dir, replaced, used int) appdir.Switch {
	return appdir.Switch{Dir: dir, From: appdir.Usage{Folder: appdir.FolderOf(replaced), Shared: dir.Shared}, To: used}
}

// lateWrites has the messages about the files that a version has written during a deploy.
type lateWrites struct {
	// warnings need no change of the deploy's result. left describes the guarded files that the version in use lacks.
	warnings, left []string
}

// carryLateWrites gives the version app the uploads of the version from, and describes the other files that it lacks.
// c is survey.Replaced or survey.Withdrawn. With written_files=warn, it carries nothing, and only warns of databases.
func (a *apps) carryLateWrites(ctx context.Context, app config.App, from int, c survey.Command) (w lateWrites) {
	receiver, guardsFiles := "the new version", true
	if c == survey.Withdrawn {
		receiver = "the version in use"
	}
	err := a.inPathOf(&app, func(dir appdir.Dir) error {
		dir.TemplateTargets = a.targets(app.Name)
		s := switchFromReplaced(dir, from, app.Version)
		found, err := s.Survey(ctx, c)
		guardsFiles = found.GuardsDeploys
		if messages := found.Explain(c, survey.Refuse); guardsFiles && len(messages) > 0 && app.Version > 0 {
			count, carryErr := s.CarryOverUploads(ctx)
			found, err = s.Survey(ctx, c)
			err = cmp.Or(carryErr, err)
			if count > 0 {
				w.warnings = append(w.warnings, fmt.Sprintf("%s; %s has got the uploads among these files, but the "+
					"next deploy would be refused: %s", messages[0].Problem, receiver, messages[0].Remedy))
			}
		}
		current := filepath.Join(dir.Path, appdir.CurrentLink)
		unshared := filepath.Join(dir.Path, appdir.UnsharedFolder, strconv.Itoa(from))
		for _, m := range found.Explain(c, survey.Refuse) {
			text := fmt.Sprintf("%s: copy what you need to %s, and %s. When that version is removed, the files move to %s",
				m.Problem, current, m.Remedy, unshared)
			if c == survey.Withdrawn { // The node removes that version as soon as the deploy has ended.
				text = fmt.Sprintf("%s, which the node moves to %s: take what you need from there, and %s",
					m.Problem, unshared, m.Remedy)
			}
			w.left = append(w.left, text)
		}
		return err
	})
	if err != nil {
		w.left = append(w.left, err.Error())
	}
	if !guardsFiles {
		return lateWrites{warnings: w.left}
	}
	return w
}

// warnOfLateWrites adds warnings to the history of an app, and returns them as notes.
func (a *apps) warnOfLateWrites(ctx context.Context, name string, texts []string) (notes []progress.Note) {
	for _, text := range texts {
		text = "warning: during the deploy, " + text
		a.local.recordResult(ctx, name+": "+text, "", nil)
		notes = append(notes, progress.Message(text))
	}
	return notes
}

// settleLateWrites is the part of a deploy's Commit task that carries the late uploads over to the new version. Any
// other guarded file that this version lacks degrades the deploy.
func (a *apps) settleLateWrites(ctx context.Context, t rollout.Task, o *rollout.Outcome) {
	name, replaced := t.Rollout.Subject.Name(), t.Inventory.Committed.Number
	app, isHere := a.local.Supervisor.Loaded().App(name)
	if !isHere || replaced == 0 || t.Rollout.ReusesVersion || !t.Version.Is(t.Rollout.To) {
		return
	}
	w := a.carryLateWrites(ctx, app, replaced, survey.Replaced)
	o.Notes = append(o.Notes, a.warnOfLateWrites(ctx, name, w.warnings)...)
	for _, text := range w.left {
		a.local.recordResult(ctx, name+": during the deploy, "+text, "", nil)
		o.LeftFiles = append(o.LeftFiles, a.local.NodeName+": "+text)
	}
	o.LeftFiles = limitLines(o.LeftFiles)
	o.Failing = append(o.Failing, o.LeftFiles...)
}

// findWithdrawn returns the new version of an app that a Rollback task is about to withdraw. It returns false if there
// is none, or if that version has never served on this node.
func (d *driver) findWithdrawn(t rollout.Task) (withdrawn config.App, found bool) {
	subject, tried := t.Rollout.Subject, t.Inventory.Trial
	failedStart, _ := d.failedStarts.LoadAndDelete(subject)
	withdrawn, isHere := d.deps.Supervisor.Loaded().App(subject.Name())
	switch {
	case subject.Kind() != rollout.App, !isHere, tried == nil, tried.Version.Number != withdrawn.Version:
		return withdrawn, false
	case slices.ContainsFunc(t.Inventory.Retained, tried.Version.Is): // A user's rollback has failed.
		return withdrawn, false
	case tried.Version.Is(t.Rollout.Complete()): // The node has missed the commit, and catches up next.
		return withdrawn, false
	case failedStart != tried.Rollout:
		return withdrawn, true
	}
	// The Master may have started a replica that the trial has not watched.
	for _, p := range d.deps.Supervisor.Processes() {
		isOfVersion := p.Spec.App.Name == withdrawn.Name && p.Spec.App.Version == withdrawn.Version
		found = found || isOfVersion && p.Info.State == process.Running && !p.Info.Gate.IsWithheld
	}
	return withdrawn, found
}

// settleWithdrawnWrites is the part of a Rollback task that carries the uploads of a withdrawn version over to the
// version in use. It returns warnings, because the deploy has failed anyway.
func (d *driver) settleWithdrawnWrites(
	ctx context.Context, a *apps, r *rollout.Rollout, withdrawn config.App,
) []progress.Note {
	app, isHere := d.deps.Supervisor.Loaded().App(withdrawn.Name)
	if !isHere { // The app's first deploy on this node has failed.
		app = withdrawn
		app.Version = 0
	}
	if app.Version == withdrawn.Version { // The node could not roll back.
		return nil
	}
	if r.Phase == rollout.RollingBack && d.snapshot().isReady {
		d.awaitReplicas(ctx, r, assignTimeout, findWithdrawnSurplus)
	}
	// As after a commit, the file that was deployed says which files count.
	app.Disposable, app.WrittenFiles = withdrawn.Disposable, withdrawn.WrittenFiles
	w := a.carryLateWrites(ctx, app, withdrawn.Version, survey.Withdrawn)
	return a.warnOfLateWrites(ctx, app.Name, append(w.warnings, limitLines(w.left)...))
}

// findWithdrawnSurplus returns the spares and the added replicas of a failed deploy that the Master has yet to take
// from the local node. Those that stay until another replica serves count as stuck, because that may never happen.
func findWithdrawnSurplus(v *cluster.View, r *rollout.Rollout) (b replicaBacklog) {
	for _, change := range r.Replicas {
		p := v.Program(change.Program)
		if p == nil || !p.IsService() {
			continue
		}
		for _, surplus := range p.Surplus {
			switch {
			case surplus.Nick != v.Self.Nick, !change.Adds(surplus.Index):
			case surplus.IsStandIn:
				b.stuck = append(b.stuck, describeUnstopped(surplus))
			default:
				b.changing = append(b.changing, describeUnstopped(surplus))
			}
		}
		if spare := p.Spare(); spare != nil && spare.Nick == v.Self.Nick {
			b.stuck = append(b.stuck, describeUnstopped(*spare))
		}
	}
	return b
}
