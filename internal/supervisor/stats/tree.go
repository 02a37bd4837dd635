package stats

import (
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"

	"github.com/prometheus/procfs"
)

// userHZ is the unit of the times in /proc/PID/stat, the same on every Linux.
const userHZ = 100

// tree is all processes of the host at one moment.
type tree struct {
	processes map[int]process
	children  map[int][]int
}

// process is what one process has used.
type process struct {
	start    uint64  // with the pid, names the process for ever
	own      float64 // seconds of processor time
	waited   float64 // seconds of the children that it has waited for, with what these have waited for
	resident float64 // bytes
}

// readTree walks over proc once. Processes that end meanwhile or may not be seen are left out; any other error ends it, because
// a tree with holes would give wrong figures.
func readTree(root string, failures *failures) (tree, error) {
	proc, err := procfs.NewFS(root)
	if err != nil {
		return tree{}, err
	}
	all, err := proc.AllProcs()
	if err != nil {
		return tree{}, err
	}
	t := tree{processes: make(map[int]process, len(all)), children: make(map[int][]int, len(all))}
	for _, p := range all {
		if err := t.add(p, failures); err != nil {
			return tree{}, err
		}
	}
	return t, nil
}

func (t tree) add(p procfs.Proc, failures *failures) error {
	s, err := p.Stat()
	switch {
	case err == nil:
		t.processes[p.PID] = process{
			start:    s.Starttime,
			own:      float64(s.UTime+s.STime) / userHZ,
			waited:   float64(s.CUTime+s.CSTime) / userHZ,
			resident: float64(s.RSS * os.Getpagesize()),
		}
		t.children[s.PPID] = append(t.children[s.PPID], p.PID)
	case errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ESRCH): // it has ended
	case errors.Is(err, fs.ErrPermission):
		failures.report("process", err)
	default:
		return fmt.Errorf("process %d: %w", p.PID, err)
	}
	return nil
}

// readFamilies reads only some processes and their descendants, which costs less than the whole host. A kernel that does not list children
// (CONFIG_PROC_CHILDREN) has all of it read.
func readFamilies(pids []int) (tree, error) {
	proc, err := procfs.NewFS("/proc")
	if err != nil {
		return tree{}, err
	}
	if _, err := os.Stat("/proc/thread-self/children"); err != nil {
		return readTree("/proc", nil)
	}
	t := tree{processes: map[int]process{}, children: map[int][]int{}}
	for open := slices.Clone(pids); len(open) > 0; {
		pid := open[len(open)-1]
		open = open[:len(open)-1]
		if _, known := t.processes[pid]; known {
			continue
		}
		p, err := proc.Proc(pid)
		if err != nil {
			continue // it has ended
		}
		if err := t.add(p, nil); err != nil {
			return tree{}, err
		}
		threads, _ := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/children", pid))
		for _, thread := range threads {
			list, _ := os.ReadFile(thread) // a thread that has ended has no children any more
			for _, child := range strings.Fields(string(list)) {
				if pid, err := strconv.Atoi(child); err == nil {
					open = append(open, pid)
				}
			}
		}
	}
	return t, nil
}

// Resident returns how many bytes of memory each of these processes has, with all its descendants. A process that has ended is missing.
func Resident(pids []int) (map[int]int64, error) {
	all, err := readTree("/proc", &failures{logger: slog.New(slog.DiscardHandler), seen: map[failure]bool{}})
	if err != nil {
		return nil, err
	}
	bytes := make(map[int]int64, len(pids))
	for _, pid := range pids {
		if use, up := all.family(pid); up {
			bytes[pid] = int64(use.resident)
		}
	}
	return bytes, nil
}

// family is a process and all its descendants taken together.
func (t tree) family(pid int) (process, bool) {
	head, found := t.processes[pid]
	if !found {
		return process{}, false
	}
	// A walk over proc is not one moment: pids that were used again meanwhile may look like children, even in a circle.
	seen := map[int]bool{pid: true}
	for open := t.children[pid]; len(open) > 0; {
		child := open[len(open)-1]
		open = open[:len(open)-1]
		use := t.processes[child]
		if seen[child] || use.start < head.start {
			continue
		}
		seen[child] = true
		head.own += use.own
		head.waited += use.waited
		head.resident += use.resident
		open = append(open[:len(open):len(open)], t.children[child]...)
	}
	return head, true
}
