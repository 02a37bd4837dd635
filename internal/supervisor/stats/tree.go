package stats

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"iter"
	"os"
	"slices"
	"strconv"
	"syscall"

	"github.com/prometheus/procfs"

	"github.com/supvisors/supvisors/internal/supervisor/procstat"
)

// userHZ is the number of clock ticks per second in /proc/PID/stat.
const userHZ = procstat.TicksPerSecond

// tree is a snapshot of processes and their parent-child relationships.
type tree struct {
	processes map[int]process
	children  map[int][]int
}

// process is the resource usage of one process.
type process struct {
	// start is the start time in clock ticks. Together with the pid, it identifies the process uniquely.
	start uint64
	// cpuSeconds is the CPU time of the process itself.
	cpuSeconds float64
	// childCPUSeconds is the CPU time of the children that the process has reaped, recursively.
	childCPUSeconds float64
	resident        float64 // bytes
}

func newTree() tree { return tree{processes: map[int]process{}, children: map[int][]int{}} }

// readTree reads all processes in /proc. It skips processes that have exited or are inaccessible. Any other
// error aborts the scan, because an incomplete tree would give wrong figures.
func readTree(root string, failures *failures) (tree, error) {
	proc, err := procfs.NewFS(root)
	if err != nil {
		return tree{}, err
	}
	all, err := proc.AllProcs()
	if err != nil {
		return tree{}, err
	}
	t := newTree()
	for _, p := range all {
		if _, err := t.add(root, p.PID, failures); err != nil {
			return tree{}, err
		}
	}
	return t, nil
}

// add reads /proc/PID/stat into the tree and returns the number of threads. It avoids package procfs, which
// would parse all 52 fields.
func (t tree) add(root string, pid int, failures *failures) (threads int, err error) {
	var buffer [2048]byte
	text, err := readSmall(root+"/"+strconv.Itoa(pid)+"/stat", buffer[:0])
	switch {
	case errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ESRCH): // The process has exited.
		return 0, nil
	case errors.Is(err, fs.ErrPermission):
		failures.report("process", err)
		return 0, nil
	case err != nil:
		return 0, fmt.Errorf("process %d: %w", pid, err)
	}
	stat, err := procstat.Parse(text)
	if err != nil {
		return 0, fmt.Errorf("process %d: %w", pid, err)
	}
	t.processes[pid] = process{
		start:           stat.StartTicks,
		cpuSeconds:      float64(stat.CPUTicks) / userHZ,
		childCPUSeconds: float64(stat.ChildCPUTicks) / userHZ,
		resident:        float64(stat.ResidentPages * int64(os.Getpagesize())),
	}
	t.children[stat.Parent] = append(t.children[stat.Parent], pid)
	return stat.Threads, nil
}

// readSmall reads a one-line file of /proc into buffer, with fewer system calls than os.ReadFile.
func readSmall(path string, buffer []byte) ([]byte, error) {
	fd, err := syscall.Open(path, syscall.O_RDONLY|syscall.O_CLOEXEC, 0)
	if err != nil {
		return nil, &fs.PathError{Op: "open", Path: path, Err: err}
	}
	defer syscall.Close(fd)
	for {
		buffer = slices.Grow(buffer, 512)
		n, err := syscall.Read(fd, buffer[len(buffer):cap(buffer)])
		if err != nil {
			return nil, &fs.PathError{Op: "read", Path: path, Err: err}
		}
		buffer = buffer[:len(buffer)+n]
		if n == 0 || buffer[len(buffer)-1] == '\n' {
			return buffer, nil
		}
	}
}

// maxThreads is the number of threads above which readFamilies scans all of /proc instead of listing each
// thread's children.
const maxThreads = 128

// readFamilies reads the given processes and their descendants. It reads all processes instead if that is
// cheaper, or if the kernel lacks CONFIG_PROC_CHILDREN.
func readFamilies(root string, pids []int, failures *failures) (tree, error) {
	if len(pids) > maxThreads || syscall.Access(root+"/thread-self/children", 0) != nil {
		return readTree(root, failures)
	}
	t, queried := newTree(), 0
	for open := slices.Clone(pids); len(open) > 0; {
		pid := open[len(open)-1]
		open = open[:len(open)-1]
		if _, known := t.processes[pid]; known {
			continue
		}
		threads, err := t.add(root, pid, failures)
		if err != nil {
			return tree{}, err
		}
		queried += threads
		if queried > maxThreads {
			return readTree(root, failures)
		}
		open = append(open, childrenOf(root, pid, threads)...)
	}
	return t, nil
}

func childrenOf(root string, pid, threads int) (children []int) {
	tasks := root + "/" + strconv.Itoa(pid) + "/task/"
	ids := []string{strconv.Itoa(pid)}
	if threads > 1 {
		// An error means that the process has exited and has no children.
		entries, _ := os.ReadDir(tasks)
		ids = ids[:0]
		for _, e := range entries {
			ids = append(ids, e.Name())
		}
	}
	for _, id := range ids {
		list, _ := readSmall(tasks+id+"/children", nil)
		for child := range bytes.FieldsSeq(list) {
			if pid, err := strconv.Atoi(string(child)); err == nil {
				children = append(children, pid)
			}
		}
	}
	return children
}

// totalUsage returns the summed usage of a process and all its descendants.
func (t tree) totalUsage(pid int) (process, bool) {
	total, found := t.processes[pid]
	for child := range t.descendants(pid) {
		use := t.processes[child]
		total.cpuSeconds += use.cpuSeconds
		total.childCPUSeconds += use.childCPUSeconds
		total.resident += use.resident
	}
	return total, found
}

// descendants yields the pids of the descendants of a process. It yields none if the tree lacks the process.
func (t tree) descendants(pid int) iter.Seq[int] {
	return func(yield func(int) bool) {
		head, found := t.processes[pid]
		if !found {
			return
		}
		// The scan of /proc is not atomic, so a reused pid may look like a child or even form a cycle.
		seen := map[int]bool{pid: true}
		for open := t.children[pid]; len(open) > 0; {
			child := open[len(open)-1]
			open = open[:len(open)-1]
			if seen[child] || t.processes[child].start < head.start {
				continue
			}
			seen[child] = true
			if !yield(child) {
				return
			}
			open = append(open[:len(open):len(open)], t.children[child]...)
		}
	}
}
