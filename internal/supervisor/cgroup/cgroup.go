package cgroup

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"sync"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/process"
)

// Unavailable tells why there are no cgroups for programs, or none with limits, and what helps.
type Unavailable struct{ Why, Cure string }

func (u *Unavailable) Error() string { return u.Why + ": " + u.Cure }

// The cures that fit more than one trouble.
const (
	delegate = "set Delegate=yes in the systemd unit of the daemon"
	unified  = "boot with systemd.unified_cgroup_hierarchy=1"
)

// Subgroup is the DelegateSubgroup of the systemd unit: systemd puts the daemon there, beside the cgroups of the programs. Without it, a program
// that runs on after a crash keeps systemd from starting the next daemon, as its cgroup hands on controllers.
const Subgroup = "supervisord"

// Groups are the cgroups of the programs of one daemon. Nothing is looked at before the first is made.
type Groups struct {
	pid   int
	root  string                 // where the file system begins
	find  func() (string, error) // the folder in which they are made
	write func(path, text string) error

	mu    sync.Mutex // of what is done to that folder, and of:
	whole bool       // the daemon sees nothing above it: all in there are of one container
	mount string     // the folder at which cgroup v2 is mounted
	made  bool
}

// New returns those of this process. root is where the file system begins.
func New(root string) *Groups {
	g := &Groups{pid: os.Getpid(), root: root, write: write}
	g.find = sync.OnceValues(func() (string, error) { return g.base(root) })
	return g
}

func write(path, text string) error { return os.WriteFile(path, []byte(text), 0o644) }

// name begins the names of all cgroups of this daemon, and is that of its own.
func (g *Groups) name() string { return fmt.Sprintf("supvisors-%d", g.pid) }

// base finds the cgroup of the daemon, and removes the empty ones that dead daemons have left there.
func (g *Groups) base(root string) (string, error) {
	dir, err := g.locate(root, os.Getpid())
	if err == nil {
		g.sweep(dir, func(pid int) bool { return pid != g.pid && errors.Is(unix.Kill(pid, 0), unix.ESRCH) })
	}
	return dir, err
}

// locate returns the folder in which the daemon with that pid creates cgroups.
func (g *Groups) locate(root string, pid int) (string, error) {
	proc := "proc/self"
	if pid != os.Getpid() {
		proc = fmt.Sprintf("proc/%d", pid)
	}
	mounts, err := os.ReadFile(filepath.Join(root, "proc/self/mounts"))
	if err != nil {
		return "", &Unavailable{Why: err.Error(), Cure: "mount /proc"}
	}
	mount := ""
	for line := range strings.Lines(string(mounts)) {
		if fields := strings.Fields(line); len(fields) > 2 && fields[2] == "cgroup2" {
			mount = fields[1]
		}
	}
	if mount == "" {
		return "", &Unavailable{Why: "version 2 is not mounted", Cure: unified}
	}
	own, err := os.ReadFile(filepath.Join(root, proc, "cgroup"))
	if err != nil {
		return "", &Unavailable{Why: err.Error(), Cure: "mount /proc"}
	}
	_, path, _ := strings.Cut("\n"+string(own), "\n0::")
	path, _, _ = strings.Cut(path, "\n")
	dir := filepath.Join(root, mount, path)
	g.whole, g.mount = path == "/", filepath.Join(root, mount)
	if filepath.Base(dir) == g.name() { // the image before has moved there
		dir = filepath.Dir(dir)
	}
	unit := unitOf(dir)
	if unit != "" && !delegated(unit) {
		return "", &Unavailable{Why: filepath.Base(unit) + " belongs to systemd", Cure: delegate}
	}
	if unit != "" && dir == filepath.Join(unit, Subgroup) {
		dir = unit
	}
	for _, file := range []string{dir, filepath.Join(dir, "cgroup.procs")} {
		if err := unix.Access(file, unix.W_OK); err != nil {
			return "", &Unavailable{
				Why:  fmt.Sprintf("%s cannot be written: %v", file, err),
				Cure: delegate + ", or mount it writable in the container",
			}
		}
	}
	return dir, nil
}

// unitOf returns the folder of the systemd unit that a cgroup is in, "" for none.
func unitOf(dir string) string {
	for ; len(dir) > 1; dir = filepath.Dir(dir) {
		if strings.HasSuffix(dir, ".service") || strings.HasSuffix(dir, ".scope") {
			return dir
		}
	}
	return ""
}

// delegated reports whether systemd leaves all below a cgroup to its processes. A user may not see that of older versions, but owns the folder.
func delegated(dir string) bool {
	for _, mark := range []string{"trusted.delegate", "user.delegate"} {
		var value [1]byte
		if n, err := unix.Getxattr(dir, mark, value[:]); err == nil && n == 1 {
			return value[0] == '1'
		}
	}
	var s unix.Stat_t
	return os.Getuid() != 0 && unix.Stat(dir, &s) == nil && int(s.Uid) == os.Getuid()
}

// Make returns the folder of the cgroup for a process with that name. It is made if it is not there, and gets these limits. An error is *Unavailable, or names the
// option that the system refuses.
func (g *Groups) Make(name string, limits process.Cgroup) (string, error) {
	g.mu.Lock()
	defer g.mu.Unlock()
	base, err := g.find()
	if err != nil {
		return "", err
	}
	g.made = true
	all := settings(limits)
	if err := g.enable(base, all); err != nil {
		return "", err
	}
	dir := filepath.Join(base, g.name()+"-"+name)
	if err := os.Mkdir(dir, 0o755); err != nil && !errors.Is(err, fs.ErrExist) {
		return "", &Unavailable{Why: err.Error(), Cure: "see the limits of the cgroup above"}
	}
	for _, s := range all {
		file := filepath.Join(dir, s.file)
		if _, err := os.Stat(file); err != nil && (s.value == none || s.file == swapMax) { // its controller is not needed, or the kernel does not count swap
			continue
		}
		if err := g.write(file, s.value); err != nil {
			return "", fmt.Errorf("couldn't set %s: %w", s.option, err)
		}
	}
	return dir, nil
}

// none is no limit in all files.
const none = "max"

const swapMax = "memory.swap.max"

// setting is an option and the file that it is for.
type setting struct{ option, file, value string }

// controller is the part of the kernel that the file belongs to.
func (s setting) controller() string {
	name, _, _ := strings.Cut(s.file, ".")
	return name
}

func settings(c process.Cgroup) []setting {
	number := func(n int64, format string) string {
		if n == 0 {
			return none
		}
		return fmt.Sprintf(format, n)
	}
	swap := none
	if c.MemoryMax > 0 {
		swap = "0" // or the program would crawl instead of being killed
	}
	return []setting{
		{option: "memory_max", file: "memory.max", value: number(c.MemoryMax, "%d")},
		{option: "memory_max", file: swapMax, value: swap},
		{option: "memory_high", file: "memory.high", value: number(c.MemoryHigh, "%d")},
		{option: "cpu_max", file: "cpu.max", value: number(int64(c.CPUMax), "%d000 100000")}, // microseconds, and of how many
		{option: "pids_max", file: "pids.max", value: number(int64(c.PidsMax), "%d")},
	}
}
