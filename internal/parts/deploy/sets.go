package deploy

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/supvisors/supvisors/internal/caller"
	"github.com/supvisors/supvisors/internal/cluster/rollout"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/daemon/base"
	"github.com/supvisors/supvisors/internal/state/disk"
	"github.com/supvisors/supvisors/internal/supervisor"
)

// keptSets is how many sets of one name a node keeps.
const keptSets = 10

// sets is the kind of apply.
type sets struct {
	*driver
	changing  sync.Mutex // a node that catches up may take several sets at once
	offered   sync.Map   // the keys are *files: the sets of clients, until all nodes have them
	templates sync.Map   // the templateOutcome of the last change, by the name of the set

	// folders is held for reading while a file is put into the folder of a name, which may be empty until then.
	folders sync.RWMutex
}

func (s *sets) refusal(name string) string {
	switch cfg := s.base.Config; {
	case !cfg.Supervisord.Fleet:
		return "it takes no sets: set fleet=true in [supervisord], and restart the daemon"
	case cfg.Agent != nil && (cfg.Agent.SignedConfig || cfg.Agent.SignedRules):
		return "it takes no sets, because it reads signed files only"
	case config.CheckName(name) != nil:
		return config.CheckName(name).Error()
	}
	return ""
}

// path returns a path in the folder of the sets of one name.
func (s *sets) path(name string, more ...string) string {
	return s.base.State.Path(filepath.Join(append([]string{base.SetsFolder, name}, more...)...))
}

// replacedEnding marks the folder of a set that had to give its number to another set. The sides of a network
// partition, and a node's earlier life, may use one number for different files.
const replacedEnding = ".replaced"

// dir returns the folder of a version.
func (s *sets) dir(name string, v rollout.Version) string {
	dir := s.path(name, strconv.Itoa(v.Number))
	if kept, err := readFiles(dir + replacedEnding); err == nil && kept.sum() == v.Sum {
		return dir + replacedEnding
	}
	return dir
}

func (s *sets) isIntact(name string, v rollout.Version) bool {
	kept, err := readFiles(s.dir(name, v))
	return err == nil && kept.sum() == v.Sum
}

func (s *sets) describe(_ caller.Caller, of *status) {
	of.NoSets = s.driver.refusal(rollout.Of(rollout.Set, rollout.MainSet))
	for subject, h := range of.Holdings {
		if v := h.InUse(); subject.Kind() == rollout.Set && v.Number > 0 && !s.isIntact(subject.Name(), v) {
			of.Differs[subject] = "its kept files were changed by hand"
		}
	}
}

// offer lets the nodes fetch a set until withdraw is called.
func (s *sets) offer(f files) (withdraw func()) {
	s.offered.Store(&f, f.sum())
	return func() { s.offered.Delete(&f) }
}

func (s *sets) content(name, sum string) (io.ReadCloser, error) {
	var found files
	for offered, itsSum := range s.offered.Range {
		if itsSum == sum {
			found = *offered.(*files)
		}
	}
	h := s.snapshot().Holdings[rollout.Of(rollout.Set, name)]
	for _, v := range append([]rollout.Version{h.InUse()}, h.Kept...) {
		if found == nil && v.Sum == sum && s.isIntact(name, v) {
			found, _ = readFiles(s.dir(name, v)) // the receiver checks the sum
		}
	}
	if found == nil {
		return nil, fs.ErrNotExist
	}
	data, err := json.Marshal(found)
	return io.NopCloser(bytes.NewReader(data)), err
}

// fetchFiles gets a set from any node that has it.
func (s *sets) fetchFiles(ctx context.Context, subject rollout.Subject, sum, source string) (f files, err error) {
	err = s.fetch(ctx, subject, sum, source, func(r io.Reader) error {
		f = nil
		if err := json.NewDecoder(io.LimitReader(r, 2*config.MaxSetBytes)).Decode(&f); err != nil || f.sum() != sum {
			return errors.Join(errWrongSum, err)
		}
		return config.CheckSet(f)
	})
	return f, err
}

