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
	"github.com/supvisors/supvisors/internal/cluster/discovery/render"
	"github.com/supvisors/supvisors/internal/lib/safepath"
)

// appliedTarget records the path and the checksum of a file that the daemon generated from a template.
type appliedTarget struct {
	path string
	sum  [sha256.Size]byte
}

// appliedTargets detects generated files that were edited or removed after the daemon wrote them. The daemon
// does not rewrite them at once: that would undo an operator's emergency edit, and would loop forever if
// another program also writes the file.
type appliedTargets struct {
	mu sync.Mutex
	// byName is keyed by template name. A file that is being written has no entry.
	byName map[string]*appliedTarget
	// scan is non-nil while the files are being read. All callers share one scan, so that a hung disk blocks
	// only one thread.
	scan *driftScan
}

type driftScan struct {
	done  chan struct{}
	drift map[string]error // drift is valid after done is closed.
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

// findDrift returns an error for each generated file that differs from what the daemon wrote, keyed by template
// name.
func (a *appliedTargets) findDrift() map[string]error {
	a.mu.Lock()
	expected := maps.Clone(a.byName)
	if a.scan == nil && len(expected) > 0 {
		a.scan = &driftScan{done: make(chan struct{})}
		go a.read(a.scan, expected)
	}
	scan := a.scan
	a.mu.Unlock()
	drift := map[string]error{}
	if len(expected) == 0 {
		return drift
	}
	select {
	case <-scan.done:
		maps.Copy(drift, scan.drift)
	case <-time.After(diskTimeout):
		for name, applied := range expected {
			drift[name] = fmt.Errorf("its target %s cannot be verified: a disk does not respond", applied.path)
		}
	}
	return drift
}

func (a *appliedTargets) read(scan *driftScan, expected map[string]*appliedTarget) {
	defer close(scan.done)
	scan.drift = map[string]error{}
	for name, applied := range expected {
		if err := applied.verify(); err != nil {
			scan.drift[name] = err
		}
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	a.scan = nil
	// Ignore the files that the daemon itself rewrote during the scan.
	maps.DeleteFunc(scan.drift, func(name string, _ error) bool { return a.byName[name] != expected[name] })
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

// driftProblems reports the generated files that were edited or removed to the doctor command.
func (t *Templates) driftProblems() (found []doctor.Problem) {
	drift := t.applied.findDrift()
	for _, name := range slices.Sorted(maps.Keys(drift)) {
		found = append(found, doctor.Problem{
			Severity: doctor.Error,
			Check:    doctor.Services,
			Problem:  fmt.Sprintf("template:%s is not applied: %v", name, drift[name]),
			Hint:     "supervisorctl reread writes the target again; make lasting changes in the template's source",
			Command:  "supervisorctl reread",
			Instance: "drift " + name,
		})
	}
	return found
}

// Unapplied implements deploy.Templates.
func (t *Templates) Unapplied() map[string]error {
	unapplied := t.applied.findDrift()
	if errs := t.lastErrors.Load(); errs != nil {
		maps.Copy(unapplied, *errs)
	}
	maps.DeleteFunc(unapplied, func(_ string, err error) bool { return errors.Is(err, errTargetRetained) })
	return unapplied
}
