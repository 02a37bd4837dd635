package appdata

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path"
	"reflect"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/supvisors/supvisors/internal/api/doctor"
	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/apps/appdata/datadir"
	"github.com/supvisors/supvisors/internal/apps/appdata/snapshot"
	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/config"
)

// This file takes the snapshots before the commands of a deploy, and records how those commands have ended.

// slowSnapshot is the time after which a deploy shows the progress of a snapshot, and the time between two such lines.
const slowSnapshot = 3 * time.Second

// TakeSnapshot keeps the data of an app before a roll-out runs prepare or prepare_once. It does nothing unless this is the
// data node, and data exists. next is the coming version. collectSaves is Rollouts.CollectSaves for a roll-out that is under
// way. A snapshot never fails a deploy, so report receives a warning instead, and also the progress.
func (p *Part) TakeSnapshot(
	ctx context.Context, next config.App, t rollout.Task, collectSaves func() error, report func(line string),
) {
	k := p.findKeeper(next.Name)
	if k == nil || k.bestClaim().Node != k.NodeName || !k.dir.Record().Folders.HasFiles() {
		return
	}
	s := &deploySnapshot{keeper: k, next: next, collectSaves: collectSaves}
	s.Deploy, s.Version, s.PrecedesMigration = t.Rollout.ID.StartedAt, t.Version.Number, t.Action == rollout.Migrate
	s.Generation = k.bestClaim().Generation
	if used, isHere := k.Supervisor.Loaded().App(k.app); isHere {
		for _, item := range next.Shared {
			s.Lacks = append(s.Lacks, listUnshared(used, item)...)
		}
	}
	result := make(chan error)
	go func() { result <- s.take(ctx) }()
	var reported string
	for {
		select {
		case <-time.After(slowSnapshot):
			line := fmt.Sprintf("taking a snapshot of the data: %s of %s",
				ops.FormatSize(float64(s.done.Load())), ops.FormatSize(float64(s.total.Load())))
			if line != reported {
				report(line)
				reported = line
			}
		case err := <-result:
			if err != nil && ctx.Err() == nil {
				text := fmt.Sprintf("the snapshot of the data of %s %s is skipped: %v",
					k.app, describeMoment(s.Snapshot), err)
				k.record(ctx, "%s", text)
				report("warning: " + text)
			}
			return
		}
	}
}

// A deploySnapshot is a snapshot that is being taken.
type deploySnapshot struct {
	*keeper
	datadir.Snapshot
	next         config.App
	collectSaves func() error
	// done and total count bytes.
	done, total atomic.Int64
}

var errOverBudget = errors.New("it does not fit, because snapshots take at most a quarter of the free disk space: " +
	"free some space, or set snapshots=0")

func (s *deploySnapshot) take(ctx context.Context) error {
	ctx, end, err := s.turns.take(ctx, urgent)
	if err != nil {
		return err
	}
	defer end()
	if err := cmp.Or(s.checkLive(s.bestClaim()), s.dir.MakeHome()); err != nil {
		return err
	}
	source := s.describeSource()
	size, err := source.Size(ctx)
	if err != nil {
		return err
	}
	s.total.Store(size)
	if size > s.pruner.budget() {
		return errOverBudget
	}
	if err := s.copyData(ctx, source); err != nil {
		return err
	}
	s.pruner.step(ctx, true)
	s.pruner.worker.wake()
	if _, err := os.Stat(s.dir.SnapshotPath(s.Snapshot)); err != nil {
		return errOverBudget
	}
	return nil
}

// describeSource returns the data of the version in use, which may have another user and other folders than the next.
func (s *deploySnapshot) describeSource() snapshot.Source {
	source := s.source(s.next, s.dir.Home())
	if used, isHere := s.Supervisor.Loaded().App(s.app); isHere {
		source = s.source(used, s.dir.Home())
		source.Accounts = append(source.Accounts, accountsOf(s.next)...)
	}
	source.Reserve = doctor.LowDiskLimit
	source.Pause = func(ctx context.Context) ([]int, func() error, error) { return s.pauseAnd(ctx, s.collectSaves) }
	return source
}

func (s *deploySnapshot) copyData(ctx context.Context, source snapshot.Source) error {
	if s.rollouts.HasSaves(s.app) { // The data would seem unchanged without the files that a pause collects.
		_, resume, err := source.Pause(ctx)
		if err != nil {
			return err
		}
		_ = resume() // No file was read in this pause.
	}
	receiver := &snapshot.Receiver{Dir: s.dir.IncomingSnapshot(), Reserve: doctor.LowDiskLimit}
	if all := s.dir.Snapshots(); len(all) > 0 {
		receiver.Base = s.dir.SnapshotPath(all[len(all)-1])
	}
	release := s.pruner.hold(receiver.Base, true)
	defer release()
	defer snapshot.Remove(receiver.Dir)
	defer receiver.Close()
	result, err := snapshot.CopyLocally(ctx, source, receiver, s.done.Store)
	if err != nil {
		return err
	}
	s.Time, s.Bytes = result.Time, result.Bytes
	s.Snapshot, err = s.dir.AddSnapshot(s.Snapshot)
	return err
}

func describeMoment(s datadir.Snapshot) string {
	if s.PrecedesMigration {
		return fmt.Sprintf("before prepare_once of version %d", s.Version)
	}
	return fmt.Sprintf("before prepare of version %d", s.Version)
}

// snapshotsOf returns the snapshots of the deploy that began at a time, oldest first.
func (k *keeper) snapshotsOf(deploy int64) []datadir.Snapshot {
	return slices.DeleteFunc(k.dir.Snapshots(), func(s datadir.Snapshot) bool { return s.Deploy != deploy })
}

