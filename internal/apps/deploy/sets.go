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

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/apps/appdir"
	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/daemon/clusternode"
	"github.com/supvisors/supvisors/internal/daemon/configfiles"
	"github.com/supvisors/supvisors/internal/daemon/statedir"
	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/internal/lib/disk"
	"github.com/supvisors/supvisors/internal/supervisor"
)

// maxRetainedSets is how many versions of each configuration set a node retains.
const maxRetainedSets = 10

// sets implements subjectKind for the configuration sets that the apply command rolls out.
type sets struct {
	templateWriter
	peers     topology
	rollouts  rolloutState
	scheduler clusternode.Scheduler
	fetcher   *fetcher
	commands  *commandRunner
	// changing serializes activate, because a node that catches up may install several sets at once.
	changing sync.Mutex
	// offered holds the clients' sets, as *files keys with their checksums, until all nodes have fetched them.
	offered sync.Map
	// switched holds the result of switchedGroups for the name of each set.
	switched sync.Map
	// loaded holds, for the name of each set, the rollout.Version that switchTo has made the daemon read last.
	loaded sync.Map

	// writing is held while the folder of a version is replaced. It guards remembered and undone.
	writing sync.Mutex
	// remembered holds, for the name of each set, the files of its committed version and its trial by their checksums.
	remembered map[string]map[string]files
	// undone has, for the folder of a version, the place of the last edit that this daemon has set aside.
	undone map[string]string

	// folders keeps removeEmptyFolders from deleting a set's folder just before a file is created in it.
	// Writers of files hold the read lock.
	folders sync.RWMutex
}

func (s *sets) ownsTemplate(name string, t config.Template) bool {
	return strings.HasPrefix(t.Pos.File, s.path(name)+"/")
}

func (s *sets) skipReason(name string) string { return fleetSkipReason(s.local.Config, "sets", name) }

// fleetSkipReason returns the reason why this node refuses the named set or app, or "" if the node accepts it.
// pluralKind is the word that the message uses: "sets" or "apps".
func fleetSkipReason(cfg *config.Config, pluralKind, name string) string {
	switch {
	case !cfg.Supervisord.Fleet:
		return "it takes no " + pluralKind + ": " + string(ops.NoFleet) + ", and restart the daemon"
	case cfg.RequiresSignedConfig() || cfg.RequiresSignedRules():
		return "it takes no " + pluralKind + ", because it reads signed files only"
	case config.CheckName(name) != nil:
		return config.CheckName(name).Error()
	}
	return ""
}

// path returns a path below the state folder of the named set.
func (s *sets) path(name string, more ...string) string {
	return s.local.State.Path(filepath.Join(append([]string{configfiles.SetsFolder, name}, more...)...))
}

// dir returns the folder of a version.
func (s *sets) dir(name string, v rollout.Version) string {
	dir := s.path(name, strconv.Itoa(v.Number))
	if retained, err := readFiles(dir + configfiles.ReplacedSuffix); err == nil && retained.sum() == v.Sum {
		return dir + configfiles.ReplacedSuffix
	}
	return dir
}

func (s *sets) isIntact(name string, v rollout.Version) bool {
	retained, err := readFiles(s.dir(name, v))
	return err == nil && retained.sum() == v.Sum
}

func (s *sets) addStatus(_ caller.Caller, of *nodeStatus) {
	of.NoSets = s.rollouts.subjectSkipReason(rollout.NewSubject(rollout.Set, rollout.MainSet))
}

// offer lets other nodes fetch a set until endOffer is called.
func (s *sets) offer(f files) (endOffer func()) {
	s.offered.Store(&f, f.sum())
	return func() { s.offered.Delete(&f) }
}

