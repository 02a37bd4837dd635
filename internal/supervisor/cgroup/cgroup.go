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

// Unavailable is an error that explains why cgroups or their limits cannot be used, with a hint on how to fix
// that.
type Unavailable struct{ Reason, Hint string }

func (u *Unavailable) Error() string { return u.Reason + ": " + u.Hint }

// These hints apply to several kinds of problem.
const (
	hintDelegate = "set Delegate=yes in the systemd unit of the daemon"
	hintUnified  = "boot with systemd.unified_cgroup_hierarchy=1"
)

// Subgroup is the DelegateSubgroup of the systemd unit. systemd starts the daemon in that cgroup, next to the
// cgroups of the programs. Without it, a program that survives a daemon crash keeps systemd from starting the
// next daemon, because a cgroup with enabled subtree controllers cannot contain processes.
const Subgroup = "supervisord"

// Groups manages the cgroups of one daemon's programs. It does not access the file system until it is first
// used.
type Groups struct {
	pid int
	// root is the root of the file system. It is "/" except in tests.
	root string
	// findBase returns the directory in which the cgroups are created.
	findBase func() (string, error)
	write    func(path, text string) error

	// mu serializes changes to the base directory and guards the fields below.
	mu sync.Mutex
	// isNamespaceRoot is true if the daemon sees no cgroup above its own, so all processes there belong to one
	// container.
	isNamespaceRoot bool
	// mount is the mount point of cgroup v2.
	mount      string
	hasCreated bool
}

// New returns the Groups of the current process. root is the root of the file system, normally "/".
func New(root string) *Groups {
	g := &Groups{pid: os.Getpid(), root: root, write: write}
	g.findBase = sync.OnceValues(func() (string, error) { return g.base(root) })
	return g
}

func write(path, text string) error { return os.WriteFile(path, []byte(text), 0o644) }

// name returns the name of the daemon's own cgroup, which is also the prefix for the cgroups of its programs.
func (g *Groups) name() string { return fmt.Sprintf("supvisors-%d", g.pid) }

// base finds the cgroup of the daemon, and removes the empty cgroups that dead daemons have left in it.
func (g *Groups) base(root string) (string, error) {
	dir, err := g.locate(root, os.Getpid())
	if err == nil {
		g.removeEmpty(dir, func(pid int) bool { return pid != g.pid && errors.Is(unix.Kill(pid, 0), unix.ESRCH) })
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
		return "", &Unavailable{Reason: err.Error(), Hint: "mount /proc"}
	}
	mount := ""
	for line := range strings.Lines(string(mounts)) {
		if fields := strings.Fields(line); len(fields) > 2 && fields[2] == "cgroup2" {
			mount = fields[1]
		}
	}
	if mount == "" {
		return "", &Unavailable{Reason: "version 2 is not mounted", Hint: hintUnified}
	}
	own, err := os.ReadFile(filepath.Join(root, proc, "cgroup"))
	if err != nil {
		return "", &Unavailable{Reason: err.Error(), Hint: "mount /proc"}
	}
	_, path, _ := strings.Cut("\n"+string(own), "\n0::")
	path, _, _ = strings.Cut(path, "\n")
	dir := filepath.Join(root, mount, path)
	g.isNamespaceRoot = path == "/"
	g.mount = filepath.Join(root, mount)
	// The daemon has already moved into its own cgroup before an in-place upgrade.
	if filepath.Base(dir) == g.name() {
		dir = filepath.Dir(dir)
	}
	unit := unitOf(dir)
	if unit != "" && !isDelegated(unit) {
		return "", &Unavailable{Reason: filepath.Base(unit) + " belongs to systemd", Hint: hintDelegate}
	}
	if unit != "" && dir == filepath.Join(unit, Subgroup) {
		dir = unit
	}
	for _, file := range []string{dir, filepath.Join(dir, "cgroup.procs")} {
		if err := unix.Access(file, unix.W_OK); err != nil {
			return "", &Unavailable{
				Reason: fmt.Sprintf("%s cannot be written: %v", file, err),
				Hint:   hintDelegate + ", or mount it writable in the container",
			}
		}
	}
	return dir, nil
}

// unitOf returns the directory of the systemd unit that contains a cgroup, or "" if there is none.
func unitOf(dir string) string {
	for ; len(dir) > 1; dir = filepath.Dir(dir) {
		if strings.HasSuffix(dir, ".service") || strings.HasSuffix(dir, ".scope") {
			return dir
		}
	}
	return ""
}

// isDelegated reports whether systemd has delegated the cgroup in dir to its processes. With older systemd
// versions, a non-root user cannot read the marker attribute, so owning the directory also counts.
func isDelegated(dir string) bool {
	for _, mark := range []string{"trusted.delegate", "user.delegate"} {
		var value [1]byte
		if n, err := unix.Getxattr(dir, mark, value[:]); err == nil && n == 1 {
			return value[0] == '1'
		}
	}
	var s unix.Stat_t
	return os.Getuid() != 0 && unix.Stat(dir, &s) == nil && int(s.Uid) == os.Getuid()
}

// Make creates the cgroup for the named process if necessary, sets its limits, and returns its directory. The
// error is an *Unavailable, or names the option that the system refused.
func (g *Groups) Make(name string, limits process.Cgroup) (string, error) {
	g.mu.Lock()
	defer g.mu.Unlock()
	base, err := g.findBase()
	if err != nil {
		return "", err
	}
	g.hasCreated = true
	all := settings(limits)
	if err := g.enable(base, all); err != nil {
		return "", err
	}
	dir := filepath.Join(base, g.name()+"-"+name)
	if err := os.Mkdir(dir, 0o755); err != nil && !errors.Is(err, fs.ErrExist) {
		return "", &Unavailable{Reason: err.Error(), Hint: "check the limits of the parent cgroup"}
	}
	for _, s := range all {
		file := filepath.Join(dir, s.file)
		// The file may be missing if its controller is not needed, or if the kernel has no swap accounting.
		if _, err := os.Stat(file); err != nil && (s.value == noLimit || s.file == swapMax) {
			continue
		}
		if err := g.write(file, s.value); err != nil {
			return "", fmt.Errorf("couldn't set %s: %w", s.option, err)
		}
	}
	return dir, nil
}

// noLimit is the value that means "unlimited" in all cgroup limit files.
const noLimit = "max"

const swapMax = "memory.swap.max"

// setting maps a configuration option to a cgroup file and the value to write.
type setting struct{ option, file, value string }

// controller returns the name of the cgroup controller that provides the setting's file.
func (s setting) controller() string {
	name, _, _ := strings.Cut(s.file, ".")
	return name
}

func settings(c process.Cgroup) []setting {
	number := func(n int64, format string) string {
		if n == 0 {
			return noLimit
		}
		return fmt.Sprintf(format, n)
	}
	swap := noLimit
	if c.MemoryMax > 0 {
		// With swap, a program above memory_max would slow to a crawl instead of being killed.
		swap = "0"
	}
	return []setting{
		{option: "memory_max", file: "memory.max", value: number(c.MemoryMax, "%d")},
		{option: "memory_max", file: swapMax, value: swap},
		{option: "memory_high", file: "memory.high", value: number(c.MemoryHigh, "%d")},
		// cpu.max takes a quota and a period, both in microseconds.
		{option: "cpu_max", file: "cpu.max", value: number(int64(c.CPUMax), "%d000 100000")},
		{option: "pids_max", file: "pids.max", value: number(int64(c.PidsMax), "%d")},
	}
}
