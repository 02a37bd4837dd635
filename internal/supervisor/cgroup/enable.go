package cgroup

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/supervisor/leftover"
)

// subtreeControl is the file that lists the controllers that a cgroup enables for its children.
const subtreeControl = "cgroup.subtree_control"

// enable enables the controllers that the settings need for the children of base. The caller must hold mu.
func (g *Groups) enable(base string, all []setting) error {
	enabled := readFields(base, subtreeControl)
	var wanted []string
	for _, s := range all {
		c := s.controller()
		if s.value == noLimit || slices.Contains(enabled, c) || slices.Contains(wanted, "+"+c) {
			continue
		}
		if reason := g.checkController(base, c); reason != nil {
			return reason
		}
		wanted = append(wanted, "+"+c)
	}
	if len(enabled)+len(wanted) == 0 {
		return nil
	}
	file := filepath.Join(base, subtreeControl)
	former, err := g.vacate(base, enabled)
	if err != nil {
		return err
	}
	wanted = append(former, wanted...)
	if len(wanted) == 0 {
		return nil
	}
	text := strings.Join(wanted, " ")
	err = g.write(file, text)
	for tries := 0; errors.Is(err, unix.EBUSY) && tries < maxTries; tries++ {
		if err := g.moveOut(base); err != nil {
			return err
		}
		err = g.write(file, text)
	}
	if err != nil {
		return &Unavailable{Reason: err.Error(), Hint: hintDelegate}
	}
	return nil
}

// maxTries limits the attempts to empty a cgroup, because new processes may appear during each attempt.
const maxTries = 10

// vacate moves all processes out of a cgroup so that it can enable controllers for its children. In a cgroup
// with processes, the kernel refuses to enable memory. It accepts cpu and pids, but then no process can enter a
// child cgroup. Only the host's root cgroup, which has no cgroup.type file, is exempt from both rules.
//
// A cgroup that an earlier release has set up may have cpu and pids enabled in that way, and it outlives upgrades in
// place. The processes can leave only after those controllers are disabled, so vacate disables them and returns the
// entries that enable them again.
func (g *Groups) vacate(base string, enabled []string) (again []string, err error) {
	if _, err := os.Stat(filepath.Join(base, "cgroup.type")); err != nil {
		return nil, nil
	}
	for tries := 0; len(readFields(base, "cgroup.procs")) > 0 && tries < maxTries; tries++ {
		if tries == 0 && len(enabled) > 0 {
			if err := g.write(filepath.Join(base, subtreeControl), "-"+strings.Join(enabled, " -")); err != nil {
				return nil, &Unavailable{Reason: err.Error(), Hint: hintDelegate}
			}
			for _, c := range enabled {
				again = append(again, "+"+c)
			}
		}
		if err := g.moveOut(base); err != nil {
			return again, err
		}
	}
	return again, nil
}

// moveOut moves the daemon and its children from the base cgroup into a child cgroup.
func (g *Groups) moveOut(base string) error {
	pids := readFields(base, "cgroup.procs")
	if reason := g.checkExclusive(base, pids); reason != nil {
		return reason
	}
	own := filepath.Join(base, g.name())
	if err := os.Mkdir(own, 0o755); err != nil && !errors.Is(err, os.ErrExist) {
		return &Unavailable{Reason: err.Error(), Hint: hintDelegate}
	}
	for _, pid := range pids {
		if err := g.write(filepath.Join(own, "cgroup.procs"), pid); err != nil && !errors.Is(err, unix.ESRCH) {
			return &Unavailable{Reason: err.Error(), Hint: hintDelegate}
		}
	}
	return nil
}

// checkExclusive returns nil if all these processes in the cgroup base belong to the daemon, so that it may
// move them.
func (g *Groups) checkExclusive(base string, pids []string) *Unavailable {
	for _, text := range pids {
		if pid, _ := strconv.Atoi(text); !g.isNamespaceRoot && !leftover.IsDescendant(pid, g.pid) {
			return &Unavailable{
				Reason: fmt.Sprintf("%s contains processes that do not belong to the daemon, such as %d", base, pid),
				Hint:   "start the daemon as a service of its own, with Delegate=yes",
			}
		}
	}
	return nil
}

// readFields returns the whitespace-separated fields of a file in a cgroup directory.
func readFields(dir, file string) []string {
	text, _ := os.ReadFile(filepath.Join(dir, file)) // A missing file counts as empty.
	return strings.Fields(string(text))
}
