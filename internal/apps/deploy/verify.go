package deploy

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strconv"
	"strings"

	"github.com/supvisors/supvisors/internal/apps/appdir"
	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/daemon/base"
	"github.com/supvisors/supvisors/internal/daemon/configfiles"
	"github.com/supvisors/supvisors/internal/daemon/statedir"
	"github.com/supvisors/supvisors/internal/lib/wakeup"
)

// A diskDifference describes how the files on disk differ from the version that the node has recorded. The zero
// value means that they agree.
type diskDifference struct {
	// missing describes files that are missing or damaged. The node repairs them automatically.
	missing string
	// changed describes a manual change by a user. The node does not undo it.
	changed string
	// undone describes a manual change that the node has reverted.
	undone string
	// hint advises the operator how to resolve the manual change.
	hint string
	// link is the target of the "current" symlink, if a user has redirected it.
	link string
}

// inspect compares the folder and the "current" symlink of a release with its committed version.
func (r *releases) inspect(name string, v rollout.Version) diskDifference {
	dir, err := r.open(name)
	if err != nil {
		return diskDifference{missing: err.Error()}
	}
	defer dir.Close()
	return r.inspectFolder(dir, v)
}

func (s *versionStore) inspectFolder(dir appdir.Dir, v rollout.Version) diskDifference {
	name := dir.Name
	link := dir.Path + "/" + appdir.CurrentLink
	folder := appdir.FolderOf(v.Number)
	hint := fmt.Sprintf(
		"restore the link, or run supervisorctl deploy %s --back N for the release N that all nodes should use", name)
	target, err := dir.Current()
	if err != nil {
		return diskDifference{
			changed: link + " is not a link",
			hint:    "replace it with a link to " + folder,
			link:    appdir.CurrentLink,
		}
	}
	_, err = os.Stat(link)
	target = dir.Resolve(target)
	switch {
	case target != folder && !errors.Is(err, fs.ErrNotExist):
		return diskDifference{
			changed: fmt.Sprintf("%s points to %s instead of %s", link, target, folder),
			hint:    hint,
			link:    target,
		}
	case !dir.IsComplete(v.Number):
		return diskDifference{missing: dir.Path + "/" + folder + " is missing"}
	case target != folder:
		return diskDifference{missing: link + " is missing or leads nowhere"}
	}
	return diskDifference{}
}

// inspect compares the files and the pointer files of a set with its committed version.
func (s *sets) inspect(name string, v rollout.Version) diskDifference {
	inFiles := s.inspectFiles(name, v)
	if inFiles.missing != "" {
		return inFiles
	}
	for _, file := range []string{configfiles.InUseFile, configfiles.SettledFile} {
		text, _ := os.ReadFile(s.path(name, file)) // An unreadable pointer names no set.
		number, err := strconv.Atoi(strings.TrimSpace(string(text)))
		if err == nil && number == v.Number {
			continue
		}
		if _, statErr := os.Stat(s.dir(name, rollout.Version{Number: number})); err != nil ||
			number != 0 && statErr != nil {
			return diskDifference{missing: s.path(name, file) + " is missing or names no set"}
		}
		if file == configfiles.InUseFile {
			return diskDifference{
				changed: fmt.Sprintf("%s names set %d instead of %d", s.path(name, file), number, v.Number),
				hint:    "apply the set again",
			}
		}
	}
	return inFiles
}

// inspectDisk returns how the disk differs from the versions recorded in a state. It skips sets and releases
// that are being changed.
func (d *driver) inspectDisk(now rollout.Saved) map[rollout.Subject]diskDifference {
	found := map[rollout.Subject]diskDifference{}
	for subject, h := range now.Inventories {
		if h.Committed.Number == 0 || h.Trial != nil || h.Unsure || d.subjectSkipReason(subject) != "" {
			continue
		}
		if f := d.kinds[subject.Kind()].inspect(subject.Name(), h.Committed); f != (diskDifference{}) {
			found[subject] = f
		}
	}
	return found
}

