package leftover

import (
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/procstat"
)

// A Census is one reading of all processes of the host, indexed so that the trees of many children are found quickly.
// Unlike a Lineage, it does not need the subreaper that has started the children.
type Census struct {
	known     map[int]procstat.Stat
	children  map[int][]int
	byGroup   map[int][]int
	inherited inheritanceIndex
}

// TakeCensus reads the processes of the host.
func TakeCensus() *Census {
	c := &Census{byGroup: map[int][]int{}, inherited: newInheritanceIndex()}
	c.known, c.children = scanProcesses()
	for pid, s := range c.known {
		c.byGroup[s.Group] = append(c.byGroup[s.Group], pid)
	}
	return c
}

// Group returns the members of a child's process group.
func (c *Census) Group(child *Child) (members []Process) {
	if leader, exists := c.known[child.PID]; exists && leader.StartTicks != child.Started {
		return nil // A pid is not reused while its process group has members.
	}
	for _, pid := range c.byGroup[child.PID] {
		members = append(members, Process{PID: pid, Started: c.known[pid].StartTicks})
	}
	return members
}

// Descendants returns the living descendants of a child. seen lists processes that are known to be among them. The
// result never has a process of a later run of the same program.
func (c *Census) Descendants(child *Child, seen []Process) []Process {
	self := Process{PID: child.PID, Started: child.Started}
	var roots []int
	for _, p := range slices.Concat([]Process{self}, seen, c.Group(child), c.inherited.byMarker[child.Marker],
		c.inherited.byStdout[child.Files[1]]) {
		if s, exists := c.known[p.PID]; exists && s.StartTicks == p.Started {
			roots = append(roots, p.PID)
		}
	}
	return slices.DeleteFunc(collectTrees(roots, c.known, c.children), func(p Process) bool { return p == self })
}

// UnmarkedOrphans returns the children of a reaper that have no marker, by the process that their environment names.
func (c *Census) UnmarkedOrphans(reaper int) map[process.Namespec][]Process {
	orphans := map[process.Namespec][]Process{}
	for _, pid := range c.children[reaper] {
		if Marker(pid) != "" {
			continue
		}
		var name process.Namespec
		for _, variable := range Environment(pid) {
			switch key, value, _ := strings.Cut(variable, "="); key {
			case "SUPERVISOR_GROUP_NAME":
				name.Group = value
			case "SUPERVISOR_PROCESS_NAME":
				name.Process = value
			}
		}
		orphans[name] = append(orphans[name], Process{PID: pid, Started: c.known[pid].StartTicks})
	}
	return orphans
}