func (s *sets) prepare(ctx context.Context, t rollout.Task) error {
	if err := s.download(ctx, t); err != nil {
		return err
	}
	name := t.Rollout.Subject.Name()
	if err := os.RemoveAll(s.path(name, formerTargets)); err != nil { // The node may have missed the end of a roll-out.
		return err
	}
	return s.proposeRules(ctx, name, t.Version)
}

// download puts the files of a task's set into their folder, unless they are there already.
func (s *sets) download(ctx context.Context, t rollout.Task) error {
	subject := t.Rollout.Subject
	if s.isIntact(subject.Name(), t.Version) {
		return nil
	}
	f, err := s.fetchFiles(ctx, subject, t.Version.Sum, t.Rollout.Source)
	if err == nil {
		err = s.base.ClaimState()
	}
	if err == nil {
		err = s.vacate(subject.Name(), strconv.Itoa(t.Version.Number))
	}
	if err != nil {
		return err
	}
	s.folders.RLock()
	defer s.folders.RUnlock()
	return f.write(s.dir(subject.Name(), t.Version))
}

// vacate moves the daemon from a folder that is about to be overwritten to a copy of it. The node keeps a whole set
// in use even if it then cannot change, or is killed.
func (s *sets) vacate(name, folder string) error {
	pointers := slices.DeleteFunc([]string{base.InUseFile, base.SettledFile}, func(file string) bool {
		return s.readPointer(name, file) != folder
	})
	if len(pointers) == 0 {
		return nil
	}
	content, err := readFiles(s.path(name, folder))
	if err != nil {
		return nil // A folder that cannot be read has nothing to lose.
	}
	if err := content.write(s.path(name, folder+replacedEnding)); err != nil {
		return err
	}
	for _, file := range pointers {
		if err := s.writePointer(name, file, folder+replacedEnding); err != nil {
			return err
		}
	}
	return nil
}

func (s *sets) migrate(context.Context, rollout.Task) error { return nil }

// point makes a pointer file name the folder of a version.
func (s *sets) point(name, file string, v rollout.Version) error {
	return s.writePointer(name, file, filepath.Base(s.dir(name, v)))
}

func (s *sets) writePointer(name, file, folder string) error {
	s.folders.RLock()
	defer s.folders.RUnlock()
	if err := os.MkdirAll(s.path(name), 0o700); err != nil {
		return err
	}
	return disk.Replace(s.path(name, file), []byte(folder+"\n"), 0o600)
}

func (s *sets) change(t rollout.Task, trial *supervisor.Trial) error {
	s.changing.Lock()
	defer s.changing.Unlock()
	name := t.Rollout.Subject.Name()
	sup := s.base.Supervisor
	before := s.configuration()
	former := cmp.Or(s.readPointer(name, base.InUseFile), "0")
	readers := trial.PauseReaders() // The reread alone makes the daemon write the new templates.
	defer readers.Resume()
	if err := s.switchTo(t, before); err != nil {
		s.templates.Delete(name)
		return errors.Join(err, s.restorePointer(t, former), s.withdrawStaleRules(t.Rollout))
	}
	after := sup.Loaded()
	err := s.writeTemplates(t, before, after)
	targets := s.targets(name)
	if t.Action == rollout.Undo {
		targets = append(targets, targetsOnlyOf(s.templatesOf(name, before), after)...)
	}
	if err != nil && t.Action == rollout.Try { // No program changes, and the Undo that follows restores the targets.
		readers.Discard(targets)
		return err
	}
	readers.Update(targets, s.groupsOf(name, before, after))
	return nil // After Undo and Adopt, the set is in use whatever its templates do. settle reports their errors.
}

// restorePointer names the former set again after a change has failed.
func (s *sets) restorePointer(t rollout.Task, former string) error {
	name := t.Rollout.Subject.Name()
	if t.Action == rollout.Undo { // The next start of the daemon must not read the withdrawn set.
		return s.point(name, base.InUseFile, t.Holding.Settled)
	}
	return s.writePointer(name, base.InUseFile, former)
}

