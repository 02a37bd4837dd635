package stats

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strconv"
	"syscall"

	"github.com/prometheus/procfs"
)

// userHZ is the unit of the times in /proc/PID/stat, the same on every Linux.
const userHZ = 100

// tree is processes of the host at one moment.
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

func newTree() tree { return tree{processes: map[int]process{}, children: map[int][]int{}} }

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
	t := newTree()
	for _, p := range all {
		if _, err := t.add(root, p.PID, failures); err != nil {
			return tree{}, err
		}
	}
	return t, nil
}

// add reads the file stat of a process, and returns how many threads it has. procfs would scan all 52 fields.
func (t tree) add(root string, pid int, failures *failures) (threads int, err error) {
	var buffer [2048]byte
	text, err := readSmall(root+"/"+strconv.Itoa(pid)+"/stat", buffer[:0])
	switch {
	case errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ESRCH): // it has ended
		return 0, nil
	case errors.Is(err, fs.ErrPermission):
		failures.report("process", err)
		return 0, nil
	case err != nil:
		return 0, fmt.Errorf("process %d: %w", pid, err)
	}
	const parent, user, system, childrenUser, childrenSystem, threadCount, start, pages = 4, 14, 15, 16, 17, 20, 22, 24 // as proc(5) counts the fields
	var fields [pages + 1]int64
	n := 2 // the name, which may have blanks and brackets
	for field := range bytes.FieldsSeq(text[bytes.LastIndexByte(text, ')')+1:]) {
		n++
		if n > pages {
			break
		}
		if n >= parent {
			fields[n], _ = strconv.ParseInt(string(field), 10, 64) // the kernel writes numbers
		}
	}
	if n < pages {
		return 0, fmt.Errorf("process %d: its file stat has only %d fields", pid, n)
	}
	t.processes[pid] = process{
		start:    uint64(fields[start]),
		own:      float64(fields[user]+fields[system]) / userHZ,
		waited:   float64(fields[childrenUser]+fields[childrenSystem]) / userHZ,
		resident: float64(fields[pages] * int64(os.Getpagesize())),
	}
	t.children[int(fields[parent])] = append(t.children[int(fields[parent])], pid)
	return int(fields[threadCount]), nil
}

// readSmall reads a file of proc into a buffer. os.ReadFile would take more system calls.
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

// maxThreads is how many threads are asked for their children, before the whole host is read instead.
const maxThreads = 128

// readFamilies reads only some processes and their descendants, if that costs less than the whole host and the kernel lists children (CONFIG_PROC_CHILDREN).
func readFamilies(root string, pids []int, failures *failures) (tree, error) {
	if len(pids) > maxThreads || syscall.Access(root+"/thread-self/children", 0) != nil {
		return readTree(root, failures)
	}
	t, asked := newTree(), 0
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
		asked += threads
		if asked > maxThreads {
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
		entries, _ := os.ReadDir(tasks) // a process or thread that has ended has no children any more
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

// Resident returns how many bytes of memory each of these processes has, with all its descendants. A process that has ended is missing.
func Resident(pids []int) (map[int]int64, error) {
	all, err := readFamilies("/proc", pids, nil)
	if err != nil {
		return nil, err
	}
	sizes := make(map[int]int64, len(pids))
	for _, pid := range pids {
		if use, up := all.family(pid); up {
			sizes[pid] = int64(use.resident)
		}
	}
	return sizes, nil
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
