package datadir

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"github.com/supvisors/supvisors/internal/cluster/sticky"
	"github.com/supvisors/supvisors/internal/state"
)

const recordsFile = "data.json"

// records is the content of recordsFile.
type records struct {
	Apps map[string]Record `json:"apps"`
	// HasExports is false if the file comes from a release that records no exports.
	HasExports bool `json:"exports,omitempty"`
}

// A Record is what a node stores about the data of an app.
type Record struct {
	Mark sticky.Mark `json:"mark"`
	// Folders is stored because no configuration names the folders of an undeployed app, or those of its other versions.
	Folders Folders `json:"folders,omitempty"`
	// SharedItems has the items of the option shared, which a node needs before it has loaded the app.
	SharedItems []string  `json:"shared_items,omitempty"`
	Inventory   inventory `json:"inventory,omitzero"`
	// Handover is the claim of the last move from this node, whose data has all writes that were made here.
	Handover sticky.Claim `json:"handover,omitzero"`
	// Temporary is a claim that only serves to stop an app that is not sticky for a restore.
	Temporary sticky.Claim `json:"temporary,omitzero"`
	// Automatic is the last claim that sticky=auto has made for plain files. Disposable is the value that the app's
	// disposable option had at that time.
	Automatic  sticky.Claim `json:"automatic,omitzero"`
	Disposable []string     `json:"disposable,omitempty"`
	// Restored identifies the snapshot that the node has restored last.
	Restored Origin `json:"restored,omitzero"`
	Export   Export `json:"export,omitzero"`
	// CopyNode has the last copy that this node has sent, which had all writes until CopyTime.
	CopyNode string    `json:"copy_node,omitempty"`
	CopyTime time.Time `json:"copy_time,omitzero"`
	// Clearing is the name of the folders into which the data is being set aside.
	Clearing string `json:"clearing,omitempty"`
	// IsInstalling is true while the entries of the staged data move into place.
	IsInstalling bool `json:"installing,omitempty"`
	// BorrowedCopy is the number of the copy whose files the staged data shares, or 0.
	BorrowedCopy int `json:"borrowed_copy,omitempty"`
	// Uncovered lists the paths that the staged data does not replace, by their names in a snapshot. Of a path with a
	// final slash, only the empty folder stays.
	Uncovered []string `json:"uncovered,omitempty"`
	// Asides lists the data that was set aside, oldest first.
	Asides []Aside `json:"asides,omitempty"`
}

// An Origin says where a snapshot was taken, and when by the clock of that node.
type Origin struct {
	Node string    `json:"node"`
	Time time.Time `json:"time"`
}

// A Store holds the records of all apps. It is safe for concurrent use.
type Store struct {
	state *state.Folder
	node  string
	// afterStep is called after each change on disk. Tests interrupt the work there.
	afterStep func()

	// saveMu guards saved and lacksExports.
	saveMu sync.Mutex
	saved  map[string]Record
	// lacksExports is true until records.HasExports is stored. It is false for an unreadable file, which must stay.
	lacksExports bool

	// mu guards dirs, and is never held during I/O.
	mu   sync.Mutex
	dirs map[string]*Dir
}

// Load reads the records of the node with a nick. The store is usable, but has no marks, after an error.
func Load(folder *state.Folder, node string) (*Store, error) {
	var file records
	err := folder.Load(recordsFile, &file)
	if !file.HasExports {
		file.markExportsUnknown(folder)
	}
	s := &Store{state: folder, node: node, afterStep: func() {}, saved: file.Apps, dirs: map[string]*Dir{}}
	for app, r := range file.Apps {
		d := s.Dir(app)
		d.record, d.isStored = r, true
	}
	if errors.Is(err, fs.ErrNotExist) {
		err = nil
	}
	s.lacksExports = err == nil && !file.HasExports
	return s, err
}

// Apps returns the names for which a Dir exists.
func (s *Store) Apps() []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Sorted(maps.Keys(s.dirs))
}

// Dir returns the data of an app. It creates nothing on disk.
func (s *Store) Dir(app string) *Dir {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.dirs[app] == nil {
		s.dirs[app] = &Dir{store: s, app: app, home: s.state.Path(filepath.Join(state.AppDataFolder, app))}
	}
	return s.dirs[app]
}

// Forget drops the Dir of an app, unless the node has stored a record for it. It reports whether the Dir is gone.
func (s *Store) Forget(app string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	isStored := false
	if d := s.dirs[app]; d != nil {
		d.locked(func() { isStored = d.isStored })
	}
	if !isStored {
		delete(s.dirs, app)
	}
	return !isStored
}

func (s *Store) save(app string, r Record) error {
	s.saveMu.Lock()
	defer s.saveMu.Unlock()
	next := map[string]Record{}
	maps.Copy(next, s.saved)
	next[app] = r
	return s.write(next)
}

// write replaces all records. s.saveMu must be held.
func (s *Store) write(next map[string]Record) error {
	if err := s.state.Save(recordsFile, records{Apps: next, HasExports: true}); err != nil {
		return fmt.Errorf("store the mark of the data: %w", err)
	}
	s.saved, s.lacksExports = next, false
	s.afterStep()
	return nil
}
