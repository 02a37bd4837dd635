package deploy

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/supvisors/supvisors/internal/cluster/rollout"
	"github.com/supvisors/supvisors/internal/daemon/base"
)

// A finding says how the disk differs from the version that a holding names. The zero value means that they agree.
type finding struct {
	missing string // a clause that names what is missing; the node repairs it
	changed string // a clause that says what a user has changed by hand; the node leaves it alone
	cure    string // for changed
	link    string // the target of "current", if a user has turned it
}

// inspect compares the folder and the link of a release with its settled version.
func (r *releases) inspect(name string, v rollout.Version) finding {
	dir, err := r.open(name)
	if err != nil {
		return finding{missing: err.Error()}
	}
	defer dir.Close()
	link := dir.Path + "/" + currentLink
	folder := folderOf(v.Number)
	cure := fmt.Sprintf("turn it back, or run supervisorctl deploy %s --back N for the release N that all nodes should use",
		name)
	target, err := dir.current()
	if err != nil {
		return finding{changed: link + " is not a link", cure: "replace it with a link to " + folder, link: currentLink}
	}
	_, err = os.Stat(link)
	target = dir.resolve(target)
	switch {
	case target != folder && !errors.Is(err, fs.ErrNotExist):
		return finding{
			changed: fmt.Sprintf("%s points to %s instead of %s", link, target, folder),
			cure:    cure,
			link:    target,
		}
	case !r.hasFolder(dir, v.Number):
		return finding{missing: dir.Path + "/" + folder + " is missing"}
	case target != folder:
		return finding{missing: link + " is missing or leads nowhere"}
	}
	return finding{}
}

// inspect compares the files and the pointers of a set with its settled version.
func (s *sets) inspect(name string, v rollout.Version) finding {
	const cure = "apply the set again"
	for _, file := range []string{base.InUseFile, base.SettledFile} {
		text, _ := os.ReadFile(s.path(name, file)) // An unreadable pointer names no set.
		number, err := strconv.Atoi(strings.TrimSpace(string(text)))
		if err == nil && number == v.Number {
			continue
		}
		if _, statErr := os.Stat(s.dir(name, rollout.Version{Number: number})); err != nil ||
			number != 0 && statErr != nil {
			return finding{missing: s.path(name, file) + " is missing or names no set"}
		}
		if file == base.InUseFile {
			return finding{
				changed: fmt.Sprintf("%s names set %d instead of %d", s.path(name, file), number, v.Number),
				cure:    cure,
			}
		}
	}
	if s.isIntact(name, v) {
		return finding{}
	}
	if entries, _ := os.ReadDir(s.dir(name, v)); len(entries) == 0 {
		return finding{missing: s.dir(name, v) + " is missing"}
	}
	return finding{changed: "its kept files were changed by hand", cure: cure}
}

// inspectDisk returns how the disk differs from the holdings of a snapshot. It leaves out versions on trial.
func (d *driver) inspectDisk(now *snapshot) map[rollout.Subject]finding {
	found := map[rollout.Subject]finding{}
	for subject, h := range now.Holdings {
		if h.Settled.Number == 0 || h.Trial != nil || h.Unsure || d.refusal(subject) != "" {
			continue
		}
		if f := d.kinds[subject.Kind()].inspect(subject.Name(), h.Settled); f != (finding{}) {
			found[subject] = f
		}
	}
	return found
}

// verifyDisk starts the repair of what the disk lacks, and returns all differences.
func (d *driver) verifyDisk() map[rollout.Subject]finding {
	before := d.snapshot()
	found := d.inspectDisk(before)
	for subject, f := range found {
		was := before.Holdings[subject]
		is := d.snapshot().Holdings[subject]
		if is.Trial != nil || is.Unsure || is.Repair != was.Repair || !is.Settled.Is(was.Settled) {
			delete(found, subject) // A task has changed the disk during the inspection.
		} else if f.missing != "" && !is.Repair {
			d.do(func(c *rollout.Core) { d.requestRepair(c, subject, f) })
		}
	}
	select {
	case d.verified <- struct{}{}:
	default:
	}
	return found
}

// verifyDiskAtStart marks what the disk lacks before the core gets its first event, so that programs wait for the repair.
func (d *driver) verifyDiskAtStart() {
	var found map[rollout.Subject]finding
	if err := d.base.InTime(func() { found = d.inspectDisk(d.snapshot()) }); err != nil {
		d.base.Log.Warn("the disk does not answer, so the sets and releases of this node are not verified")
		return
	}
	for subject, f := range found {
		if f.missing != "" {
			d.requestRepair(d.core, subject, f)
		}
	}
}

func (d *driver) requestRepair(c *rollout.Core, subject rollout.Subject, f finding) {
	title := subject.Title(d.snapshot().Holdings[subject].Settled)
	d.base.Log.Warn(base.OneLine("the node repairs " + title + ": " + f.missing))
	c.Repair(subject)
}

// restoreArchives fetches the archives of the releases in use that the node lacks, as after a restored backup. Programs
// do not need them, but later nodes and repairs do. It reports whether it should be called again.
func (r *releases) restoreArchives() (isIncomplete bool) {
	if r.base.Cluster == nil {
		return false
	}
	for subject, h := range r.snapshot().Holdings {
		name, v := subject.Name(), h.Settled
		if subject.Kind() != rollout.Release || r.driver.refusal(subject) != "" || !slices.ContainsFunc(h.Kept, v.Is) ||
			r.hasArchive(name, v) {
			continue
		}
		isIncomplete = true
		now := r.snapshot()
		rolledOut := latest(now.Rollouts, subject)
		if !now.ready || h.Repair || !rolledOut.Complete().Is(v) {
			continue // Adopt fetches the archive.
		}
		if file, err := r.storeArchive(r.ctx, name, v, ""); err == nil {
			file.Close()
			r.base.Log.Info("the node has restored the archive of " + subject.Title(v))
		}
	}
	return isIncomplete
}

// numberOfFolder returns the number of the release that has a folder, or 0 if the folder is of no release.
func numberOfFolder(folder string) int {
	number, err := strconv.Atoi(filepath.Base(folder))
	if err != nil || folder != folderOf(number) {
		return 0
	}
	return number
}
