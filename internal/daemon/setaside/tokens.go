package setaside

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/supvisors/supvisors/internal/cluster/node/enroll"
	"github.com/supvisors/supvisors/internal/daemon/configfiles"
	"github.com/supvisors/supvisors/internal/lib/disk"
	"github.com/supvisors/supvisors/internal/state"
)

const (
	// TokensFile is the state file with the hashes of the API tokens.
	TokensFile = "tokens.json"
	// AssignmentsFile is the state file with the nodes that @ and # have assigned. It belongs to one cluster too.
	AssignmentsFile = "assignments.json"
	// ArrivalFile is an empty state file that exists from the join of a host from outside a cluster until its daemon
	// starts as a node of that cluster. Until then, a running daemon still has its former tokens, and may store them
	// again. The name sorts before those of the certificates, so certs.Install never leaves them without this file.
	ArrivalFile = "arrival.pending"
)

// tokenFiles lists the state files whose tokens would be valid in any cluster that the host is a node of.
var tokenFiles = []string{TokensFile, enroll.TokensFile}

// IsArriving reports whether a state folder has ArrivalFile.
func IsArriving(stateDir string) bool {
	_, err := os.Lstat(filepath.Join(stateDir, ArrivalFile))
	return err == nil
}

// MoveTokens renames the files with API tokens and join tokens in a state folder, and returns their new paths. It
// replaces no file. The folder's daemon may be running.
func MoveTokens(stateDir string) (paths []string, err error) {
	for _, name := range tokenFiles {
		locations := state.Locations(stateDir, name)
		file, secondCopy := locations[0], locations[1]
		path := unusedPath(file + ".set-aside-")
		switch err := os.Rename(file, path); {
		case err == nil:
			paths = append(paths, path)
		case !errors.Is(err, fs.ErrNotExist):
			return paths, err
		}
		if err := disk.Remove(secondCopy); err != nil {
			return paths, err
		}
	}
	return paths, disk.SyncDir(stateDir)
}

// unusedPath appends to prefix the lowest number that names no file.
func unusedPath(prefix string) string {
	for n := 1; ; n++ {
		path := fmt.Sprint(prefix, n)
		if _, err := os.Lstat(path); err != nil {
			return path
		}
	}
}

// FinishArrival sets aside the tokens that were stored since the join, drops the last valid rules, and removes
// ArrivalFile. It returns the new paths of the files with tokens. A daemon that starts as a node must call it before it
// reads any tokens or rules.
func (s Store) FinishArrival() (paths []string, err error) {
	dir := s.State.Path("")
	if !IsArriving(dir) {
		return nil, nil
	}
	if err := s.State.Claim(); err != nil {
		return nil, err
	}
	paths, err = MoveTokens(dir)
	if err != nil {
		return paths, err
	}
	for _, name := range tokenFiles {
		s.State.Discard(name) // An upgrade in place hands over the content that a full disk did not take.
	}
	s.State.Discard(configfiles.LastValidRulesFile)
	s.State.Discard(AssignmentsFile)
	return paths, errors.Join(disk.Remove(s.State.Path(ArrivalFile)), disk.SyncDir(dir))
}
