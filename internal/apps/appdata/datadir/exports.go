package datadir

import (
	"os"
	"time"

	"github.com/supvisors/supvisors/internal/daemon/configfiles"
	"github.com/supvisors/supvisors/internal/state"
)

// An Export describes the newest archive of an app's data that a client has received. The zero value means that there
// has never been one.
type Export struct {
	// Time is the instant of the archive's snapshot.
	Time time.Time `json:"time,omitzero"`
	// IsUnknown is true if Time is zero, but an export may have gone unrecorded.
	IsUnknown bool `json:"unknown,omitempty"`
}

// Add counts an archive with the data of an instant. A time in the future comes from a wrong clock, and must not hide
// later exports.
func (e *Export) Add(taken time.Time) {
	now := time.Now()
	if taken.After(now) {
		taken = now
	}
	if taken.After(e.Time) || e.Time.After(now) {
		*e = Export{Time: taken}
	}
}

// markExportsUnknown applies to the apps that the node had before it recorded exports, even to those without a record.
func (f *records) markExportsUnknown(folder *state.Folder) {
	if f.Apps == nil {
		f.Apps = map[string]Record{}
	}
	entries, _ := os.ReadDir(folder.Path(configfiles.AppsFolder)) // A node without apps lacks the folder.
	for _, e := range entries {
		if _, hasRecord := f.Apps[e.Name()]; e.IsDir() && !hasRecord {
			f.Apps[e.Name()] = Record{}
		}
	}
	for app, r := range f.Apps {
		r.Export = Export{IsUnknown: true}
		f.Apps[app] = r
	}
}

// BeginRecordingExports stores that the node records exports, so that the next Load does not take the apps that were
// deployed meanwhile for those of an older release.
func (s *Store) BeginRecordingExports() error {
	s.saveMu.Lock()
	defer s.saveMu.Unlock()
	if !s.lacksExports {
		return nil
	}
	return s.write(s.saved)
}
