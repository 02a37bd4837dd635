package leftover

import (
	"slices"

	"github.com/supvisors/supvisors/internal/supervisor/procstat"
)

// inheritanceIndex lists the processes of the host by the descriptors that they may have inherited from a child. It
// finds the descendants of an app's replica whose main process has exited while no daemon was watching.
type inheritanceIndex struct {
	byMarker map[string][]Process
	byStdout map[uint64][]Process // keyed by the inode of the pipe
}

func newInheritanceIndex() inheritanceIndex {
	index := inheritanceIndex{byMarker: map[string][]Process{}, byStdout: map[uint64][]Process{}}
	forEachProcess(func(pid int, s procstat.Stat) {
		p := Process{PID: pid, Started: s.StartTicks}
		if marker := Marker(pid); marker != "" {
			index.byMarker[marker] = append(index.byMarker[marker], p)
		}
		if inode := inodeOf(pid, 1); inode != 0 {
			index.byStdout[inode] = append(index.byStdout[inode], p)
		}
	})
	return index
}

// descendantsOf returns the surviving descendants of an exited child. group lists the processes whose group has the
// child's pid. Pids and inodes are reused, so neither is trusted alone.
func (x inheritanceIndex) descendantsOf(c *Child, group []Process) []Process {
	found := slices.Clone(x.byMarker[c.Marker])
	for _, p := range slices.Concat(x.byStdout[c.Files[1]], group) {
		if (Lineage{Group: c.Group, Name: c.Name}).matchesEnvironment(newTraits(p.PID)) {
			found = append(found, p)
		}
	}
	if slices.ContainsFunc(group, func(p Process) bool { return p.Started <= c.Ended || slices.Contains(found, p) }) {
		found = append(found, group...)
	}
	return found
}
