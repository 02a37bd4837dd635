package leftover

import (
	"bytes"
	"fmt"
	"os"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/supervisor/procstat"
)

// A Lineage identifies the descendants of a child that has exited. Descendants whose own parent has also exited
// are found among the children of the subreaper.
type Lineage struct {
	// Group and Name are the values of SUPERVISOR_GROUP_NAME and SUPERVISOR_PROCESS_NAME in the descendants'
	// environment. An empty Name matches all names. If Group is empty, the environment is ignored.
	Group, Name string
	// Since, unless it is 0, is the child's start time. The environment then identifies neither an older process nor
	// one with another marker, because those descend from an earlier run.
	Since uint64
	// Leader is the pid of the exited child, and thus the ID of its process group.
	Leader int
	// Parent is the pid of the subreaper that adopts orphans.
	Parent int
	// Marker is the name of the marker that the descendants inherit, or "". See Mark.
	Marker string
	// Seen lists the child's descendants at the time when it was asked to stop.
	Seen []Process
	// Pipes holds the inodes of the child's stdout and stderr, which descendants inherit. Zeros are ignored.
	Pipes [2]uint64
	// Scanner may be nil.
	Scanner *Scanner
}

// DescendantsOf returns the descendants of a process by following parent pids.
func DescendantsOf(pid int) []Process {
	known, children, isStable := walkChildren(pid)
	if !isStable {
		known, children = scanProcesses()
	}
	return collectTrees(slices.Clone(children[pid]), known, children)
}

// walkChildren is like scanProcesses, but visits only the descendants of root. Each stop needs them, so a scan would
// make the stop of many processes quadratic. isStable is false if the result may lack a process, because the kernel
// cannot list children, or a list has changed during the walk.
func walkChildren(root int) (known map[int]procstat.Stat, children map[int][]int, isStable bool) {
	if !canListChildren() {
		return nil, nil, false
	}
	known = map[int]procstat.Stat{}
	listed := map[int][]int{}
	for open := []int{root}; len(open) > 0; open = open[1:] {
		if _, isVisited := listed[open[0]]; !isVisited {
			listed[open[0]] = Children(open[0])
			open = append(open, listed[open[0]]...)
		}
	}
	children = map[int][]int{}
	for parent, pids := range listed {
		for _, pid := range pids {
			if s, err := readStat(pid); err == nil && !s.IsZombie && s.Parent == parent {
				known[pid], children[parent] = s, append(children[parent], pid)
			}
		}
		if len(pids) > 0 && !slices.Equal(pids, Children(parent)) {
			return nil, nil, false
		}
	}
	return known, children, true
}

// A Reaper collects the exits of the children of this process. It tracks the children that are not orphans.
type Reaper interface {
	// IsTracked reports whether pid is a child that the Reaper tracks.
	IsTracked(pid int) bool
	// TracksAll reports whether IsTracked holds for all pids that list returns. It reaps no child while list runs,
	// because the kernel may skip a child if another one leaves the list while that is read.
	TracksAll(list func() []int) bool
}

// Descendants returns the child's orphaned descendants and all their descendants, skipping the children that reaper
// tracks. A process that has left the process group and hides its environment is found only through Seen, Marker or
// Pipes.
func (k Lineage) Descendants(reaper Reaper) []Process {
	if k.isExtinct(reaper) {
		return nil
	}
	return k.Scanner.Descendants([]Lineage{k}, reaper.IsTracked)
}

// isExtinct reports whether it is certain, without a scan of all processes, that no descendant is left. That is the
// usual case, and a restart waits for the answer.
func (k Lineage) isExtinct(reaper Reaper) bool {
	isAlive := func(p Process) bool { return Alive(p.PID, p.Started) }
	if k.Parent != os.Getpid() || !canListChildren() || slices.ContainsFunc(k.Seen, isAlive) {
		return false
	}
	return !k.Scanner.hasOrphans(reaper)
}

// canListChildren reports whether the kernel supports Children.
func canListChildren() bool {
	_, err := os.Stat("/proc/thread-self/children")
	return err == nil
}

// Descendants is like [Lineage.Descendants] for several children.
func (s *Scanner) Descendants(lineages []Lineage, unrelated func(pid int) bool) []Process {
	table := s.scan()
	var open []int
	for _, k := range lineages {
		open = append(open, k.roots(table, unrelated)...)
	}
	return collectTrees(open, table.known, table.children)
}

