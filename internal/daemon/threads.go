package daemon

import (
	"math"
	"os"
	"path"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/prometheus/procfs"
	"golang.org/x/sys/unix"
)

// spareThreads is how many goroutines can wait in system calls at once, without a new thread.
const spareThreads = 32

// reserveThreads creates the threads that the daemon may need later. The Go runtime aborts if the system refuses it a
// thread, which happens once a child has filled a limit of processes. It reuses idle threads, and never ends them.
//
// Threads count towards those limits, so the reserve takes at most a quarter of what they leave.
func reserveThreads() {
	room := min(userRoom(), cgroupRoom("/"))
	createIdleThreads(min(runtime.GOMAXPROCS(0)+spareThreads, room/4))
}

// createIdleThreads makes n goroutines occupy a thread each at the same time.
func createIdleThreads(n int) {
	var locked, ended sync.WaitGroup
	locked.Add(max(n, 0))
	for range n {
		ended.Go(func() {
			runtime.LockOSThread()
			defer runtime.UnlockOSThread()
			locked.Done()
			locked.Wait()
		})
	}
	ended.Wait()
}

// userRoom returns how many more processes and threads RLIMIT_NPROC allows. That limit does not bind root.
func userRoom() int {
	var limit unix.Rlimit
	uid := os.Getuid()
	if uid == 0 || unix.Getrlimit(unix.RLIMIT_NPROC, &limit) != nil || limit.Cur > math.MaxInt32 {
		return math.MaxInt
	}
	room := int(limit.Cur)
	folders, _ := filepath.Glob("/proc/[0-9]*/task") // The pattern is valid.
	for _, folder := range folders {
		var stat unix.Stat_t
		if unix.Stat(folder, &stat) == nil && int(stat.Uid) == uid {
			room -= int(stat.Nlink) - 2 // A folder has two links, and one more for each subfolder.
		}
	}
	return room
}

// cgroupRoom returns how many more processes and threads pids.max allows in the daemon's cgroup and those above it.
// root is the folder that contains proc and sys.
func cgroupRoom(root string) int {
	room := math.MaxInt
	for _, group := range ownCgroups(root) {
		mount := filepath.Join(root, "sys/fs/cgroup")
		if slices.Contains(group.Controllers, "pids") { // Only version 1 names its controllers.
			mount = filepath.Join(mount, "pids")
		}
		for dir := path.Join("/", group.Path); ; dir = path.Dir(dir) {
			limit, hasLimit := readNumber(filepath.Join(mount, dir, "pids.max"))
			if used, _ := readNumber(filepath.Join(mount, dir, "pids.current")); hasLimit {
				room = min(room, limit-used)
			}
			if dir == "/" {
				break
			}
		}
	}
	return room
}

// ownCgroups returns the cgroups of this process, or nil if they are unknown.
func ownCgroups(root string) []procfs.Cgroup {
	proc, err := procfs.NewFS(filepath.Join(root, "proc"))
	if err != nil {
		return nil
	}
	self, err := proc.Self()
	if err != nil {
		return nil
	}
	groups, _ := self.Cgroups()
	return groups
}

func readNumber(file string) (n int, ok bool) {
	text, _ := os.ReadFile(file) // A missing file holds no number.
	n, err := strconv.Atoi(strings.TrimSpace(string(text)))
	return n, err == nil
}
