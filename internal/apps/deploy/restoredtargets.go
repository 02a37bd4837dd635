package deploy

import (
	"crypto/sha256"
	"io"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/lib/safepath"
	"github.com/supvisors/supvisors/internal/supervisor"
)

// A node writes the templates of a version before its spare starts. If the spare fails, the rollback writes them again,
// and restart_on_change would then stop the very replicas that the spare has protected.

// maxComparedBytes limits the size of a generated file that a rollback compares with its former content.
const maxComparedBytes = 16 << 20

// targetSums describes the generated files of an app just before a node with a spare changed its version.
type targetSums struct {
	rollout rollout.ID
	takenAt time.Time
	byPath  map[string]string
}

// recordTargetSums notes the content of the generated files at the start of a Try task with a spare.
func (s *templateWriter) recordTargetSums(t rollout.Task) {
	isResumed := t.Inventory.Trial != nil // The files may already have the new content.
	if t.Action != rollout.Try || isResumed || len(t.Rollout.SparesOn(s.local.NodeName)) == 0 {
		return
	}
	name := t.Rollout.Subject.Name()
	sums := targetSums{rollout: t.Rollout.ID, takenAt: time.Now(), byPath: map[string]string{}}
	for _, target := range s.targets(name) {
		sums.byPath[target] = hashTarget(target)
	}
	s.formerSums.Store(name, sums)
}

// keepReadersOfRestored keeps a Rollback task from restarting the processes that have outlasted the trial, if
// their generated files have the content from before the trial again.
func (s *templateWriter) keepReadersOfRestored(t rollout.Task, readers *supervisor.Readers, targets []string) {
	value, _ := s.formerSums.LoadAndDelete(t.Rollout.Subject.Name())
	sums, ok := value.(targetSums)
	if !ok || sums.rollout != t.Rollout.ID {
		return
	}
	different := slices.DeleteFunc(slices.Clone(targets), func(target string) bool {
		return sums.byPath[target] != "" && sums.byPath[target] == hashTarget(target)
	})
	readers.KeepOlder(sums.takenAt, targets, different)
}

// hashTarget returns the SHA-256 hash of a generated file, or "" if the file is unreadable or too large.
func hashTarget(path string) string {
	file, _, err := safepath.OpenRegular(path)
	if err != nil {
		return ""
	}
	defer file.Close()
	hash := sha256.New()
	if _, err := io.CopyN(hash, file, maxComparedBytes); err != io.EOF {
		return ""
	}
	return string(hash.Sum(nil))
}