func (s *sets) openContent(name, sum string) (io.ReadCloser, error) {
	var found files
	for offered, offeredSum := range s.offered.Range {
		if offeredSum == sum {
			found = *offered.(*files)
		}
	}
	h := s.rollouts.snapshot().Inventories[rollout.NewSubject(rollout.Set, name)]
	for _, v := range append([]rollout.Version{h.InUse()}, h.Retained...) {
		if found == nil && v.Sum == sum && s.isIntact(name, v) {
			found, _ = readFiles(s.dir(name, v)) // The receiver detects a read error by the checksum.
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
	err = s.fetcher.fetch(ctx, subject, sum, source, func(r io.Reader) error {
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
	// Remove the saved files of an earlier roll-out, whose end this node may have missed.
	if err := os.RemoveAll(s.path(name, formerTargets)); err != nil {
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
		err = statedir.Claim(s.local.Config, s.local.State)
	}
	if err != nil {
		return err
	}
	s.writing.Lock()
	defer s.writing.Unlock()
	if err := s.vacateFolder(subject.Name(), strconv.Itoa(t.Version.Number)); err != nil {
		return err
	}
	return s.writeVersion(subject.Name(), t.Version, f)
}

// writeVersion replaces the folder of a version. The caller must hold s.writing.
func (s *sets) writeVersion(name string, v rollout.Version, f files) error {
	s.folders.RLock()
	defer s.folders.RUnlock()
	return f.withSeal(configfiles.Seal(f, v.Sum)).write(s.dir(name, v))
}

// vacateFolder copies a set's folder that is about to be overwritten, and redirects the pointer files to the
// copy. The node thus keeps a complete set in use even if the next step fails or the daemon is killed.
func (s *sets) vacateFolder(name, folder string) error {
	pointers := slices.DeleteFunc([]string{configfiles.InUseFile, configfiles.SettledFile}, func(file string) bool {
		return s.readPointer(name, file) != folder
	})
	if len(pointers) == 0 {
		return nil
	}
	content, err := readFiles(s.path(name, folder))
	if err != nil {
		return nil // A folder that cannot be read has nothing to lose.
	}
	if seal, err := os.ReadFile(s.path(name, folder, configfiles.SealFile)); err == nil {
		content = content.withSeal(seal)
	}
	if err := content.write(s.path(name, folder+configfiles.ReplacedSuffix)); err != nil {
		return err
	}
	for _, file := range pointers {
		if err := s.writePointer(name, file, folder+configfiles.ReplacedSuffix); err != nil {
			return err
		}
	}
	return nil
}

func (s *sets) codePath(string) string { return "" }

func (s *sets) guardLinks(rollout.Task) appdir.LinkGuard { return appdir.LinkGuard{} }

func (s *sets) runAfter(context.Context, rollout.Task) error { return nil }

// pointToVersion writes the folder name of a version into a pointer file.
func (s *sets) pointToVersion(name, file string, v rollout.Version) error {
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

func (s *sets) activate(t rollout.Task, trial *supervisor.Trial) error {
	s.changing.Lock()
	defer s.changing.Unlock()
	name := t.Rollout.Subject.Name()
	before := s.local.configuration()
	former := cmp.Or(s.readPointer(name, configfiles.InUseFile), "0")
	// Pause first, because the reread of the configuration already makes the daemon render the new templates.
	readers := trial.PauseReaders()
	defer readers.Resume()
	if err := s.switchTo(t, before); err != nil {
		s.outcomes.Delete(name)
		return errors.Join(err, s.restorePointer(t, former), s.withdrawStaleRules(t.Rollout))
	}
	return s.applyLoaded(t, readers, before, s.switchedGroups(name))
}

// restorePointer points the daemon back to the previous set after activate has failed.
func (s *sets) restorePointer(t rollout.Task, former string) error {
	name := t.Rollout.Subject.Name()
	// Even if the rollback failed, the next start of the daemon must not read the rejected set.
	if t.Action == rollout.Rollback {
		return s.pointToVersion(name, configfiles.InUseFile, t.Inventory.Committed)
	}
	return s.writePointer(name, configfiles.InUseFile, former)
}

// switchTo makes the daemon read the set of a task.
func (s *sets) switchTo(t rollout.Task, before *config.Config) error {
	name := t.Rollout.Subject.Name()
	// The daemon would read a missing or damaged version as an empty one, and remove its programs.
	returnsToOwnCopy := t.Version.Is(t.Inventory.Committed) && s.isUsable(name, t.Version)
	if t.Version.Number > 0 && !returnsToOwnCopy {
		if err := s.download(s.local.ctx, t); err != nil {
			return err
		}
	}
	s.local.switching.Lock()
	defer s.local.switching.Unlock()
	s.remember(name, t.Version, t.Inventory.Committed)
	if err := s.pointToVersion(name, configfiles.InUseFile, t.Version); err != nil {
		return err
	}
	if t.Action == rollout.Try {
		if err := s.saveTargets(name, before); err != nil {
			return err
		}
	}
	if err := s.local.Supervisor.Stage(); err != nil {
		return err
	}
	s.loaded.Store(name, t.Version)
	s.switched.Store(name, s.groupsOf(name, before, s.local.Supervisor.Loaded()))
	return nil
}

// switchedGroups returns a predicate for the groups that were affected when the named set changed its version. These
// groups are remembered until the roll-out ends. They may be defined outside the set, as when a [group:x] in the node's
// own files lists a program of the set.
func (s *sets) switchedGroups(name string) func(group string) bool {
	if isAffected, found := s.switched.Load(name); found {
		return isAffected.(func(string) bool)
	}
	return func(string) bool { return false }
}

// groupsOf returns a predicate for the process groups that a change of the named set affects. Changes in other
// files take effect only with "supervisorctl update".
func (s *sets) groupsOf(name string, before, after *config.Config) func(group string) bool {
	changes := config.Diff(before, after)
	wanted := map[string]bool{}
	for _, group := range slices.Concat(changes.Added, changes.Changed, changes.Removed) {
		wanted[group] = true
	}
	folder := s.path(name) + "/"
	for _, g := range slices.Concat(s.local.Supervisor.Active(), after.Groups) {
		wanted[g.Name] = wanted[g.Name] || strings.HasPrefix(g.Pos.File, folder)
	}
	return func(group string) bool { return wanted[group] }
}

func (s *sets) commit(t rollout.Task) error {
	err := s.commitRules(t)
	if t.Action == rollout.Rollback || t.Action == rollout.Adopt {
		err = errors.Join(s.lastTemplates(t.Rollout.Subject.Name()).err, err)
	}
	return err
}

// commitRules marks the task's set as committed, and drops the proposed rules once no node needs them.
func (s *sets) commitRules(t rollout.Task) error {
	// During a rollback, other nodes may still run the programs of the new set and need its rules.
	if t.Action == rollout.Rollback && !t.Inventory.Unsure {
		return s.withdrawStaleRules(t.Rollout)
	}
	name := t.Rollout.Subject.Name()
	if err := s.pointToVersion(name, configfiles.SettledFile, t.Version); err != nil {
		return err
	}
	if t.Action != rollout.Rollback || !s.isProposedBy(t.Rollout) {
		if err := s.removePointer(name, configfiles.ProposedFile); err != nil {
			return err
		}
	}
	return s.peers.reloadRules(s.local.ctx)
}

func (s *sets) prune(t rollout.Task) ([]rollout.Version, error) {
	name := t.Rollout.Subject.Name()
	s.switched.Delete(name)
	retained := t.Inventory.Retained
	retained = retained[max(0, len(retained)-maxRetainedSets):]
	entries, _ := os.ReadDir(s.path(name)) // Without the folder there is nothing to remove.
	errs := []error{s.withdrawRules(name), os.RemoveAll(s.path(name, formerTargets))}
	for _, e := range entries {
		number, err := strconv.Atoi(e.Name())
		isOld := err == nil && !slices.ContainsFunc(retained,
			func(v rollout.Version) bool { return v.Number == number })
		if (isOld || strings.HasSuffix(e.Name(), configfiles.ReplacedSuffix)) && !s.isPointedAt(name, e.Name()) {
			errs = append(errs, os.RemoveAll(s.path(name, e.Name())))
		}
	}
	return retained, errors.Join(errs...)
}

// isPointedAt reports whether a pointer file refers to the folder of a set version. After the loss of the state
// file, this can be true for a version that the daemon has no record of.
func (s *sets) isPointedAt(name, number string) bool {
	return slices.ContainsFunc([]string{configfiles.InUseFile, configfiles.SettledFile, configfiles.ProposedFile},
		func(file string) bool {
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
