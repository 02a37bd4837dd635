package stats

import (
	"errors"
	"io/fs"
	"maps"
	"os"
	"runtime"
	"slices"
	"syscall"

	"github.com/prometheus/procfs"
	"golang.org/x/sys/unix"
)

// MeasureMemory returns the resident memory in bytes of processes together with their descendants. limits has a size for
// the pid of each. A result above that size counts shared pages once. A lower result may count them for each process
// that maps them, because finding them costs a walk through the page tables.
//
// Processes that have exited are omitted. So are those that could not be measured, which the error describes.
func MeasureMemory(limits map[int]int64) (map[int]int64, error) {
	if len(limits) == 0 {
		return nil, nil
	}
	all, err := readFamilies("/proc", slices.Collect(maps.Keys(limits)), nil)
	if err != nil {
		return nil, err
	}
	sizes := make(map[int]int64, len(limits))
	var errs []error
	for pid, limit := range limits {
		use, isUp := all.totalUsage(pid)
		size := int64(use.resident)
		if size > limit {
			size, err = all.countSharedOnce("/proc", pid)
			if err != nil {
				errs = append(errs, err)
				continue
			}
		}
		if isUp {
			sizes[pid] = size
		}
	}
	return sizes, errors.Join(errs...)
}

// countSharedOnce returns the sum of the proportional set sizes (PSS) of a process and its descendants. PSS also divides
// the pages that other programs map, so the result is raised to the resident size of the largest process.
func (t tree) countSharedOnce(root string, pid int) (int64, error) {
	family := slices.AppendSeq([]int{pid}, t.descendants(pid))
	if len(family) == 1 {
		return int64(t.processes[pid].resident), nil
	}
	var sum, largest int64
	for _, member := range family {
		resident := int64(t.processes[member].resident)
		size, err := readPSS(root, member)
		if errors.Is(err, fs.ErrPermission) {
			size, err = readPSSAsOwner(root, member)
		}
		switch {
		case errors.Is(err, fs.ErrNotExist), errors.Is(err, syscall.ESRCH): // The process has exited.
			continue
		case errors.Is(err, fs.ErrPermission):
			size = resident
		case err != nil:
			return 0, err
		}
		sum += size
		largest = max(largest, resident)
	}
	return max(sum, largest), nil
}

func openProc(root string, pid int) (procfs.Proc, error) {
	all, err := procfs.NewFS(root)
	if err != nil {
		return procfs.Proc{}, err
	}
	return all.Proc(pid)
}

func readPSS(root string, pid int) (int64, error) {
	proc, err := openProc(root, pid)
	if err != nil {
		return 0, err
	}
	rollup, err := proc.ProcSMapsRollup()
	return int64(rollup.Pss), err
}

// readPSSAsOwner is like readPSS, with the file system IDs of the process. In a container, root usually lacks
// CAP_SYS_PTRACE, and so cannot read the mappings of the programs that it has started as other users.
func readPSSAsOwner(root string, pid int) (int64, error) {
	proc, err := openProc(root, pid)
	if err != nil {
		return 0, err
	}
	status, err := proc.NewStatus()
	if err != nil {
		return 0, err
	}
	// The kernel clears the dumpable flag when an ID changes.
	if isDumpable, _ := unix.PrctlRetInt(unix.PR_GET_DUMPABLE, 0, 0, 0, 0); isDumpable == 1 {
		defer unix.Prctl(unix.PR_SET_DUMPABLE, 1, 0, 0, 0)
	}
	// The IDs belong to the thread. Without the right to change them, the calls have no effect.
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	_ = unix.Setfsgid(int(status.GIDs[0]))
	defer unix.Setfsgid(os.Getegid())
	_ = unix.Setfsuid(int(status.UIDs[0]))
	defer unix.Setfsuid(os.Geteuid())
	return readPSS(root, pid)
}
