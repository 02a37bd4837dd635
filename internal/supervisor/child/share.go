package child

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"runtime/debug"
	"slices"
	"strconv"
	"syscall"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/fork"
)

// share is what a child sets of its share of the machine before it becomes the program.
type share struct {
	Cgroup      string          `json:"cgroup,omitempty"` // the folder of the one to join
	Limits      []process.Limit `json:"limits,omitempty"`
	Nice        *int            `json:"nice,omitempty"`
	OOMScoreAdj *int            `json:"oom_score_adj,omitempty"`
	CPUs        []int           `json:"cpus,omitempty"`
}

// shareOf returns nil for a command that keeps what the daemon has.
func shareOf(cmd Command) *share {
	if cmd.cgroup == "" && len(cmd.Limits) == 0 && cmd.Nice == nil && cmd.OOMScoreAdj == nil && len(cmd.CPUs) == 0 {
		return nil
	}
	return &share{
		Cgroup:      cmd.cgroup,
		Limits:      allLimits(cmd.Limits),
		Nice:        cmd.Nice,
		OOMScoreAdj: cmd.OOMScoreAdj,
		CPUs:        cmd.CPUs,
	}
}

// allLimits adds the limit of open files, which the runtime of Go raises in ExecShim too. Those of memory come last: what the system refuses cannot be told
// without any.
func allLimits(limits []process.Limit) []process.Limit {
	if len(limits) == 0 {
		return nil
	}
	limits = slices.Clone(limits)
	if !slices.ContainsFunc(limits, func(l process.Limit) bool { return l.Resource == unix.RLIMIT_NOFILE }) {
		if files, err := fork.FileLimit(); err == nil { // else it stays raised
			limits = append(limits, process.Limit{Resource: unix.RLIMIT_NOFILE, Soft: files.Cur, Hard: files.Max})
		}
	}
	ofMemory := func(l process.Limit) int {
		return slices.Index([]int{unix.RLIMIT_STACK, unix.RLIMIT_DATA, unix.RLIMIT_AS}, l.Resource)
	}
	slices.SortStableFunc(limits, func(a, b process.Limit) int { return cmp.Compare(ofMemory(a), ofMemory(b)) })
	return limits
}

// take sets all that is not a limit, and raises those limits that are to be higher: the others come last, as ExecShim itself may need more.
func (s *share) take() error {
	if s == nil {
		return nil
	}
	if s.Cgroup != "" {
		if err := os.WriteFile(filepath.Join(s.Cgroup, "cgroup.procs"), []byte("0"), 0); err != nil {
			return &shareError{fmt.Sprintf("couldn't join cgroup: %v", err)}
		}
	}
	runtime.LockOSThread() // which becomes the program: the first two are of a thread
	if s.Nice != nil {
		if err := unix.Setpriority(unix.PRIO_PROCESS, 0, *s.Nice); err != nil {
			return refused("nice", err)
		}
	}
	if len(s.CPUs) > 0 {
		var set unix.CPUSet
		for _, cpu := range s.CPUs {
			set.Set(cpu)
		}
		if err := unix.SchedSetaffinity(0, &set); errors.Is(err, unix.EINVAL) {
			return &shareError{"couldn't set cpu_affinity: EINVAL; the daemon may run on none of these CPUs"}
		} else if err != nil {
			return refused("cpu_affinity", err)
		}
	}
	if s.OOMScoreAdj != nil {
		if err := os.WriteFile("/proc/self/oom_score_adj", []byte(strconv.Itoa(*s.OOMScoreAdj)), 0); err != nil {
			return refused("oom_score_adj", err)
		}
	}
	for _, l := range s.Limits {
		var now syscall.Rlimit
		if err := syscall.Getrlimit(l.Resource, &now); err != nil {
			return refused(l.String(), err)
		}
		if l.Hard > now.Max {
			if err := syscall.Setrlimit(l.Resource, &syscall.Rlimit{Cur: now.Cur, Max: l.Hard}); err != nil {
				return refused(l.String(), err)
			}
		}
	}
	return nil
}

// exec sets the limits and becomes the program. From the first limit on, this process must not need memory, which it may not get any more: the runtime of
// Go would end it.
func (s *share) exec(path string, argv, env []string) error {
	if s == nil || len(s.Limits) == 0 {
		return syscall.Exec(path, argv, env)
	}
	if err := unix.Access(path, unix.X_OK); err != nil {
		return err
	}
	program, err := syscall.BytePtrFromString(path)
	if err != nil {
		return err
	}
	args, err := syscall.SlicePtrFromStrings(argv)
	if err != nil {
		return err
	}
	variables, err := syscall.SlicePtrFromStrings(env)
	if err != nil {
		return err
	}
	limits := make([]unix.Rlimit, len(s.Limits))
	for i, l := range s.Limits {
		limits[i] = unix.Rlimit{Cur: l.Soft, Max: l.Hard}
	}
	debug.SetGCPercent(-1)
	for i := range limits {
		if _, _, errno := syscall.RawSyscall6(unix.SYS_PRLIMIT64, 0, uintptr(s.Limits[i].Resource),
			uintptr(unsafe.Pointer(&limits[i])), 0, 0, 0); errno != 0 {
			return refused(s.Limits[i].String(), errno)
		}
	}
	_, _, errno := syscall.RawSyscall(unix.SYS_EXECVE, uintptr(unsafe.Pointer(program)),
		uintptr(unsafe.Pointer(&args[0])), uintptr(unsafe.Pointer(&variables[0])))
	return errno
}

// shareError is a share that the system refuses.
type shareError struct{ text string }

func (e *shareError) Error() string { return e.text }

// refused words the error of the system about an option.
func refused(option string, err error) error {
	var errno syscall.Errno
	if !errors.As(err, &errno) {
		return &shareError{fmt.Sprintf("couldn't set %s: %v", option, err)}
	}
	cause := ""
	if errno == unix.EPERM || errno == unix.EACCES {
		cause = "only root may, and only up to what the system allows"
	}
	return &shareError{explained("couldn't set "+option+": "+errnoName(errno), cause)}
}

// sharePipe tells whether a child has got its share: it is closed when the program begins.
type sharePipe struct{ read, write int }

// shareTime is how long is waited for that. Who takes longer, as in a directory that does not answer, is taken to have it.
const shareTime = 5 * time.Second

func newSharePipe() (*sharePipe, error) {
	var ends [2]int
	if err := unix.Pipe2(ends[:], unix.O_CLOEXEC); err != nil {
		return nil, os.NewSyscallError("pipe", err)
	}
	return &sharePipe{read: ends[0], write: ends[1]}, nil
}

// refused waits until the child has its share, or says that it has not.
func (p *sharePipe) refused() bool {
	unix.Close(p.write)
	p.write = -1
	wait := []unix.PollFd{{Fd: int32(p.read), Events: unix.POLLIN}}
	for end := time.Now().Add(shareTime); ; {
		n, err := unix.Poll(wait, int(time.Until(end).Milliseconds()))
		if errors.Is(err, unix.EINTR) && time.Now().Before(end) {
			continue
		}
		if n <= 0 {
			return false
		}
		n, _ = unix.Read(p.read, make([]byte, 1))
		return n == 1
	}
}

func (p *sharePipe) close() {
	unix.Close(p.read)
	if p.write >= 0 {
		unix.Close(p.write)
	}
}
