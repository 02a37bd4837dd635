package leftover

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"golang.org/x/sys/unix"
)

// ticks is how many there are in a second of /proc, on every architecture.
const ticks = 100

// tick is the time between two of them.
const tick = time.Second / ticks

// kernelThread is the flag PF_KTHREAD in /proc/PID/stat.
const kernelThread = 0x00200000

// stat is what /proc tells of a process.
type stat struct {
	zombie  bool
	stopped bool // by a signal or a debugger
	kernel  bool // a thread of the kernel
	parent  int
	group   int
	started uint64 // in ticks since the boot
	code    uint64 // the address of its program, which each exec changes; 0 in the middle of one
}

// readStat is called for each child, so it goes without the runtime's files.
func readStat(pid int) (s stat, err error) {
	fd, err := unix.Open("/proc/"+strconv.Itoa(pid)+"/stat", unix.O_RDONLY|unix.O_CLOEXEC, 0)
	if err != nil {
		return s, err
	}
	defer unix.Close(fd)
	var buf [1024]byte
	n, err := unix.Read(fd, buf[:])
	if err != nil {
		return s, err
	}
	data := buf[:n]
	// The name of the program, in parentheses, may hold anything.
	fields := make([][]byte, 0, 24)
	for field := range bytes.FieldsSeq(data[bytes.LastIndexByte(data, ')')+1:]) {
		fields = append(fields, field)
		if len(fields) == cap(fields) {
			break
		}
	}
	if len(fields) < 24 {
		return s, errors.New("/proc/PID/stat is too short")
	}
	s.zombie = fields[0][0] == 'Z' || fields[0][0] == 'X'
	s.stopped = fields[0][0] == 'T' || fields[0][0] == 't'
	s.parent, _ = strconv.Atoi(string(fields[1]))
	s.group, _ = strconv.Atoi(string(fields[2]))
	flags, _ := strconv.ParseUint(string(fields[6]), 10, 64)
	s.kernel = flags&kernelThread != 0
	s.code, _ = strconv.ParseUint(string(fields[23]), 10, 64)
	s.started, err = strconv.ParseUint(string(fields[19]), 10, 64)
	return s, err
}

// Alive reports whether the process that has started then has not ended.
func Alive(pid int, started uint64) bool {
	s, err := readStat(pid)
	return err == nil && !s.zombie && s.started == started
}

// Stopped reports whether a signal or a debugger has stopped a process.
func Stopped(pid int) bool {
	s, err := readStat(pid)
	return err == nil && s.stopped
}

// lives reports whether there is something left of a child, if these are all process groups.
func (c *Child) lives(groups func() map[int][]Process) bool {
	if c.Ended == 0 {
		return Alive(c.PID, c.Started)
	}
	return slices.ContainsFunc(groups()[c.PID], func(p Process) bool { return p.Started <= c.Ended })
}

// now returns the ticks since the boot.
func now() uint64 {
	var t unix.Timespec
	_ = unix.ClockGettime(unix.CLOCK_BOOTTIME, &t) // every kernel that runs this has it
	return uint64(t.Sec)*ticks + uint64(t.Nsec)/uint64(tick)
}

// place tells this boot and this namespace of pids from others.
func place() (string, error) {
	boot, err := os.ReadFile("/proc/sys/kernel/random/boot_id")
	if err != nil {
		return "", err
	}
	space, err := os.Readlink("/proc/self/ns/pid")
	return strings.TrimSpace(string(boot)) + " " + space, err
}

// HostPIDs reports whether this process knows others by the pids of the host, and not by those of a container.
var HostPIDs = sync.OnceValue(func() bool {
	space, err := os.Readlink("/proc/self/ns/pid")
	return err == nil && space == "pid:[4026531836]" // PROC_PID_INIT_INO of the kernel
})

// Since returns when the child was started, by the present clock of the system.
func (c *Child) Since() time.Time { return since(c.Started) }

func since(started uint64) time.Time { return time.Now().Add(-time.Duration(now()-started) * tick) }

// processes calls f with all that live.
func processes(f func(pid int, s stat)) {
	dir, err := os.ReadDir("/proc")
	if err != nil {
		return
	}
	for _, entry := range dir {
		if pid, err := strconv.Atoi(entry.Name()); err == nil {
			if s, err := readStat(pid); err == nil && !s.zombie {
				f(pid, s)
			}
		}
	}
}

// A Process is identified by its pid and its start time: no other process has both.
type Process struct {
	PID     int
	Started uint64
}

// Group returns the live members of a process group whose leader has gone. If there is a process with the pid of the leader, it is a stranger, and so is
// its group.
func Group(leader int) []Process { return groups()[leader] }

// groups returns the Group of each leader that has gone.
func groups() map[int][]Process {
	all, strange := map[int][]Process{}, []int{}
	processes(func(pid int, s stat) {
		all[s.group] = append(all[s.group], Process{pid, s.started})
		if pid == s.group {
			strange = append(strange, pid)
		}
	})
	for _, leader := range strange {
		delete(all, leader)
	}
	return all
}

// find gives each child without a pid that of the process which has its pipes: the first of those that lead a process group, as children do.
func find(children []Child, known map[int]bool) {
	processes(func(pid int, s stat) {
		if known[pid] || s.group != pid {
			return
		}
		for i := range children {
			if c := &children[i]; (c.PID == 0 || s.started < c.Started) && c.holds(pid) {
				c.PID = pid
				c.Started = s.started
				return
			}
		}
	})
}

// holds reports whether a process has one of the files that the child was to get.
func (c *Child) holds(pid int) bool {
	for fd, inode := range c.Files {
		if inode != 0 && inodeOf(pid, fd) == inode {
			return true
		}
	}
	return false
}

// Descriptor returns the one by which the child has a socket of Held now, -1 if it has not.
func (c *Child) Descriptor(url string) int {
	open, _ := os.ReadDir(fmt.Sprintf("/proc/%d/fd", c.PID)) // who may not be looked at shows nothing
	for _, entry := range open {
		if fd, err := strconv.Atoi(entry.Name()); err == nil && c.Held[url] != 0 && inodeOf(c.PID, fd) == c.Held[url] {
			return fd
		}
	}
	return -1
}

// inodeOf returns the inode of a pipe or socket that a process has open, 0 for anything else.
func inodeOf(pid, fd int) uint64 {
	link, err := os.Readlink(fmt.Sprintf("/proc/%d/fd/%d", pid, fd))
	if err != nil {
		return 0
	}
	for _, kind := range []string{"pipe:[", "socket:["} {
		if rest, ok := strings.CutPrefix(link, kind); ok {
			inode, _ := strconv.ParseUint(strings.TrimSuffix(rest, "]"), 10, 64)
			return inode
		}
	}
	return 0
}

// Open opens the other end of a pipe of the child, without waiting for it. It returns -1 when the child has something else there, or may not be looked at.
func (c *Child) Open(fd int) int {
	if c.Files[fd] == 0 || inodeOf(c.PID, fd) != c.Files[fd] {
		return -1
	}
	mode := unix.O_RDONLY
	if fd == 0 {
		mode = unix.O_WRONLY
	}
	end, err := unix.Open(fmt.Sprintf("/proc/%d/fd/%d", c.PID, fd), mode|unix.O_NONBLOCK|unix.O_CLOEXEC, 0)
	if err != nil { // as for a socket
		return -1
	}
	return end
}
