package fence

import (
	"os"
	"slices"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/supervisor/leftover"
)

// A groupSearch repeatedly finds the process groups that belong to a lease. It caches results that would be
// expensive to find again.
type groupSearch struct {
	folder Folder
	// groups is the result of the last search.
	groups []int
	// orphans holds the descendants that cannot be reached from a guarded process through parent pids.
	orphans []leftover.Process
	// examined holds the daemon's children at the last search. It is nil before the first search.
	examined map[int]bool
}

// next returns the process groups of the guarded processes and their descendants, with those of live guarded
// processes first. A group stays in the list while it has members, because they may have lost their parent.
func (s *groupSearch) next() []int {
	var leaders, open []int
	guards := map[int]Guard{}
	others := slices.Clone(s.groups)
	s.folder.forEachGuard(func(pid int, g Guard, isAlive, isReused bool) {
		guards[pid] = g
		if isAlive {
			leaders = append(leaders, pid)
			open = append(append(open, pid), g.cgroupMembers()...)
		} else if !isReused { // A command such as pre_start may have left members in its group.
			others = append(others, pid)
		}
	})
	others = slices.DeleteFunc(others, func(group int) bool { return unix.Kill(-group, 0) != nil })
	s.findOrphans(guards, others)
	for _, p := range s.orphans {
		open = append(open, p.PID)
	}
	others = append(others, groupsOfTrees(open)...)
	others = slices.DeleteFunc(others, func(group int) bool { return slices.Contains(leaders, group) })
	slices.Sort(others)
	groups := append(leaders, slices.Compact(others)...)
	s.groups = groups[:min(len(groups), maxGroups)]
	return s.groups
}

// leaders returns the groups of the living guarded processes.
func (f Folder) leaders() (groups []int) {
	f.forEachGuard(func(pid int, _ Guard, isAlive, _ bool) {
		if isAlive && len(groups) < maxGroups {
			groups = append(groups, pid)
		}
	})
	return groups
}

// findOrphans updates s.orphans. The daemon adopts orphans, so it is enough to examine each of its children once. Only
// the first search examines all processes of the host, because the orphans of an earlier daemon have another parent.
func (s *groupSearch) findOrphans(guards map[int]Guard, groups []int) {
	s.orphans = slices.DeleteFunc(s.orphans, func(p leftover.Process) bool { return !leftover.Alive(p.PID, p.Started) })
	if len(guards) == 0 {
		return
	}
	children := leftover.Children(os.Getpid())
	candidates := children
	if s.examined == nil {
		candidates = leftover.All()
	}
	isMarked := s.folder.markedBy(guards)
	for _, pid := range candidates {
		if _, isGuarded := guards[pid]; isGuarded || s.examined[pid] || pid == os.Getpid() {
			continue
		}
		p, _, isAlive := leftover.Lookup(pid)
		group, _ := unix.Getpgid(pid) // An error means that the process has ended.
		if isAlive && !slices.Contains(s.orphans, p) && (slices.Contains(groups, group) || isMarked(pid)) {
			s.orphans = append(s.orphans, p)
		}
	}
	s.examined = make(map[int]bool, len(children))
	for _, pid := range children {
		s.examined[pid] = true
	}
}

// groupsOfTrees returns the groups of some processes and of all their descendants. It leaves out a group that is the
// daemon's, or that another living process leads.
func groupsOfTrees(open []int) (groups []int) {
	seen := map[int]bool{}
	for i := 0; i < len(open); i++ {
		pid := open[i]
		if seen[pid] {
			continue
		}
		seen[pid] = true
		open = append(open, leftover.Children(pid)...)
		group, err := unix.Getpgid(pid)
		if err != nil || group <= 1 || group == unix.Getpgrp() || slices.Contains(groups, group) {
			continue
		}
		if _, _, hasLeader := leftover.Lookup(group); group == pid || !hasLeader {
			groups = append(groups, group)
		}
	}
	return groups
}
