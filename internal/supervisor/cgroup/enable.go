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

// handedOn is the file with the controllers that a cgroup hands on to those below.
const handedOn = "cgroup.subtree_control"

// enable hands on the controllers that settings need. The caller holds mu.
func (g *Groups) enable(base string, all []setting) error {
	enabled := words(base, handedOn)
	var wanted []string
	for _, s := range all {
		c := s.controller()
		if s.value == none || slices.Contains(enabled, c) || slices.Contains(wanted, "+"+c) {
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
	file := filepath.Join(base, handedOn)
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
		return &Unavailable{Why: err.Error(), Cure: delegate}
	}
	return nil
}

// maxTries bounds how often processes are moved out: there may be new ones each time.
const maxTries = 10

// vacate moves all processes out of a cgroup that is to hand on controllers. The kernel refuses memory beside them. It accepts cpu and pids, and then no
// process can enter a cgroup below. Only the root of the host, which has no type, is free of both rules.
//
// Earlier releases have handed on cpu and pids like this. Their processes can leave only when that is taken back. vacate returns what is to be handed on
// again.
func (g *Groups) vacate(base string, enabled []string) (again []string, err error) {
	if _, err := os.Stat(filepath.Join(base, "cgroup.type")); err != nil {
		return nil, nil
	}
	for tries := 0; len(words(base, "cgroup.procs")) > 0 && tries < maxTries; tries++ {
		if tries == 0 && len(enabled) > 0 {
			if err := g.write(filepath.Join(base, handedOn), "-"+strings.Join(enabled, " -")); err != nil {
				return nil, &Unavailable{Why: err.Error(), Cure: delegate}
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

// moveOut moves the daemon and its children from the cgroup into one below it.
func (g *Groups) moveOut(base string) error {
	pids := words(base, "cgroup.procs")
	if reason := g.checkAlone(base, pids); reason != nil {
		return reason
	}
	own := filepath.Join(base, g.name())
	if err := os.Mkdir(own, 0o755); err != nil && !errors.Is(err, os.ErrExist) {
		return &Unavailable{Why: err.Error(), Cure: delegate}
	}
	for _, pid := range pids {
		if err := g.write(filepath.Join(own, "cgroup.procs"), pid); err != nil && !errors.Is(err, unix.ESRCH) {
			return &Unavailable{Why: err.Error(), Cure: delegate}
		}
	}
	return nil
}

// checkAlone returns nil if the daemon may move the processes with these pids out of the cgroup in the folder base.
func (g *Groups) checkAlone(base string, pids []string) *Unavailable {
	for _, text := range pids {
		if pid, _ := strconv.Atoi(text); !g.whole && !leftover.Descends(pid, g.pid) {
			return &Unavailable{
				Why:  fmt.Sprintf("%s has processes of others, such as %d", base, pid),
				Cure: "start the daemon as a service of its own, with Delegate=yes",
			}
		}
	}
	return nil
}

// words returns what a file of a cgroup lists.
func words(dir, file string) []string {
	text, _ := os.ReadFile(filepath.Join(dir, file)) // which lists nothing if it is not there
	return strings.Fields(string(text))
}
