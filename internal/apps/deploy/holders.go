package deploy

import (
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/apps/appdir"
	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/lib/disk"
	"github.com/supvisors/supvisors/internal/supervisor/leftover"
)

// holdersFile is the state file that lists the processes which still run from old folders of a release.
const holdersFile = "holders.json"

// A holder is a process that runs from the folder of an earlier release. The folder is not removed while the
// process lives.
type holder struct {
	Folder string `json:"folder"` // Folder is relative to the release's path option.
	PID    int    `json:"pid"`
	// Started is the start time of the process in clock ticks since boot. It guards against PID reuse.
	Started uint64 `json:"started"`
	// DelaysRemoval is true if the folder is due for removal and is kept only because processes still use it.
	DelaysRemoval bool `json:"delays,omitempty"`
}

func (h holder) hasEnded() bool { return !leftover.Alive(h.PID, h.Started) }

func (h holder) isSameProcess(other holder) bool {
	return h.PID == other.PID && h.Started == other.Started
}

func withoutDelays(list []holder) []holder {
	for i := range list {
		list[i].DelaysRemoval = false
	}
	return list
}

// loadHolders reads the list of processes that use old release folders, as saved before a restart or an
// upgrade.
func (s *versionStore) loadHolders(name string) {
	var list []holder
	data, _ := os.ReadFile(s.path(name, holdersFile)) // A missing file means that no process uses an old folder.
	if json.Unmarshal(data, &list) == nil {
		s.holders.Store(name, list)
	}
}

// recordedHolders returns a copy of the list of processes that use old folders of a release. Some of them may
// have exited.
func (s *versionStore) recordedHolders(name string) []holder {
	value, _ := s.holders.Load(name)
	list, _ := value.([]holder)
	return slices.Clone(list)
}

// saveHolders replaces the list of processes that use old folders of a release. Only the running task of that
// release may call it.
func (s *versionStore) saveHolders(name string, list []holder) {
	if slices.Equal(list, s.recordedHolders(name)) {
		return
	}
	s.holders.Store(name, list)
	data, err := json.Marshal(list)
	if err == nil {
		err = disk.Replace(s.path(name, holdersFile), data, 0o600)
	}
	if err != nil {
		s.local.Log.Warn("cannot store which processes run from earlier releases of "+name, "error", err)
	}
}

// withNewHolders returns the recorded holders that are still alive, plus the processes that were started from
// folder. It is called just before the "current" symlink moves away from that folder.
func (s *versionStore) withNewHolders(dir appdir.Dir, folder string) []holder {
	list := slices.DeleteFunc(s.recordedHolders(dir.Name), holder.hasEnded)
	for _, p := range s.local.Supervisor.Processes() {
		usesPath := strings.Contains(p.Spec.Command+" "+p.Spec.Directory, dir.Path+"/"+appdir.CurrentLink)
		if p.Info.PID == 0 || !usesPath && !dir.Restarts(p.Spec) {
			continue
		}
		found, _, isAlive := leftover.Lookup(p.Info.PID)
		h := holder{Folder: folder, PID: found.PID, Started: found.Started}
		if isAlive && !slices.ContainsFunc(list, h.isSameProcess) {
			list = append(list, h)
		}
	}
	return list
}

func (s *versionStore) renameHeldFolder(name, from, to string) {
	list := s.recordedHolders(name)
	for i := range list {
		if list[i].Folder == from {
			list[i].Folder = to
		}
	}
	s.saveHolders(name, list)
}

// findHolders returns the live processes that use each release folder. Besides the recorded processes, it finds
// the daemon's descendants whose working directory or executable is in a folder, such as the orphan of a job.
func (s *versionStore) findHolders(dir appdir.Dir) map[string][]holder {
	all := map[string][]holder{}
	add := func(h holder) {
		if !slices.ContainsFunc(all[h.Folder], h.isSameProcess) {
			all[h.Folder] = append(all[h.Folder], h)
		}
	}
	for _, h := range slices.DeleteFunc(s.recordedHolders(dir.Name), holder.hasEnded) {
		add(h)
	}
	parent, err := filepath.EvalSymlinks(filepath.Join(dir.Path, appdir.VersionsFolder))
	if err != nil {
		return all
	}
	for _, p := range leftover.DescendantsOf(os.Getpid()) {
		for _, link := range []string{"cwd", "exe"} {
			target, _ := os.Readlink(fmt.Sprintf("/proc/%d/%s", p.PID, link)) // The process may have ended.
			if rest, isBelow := strings.CutPrefix(target, parent+"/"); isBelow {
				base, _, _ := strings.Cut(rest, "/")
				add(holder{Folder: appdir.VersionsFolder + "/" + base, PID: p.PID, Started: p.Started})
			}
		}
	}
	return all
}

// findReleased returns the subjects that have an old folder whose last process has exited.
func (s *versionStore) findReleased() (subjects []rollout.Subject) {
	for key := range s.holders.Range {
		name, isHeld := key.(string), map[string]bool{}
		for _, h := range s.recordedHolders(name) {
			if h.DelaysRemoval {
				isHeld[h.Folder] = isHeld[h.Folder] || !h.hasEnded()
			}
		}
		subject := s.subject(name)
		if slices.Contains(slices.Collect(maps.Values(isHeld)), false) && s.rollouts.subjectSkipReason(subject) == "" {
			subjects = append(subjects, subject)
		}
	}
	return subjects
}

// addRuns adds the processes of an app to the holders of their folders, whatever their working directories are. The
// oldest of several parallel runs also holds the later versions, on which the others may have begun.
func (s *versionStore) addRuns(holders map[string][]holder, app string, folders []string) {
	for _, p := range s.local.Supervisor.Processes() {
		if !p.Spec.IsInApp() || p.Spec.App.Name != app || p.Info.PID == 0 {
			continue
		}
		run, _, isAlive := leftover.Lookup(p.Info.PID)
		for _, folder := range folders {
			number := appdir.NumberOf(folder)
			isUsed := number == p.Info.Version || number > p.Info.Version && p.Info.Runs > 1
			h := holder{Folder: folder, PID: run.PID, Started: run.Started}
			if isAlive && isUsed && !slices.ContainsFunc(holders[folder], h.isSameProcess) {
				holders[folder] = append(holders[folder], h)
			}
		}
	}
}
