package leftover

import (
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/supervisor/procstat"
)

// ticks is the number of clock ticks per second in /proc.
const ticks = procstat.TicksPerSecond

// tick is the duration of one clock tick.
const tick = time.Second / ticks

// readStat reads /proc/PID/stat. It runs for every child, so it uses system calls directly instead of os.File.
func readStat(pid int) (procstat.Stat, error) {
	fd, err := unix.Open("/proc/"+strconv.Itoa(pid)+"/stat", unix.O_RDONLY|unix.O_CLOEXEC, 0)
	if err != nil {
		return procstat.Stat{}, err
	}
	defer unix.Close(fd)
	var buf [1024]byte
	n, err := unix.Read(fd, buf[:])
	if err != nil {
		return procstat.Stat{}, err
	}
	return procstat.Parse(buf[:n])
}

// Alive reports whether the process with the given pid and start time still exists and is not a zombie.
func Alive(pid int, started uint64) bool {
	s, err := readStat(pid)
	return err == nil && !s.IsZombie && s.StartTicks == started
}

// Stopped reports whether a signal or a debugger has stopped a process.
func Stopped(pid int) bool {
	s, err := readStat(pid)
	return err == nil && s.IsStopped
}

// hasSurvivors reports whether the child is alive or, after its exit, whether an older member of its process
// group is.
func (c *Child) hasSurvivors(groups func() map[int][]Process) bool {
	if c.Ended == 0 {
		return Alive(c.PID, c.Started)
	}
	return slices.ContainsFunc(groups()[c.PID], func(p Process) bool { return p.Started <= c.Ended })
}

// TicksSinceBoot returns the current time in clock ticks since boot.
func TicksSinceBoot() uint64 {
	var t unix.Timespec
	// Every supported kernel has this clock.
	_ = unix.ClockGettime(unix.CLOCK_BOOTTIME, &t)
	return uint64(t.Sec)*ticks + uint64(t.Nsec)/uint64(tick)
}

// pidScope returns a string that identifies the current boot and PID namespace.
func pidScope() (string, error) {
	boot, err := procstat.BootID()
	if err != nil {
		return "", err
	}
	space, err := os.Readlink("/proc/self/ns/pid")
	return boot + " " + space, err
}

// HostPIDs reports whether this process is in the host's PID namespace, as opposed to a container's.
var HostPIDs = sync.OnceValue(func() bool {
	space, err := os.Readlink("/proc/self/ns/pid")
	// The number is the kernel's constant PROC_PID_INIT_INO.
	return err == nil && space == "pid:[4026531836]"
})

// Since returns the child's start time according to the current system clock.
func (c *Child) Since() time.Time { return startTime(c.Started) }

func startTime(started uint64) time.Time {
	return time.Now().Add(-time.Duration(TicksSinceBoot()-started) * tick)
}

// forEachProcess calls f for every process in /proc that is not a zombie.
func forEachProcess(f func(pid int, s procstat.Stat)) {
	dir, err := os.ReadDir("/proc")
	if err != nil {
		return
	}
	for _, entry := range dir {
		if pid, err := strconv.Atoi(entry.Name()); err == nil {
			if s, err := readStat(pid); err == nil && !s.IsZombie {
				f(pid, s)
			}
		}
	}
}

// A Process is identified by its pid and its start time: no other process has both.
type Process struct {
	PID     int    `json:"pid"`
	Started uint64 `json:"started"`
}

// Group returns the live members of a process group whose leader has exited. If the group has a live leader,
// the pid has been reused, and Group returns nothing.
func Group(leader int) []Process { return leaderlessGroups()[leader] }

// leaderlessGroups returns the members of every process group whose leader has exited.
func leaderlessGroups() map[int][]Process {
	all, withLeader := map[int][]Process{}, []int{}
	forEachProcess(func(pid int, s procstat.Stat) {
		all[s.Group] = append(all[s.Group], Process{PID: pid, Started: s.StartTicks})
		if pid == s.Group {
			withLeader = append(withLeader, pid)
		}
	})
	for _, leader := range withLeader {
		delete(all, leader)
	}
	return all
}

// findByPipes fills in the pid of children that were recorded only before their fork. It picks the oldest
// process group leader that has one of the child's pipes, because every child leads a group.
func findByPipes(children []Child, known map[int]bool) {
	forEachProcess(func(pid int, s procstat.Stat) {
		if known[pid] || s.Group != pid {
			return
		}
		for i := range children {
			if c := &children[i]; (c.PID == 0 || s.StartTicks < c.Started) && c.isProcess(pid) {
				c.PID = pid
				c.Started = s.StartTicks
				return
			}
		}
	})
}

// isProcess reports whether the given pid has one of the child's recorded files as stdin, stdout or stderr.
func (c *Child) isProcess(pid int) bool {
	for fd, inode := range c.Files {
		if inode != 0 && inodeOf(pid, fd) == inode {
			return true
		}
	}
	return false
}

// Descriptor returns the child's file descriptor for the socket Held[url], or -1 if the child does not have it
// open.
func (c *Child) Descriptor(url string) int {
	// Without permission to inspect the process, the list is empty.
	open, _ := os.ReadDir(fmt.Sprintf("/proc/%d/fd", c.PID))
	for _, entry := range open {
		if fd, err := strconv.Atoi(entry.Name()); err == nil && c.Held[url] != 0 && inodeOf(c.PID, fd) == c.Held[url] {
			return fd
		}
	}
	return -1
}

// inodeOf returns the inode of a pipe or socket that a process has open, or 0 for any other descriptor.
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

// Open opens the daemon's end of the child's pipe fd without blocking. It returns -1 if the child has replaced
// that descriptor or cannot be inspected.
func (c *Child) Open(fd int) int {
	if c.Files[fd] == 0 || inodeOf(c.PID, fd) != c.Files[fd] {
		return -1
	}
	mode := unix.O_RDONLY
	if fd == 0 {
		mode = unix.O_WRONLY
	}
	end, err := unix.Open(fmt.Sprintf("/proc/%d/fd/%d", c.PID, fd), mode|unix.O_NONBLOCK|unix.O_CLOEXEC, 0)
	// Sockets, for example, cannot be opened through /proc.
	if err != nil {
		return -1
	}
	return end
}
