package deploy

import (
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"slices"

	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/daemon/configfiles"
	"github.com/supvisors/supvisors/internal/state"
)

const (
	// stateFile is the checkpoint of the roll-outs that the node knows and the versions that it has installed.
	stateFile = configfiles.RolloutsFile
	// changesFile has the subjects that have changed since that checkpoint.
	changesFile = configfiles.RolloutChangesFile
)

// storedCheckpoint is the content of stateFile.
type storedCheckpoint struct {
	rollout.Saved
	// ID is random, so that old changes never match a later checkpoint of the same state.
	ID string `json:"checkpoint,omitempty"`
}

// storedChanges is the content of changesFile.
type storedChanges struct {
	rollout.Changes
	// Base is the SHA-256 of the stateFile that the changes apply to. They are void once that file is replaced or
	// removed, whether by a daemon or by a user.
	Base string `json:"base"`
}

// stateStore writes the state of the core to disk. Each save takes effect with the replacement of a single file, so a
// crash leaves either the previous or the new state. It is not safe for concurrent use.
type stateStore struct {
	folder *state.Folder
	// checkpoint is the state in stateFile, and sum is the hash of that file. sum is empty unless this store's last
	// attempt to write the file has succeeded.
	checkpoint rollout.Saved
	sum        string
	// hasChanges is true if the checkpoint lacks a part of the state.
	hasChanges bool
}

// load returns the stored state. After an error, it returns the part that it could read.
func (s *stateStore) load() (rollout.Saved, error) {
	var checkpoint storedCheckpoint
	var changes storedChanges
	var data []byte
	err := s.folder.Load(stateFile, &checkpoint)
	if err == nil {
		err = s.folder.Load(changesFile, &changes)
	}
	if err == nil {
		data, err = s.folder.Read(stateFile, func([]byte) error { return nil })
	}
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return checkpoint.Saved, nil
	case err != nil || changes.Base != checkpointSum(data):
		return checkpoint.Saved, err
	}
	s.hasChanges = true
	return changes.Apply(checkpoint.Saved), nil
}

// save stores a state. A node with an app keeps a reserve of disk space for that, because a restart would otherwise
// undo a rollback that was made while the disk was full.
func (s *stateStore) save(saved rollout.Saved) {
	if changes := saved.ChangesSince(s.checkpoint); s.sum == "" || changes.Outdate(s.checkpoint) {
		s.writeCheckpoint(saved)
	} else {
		s.hasChanges = true
		s.writeChanges(storedChanges{Changes: changes, Base: s.sum})
	}
	if slices.ContainsFunc(saved.Rollouts, rollout.IsOfApp) {
		s.folder.FillReserve()
	}
}

// flush completes the checkpoint before the daemon ends, so that the checkpoint alone has the whole state.
func (s *stateStore) flush(saved rollout.Saved) {
	if s.hasChanges {
		s.sum = ""
		s.save(saved)
	}
}

// writeCheckpoint replaces stateFile. If the disk has no room for that, it stores the changes to the file on disk.
func (s *stateStore) writeCheckpoint(saved rollout.Saved) {
	checkpoint := storedCheckpoint{Saved: saved, ID: rand.Text()}
	isWritten := s.write(stateFile, func() { s.folder.KeepCompact(stateFile, checkpoint) })
	s.checkpoint = saved
	s.sum = ""
	s.hasChanges = false
	data, err := os.ReadFile(s.folder.Path(stateFile))
	if err != nil {
		return // The next save writes a checkpoint again.
	}
	if isWritten {
		s.sum = checkpointSum(data)
		return
	}
	var old rollout.Saved
	if err := json.Unmarshal(data, &old); err == nil {
		s.writeChanges(storedChanges{Changes: saved.ChangesSince(old), Base: checkpointSum(data)})
	}
}

func (s *stateStore) writeChanges(changes storedChanges) {
	s.write(changesFile, func() { s.folder.Keep(changesFile, changes) })
}

// write stores a file with keep, using the reserve if necessary. It reports whether the file is on disk. If not, the
// folder writes it as soon as it can.
func (s *stateStore) write(name string, keep func()) bool {
	isWritten := func() bool { return s.folder.Unwritten()[name] == nil }
	keep()
	if isWritten() {
		return true
	}
	if s.folder.FreeReserve() {
		keep()
	}
	return isWritten()
}

func checkpointSum(data []byte) string {
	sum := sha256.Sum256(data)
	return hex.EncodeToString(sum[:])
}
