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

// resourceSettings holds the cgroup, limits and scheduling settings that ExecShim applies before the exec.
type resourceSettings struct {
	Cgroup      string          `json:"cgroup,omitempty"` // Cgroup is the directory of the cgroup to join.
	Limits      []process.Limit `json:"limits,omitempty"`
	Nice        *int            `json:"nice,omitempty"`
	OOMScoreAdj *int            `json:"oom_score_adj,omitempty"`
	CPUs        []int           `json:"cpus,omitempty"`

	Background *backgroundSettings `json:"background,omitempty"`
}

// resourceSettingsOf returns the settings for cmd, or nil if cmd inherits all of them from the daemon.
func resourceSettingsOf(cmd Command) *resourceSettings {
	if cmd.cgroup == "" && len(cmd.Limits) == 0 && cmd.Nice == nil && cmd.OOMScoreAdj == nil && len(cmd.CPUs) == 0 &&
		cmd.background == nil {
		return nil
	}
	return &resourceSettings{
		Cgroup:      cmd.cgroup,
		Limits:      allLimits(cmd.Limits),
		Nice:        cmd.Nice,
		OOMScoreAdj: cmd.OOMScoreAdj,
		CPUs:        cmd.CPUs,
		Background:  cmd.background,
	}
}

// allLimits returns the limits in the order in which to set them. It adds the original open file limit, because
// the Go runtime raises that limit in ExecShim. Memory limits come last, because reporting an error needs
// memory.
func allLimits(limits []process.Limit) []process.Limit {
	if len(limits) == 0 {
		return nil
	}
	limits = slices.Clone(limits)
	if !slices.ContainsFunc(limits, func(l process.Limit) bool { return l.Resource == unix.RLIMIT_NOFILE }) {
		// If the original limit is unknown, the program keeps the raised limit.
		if files, err := fork.FileLimit(); err == nil {
			limits = append(limits, process.Limit{Resource: unix.RLIMIT_NOFILE, Soft: files.Cur, Hard: files.Max})
		}
	}
	ofMemory := func(l process.Limit) int {
		return slices.Index([]int{unix.RLIMIT_STACK, unix.RLIMIT_DATA, unix.RLIMIT_AS}, l.Resource)
	}
	slices.SortStableFunc(limits, func(a, b process.Limit) int { return cmp.Compare(ofMemory(a), ofMemory(b)) })
	return limits
}

// apply applies all settings except rlimits, and raises hard limits where needed. The limits get their final
// values only in exec, because ExecShim itself may need more than they allow.
func (s *resourceSettings) apply() error {
	if s == nil {
		return nil
	}
	if s.Cgroup != "" {
		err := os.WriteFile(filepath.Join(s.Cgroup, "cgroup.procs"), []byte("0"), 0)
		if err != nil && s.Background == nil { // A background command still has its own priorities.
			return &setupError{text: fmt.Sprintf("couldn't join cgroup: %v", err)}
		}
	}
	// The nice value and the CPU affinity apply per thread, so the same thread must later call exec.
	runtime.LockOSThread()
	s.Background.apply()
	if s.Nice != nil {
		if err := unix.Setpriority(unix.PRIO_PROCESS, 0, *s.Nice); err != nil {
			return newSetupError("nice", err)
		}
	}
	if len(s.CPUs) > 0 {
		var set unix.CPUSet
		for _, cpu := range s.CPUs {
			set.Set(cpu)
		}
		if err := unix.SchedSetaffinity(0, &set); errors.Is(err, unix.EINVAL) {
			return &setupError{text: "couldn't set cpu_affinity: EINVAL; the daemon may run on none of these CPUs"}
		} else if err != nil {
			return newSetupError("cpu_affinity", err)
		}
	}
	if s.OOMScoreAdj != nil {
		if err := os.WriteFile("/proc/self/oom_score_adj", []byte(strconv.Itoa(*s.OOMScoreAdj)), 0); err != nil {
			return newSetupError("oom_score_adj", err)
		}
	}
	for _, l := range s.Limits {
		var now syscall.Rlimit
		if err := syscall.Getrlimit(l.Resource, &now); err != nil {
			return newSetupError(l.String(), err)
		}
		if l.Hard > now.Max {
			if err := syscall.Setrlimit(l.Resource, &syscall.Rlimit{Cur: now.Cur, Max: l.Hard}); err != nil {
				return newSetupError(l.String(), err)
			}
		}
	}
	return nil
}

// exec sets the rlimits and executes the program. It must not allocate after the first limit is set, because
// the Go runtime aborts if it cannot get memory.
func (s *resourceSettings) exec(path string, argv, env []string) error {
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
			return newSetupError(s.Limits[i].String(), errno)
		}
	}
	_, _, errno := syscall.RawSyscall(unix.SYS_EXECVE, uintptr(unsafe.Pointer(program)),
		uintptr(unsafe.Pointer(&args[0])), uintptr(unsafe.Pointer(&variables[0])))
	return errno
}

// setupError reports that the system refused a resource setting, the sandbox or the lease guard of a child.
type setupError struct{ text string }

func (e *setupError) Error() string { return e.text }

// newSetupError formats the error that the system returned when an option was applied.
func newSetupError(option string, err error) error {
	var errno syscall.Errno
	if !errors.As(err, &errno) {
		return &setupError{text: fmt.Sprintf("couldn't set %s: %v", option, err)}
	}
	cause := ""
	if errno == unix.EPERM || errno == unix.EACCES {
		cause = "this requires root, and a value within the system's limit"
	}
	return &setupError{text: appendCause("couldn't set "+option+": "+errnoName(errno), cause)}
}

// setupPipe reports the result of ExecShim's setup. A successful exec closes the pipe, and a setup error writes
// a byte.
type setupPipe struct{ read, write int }

// setupTimeout limits the wait for the setup of a child. A slower child, for example one in an unresponsive
// directory, is assumed to have succeeded.
const setupTimeout = 5 * time.Second

func newSetupPipe() (*setupPipe, error) {
	var ends [2]int
	if err := unix.Pipe2(ends[:], unix.O_CLOEXEC); err != nil {
		return nil, os.NewSyscallError("pipe", err)
	}
	return &setupPipe{read: ends[0], write: ends[1]}, nil
}

// awaitFailure waits up to setupTimeout for the child's setup and reports whether it failed.
func (p *setupPipe) awaitFailure() bool {
	unix.Close(p.write)
	p.write = -1
	wait := []unix.PollFd{{Fd: int32(p.read), Events: unix.POLLIN}}
	for end := time.Now().Add(setupTimeout); ; {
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

func (p *setupPipe) close() {
	unix.Close(p.read)
	if p.write >= 0 {
		unix.Close(p.write)
	}
}
