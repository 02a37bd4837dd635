package appdata

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/supvisors/supvisors/internal/api/doctor"
	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/apps/appdata/datadir"
	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/internal/lib/transit"
)

// This file decides whether a failed deploy or a rollback prints a restore command, and for which snapshot.

// An endedRollout describes a failed or degraded deploy, or a finished rollback, to the data node.
type endedRollout struct {
	Deploy     int64 `json:"deploy"`
	To         int   `json:"to"`
	IsRollback bool  `json:"rollback,omitempty"`
	// WasCutShort is true if the deploy did not fail on the data node. The user may then have missed that node's last
	// output.
	WasCutShort bool `json:"cut_short,omitempty"`
	// HasMigrated is true if prepare_once is known to have begun.
	HasMigrated bool `json:"migrated,omitempty"`
	// HasBadPage is true if the version is in use, but has failed the site check.
	HasBadPage bool `json:"bad_page,omitempty"`
}

// AdviseOnMigration returns the notes about snapshots with which a failed or degraded deploy or a rollback ends.
func (p *Part) AdviseOnMigration(ctx context.Context, r *rollout.Rollout) []string {
	hasBadPage := len(r.BadPages) > 0
	if r.DataNode == "" || !r.Phase.Ended() || (r.Phase == rollout.Done) != r.ReusesVersion && !hasBadPage {
		return nil
	}
	ctx, cancel := transit.WithTimeout(caller.With(ctx, caller.Caller{}), 2*quickSurvey)
	defer cancel()
	ended := endedRollout{Deploy: r.ID.StartedAt, To: r.To.Number, IsRollback: r.ReusesVersion, HasBadPage: hasBadPage}
	ended.HasMigrated, ended.WasCutShort = r.Times.PrepareOnce > 0, r.FailedNode != r.DataNode
	nodes := []string{r.DataNode}
	if ended.IsRollback { // A move leaves the snapshots on the former data node.
		nodes = listKeepingNodes(p.local.Scheduler.View())
	}
	notes := make([][]string, len(nodes))
	var calls sync.WaitGroup
	for i, node := range nodes {
		calls.Go(func() {
			// The error is ignored: a node that is unreachable adds no notes.
			q := request{Op: opAdvise, App: r.Subject.Name(), Ended: ended}
			answer, _ := p.local.peers.call(ctx, node, call{request: q})
			notes[i] = answer.Result.Notes
		})
	}
	calls.Wait()
	return slices.Concat(notes...)
}

// mentionSnapshot returns a note that names the snapshot from before a deploy's migration, if there is one. The note has
// no restore command, because the migration has succeeded.
func (k *keeper) mentionSnapshot(deploy int64) []string {
	for _, s := range k.dir.Snapshots() {
		if s.PrecedesMigrationOf(deploy) {
			return []string{fmt.Sprintf("note: %s has the app's files from %s; %s lists the snapshots",
				k.nameState(s.Folder()), describeMoment(s), doctor.DataCommand(k.app))}
		}
	}
	return nil
}

// isOfLiveData reports whether a snapshot was taken of the data that the app still uses, either on this node or on the
// node to which this node has moved the data.
func (k *keeper) isOfLiveData(s datadir.Snapshot) bool {
	best := k.bestClaim()
	if s.Generation == best.Generation {
		return true
	}
	return s.Generation == best.Generation-1 && best.Is(k.dir.Record().Handover)
}

func serveAdvise(ctx context.Context, k *keeper, c call) (r response, err error) {
	switch {
	case c.Ended.IsRollback:
		r.Result.Notes = k.adviseAfterRollback(c.Ended)
	case c.Ended.HasBadPage:
		r.Result.Notes = k.mentionSnapshot(c.Ended.Deploy)
	default:
		k.markIfHarmless(ctx, c.Ended.Deploy)
		r.Result.Notes = k.adviseAfterFailure(c.Ended)
	}
	return r, nil
}