// switchTo makes the daemon read the set of a task.
func (s *sets) switchTo(t rollout.Task, before *config.Config) error {
	name := t.Rollout.Subject.Name()
	if err := s.point(name, base.InUseFile, t.Version); err != nil {
		return err
	}
	if t.Action == rollout.Try {
		if err := s.saveTargets(name, before); err != nil {
			return err
		}
	}
	_, err := s.base.Supervisor.Reread()
	return err
}

// configuration returns what the files say now, or what they said last.
func (s *sets) configuration() *config.Config {
	if cfg, err := s.base.RereadPartly(); err == nil {
		return cfg
	}
	return s.base.Supervisor.Loaded()
}

// groupsOf chooses the groups that a change of a set concerns. Changes of other files wait for an update.
func (s *sets) groupsOf(name string, before, after *config.Config) func(group string) bool {
	changes := config.Diff(before, after)
	wanted := map[string]bool{}
	for _, group := range slices.Concat(changes.Added, changes.Changed, changes.Removed) {
		wanted[group] = true
	}
	folder := s.path(name) + "/"
	for _, g := range slices.Concat(s.base.Supervisor.Active(), after.Groups) {
		wanted[g.Name] = wanted[g.Name] || strings.HasPrefix(g.Pos.File, folder)
	}
	return func(group string) bool { return wanted[group] }
}

func (s *sets) settle(t rollout.Task) error {
	err := s.settleRules(t)
	if t.Action == rollout.Undo || t.Action == rollout.Adopt {
		err = errors.Join(s.lastTemplates(t.Rollout.Subject.Name()).err, err)
	}
	return err
}

// settleRules makes the set of a task the settled one, and drops the rules that no node needs any more.
func (s *sets) settleRules(t rollout.Task) error {
	if t.Action == rollout.Undo && !t.Holding.Unsure { // Other nodes may still run the programs of the new set.
		return s.withdrawStaleRules(t.Rollout)
	}
	name := t.Rollout.Subject.Name()
	if err := s.point(name, base.SettledFile, t.Version); err != nil {
		return err
	}
	if t.Action != rollout.Undo || !s.isProposedBy(t.Rollout) {
		if err := s.removePointer(name, base.ProposedFile); err != nil {
			return err
		}
	}
	return s.reloadRules(s.ctx)
}

func (s *sets) tidy(t rollout.Task) ([]rollout.Version, error) {
	name := t.Rollout.Subject.Name()
	kept := t.Holding.Kept
	kept = kept[max(0, len(kept)-keptSets):]
	entries, _ := os.ReadDir(s.path(name)) // without the folder there is nothing to remove
	errs := []error{s.withdrawRules(name), os.RemoveAll(s.path(name, formerTargets))}
	for _, e := range entries {
		number, err := strconv.Atoi(e.Name())
		isOld := err == nil && !slices.ContainsFunc(kept, func(v rollout.Version) bool { return v.Number == number })
		if (isOld || strings.HasSuffix(e.Name(), replacedEnding)) && !s.isPointedAt(name, e.Name()) {
			errs = append(errs, os.RemoveAll(s.path(name, e.Name())))
		}
	}
	return kept, errors.Join(errs...)
}

// isPointedAt reports whether the daemon reads a set. That is true of a set that it does not know only after the loss of its state file.
func (s *sets) isPointedAt(name, number string) bool {
	return slices.ContainsFunc([]string{base.InUseFile, base.SettledFile, base.ProposedFile}, func(file string) bool {
		return s.readPointer(name, file) == number
	})
}

// readPointer returns the folder that a pointer file names, or "" if there is no such file.
func (s *sets) readPointer(name, file string) string {
	text, _ := os.ReadFile(s.path(name, file))
	return strings.TrimSpace(string(text))
}

// removePointer removes a pointer file durably, if it exists.
func (s *sets) removePointer(name, file string) error {
	err := os.Remove(s.path(name, file))
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return errors.Join(err, disk.SyncDir(s.path(name)))
}