// roots returns the descendants that can be recognized without their parents.
func (k Lineage) roots(table *processTable, unrelated func(int) bool) (open []int) {
	for _, p := range k.Seen {
		if table.known[p.PID].StartTicks == p.Started {
			open = append(open, p.PID)
		}
	}
	for _, pid := range table.children[k.Parent] {
		if pid == os.Getpid() || unrelated(pid) {
			continue
		}
		s, t := table.known[pid], table.traitsOf(pid)
		if s.Group == k.Leader || k.Marker != "" && t.marker() == k.Marker || k.hasPipe(t) ||
			k.Group != "" && !k.isOfEarlierRun(t, s) && k.matchesEnvironment(t) {
			open = append(open, pid)
		}
	}
	return open
}

// isOfEarlierRun reports whether a process that lacks the child's marker cannot descend from the child.
func (k Lineage) isOfEarlierRun(t *traits, s procstat.Stat) bool {
	return k.Since != 0 && (s.StartTicks < k.Since || t.marker() != "")
}

// scanProcesses returns all live processes, and the pids of each process's children.
func scanProcesses() (known map[int]procstat.Stat, children map[int][]int) {
	known = map[int]procstat.Stat{}
	children = map[int][]int{}
	forEachProcess(func(pid int, s procstat.Stat) { known[pid] = s })
	for pid, s := range known {
		// If the parent exited during the scan, the process has been reparented, so read it again.
		if _, lives := known[s.Parent]; !lives && s.Parent != 0 {
			if now, err := readStat(pid); err == nil && now.StartTicks == s.StartTicks {
				s = now
			}
		}
		children[s.Parent] = append(children[s.Parent], pid)
	}
	return known, children
}

// collectTrees returns the given processes and all their descendants.
func collectTrees(open []int, known map[int]procstat.Stat, children map[int][]int) (all []Process) {
	// The scan of /proc is not atomic, so a reused pid may form a cycle.
	seen := map[int]bool{}
	for len(open) > 0 {
		pid := open[len(open)-1]
		open = open[:len(open)-1]
		if !seen[pid] {
			seen[pid] = true
			all = append(all, Process{PID: pid, Started: known[pid].StartTicks})
			open = append(open, children[pid]...)
		}
	}
	return all
}

// hasPipe reports whether a process has the same pipe as the child for its stdout or its stderr.
func (k Lineage) hasPipe(t *traits) bool {
	for i, inode := range k.Pipes {
		if inode != 0 && t.pipes()[i] == inode {
			return true
		}
	}
	return false
}

// matchesEnvironment reports whether a process has the child's group and process name in its environment.
func (k Lineage) matchesEnvironment(t *traits) bool {
	env := t.environment()
	return (k.Name == "" || bytes.Contains(env, []byte("\x00SUPERVISOR_PROCESS_NAME="+k.Name+"\x00"))) &&
		bytes.Contains(env, []byte("\x00SUPERVISOR_GROUP_NAME="+k.Group+"\x00"))
}

// environ returns the environment of a process, or nothing if it is empty or unreadable. The environment is
// temporarily empty during an exec and while a killed process exits, so environ retries in those cases.
func environ(pid int) []byte {
	for tries := 0; ; tries++ {
		before, _ := readStat(pid)
		// An unreadable environment is treated as empty.
		env, _ := os.ReadFile(fmt.Sprintf("/proc/%d/environ", pid))
		after, gone := readStat(pid)
		if len(env) > 0 || gone != nil || after.HasMainThreadExited ||
			after.CodeAddress != 0 && after.CodeAddress == before.CodeAddress ||
			tries == execTries {
			return env
		}
		time.Sleep(time.Millisecond)
	}
}

// execTries is how often environ retries, at intervals of a millisecond, while a process execs or exits.
const execTries = 500

// Lookup returns the process with the given pid, and its parent's pid. ok is false if no such process is alive.
func Lookup(pid int) (p Process, parent int, ok bool) {
	s, err := readStat(pid)
	return Process{PID: pid, Started: s.StartTicks}, s.Parent, err == nil && !s.IsZombie
}

// IsDescendant reports whether pid is ancestor itself or one of its descendants.
func IsDescendant(pid, ancestor int) bool {
	// The depth is limited because reused pids may form a cycle.
	for range 1000 {
		if pid == ancestor {
			return true
		}
		s, err := readStat(pid)
		if err != nil || s.Parent == 0 {
			return false
		}
		pid = s.Parent
	}
	return false
}
