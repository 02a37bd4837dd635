package leftover

import (
	"bytes"
	"fmt"
	"os"
	"slices"
	"time"
)

// Kin identifies the descendants of a child that has ended. Those that have lost their own parent too are children of the process that adopts orphans.
type Kin struct {
	Group, Name string    // in their environment
	Leader      int       // of their process group: the child itself
	Parent      int       // the process that adopts them
	Marker      string    // the name of their marker, "" for none; see Mark
	Seen        []Process // the processes Below the child when it was told to end
}

// Below returns the descendants of a process, found by their parents.
func Below(pid int) []Process {
	known, children := family()
	return walk(slices.Clone(children[pid]), known, children)
}

// Descendants returns the live descendants: orphans, except those that unrelated reports, and all their children. A process that has left the process group
// and hides its environment is not found, unless it was Seen or has the Marker.
func (k Kin) Descendants(unrelated func(pid int) bool) (all []Process) {
	known, children := family()
	var open []int
	for _, p := range k.Seen {
		if known[p.PID].started == p.Started {
			open = append(open, p.PID)
		}
	}
	for _, pid := range children[k.Parent] {
		if pid == os.Getpid() || unrelated(pid) {
			continue
		}
		if known[pid].group == k.Leader || k.Marker != "" && Marker(pid) == k.Marker || k.named(pid) {
			open = append(open, pid)
		}
	}
	return walk(open, known, children)
}

// family returns all that live, and who is whose parent.
func family() (known map[int]stat, children map[int][]int) {
	known = map[int]stat{}
	children = map[int][]int{}
	processes(func(pid int, s stat) { known[pid] = s })
	for pid, s := range known {
		if _, lives := known[s.parent]; !lives && s.parent != 0 { // it ended during the look, and the process has another parent by now
			if now, err := readStat(pid); err == nil && now.started == s.started {
				s = now
			}
		}
		children[s.parent] = append(children[s.parent], pid)
	}
	return known, children
}

// walk returns some processes with all below them.
func walk(open []int, known map[int]stat, children map[int][]int) (all []Process) {
	seen := map[int]bool{} // a walk over proc is not one moment: a pid that was used again may close a circle
	for len(open) > 0 {
		pid := open[len(open)-1]
		open = open[:len(open)-1]
		if !seen[pid] {
			seen[pid] = true
			all = append(all, Process{PID: pid, Started: known[pid].started})
			open = append(open, children[pid]...)
		}
	}
	return all
}

// named reports whether a process has the names of the child in its environment.
func (k Kin) named(pid int) bool {
	env := append([]byte{0}, environ(pid)...)
	return bytes.Contains(env, []byte("\x00SUPERVISOR_PROCESS_NAME="+k.Name+"\x00")) &&
		bytes.Contains(env, []byte("\x00SUPERVISOR_GROUP_NAME="+k.Group+"\x00"))
}

// environ returns the environment of a process, nothing if it has none or hides it. In the middle of an exec, a process has neither a program nor an
// environment: environ waits until it has both. Neither has one that was killed, until it has gone.
func environ(pid int) []byte {
	for tries := 0; ; tries++ {
		before, _ := readStat(pid)
		env, _ := os.ReadFile(fmt.Sprintf("/proc/%d/environ", pid)) // what may not be read is like one that is empty
		after, gone := readStat(pid)
		if len(env) > 0 || gone != nil || after.zombie || after.code != 0 && after.code == before.code ||
			tries == execTries {
			return env
		}
		time.Sleep(time.Millisecond)
	}
}

// execTries is for how many milliseconds an exec or a death may take.
const execTries = 500

// Look returns the process that has a pid, and its parent; ok is false when there is none that lives.
func Look(pid int) (p Process, parent int, ok bool) {
	s, err := readStat(pid)
	return Process{PID: pid, Started: s.started}, s.parent, err == nil && !s.zombie
}

// Descends reports whether a process is another one, or descends from it.
func Descends(pid, ancestor int) bool {
	for range 1000 { // likewise
		if pid == ancestor {
			return true
		}
		s, err := readStat(pid)
		if err != nil || s.parent == 0 {
			return false
		}
		pid = s.parent
	}
	return false
}
