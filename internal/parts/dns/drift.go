package dns

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/supvisors/supvisors/internal/api/doctor"
	"github.com/supvisors/supvisors/internal/discovery/render"
	"github.com/supvisors/supvisors/internal/safepath"
)

// appliedTarget is the content that a template has given its target.
type appliedTarget struct {
	path string
	sum  [sha256.Size]byte
}

// appliedTargets finds targets that were edited or removed after the daemon wrote them. The daemon does not rewrite
// them at once: that would undo an operator's emergency edit, and never end if another program writes the file too.
type appliedTargets struct {
	mu     sync.Mutex
	byName map[string]*appliedTarget // by the name of the template; a target that is being written has no entry
	// reading is not nil while the targets are read. All callers share one reading, so a disk that hangs holds only
	// one thread.
	reading *targetReading
}

type targetReading struct {
	done  chan struct{}
	drift map[string]error // valid after done is closed
}

func (a *appliedTargets) record(name, path string, text []byte) {
	applied := &appliedTarget{path: path, sum: sha256.Sum256(text)}
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.byName == nil {
		a.byName = map[string]*appliedTarget{}
	}
	a.byName[name] = applied
}

// forget drops the entries of the templates whose names match.
func (a *appliedTargets) forget(matches func(name string) bool) {
	a.mu.Lock()
	defer a.mu.Unlock()
	maps.DeleteFunc(a.byName, func(name string, _ *appliedTarget) bool { return matches(name) })
}

// findDrift returns how targets differ from what the daemon has written, by the names of their templates.
func (a *appliedTargets) findDrift() map[string]error {
	a.mu.Lock()
	expected := maps.Clone(a.byName)
	if a.reading == nil && len(expected) > 0 {
		a.reading = &targetReading{done: make(chan struct{})}
		go a.read(a.reading, expected)
	}
	reading := a.reading
	a.mu.Unlock()
	drift := map[string]error{}
	if len(expected) == 0 {
		return drift
	}
	select {
	case <-reading.done:
		maps.Copy(drift, reading.drift)
	case <-time.After(diskPatience):
		for name, applied := range expected {
			drift[name] = fmt.Errorf("its target %s cannot be verified: a disk does not answer", applied.path)
		}
	}
	return drift
}

func (a *appliedTargets) read(reading *targetReading, expected map[string]*appliedTarget) {
	defer close(reading.done)
	reading.drift = map[string]error{}
	for name, applied := range expected {
		if err := applied.verify(); err != nil {
			reading.drift[name] = err
		}
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	a.reading = nil
	// The daemon itself may have written a target meanwhile.
	maps.DeleteFunc(reading.drift, func(name string, _ error) bool { return a.byName[name] != expected[name] })
}

// verify returns an error unless the file has the recorded content.
func (a *appliedTarget) verify() error {
	file, _, err := safepath.OpenRegular(a.path)
	if errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("its target %s was removed", a.path)
	}
	hash := sha256.New()
	if err == nil {
		defer file.Close()
		_, err = io.Copy(hash, io.LimitReader(file, render.MaxText+1))
	}
	if err != nil {
		return fmt.Errorf("its target cannot be read: %w", err)
	}
	if [sha256.Size]byte(hash.Sum(nil)) != a.sum {
		return fmt.Errorf("its target %s was changed after the daemon wrote it", a.path)
	}
	return nil
}

// driftProblems tells doctor about the targets that were edited or removed.
func (t *templates) driftProblems() (found []doctor.Problem) {
	drift := t.applied.findDrift()
	for _, name := range slices.Sorted(maps.Keys(drift)) {
		found = append(found, doctor.Problem{
			Severity: doctor.Error,
			Check:    doctor.Services,
			Problem:  fmt.Sprintf("template:%s is not applied: %v", name, drift[name]),
			Cure:     "supervisorctl reread writes the target again; make lasting changes in the template's source",
		})
	}
	return found
}

// Unapplied implements base.Templates.
func (t *templates) Unapplied() map[string]error {
	unapplied := t.applied.findDrift()
	if errs := t.lastErrors.Load(); errs != nil {
		maps.Copy(unapplied, *errs)
	}
	maps.DeleteFunc(unapplied, func(_ string, err error) bool { return errors.Is(err, errKept) })
	return unapplied
}
