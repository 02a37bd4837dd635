package leftover

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"syscall"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/supervisor/procstat"
)

// maxKillRounds bounds the searches of KillTrees, in case a process that cannot be signalled keeps forking.
const maxKillRounds = 20

// KillTrees kills the processes that isRoot selects, and all their descendants. It suspends them first and searches
// again until it finds no more, because the death of a parent would hide the children that it has just forked.
func KillTrees(isRoot func(p Process, group int) bool) {
	var found []Process
	for range maxKillRounds {
		known, children := scanProcesses()
		var roots []int
		for pid, s := range known {
			p := Process{PID: pid, Started: s.StartTicks}
			if pid > 1 && pid != os.Getpid() && !s.IsKernelThread && (slices.Contains(found, p) || isRoot(p, s.Group)) {
				roots = append(roots, pid)
			}
		}
		before := len(found)
		for _, p := range collectTrees(roots, known, children) {
			if p.PID != os.Getpid() && !slices.Contains(found, p) {
				p.Signal(unix.SIGSTOP)
				found = append(found, p)
			}
		}
		if len(found) == before {
			break
		}
	}
	for _, p := range slices.Backward(found) {
		p.Signal(unix.SIGKILL)
	}
}

// Signal sends a signal to the process unless it has ended. It spares a later process with the same pid.
func (p Process) Signal(sig syscall.Signal) {
	fd, err := unix.PidfdOpen(p.PID, 0)
	if err == nil {
		defer unix.Close(fd)
	}
	switch {
	case !Alive(p.PID, p.Started):
	case err == nil:
		_ = unix.PidfdSendSignal(fd, sig, nil, 0) // An error means that the process has just ended.
	default: // Linux has no pidfd before 5.3.
		_ = unix.Kill(p.PID, sig)
	}
}

// All returns the pids of all living processes of the host, without the threads of the kernel.
func All() (pids []int) {
	forEachProcess(func(pid int, s procstat.Stat) {
		if !s.IsKernelThread {
			pids = append(pids, pid)
		}
	})
	return pids
}

// Children returns the pids of the children of a process without looking at all processes of the host. It returns none
// if the kernel was built without CONFIG_PROC_CHILDREN.
func Children(pid int) []int {
	var pids []int
	dir := fmt.Sprintf("/proc/%d/task", pid)
	threads, _ := os.ReadDir(dir) // The process may have exited.
	for _, thread := range threads {
		text, _ := os.ReadFile(filepath.Join(dir, thread.Name(), "children")) // The thread may have ended.
		for field := range bytes.FieldsSeq(text) {
			if child, err := strconv.Atoi(string(field)); err == nil {
				pids = append(pids, child)
			}
		}
	}
	return pids
}