// verifyDisk starts the repair of missing files, and returns all differences between the disk and the recorded
// versions of the requested subjects.
func (d *driver) verifyDisk(q statusRequest) map[rollout.Subject]diskDifference {
	before := q.filter(d.snapshot().Saved)
	found := d.inspectDisk(before)
	for subject, f := range found {
		was := before.Inventories[subject]
		is := d.snapshot().Inventories[subject]
		if is.Trial != nil || is.Unsure || is.Repair != was.Repair || !is.Committed.Is(was.Committed) {
			delete(found, subject) // A task has changed the disk during the inspection.
		} else if f.missing != "" && !is.Repair {
			d.dispatch(func(c *rollout.Core) { d.requestRepair(c, subject, f) })
		}
	}
	wakeup.Send(d.verified)
	return found
}

// verifyDiskAtStart requests the repair of missing files before the core gets its first event, so that programs
// do not start until the repair is done.
func (d *driver) verifyDiskAtStart() {
	var found map[rollout.Subject]diskDifference
	if err := statedir.AwaitDisk(d.deps.State, func() { found = d.inspectDisk(d.snapshot().Saved) }); err != nil {
		d.deps.Log.Warn("the disk does not respond, so the sets and releases of this node are not verified")
		return
	}
	for subject, f := range found {
		if f.missing != "" {
			d.requestRepair(d.core, subject, f)
		}
	}
}

func (d *driver) requestRepair(c *rollout.Core, subject rollout.Subject, f diskDifference) {
	title := subject.Title(d.snapshot().Inventories[subject].Committed)
	d.deps.Log.Warn(base.OneLine("the node repairs " + title + ": " + f.missing))
	c.Repair(subject)
}

// restoreArchives fetches the archives of the releases in use that the node lacks, as after a restored backup. Programs
// do not need them, but later nodes and repairs do. It reports whether it should be called again.
func (s *versionStore) restoreArchives() (isIncomplete bool) {
	if !s.peers.canHavePeers() {
		return false
	}
	for subject, h := range s.rollouts.snapshot().Inventories {
		name, v := subject.Name(), h.Committed
		if subject.Kind() != s.kind {
			continue
		}
		if !s.lacksCurrentArchive(name, h) {
			s.unavailable.Delete(name)
			continue
		}
		isIncomplete = true
		now := s.rollouts.snapshot()
		rolledOut := rolloutFor(now.Rollouts, subject)
		if !now.isReady || h.Repair || !rolledOut.Complete().Is(v) {
			continue // The Adopt task will fetch the archive.
		}
		file, err := s.storeArchive(s.local.ctx, name, v, "", "")
		if err != nil {
			if before, _ := s.unavailable.Swap(name, v.Sum); before != v.Sum && s.local.ctx.Err() == nil {
				s.local.Log.Info("the node cannot restore the archive of "+subject.Title(v), "error", err)
			}
			continue
		}
		file.Close()
		s.unavailable.Delete(name)
		s.local.Log.Info("the node has restored the archive of " + subject.Title(v))
	}
	return isIncomplete
}

// lacksCurrentArchive reports whether this node should keep the archive of its committed version, but has no file of
// the right size.
func (s *versionStore) lacksCurrentArchive(name string, h rollout.Inventory) bool {
	if s.owner.codePath(name) == "" {
		return false
	}
	return s.rollouts.subjectSkipReason(s.subject(name)) == "" && slices.ContainsFunc(h.Retained, h.Committed.Is) &&
		!s.hasArchive(name, h.Committed)
}

// hasLostArchive reports whether this node lacks the archive of the version in use, and cannot get it from another
// node. It returns false during a roll-out, a catch-up or a repair.
func (s *versionStore) hasLostArchive(last rollout.Rollout, h rollout.Inventory) bool {
	if last.Subject.Kind() != s.kind || h.Committed.Number == 0 || !last.IsSettled(h) {
		return false
	}
	name := last.Subject.Name()
	sum, _ := s.unavailable.Load(name)
	return (sum == h.Committed.Sum || !s.peers.canHavePeers()) && s.lacksCurrentArchive(name, h)
}