func (k *keeper) adviseAfterRollback(ended endedRollout) []string {
	undone := ended.listUndoneMigrations(k.snapshotsOfLiveData())
	if len(undone) == 0 {
		return nil
	}
	condition := fmt.Sprintf("version %d cannot work with the current data", ended.To)
	note := "the rollback does not undo prepare_once. " + k.adviseRestore(undone[0], condition)
	return append([]string{note}, k.mentionLaterSnapshots(undone)...)
}

func (k *keeper) adviseAfterFailure(ended endedRollout) []string {
	taken := k.snapshotsOf(ended.Deploy)
	if ended.WasCutShort && len(taken) > 0 {
		app, _ := k.Supervisor.Loaded().App(k.app)
		if text := k.describeEmptied(taken[0], app); text != "" {
			return []string{"warning: " + text}
		}
	}
	if failed := ended.listFailedMigrations(k.snapshotsOfLiveData()); len(failed) > 0 {
		note := "prepare_once has not succeeded, and the data has changed. " +
			k.adviseRestore(failed[0], "the migration has damaged the data")
		return append([]string{note}, k.mentionLaterSnapshots(failed)...)
	}
	hasWarned := slices.ContainsFunc(taken, func(s datadir.Snapshot) bool { return s.HasDeletedFiles })
	if hasWarned || len(k.dir.Snapshots()) == 0 {
		return nil
	}
	return []string{doctor.DataCommand(k.app) + " lists the snapshots of the app's data"}
}

// snapshotsOfLiveData returns the snapshots since the last restore, oldest first.
func (k *keeper) snapshotsOfLiveData() []datadir.Snapshot {
	return slices.DeleteFunc(k.dir.Snapshots(), func(s datadir.Snapshot) bool { return !k.isOfLiveData(s) })
}

// listUndoneMigrations returns the snapshots from before the migrations of the successful deploys that a rollback
// undoes.
func (e endedRollout) listUndoneMigrations(all []datadir.Snapshot) (undone []datadir.Snapshot) {
	for _, s := range all {
		wasUndoneEarlier := s.UndoneBy != 0 && s.UndoneBy != e.Deploy
		switch {
		case !s.HasSucceeded:
		case s.Version <= e.To:
			undone = nil
		case s.PrecedesMigration && !wasUndoneEarlier:
			undone = append(undone, s)
		}
	}
	return undone
}

// listFailedMigrations returns the snapshots from before the migrations that have failed in a row, and during which
// the data has changed. It returns none unless the deploy's own migration has failed.
func (e endedRollout) listFailedMigrations(all []datadir.Snapshot) (failed []datadir.Snapshot) {
	// A forced deploy has no snapshot. If its migration has succeeded, no earlier snapshot is unfinished any more.
	hasFailed := e.HasMigrated
	for _, s := range all {
		if s.PrecedesMigrationOf(e.Deploy) {
			hasFailed = s.IsUnfinished
		}
		if s.IsUnfinished && !s.WasHarmless {
			failed = append(failed, s)
		}
	}
	if !hasFailed {
		return nil
	}
	return failed
}

// adviseRestore returns sentences with the age of a snapshot, and the condition, cost and command of its restore.
func (k *keeper) adviseRestore(s datadir.Snapshot, condition string) string {
	age := ops.FormatDataAge(int64(max(time.Since(s.Time), 0).Seconds()))
	return fmt.Sprintf("The snapshot from %s is %s old. It has the app's files, but no data of a separate database "+
		"server. Restore it only if %s, because the app loses all writes since then (the current data is set aside): %s",
		describeMoment(s), age, condition, k.restoreCommand(s.Folder()))
}

// mentionLaterSnapshots returns a note if the advised snapshot is the first of several candidates.
func (k *keeper) mentionLaterSnapshots(candidates []datadir.Snapshot) []string {
	if len(candidates) < 2 {
		return nil
	}
	return []string{"prepare_once has run again since that snapshot: if only a later run has done harm, " +
		"choose its snapshot from " + doctor.DataCommand(k.app)}
}
