package deploy

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/api/doctor"
	"github.com/supvisors/supvisors/internal/apps/appdir"
	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/daemon/configfiles"
)

// unusedSetAge is how long a configuration set must have been empty before the doctor command reports its old
// versions.
const unusedSetAge = 30 * 24 * time.Hour

// removeEmptyFolders removes the empty folders that remain when a set was planned but never applied.
func (s *sets) removeEmptyFolders() {
	if !s.folders.TryLock() { // If the lock is busy, the next plan removes the folders.
		return
	}
	defer s.folders.Unlock()
	entries, _ := os.ReadDir(s.local.State.Path(configfiles.SetsFolder)) // The folder may not exist.
	for _, entry := range entries {
		if entry.IsDir() {
			_ = os.Remove(s.path(entry.Name())) // Remove fails for a non-empty folder, which must stay.
		}
	}
}

// unusedVersions reports the versions that the node keeps for a set or release that is no longer in use. The daemon
// never removes them, because only a user knows whether a rollback is still wanted.
func (p *Part) unusedVersions() (found []doctor.Problem) {
	now := p.snapshot()
	for _, r := range now.Rollouts {
		name, k := r.Subject.Name(), p.kinds[r.Subject.Kind()]
		if k == nil {
			continue
		}
		paths, state := k.findUnused(name, now.Inventories[r.Subject])
		if len(paths) == 0 {
			continue
		}
		found = append(found, doctor.Problem{
			Severity: doctor.Warning,
			Check:    doctor.Disk,
			Problem: fmt.Sprintf("the %s %s %s, and this node still keeps its versions", r.Subject.Kind(), name,
				state),
			Hint:     "if you need no rollback, remove " + strings.Join(paths, " "),
			Instance: fmt.Sprint("unused ", r.Subject),
		})
	}
	return found
}

func (s *sets) findUnused(name string, h rollout.Inventory) (paths []string, reason string) {
	return s.unusedFolders(name, h), "has been empty for over 30 days"
}

func (r *releases) findUnused(name string, _ rollout.Inventory) (paths []string, reason string) {
	return r.unusedArchives(name), "has no section any more"
}

// findUnused returns nothing, because undeploy removes the versions of an app.
func (a *apps) findUnused(string, rollout.Inventory) (paths []string, reason string) { return nil, "" }

// unusedFolders returns the folders of the earlier versions of a set that has been empty for unusedSetAge.
func (s *sets) unusedFolders(name string, h rollout.Inventory) (dirs []string) {
	current := h.InUse()
	if len(h.Retained) < 2 || time.Since(time.Unix(h.Since, 0)) < unusedSetAge {
		return nil
	}
	content, err := readFiles(s.dir(name, current))
	if err != nil || !content.isBlank() {
		return nil
	}
	for _, v := range h.Retained {
		if _, err := os.Stat(s.dir(name, v)); err == nil && v.Number != current.Number {
			dirs = append(dirs, s.dir(name, v))
		}
	}
	return dirs
}

// isBlank reports whether the files have nothing but white space and comments.
func (f files) isBlank() bool {
	for _, data := range f {
		for line := range bytes.Lines(data) {
			line = bytes.TrimSpace(line)
			if len(line) > 0 && line[0] != ';' && line[0] != '#' {
				return false
			}
		}
	}
	return true
}

// unusedArchives returns the archives of a release whose section was removed.
func (r *releases) unusedArchives(name string) (paths []string) {
	if _, configured := r.section(name); configured {
		return nil
	}
	entries, _ := os.ReadDir(r.path(name, "")) // The folder is missing if the node never had this release.
	for _, entry := range entries {
		if filepath.Ext(entry.Name()) == appdir.ArchiveSuffix {
			paths = append(paths, r.path(name, entry.Name()))
		}
	}
	return paths
}
