package deploy

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/daemon/base"
	"github.com/supvisors/supvisors/internal/daemon/configfiles"
	"github.com/supvisors/supvisors/internal/lib/disk"
	"github.com/supvisors/supvisors/internal/lib/shellword"
	"github.com/supvisors/supvisors/internal/state"
)

// The daemon reads no damaged copy of a set; see configfiles.InstalledSets. It moves such a copy aside, after which the
// set counts as missing, and the node fetches it. A daemon that has read the set before the damage writes it again from
// memory instead, because its next read of the configuration would otherwise lack programs that are running.

func (s *sets) recoverDisk(name string) {
	h := s.rollouts.snapshot().Inventories[rollout.NewSubject(rollout.Set, name)]
	s.remember(name, h.Committed, h.InUse())
}

// isUsable reports whether the node has a copy of a version that it may run. Unlike an intact one, that copy may have been
// edited before it was sealed.
func (s *sets) isUsable(name string, v rollout.Version) bool {
	dir := s.dir(name, v)
	return !isAbsent(dir) && !configfiles.IsSetDamaged(dir, []string{v.Sum})
}

// remember seals the given versions of a set and keeps their files in memory. It forgets the other versions.
func (s *sets) remember(name string, versions ...rollout.Version) {
	s.writing.Lock()
	defer s.writing.Unlock()
	kept := map[string]files{}
	for _, v := range versions {
		if known, isKnown := s.remembered[name][v.Sum]; isKnown {
			kept[v.Sum] = known
		} else if read, err := readFiles(s.dir(name, v)); err == nil && s.isUsable(name, v) {
			kept[v.Sum] = read
			s.seal(name, v, read)
		}
	}
	s.remembered[name] = kept
}

// seal accepts the content of a version's folder, unless the folder has a seal.
func (s *sets) seal(name string, v rollout.Version, content files) {
	path := filepath.Join(s.dir(name, v), configfiles.SealFile)
	if !isAbsent(path) || s.local.State.Claim() != nil {
		return
	}
	if err := disk.Replace(path, configfiles.Seal(content, v.Sum), 0o600); err != nil {
		s.local.Log.Warn("the node cannot seal its copy of a set, and may not notice damage to it", "error", err)
	}
}

// restoreAll calls restore for the committed version and the trial of each set.
func (s *sets) restoreAll() {
	for subject, h := range s.rollouts.snapshot().Inventories {
		if subject.Kind() != rollout.Set {
			continue
		}
		s.restore(subject.Name(), h.Committed)
		if h.Trial != nil {
			s.restore(subject.Name(), h.Trial.Version)
		}
	}
}

// restore moves the folder of a version aside if it is damaged, and writes a missing folder again if the daemon remembers
// its files.
func (s *sets) restore(name string, v rollout.Version) {
	s.writing.Lock()
	defer s.writing.Unlock()
	if v.Number == 0 || s.isIntact(name, v) {
		return
	}
	subject := rollout.NewSubject(rollout.Set, name)
	dir, title := s.dir(name, v), subject.Title(v)
	// The node may have fetched the cluster's version of the same number into the folder.
	r := rolloutFor(s.rollouts.snapshot().Rollouts, subject)
	sums := []string{v.Sum}
	for _, other := range []rollout.Version{r.From, r.To} {
		if other.Number == v.Number {
			sums = append(sums, other.Sum)
		}
	}
	if configfiles.IsSetDamaged(dir, sums) && s.local.State.Claim() == nil {
		movedTo, err := state.MoveAside(dir)
		if err != nil {
			s.local.Log.Error(base.OneLine("the copy of "+title+" is damaged, and cannot be set aside"), "error", err)
			return
		}
		s.local.Log.Error(base.OneLine("the copy of "+title+" is damaged, and is set aside"), "kept", movedTo)
		if _, isRunning := s.remembered[name][v.Sum]; isRunning && configfiles.MayBeEdit(movedTo) {
			s.undone[dir] = movedTo
		}
	}
	known, isKnown := s.remembered[name][v.Sum]
	if !isKnown || !isAbsent(dir) {
		return
	}
	if err := s.writeVersion(name, v, known); err != nil {
		s.local.Log.Warn(base.OneLine("the node cannot restore its copy of "+title), "error", err)
		_ = os.RemoveAll(dir) // A partial copy would be set aside at each attempt.
		return
	}
	s.local.Log.Info(base.OneLine("the node has restored its copy of " + title))
}

func isAbsent(path string) bool {
	_, err := os.Lstat(path)
	return errors.Is(err, fs.ErrNotExist)
}

// inspectFiles restores the folder of a version if it can, and describes what remains wrong.
func (s *sets) inspectFiles(name string, v rollout.Version) diskDifference {
	s.restore(name, v)
	s.writing.Lock()
	defer s.writing.Unlock()
	dir := s.dir(name, v)
	switch {
	case configfiles.IsSetDamaged(dir, []string{v.Sum}):
		return diskDifference{missing: dir + " is damaged"}
	case !isAbsent(dir) && !isAbsent(s.undone[dir]): // The user may rely on the edit.
		return diskDifference{
			undone: "its kept files were changed by hand, and the node has restored them",
			hint:   "apply " + shellword.Quote(s.undone[dir]) + " to keep the change, or delete that folder",
		}
	case s.isIntact(name, v):
		return diskDifference{}
	case !isAbsent(dir):
		return diskDifference{changed: "its kept files were changed by hand", hint: "apply the set again"}
	}
	if aside := state.FindMovedAside(dir); aside != "" {
		return diskDifference{missing: "its copy was damaged, and is set aside in " + aside}
	}
	return diskDifference{missing: dir + " is missing"}
}
