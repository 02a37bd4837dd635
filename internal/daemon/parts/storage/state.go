package storage

import (
	"context"
	"encoding/json"
	"errors"
	"os"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/daemon/statedir"
	"github.com/supvisors/supvisors/internal/lib/disk"
	"github.com/supvisors/supvisors/internal/state"
	"github.com/supvisors/supvisors/internal/supervisor/leftover"
)

// Part opens the state folder of the node. A problem with the folder never prevents the programs from running.
type Part struct {
	deps *Deps
	// unwritten holds the contents of the files that the previous binary could not write, by file name.
	unwritten map[string][]byte
	// isTemporary is set if Close should remove the state folder when it is empty.
	isTemporary bool

	folder       *state.Folder
	childRecords *leftover.File
	leftovers    []leftover.Child
	isExclusive  bool
}

// FrozenAs implements base.Freezer.
func (s *Part) FrozenAs() string { return "held" }

// Thaw implements base.Freezer.
func (s *Part) Thaw(held json.RawMessage) error { return json.Unmarshal(held, &s.unwritten) }

// Open implements base.Part.
func (s *Part) Open() (err error) {
	deps := s.deps
	where := statedir.Locate(deps.Config)
	where.Logger = deps.Log.Logger
	where.Unwritten = s.unwritten
	s.folder = state.NewFolder(where)
	s.findOrphans()
	deps.AddProblems(replacedStates(s.folder.Path("")))
	deps.OnTick(func(bool) {
		s.folder.Retry()
		s.childRecords.Retry()
	})
	return nil
}

// findOrphans finds the processes that a killed daemon left running, and opens the file in which this daemon
// records its own children.
func (s *Part) findOrphans() {
	deps := s.deps
	s.isExclusive = true
	if deps.Config.Supervisord.Leftovers == config.IgnoreLeftovers || !statedir.IsAvailable(deps.Config) {
		return
	}
	_, statErr := os.Stat(s.folder.Path(""))
	s.isTemporary = statErr != nil || deps.Config.StateDir() == ""
	err := s.folder.Claim()
	if err == nil {
		s.childRecords, s.leftovers, err = leftover.Open(s.folder.Path(statedir.ChildrenFile), deps.Log.Logger)
	}
	if err != nil {
		leftover.WarnUnsaved(deps.Log.Logger, err)
		s.isExclusive = !errors.Is(err, disk.ErrInUse) && !errors.Is(err, leftover.ErrInUse)
	}
}

// Freeze implements base.Freezer.
func (s *Part) Freeze(context.Context) (json.RawMessage, error) {
	err := s.Close()
	held, marshalErr := json.Marshal(s.folder.Unwritten())
	return held, errors.Join(err, marshalErr)
}

// Run implements base.Part.
func (s *Part) Run(context.Context) {}

// Close closes the state folder. It removes a temporary folder that is empty, so that a clean exit leaves no
// files.
func (s *Part) Close() error {
	return statedir.AwaitDisk(s.folder, func() {
		if s.childRecords != nil {
			s.childRecords.Close()
			if s.isTemporary {
				// Remove fails if the folder is not empty, which is intended.
				os.Remove(s.folder.Path(""))
			}
		}
		s.folder.Close()
	})
}
