package datadir

import (
	"errors"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"github.com/supvisors/supvisors/internal/apps/appdata/snapshot"
)

// An inventory describes the live data, so that the node notices the loss of a part while the mark stays.
type inventory struct {
	// Claim is the ID of the claim whose data is described.
	Claim string `json:"claim"`
	// Filled has the watched folders that had a file at the last check, by path.
	Filled map[string]filledFolder `json:"filled,omitempty"`
	// Copied describes the data at the time of the last copy.
	Copied Contents `json:"copied,omitzero"`
}

type filledFolder struct {
	ID fileID `json:"id"`
	// IsPostgres is true for a folder with a PostgreSQL cluster, which no app empties.
	IsPostgres bool `json:"postgres,omitempty"`
}

// liveInventory returns an empty inventory if the stored one describes data that has been replaced.
func (r Record) liveInventory() inventory {
	if r.Inventory.Claim != r.Mark.Live.ID {
		return inventory{Claim: r.Mark.Live.ID}
	}
	return r.Inventory
}

// SetSharedItems names the items of the app's option shared, whose folders Check watches beside the state directories.
// On a full disk, the change holds in memory until the record is next stored, so that a rollback needs no space.
func (d *Dir) SetSharedItems(items []string) error {
	if r := d.Record(); r.Mark.Live.IsZero() || slices.Equal(r.SharedItems, items) {
		return nil
	}
	d.changeMu.Lock()
	defer d.changeMu.Unlock()
	err := d.update(func(r *Record) { r.SharedItems = items })
	if snapshot.IsNoSpace(err) {
		d.locked(func() { d.record.SharedItems = items })
		return nil
	}
	return err
}

func (r Record) listWatched() (paths []string) {
	for _, name := range slices.Sorted(maps.Keys(r.Folders)) {
		if name != Shared {
			paths = append(paths, r.Folders[name])
		}
	}
	for _, item := range r.SharedItems {
		paths = append(paths, filepath.Join(r.Folders[Shared], item))
	}
	return paths
}

// FindLostFolder returns the path of a folder that had files, and has vanished or was replaced by an empty one, or "".
// A folder that was merely emptied is not lost, and neither is one that was replaced with its files, as tar does.
func (r Record) FindLostFolder() string {
	_, lost := r.inspectFolders()
	return lost
}

func (r Record) inspectFolders() (filled map[string]filledFolder, lost string) {
	filled = map[string]filledFolder{}
	for _, path := range r.listWatched() {
		before, wasFilled := r.liveInventory().Filled[path]
		switch now, hasFile, err := inspectFolder(path); {
		case hasFile:
			filled[path] = now
		case !wasFilled:
		case ignoreMissing(err) != nil: // A folder that cannot be read may still have its files.
			filled[path] = before
		case err != nil, now.ID != before.ID, before.IsPostgres:
			return nil, path
		}
	}
	return filled, ""
}

func inspectFolder(path string) (f filledFolder, hasFile bool, err error) {
	dir, err := openData(path, false)
	if err != nil {
		return f, false, err
	}
	defer dir.Close()
	f.ID, _, err = identify(fd(dir), ".")
	if err != nil {
		return f, false, err
	}
	hasFile, err = searchFiles(dir, func(parent *os.File, _ string) bool {
		f.IsPostgres = exists(parent, postgresFile)
		return true
	})
	return f, hasFile, err
}

// LostFolder returns the result of FindLostFolder at the last check. It never blocks.
func (d *Dir) LostFolder() (path string) {
	d.locked(func() { path = d.lostFolder })
	return path
}

// takeInventory returns a lost folder, or else brings the inventory up to date.
func (d *Dir) takeInventory() (lost string) {
	filled, lost := d.Record().inspectFolders()
	if lost != "" {
		return lost
	}
	old := d.Record().liveInventory()
	next := inventory{Claim: old.Claim, Filled: filled, Copied: old.Copied.noteMissing()}
	if maps.Equal(old.Filled, filled) && slices.Equal(old.Copied.Databases, next.Copied.Databases) {
		return ""
	}
	// A full disk must not keep the data from being saved or moved. The next check tries again.
	_ = d.update(func(r *Record) { r.Inventory = next })
	return ""
}

// guessInventory stands in for an inventory that was lost with the state folder. A state directory that is missing now
// was probably on the same disk.
func (r Record) guessInventory() inventory {
	guess := inventory{Claim: r.Mark.Live.ID, Filled: map[string]filledFolder{}}
	for _, path := range r.Folders {
		if _, err := os.Lstat(path); errors.Is(err, fs.ErrNotExist) {
			guess.Filled[path] = filledFolder{}
		}
	}
	return guess
}
