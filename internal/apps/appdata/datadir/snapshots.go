package datadir

import (
	"cmp"
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"syscall"
	"time"

	"github.com/supvisors/supvisors/internal/apps/appdata/snapshot"
	"github.com/supvisors/supvisors/internal/lib/disk"
)

// A snapshot is a folder whose name is snapshotPrefix and its number. Its snapshotFile holds a Snapshot.
const snapshotPrefix, snapshotFile = "snapshot-", "snapshot.json"

// A Snapshot is the data of an app from before a command of a deploy.
type Snapshot struct {
	// Number follows the Unix time, so that a name that a deploy has printed never stands for other data.
	Number int64     `json:"number"`
	Time   time.Time `json:"time"`
	Bytes  int64     `json:"bytes"`
	// Generation is that of the data, which a restore raises.
	Generation int64 `json:"generation"`
	// Deploy is the start of the roll-out in Unix milliseconds, and Version is the version that it has brought.
	Deploy  int64 `json:"deploy"`
	Version int   `json:"version"`
	// PrecedesMigration is true if the command is prepare_once, and false for prepare.
	PrecedesMigration bool `json:"precedes_migration,omitempty"`
	// HasSucceeded is false until the deploy has put its version in use.
	HasSucceeded bool `json:"succeeded,omitempty"`
	// IsUnfinished is true from the start of prepare_once until that run, a later run or a later deploy has succeeded.
	IsUnfinished bool `json:"unfinished,omitempty"`
	// UndoneBy is the start of the rollback that has undone the deploy, in Unix milliseconds, or 0.
	UndoneBy int64 `json:"undone_by,omitempty"`
	// WasHarmless is true if the deploy has failed, and the data still equalled the snapshot afterwards.
	WasHarmless bool `json:"harmless,omitempty"`
	// HasDeletedFiles is true if the snapshot has the files of a shared path that the deploy has emptied.
	HasDeletedFiles bool `json:"deleted_files,omitempty"`
	// Lacks lists the paths that the deploy has added to the option shared, and whose files were still in a
	// version's folder.
	Lacks []string `json:"lacks,omitempty"`
}

// PrecedesMigrationOf reports whether a deploy, identified by its start time, took the snapshot before prepare_once.
func (s Snapshot) PrecedesMigrationOf(deploy int64) bool {
	return s.PrecedesMigration && s.Deploy == deploy
}

// Folder returns the name of the snapshot's folder.
func (s Snapshot) Folder() string { return snapshotPrefix + strconv.FormatInt(s.Number, 10) }

// SnapshotPath returns the path of a snapshot's folder.
func (d *Dir) SnapshotPath(s Snapshot) string { return filepath.Join(d.home, s.Folder()) }

// IncomingSnapshot returns the path at which to take a snapshot for AddSnapshot.
func (d *Dir) IncomingSnapshot() string { return filepath.Join(d.home, "incoming-snapshot") }

// droppedSnapshot returns the path that a snapshot has while it is being deleted.
func (d *Dir) droppedSnapshot() string { return filepath.Join(d.home, "dropped-snapshot") }

// Snapshots returns the readable snapshots, oldest first.
func (d *Dir) Snapshots() (all []Snapshot) {
	entries, _ := os.ReadDir(d.home) // Most apps have no such folder.
	for _, e := range entries {
		var s Snapshot
		data, err := os.ReadFile(filepath.Join(d.home, e.Name(), snapshotFile))
		if err == nil && json.Unmarshal(data, &s) == nil && s.Folder() == e.Name() {
			all = append(all, s)
		}
	}
	slices.SortFunc(all, func(a, b Snapshot) int { return cmp.Compare(a.Number, b.Number) })
	return all
}

// AddSnapshot keeps the complete IncomingSnapshot, and returns s with its number.
func (d *Dir) AddSnapshot(s Snapshot) (Snapshot, error) {
	s.Number = s.Time.Unix()
	for _, earlier := range d.Snapshots() {
		s.Number = max(s.Number, earlier.Number+1)
	}
	if err := describeSnapshot(d.IncomingSnapshot(), s); err != nil {
		return s, err
	}
	return s, errors.Join(os.Rename(d.IncomingSnapshot(), d.SnapshotPath(s)), disk.SyncDir(d.home))
}

// UpdateSnapshot stores a changed description.
func (d *Dir) UpdateSnapshot(s Snapshot) error { return describeSnapshot(d.SnapshotPath(s), s) }

func describeSnapshot(folder string, s Snapshot) error {
	data, err := json.Marshal(s)
	if err != nil {
		return err
	}
	return disk.Replace(filepath.Join(folder, snapshotFile), data, 0o600)
}

// RemoveSnapshot deletes a snapshot. It renames the folder first, so that a half-deleted one is never offered.
func (d *Dir) RemoveSnapshot(s Snapshot) error {
	err := errors.Join(snapshot.Remove(d.droppedSnapshot()), os.Rename(d.SnapshotPath(s), d.droppedSnapshot()))
	return errors.Join(err, snapshot.Remove(d.droppedSnapshot()))
}

// MeasureSnapshots returns the disk space of all snapshots. A file that several of them share counts once.
func (d *Dir) MeasureSnapshots() (size int64) {
	for _, s := range d.Snapshots() {
		_ = filepath.Walk(d.SnapshotPath(s), func(_ string, info fs.FileInfo, err error) error {
			if err != nil {
				return nil // The user may be deleting the folder.
			}
			stat := info.Sys().(*syscall.Stat_t)
			if info.IsDir() {
				size += stat.Blocks * 512
			} else {
				size += stat.Blocks * 512 / max(int64(stat.Nlink), 1)
			}
			return nil
		})
	}
	return size
}

// HasFiles reports whether the data has anything but folders.
func (f Folders) HasFiles() bool { return !f.isEmpty() }
