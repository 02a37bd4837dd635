package cgroup

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
)

// Kill atomically sends SIGKILL to all processes of a cgroup, so that none can escape by forking. It needs
// Linux 5.14.
func Kill(dir string) error { return write(filepath.Join(dir, "cgroup.kill"), "1") }

// Processes returns the pids of the processes in a cgroup and in its descendant cgroups.
func Processes(dir string) (pids []int) {
	for _, d := range listTree(dir) {
		for _, text := range readFields(d, "cgroup.procs") {
			if pid, err := strconv.Atoi(text); err == nil && pid > 0 {
				pids = append(pids, pid)
			}
		}
	}
	return pids
}

// Remove removes a cgroup and its descendant cgroups, except those that still contain processes.
func Remove(dir string) {
	all := listTree(dir)
	slices.Reverse(all)
	for _, d := range all {
		os.Remove(d)
	}
}

// listTree returns the directories of a cgroup and its descendants, parents first.
func listTree(dir string) (all []string) {
	_ = filepath.WalkDir(dir, func(path string, d fs.DirEntry, err error) error {
		if err == nil && d.IsDir() {
			all = append(all, path)
		}
		return nil
	})
	return all
}

// Close removes the empty cgroups of this daemon.
func (g *Groups) Close() {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.hasCreated {
		base, _ := g.findBase()
		g.removeEmpty(base, func(pid int) bool { return pid == g.pid })
	}
}

// removeEmpty removes the empty cgroups of the daemons whose pids satisfy matches.
func (g *Groups) removeEmpty(base string, matches func(pid int) bool) {
	all, _ := os.ReadDir(base)
	for _, entry := range all {
		var pid int
		if _, err := fmt.Sscanf(entry.Name(), "supvisors-%d", &pid); err == nil && matches(pid) {
			Remove(filepath.Join(base, entry.Name()))
		}
	}
}
