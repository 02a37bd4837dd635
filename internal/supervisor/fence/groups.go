package fence

import (
	"os"
	"slices"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/supervisor/leftover"
)

// A groupSearch finds the process groups of a lease again and again. It remembers what a later search could not find
// cheaply.
type groupSearch struct {
	folder   Folder
	groups   []int              // the last result
	orphans  []leftover.Process // the descendants that no guarded process leads to
	examined map[int]bool       // the children of the daemon at the last search; nil before the first one
}

// next returns the groups of the guarded processes and of their descendants, the living guarded ones first. A group is
// kept while it has members, because they may have lost their parent.
func (s *groupSearch) next() []int {
	var leaders, open []int
	guards := map[int]Guard{}
	others := slices.Clone(s.groups)
	s.folder.guarded(func(pid int, g Guard, lives, reused bool) {
		guards[pid] = g
		if lives {
			leaders = append(leaders, pid)
			open = append(append(open, pid), g.cgroupMembers()...)
		} else if !reused { // A command such as pre_start may have left members in its group.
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
	f.guarded(func(pid int, _ Guard, lives, _ bool) {
		if lives && len(groups) < maxGroups {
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
		p, _, lives := leftover.Look(pid)
		group, _ := unix.Getpgid(pid) // An error means that the process has ended.
		if lives && !slices.Contains(s.orphans, p) && (slices.Contains(groups, group) || isMarked(pid)) {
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
		if _, _, hasLeader := leftover.Look(group); group == pid || !hasLeader {
			groups = append(groups, group)
		}
	}
	return groups
}
