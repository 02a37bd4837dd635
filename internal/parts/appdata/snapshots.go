package appdata

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/supvisors/supvisors/internal/api/doctor"
	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/caller"
	"github.com/supvisors/supvisors/internal/cluster/rollout"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/parts/appdata/datadir"
	"github.com/supvisors/supvisors/internal/snapshot"
	"github.com/supvisors/supvisors/internal/transit"
)

// This file takes the snapshots before the commands of a deploy, and says how to return to them.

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
				text := fmt.Sprintf("the snapshot of the data of %s %s is skipped: %v", k.app, describeMoment(s.Snapshot), err)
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
	for _, s := range k.snapshotsOf(r.ID.StartedAt) {
		s.HasSucceeded = true
		_ = k.dir.UpdateSnapshot(s) // After an error, the snapshot stays as that of a failed deploy.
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
	return fmt.Sprintf("the command has emptied %s. %s", strings.Join(emptied, ", "), k.adviseRestore(s))
}

// findEmptied ignores the hidden files in a folder, because "rm -r *" leaves them.
func (k *keeper) findEmptied(s datadir.Snapshot, items []string) []string {
	kept, err := snapshot.OpenCopy(k.dir.SnapshotPath(s))
	if err != nil {
		return nil // The snapshot was dropped meanwhile.
	}
	defer kept.Close()
	live := snapshot.Source{Folders: k.dir.Record().Folders}
	tops := slices.DeleteFunc(slices.Collect(maps.Keys(live.Folders)), func(name string) bool { return name == datadir.Shared })
	for _, item := range items {
		tops = append(tops, path.Join(datadir.Shared, item))
	}
	hasSurvivor := map[string]bool{}
	_ = kept.ForEachFile(func(file string, size int64) { // OpenCopy has verified the index.
		for _, top := range tops {
			isVisible := file == top || strings.HasPrefix(file, top+"/") && !strings.HasPrefix(file, top+"/.")
			if isVisible && !hasSurvivor[top] {
				info, err := os.Lstat(live.Locate(file))
				hasSurvivor[top] = err == nil && (info.Size() > 0 || size == 0)
			}
		}
	})
	maps.DeleteFunc(hasSurvivor, func(_ string, survives bool) bool { return survives })
	return slices.Sorted(maps.Keys(hasSurvivor))
}

// adviseRestore returns sentences that end with the command that restores a snapshot.
func (k *keeper) adviseRestore(s datadir.Snapshot) string {
	return "A snapshot has the app's files from " + describeMoment(s) + ", but no data of a separate database server. " +
		"Later writes are set aside if you restore it: " + k.restoreCommand(s.Folder())
}

// An endedRollout describes a failed deploy or a finished rollback to the data node.
type endedRollout struct {
	Deploy     int64 `json:"deploy"`
	To         int   `json:"to"`
	IsRollback bool  `json:"rollback,omitempty"`
	// WasCutShort is true if the failure is not the data node's, whose last output the user may thus have missed.
	WasCutShort bool `json:"cut_short,omitempty"`
	// HasMigrated is true if prepare_once is known to have begun.
	HasMigrated bool `json:"migrated,omitempty"`
}

// AdviseOnMigration returns a note if a roll-out has ended without undoing a migration for which a snapshot exists.
func (p *Part) AdviseOnMigration(ctx context.Context, r *rollout.Rollout) []string {
	if r.DataNode == "" || !r.Phase.Ended() || (r.Phase == rollout.Done) != r.ReusesVersion {
		return nil
	}
	ctx, cancel := transit.WithTimeout(caller.With(ctx, caller.Caller{}), 2*quickSurvey)
	defer cancel()
	ended := endedRollout{Deploy: r.ID.StartedAt, To: r.To.Number, IsRollback: r.ReusesVersion}
	ended.HasMigrated, ended.WasCutShort = r.Times.PrepareOnce > 0, r.FailedNode != r.DataNode
	nodes := []string{r.DataNode}
	if ended.IsRollback { // A move leaves the snapshots on the former data node.
		nodes = listKeepingNodes(p.local.Scheduler.View())
	}
	notes := make([][]string, len(nodes))
	var calls sync.WaitGroup
	for i, node := range nodes {
		calls.Go(func() {
			// A node that is lost or older offers no snapshot.
			answer, _ := p.local.peers.call(ctx, node, call{request: request{Op: opAdvise, App: r.Subject.Name(), Ended: ended}})
			notes[i] = answer.Result.Notes
		})
	}
	calls.Wait()
	return slices.Concat(notes...)
}

// isOfLiveData reports whether a snapshot was taken of the data that the app still uses, on this node or on the node to which
// this one has moved it.
func (k *keeper) isOfLiveData(s datadir.Snapshot) bool {
	best := k.bestClaim()
	return s.Generation == best.Generation || s.Generation == best.Generation-1 && best.Is(k.dir.Record().Handover)
}

// serveAdvise names the snapshot from before an emptied path, or before the first migration that stays in effect.
func serveAdvise(ctx context.Context, k *keeper, c call) (r response, err error) {
	ended := c.Ended
	if taken := k.snapshotsOf(ended.Deploy); ended.WasCutShort && len(taken) > 0 {
		app, _ := k.Supervisor.Loaded().App(k.app)
		if text := k.describeEmptied(taken[0], app); text != "" {
			r.Result.Notes = []string{"warning: " + text}
			return r, nil
		}
	}
	// The list begins after the last restore, and after the last deploy whose migration the version in use expects.
	var since []datadir.Snapshot
	for _, s := range k.dir.Snapshots() {
		if s.Deploy == ended.Deploy && s.PrecedesMigration && !s.WasHarmless && !k.hasChangedSince(ctx, s) {
			s.WasHarmless = true
			_ = k.dir.UpdateSnapshot(s) // After an error, a later failure advises this snapshot.
		}
		switch {
		case !k.isOfLiveData(s), s.HasSucceeded && (!ended.IsRollback || s.Version <= ended.To):
			since = nil
		case s.PrecedesMigration && !s.WasHarmless && (!ended.IsRollback || s.Version > ended.To):
			since = append(since, s)
		}
	}
	if len(since) == 0 {
		return r, nil
	}
	first, last := since[0], since[len(since)-1]
	switch {
	case ended.IsRollback:
		r.Result.Notes = []string{"the rollback does not undo prepare_once. " + k.adviseRestore(first)}
	case ended.HasMigrated || last.Deploy == ended.Deploy:
		r.Result.Notes = []string{"the data has changed since prepare_once began. " + k.adviseRestore(first)}
	default:
		return r, nil
	}
	if len(since) > 1 {
		r.Result.Notes = append(r.Result.Notes, fmt.Sprintf("%d migrations may have changed the data: if only a later one has "+
			"done harm, choose its snapshot from supervisorctl data %s", len(since), k.app))
	}
	return r, nil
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