// SettleSnapshots records that a roll-out has put its version in use, which lets older snapshots expire.
func (p *Part) SettleSnapshots(r *rollout.Rollout) {
	k := p.findKeeper(r.Subject.Name())
	if k == nil {
		return
	}
	k.updateSnapshots(func(s *datadir.Snapshot) {
		switch {
		case !r.ReusesVersion:
			s.HasSucceeded = s.HasSucceeded || s.Deploy == r.ID.StartedAt
			s.IsUnfinished = false
		case s.Version == r.To.Number:
			s.UndoneBy = 0
		case s.Version > r.To.Number && s.HasSucceeded:
			s.UndoneBy = cmp.Or(s.UndoneBy, r.ID.StartedAt)
		}
	})
}

// WatchMigration calls migrate, which runs prepare_once, and returns its error. The snapshot is marked beforehand, so
// that a migration that a power cut interrupts counts as failed.
func (p *Part) WatchMigration(ctx context.Context, r *rollout.Rollout, migrate func() error) error {
	k := p.findKeeper(r.Subject.Name())
	if k == nil {
		return migrate()
	}
	k.updateSnapshots(func(s *datadir.Snapshot) {
		s.IsUnfinished = s.IsUnfinished || s.PrecedesMigrationOf(r.ID.StartedAt)
	})
	if err := migrate(); err != nil {
		k.markIfHarmless(ctx, r.ID.StartedAt) // Compare now, before visitors change the data further.
		return err
	}
	k.updateSnapshots(func(s *datadir.Snapshot) { s.IsUnfinished = false })
	return nil
}

// markIfHarmless records whether the data still equals the snapshot from before the migration of a failed deploy.
func (k *keeper) markIfHarmless(ctx context.Context, deploy int64) {
	k.updateSnapshots(func(s *datadir.Snapshot) {
		if s.PrecedesMigrationOf(deploy) && !s.WasHarmless {
			s.WasHarmless = !k.hasChangedSince(ctx, *s)
		}
	})
}

// hasChangedSince reports whether the live data differs from a snapshot. It returns true if that is unknown.
func (k *keeper) hasChangedSince(ctx context.Context, s datadir.Snapshot) bool {
	app, isHere := k.Supervisor.Loaded().App(k.app)
	kept, err := snapshot.OpenCopy(k.dir.SnapshotPath(s))
	if err != nil {
		return true
	}
	defer kept.Close()
	if !isHere {
		return true
	}
	ctx, cancel := context.WithTimeout(ctx, quickSurvey)
	defer cancel()
	isEqual, _ := kept.Equals(ctx, k.source(app, ""))
	return !isEqual
}

// updateSnapshots calls update for the description of each snapshot, and stores those that it has changed. An error
// affects only the retention and the advice, so it does not fail a deploy.
func (k *keeper) updateSnapshots(update func(*datadir.Snapshot)) {
	for _, stored := range k.dir.Snapshots() {
		s := stored
		update(&s)
		if reflect.DeepEqual(s, stored) {
			continue
		}
		if err := k.dir.UpdateSnapshot(s); err != nil {
			k.Env.Log.Warn("cannot update the description of a snapshot", "app", k.app, "error", err)
		}
	}
}

// WarnOfEmptied returns a warning if a shared path or a state directory has lost all files that the latest
// snapshot of a roll-out has, and else "".
func (p *Part) WarnOfEmptied(ctx context.Context, r *rollout.Rollout, app config.App) string {
	k := p.findKeeper(r.Subject.Name())
	if k == nil {
		return ""
	}
	taken := k.snapshotsOf(r.ID.StartedAt)
	if len(taken) == 0 || taken[len(taken)-1].HasDeletedFiles {
		return ""
	}
	s := taken[len(taken)-1]
	text := k.describeEmptied(s, app)
	if text == "" {
		return ""
	}
	s.HasDeletedFiles = true
	_ = k.dir.UpdateSnapshot(s) // After an error, the usual retention applies.
	k.record(ctx, "%s", text)
	return "warning: " + text
}

func (k *keeper) describeEmptied(s datadir.Snapshot, app config.App) string {
	emptied := k.findEmptied(s, k.rollouts.ListLastingShared(app))
	if len(emptied) == 0 {
		return ""
	}
	advice := k.adviseRestore(s, "the app needs those files")
	return fmt.Sprintf("the command has emptied %s. %s", strings.Join(emptied, ", "), advice)
}

// findEmptied ignores the hidden files in a folder, because "rm -r *" leaves them.
func (k *keeper) findEmptied(s datadir.Snapshot, items []string) []string {
	kept, err := snapshot.OpenCopy(k.dir.SnapshotPath(s))
	if err != nil {
		return nil // The snapshot was dropped meanwhile.
	}
	defer kept.Close()
	live := snapshot.Source{Folders: k.dir.Record().Folders}
	isShared := func(name string) bool { return name == datadir.Shared }
	tops := slices.DeleteFunc(slices.Collect(maps.Keys(live.Folders)), isShared)
	for _, item := range items {
		tops = append(tops, path.Join(datadir.Shared, item))
	}
	hasSurvivor := map[string]bool{}
	_ = kept.ForEachFile(func(file string, size int64) { // OpenCopy has verified the index.
		for _, top := range tops {
			isVisibleInside := strings.HasPrefix(file, top+"/") && !strings.HasPrefix(file, top+"/.")
			isVisible := file == top || isVisibleInside
			if isVisible && !hasSurvivor[top] {
				info, err := os.Lstat(live.Locate(file))
				hasSurvivor[top] = err == nil && (info.Size() > 0 || size == 0)
			}
		}
	})
	maps.DeleteFunc(hasSurvivor, func(_ string, survives bool) bool { return survives })
	return slices.Sorted(maps.Keys(hasSurvivor))
}
