package cgroup

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/lib/shellword"
	"github.com/supvisors/supvisors/internal/process"
)

// Unenforced names limits of a program that the kernel does not enforce for one common reason.
type Unenforced struct {
	Options []string
	Reason  Unavailable
}

// addUnenforced adds an option to the entry of list with the same reason, or to a new entry.
func addUnenforced(list []Unenforced, option string, reason *Unavailable) []Unenforced {
	i := slices.IndexFunc(list, func(u Unenforced) bool { return u.Reason == *reason })
	if i < 0 {
		return append(list, Unenforced{Options: []string{option}, Reason: *reason})
	}
	list[i].Options = append(list[i].Options, option)
	return list
}

// requested returns one setting for each option that sets a limit.
func requested(limits process.Cgroup) []setting {
	return slices.DeleteFunc(settings(limits), func(s setting) bool { return s.value == noLimit || s.file == swapMax })
}

// SplitLimits separates the limits whose controller the daemon's cgroup has from the others. If the daemon can create
// no cgroups at all, it returns limits unchanged, and Make reports the reason.
func (g *Groups) SplitLimits(limits process.Cgroup) (possible process.Cgroup, others []Unenforced) {
	g.mu.Lock()
	defer g.mu.Unlock()
	base, err := g.findBase()
	if err != nil {
		return limits, nil
	}
	possible = limits
	for _, s := range requested(limits) {
		reason := g.checkController(base, s.controller())
		if reason == nil {
			continue
		}
		others = addUnenforced(others, s.option, reason)
		switch s.controller() {
		case "memory":
			possible.MemoryMax = 0
			possible.MemoryHigh = 0
		case "cpu":
			possible.CPUMax = 0
		case "pids":
			possible.PidsMax = 0
		}
	}
	return possible, others
}

// checkController returns nil if the cgroup in the folder base has the controller, and otherwise why it does not.
func (g *Groups) checkController(base, controller string) *Unavailable {
	if slices.Contains(readFields(base, "cgroup.controllers"), controller) {
		return nil
	}
	reason := &Unavailable{Reason: fmt.Sprintf("%s has no controller %s", base, controller)}
	_, err := os.Stat(filepath.Join(g.mount, "cgroup.type")) // Only the root cgroup of the host lacks this file.
	isInContainer := err == nil
	isAtTop := slices.Contains(readFields(g.mount, "cgroup.controllers"), controller)
	switch {
	case isAtTop && unitOf(base) != "":
		reason.Hint = hintDelegate + "; for a unit of a user, also in user@.service"
	case isAtTop:
		reason.Hint = fmt.Sprintf("write +%s to %s of the cgroups above it", controller, subtreeControl)
	case g.isUsedByVersion1(controller):
		reason.Hint = hintUnified
	case isInContainer:
		reason.Hint = "enable the controller on the host, and delegate it to the container"
	default:
		reason.Reason = fmt.Sprintf("the kernel has disabled the cgroup controller %s, or lacks it", controller)
		reason.Hint = fmt.Sprintf("boot with cgroup_enable=%s (on a Raspberry Pi, add it to cmdline.txt), and "+
			"without cgroup_disable=%[1]s", controller)
	}
	return reason
}

// isUsedByVersion1 reports whether a hierarchy of cgroup v1 has the controller, which cgroup v2 then cannot have.
func (g *Groups) isUsedByVersion1(controller string) bool {
	table, _ := os.ReadFile(filepath.Join(g.root, "proc/cgroups")) // Without the file, there is no cgroup v1.
	for line := range strings.Lines(string(table)) {
		// The columns are the name, the hierarchy (0 for none), the number of cgroups, and whether it is enabled.
		if fields := strings.Fields(line); len(fields) == 4 && fields[0] == controller {
			return fields[1] != "0" && fields[3] == "1"
		}
	}
	return false
}

// FindUnenforced returns the limits that are not in force for the daemon's running process with that name and
// pid. root is the root of the file system. The function only reads the state of the kernel, so the result also
// holds for a process that an earlier daemon started.
func FindUnenforced(root, name string, pid int, limits process.Cgroup) (found []Unenforced) {
	wanted := requested(limits)
	if len(wanted) == 0 {
		return nil
	}
	g := New(root)
	base, err := g.locate(root, g.pid)
	if reason, ok := errors.AsType[*Unavailable](err); ok {
		for _, s := range wanted {
			found = addUnenforced(found, s.option, reason)
		}
		return found
	}
	dir := g.folderOf(base, name, pid)
	for _, s := range wanted {
		if value := readFields(dir, s.file); len(value) == 0 || value[0] == noLimit {
			found = addUnenforced(found, s.option, g.explainUnenforced(base, name, s.controller()))
		}
	}
	if _, err := os.Stat(filepath.Join(root, "proc", fmt.Sprint(pid))); err != nil {
		return nil // The process has ended in the meantime, and its cgroup is gone.
	}
	return found
}

// folderOf returns the folder of the cgroup that a process should be in. For a process that was left by a killed
// daemon, the name of that folder contains the pid of that daemon.
func (g *Groups) folderOf(base, name string, pid int) string {
	for _, line := range readFields(filepath.Join(g.root, "proc", fmt.Sprint(pid)), "cgroup") {
		for element := range strings.SplitSeq(line, "/") {
			if strings.HasPrefix(element, "supvisors-") && strings.HasSuffix(element, "-"+name) {
				return filepath.Join(base, element)
			}
		}
	}
	return filepath.Join(base, g.name()+"-"+name)
}

// explainUnenforced returns why a limit of the controller was not set for the process with that name.
func (g *Groups) explainUnenforced(base, name, controller string) *Unavailable {
	if reason := g.checkController(base, controller); reason != nil {
		return reason
	}
	if reason := g.checkExclusive(base, readFields(base, "cgroup.procs")); reason != nil {
		return reason
	}
	return &Unavailable{
		Reason: "the limit was not set at its start, or was removed since",
		Hint: "supervisorctl restart " + shellword.Quote(name) +
			"; if that does not help, the log of supervisord has the reason",
	}
}
