package cgroup

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/process"
)

// host is a fake cgroup file tree that enforces the kernel's rules for processes in cgroups with subtree
// controllers.
type host struct {
	// root is the root of the fake file system, and own is the directory of the daemon's cgroup.
	root, own string
	wrote     []string
}

func newHost(t *testing.T, own, controllers string, pids ...int) *host {
	t.Helper()
	h := &host{root: t.TempDir()}
	h.own = filepath.Join(h.root, "sys/fs/cgroup", own)
	procs := ""
	for _, pid := range pids {
		procs += fmt.Sprintln(pid)
	}
	for file, text := range map[string]string{
		"proc/self/mounts": "proc /proc proc rw 0 0\ncgroup2 /sys/fs/cgroup cgroup2 rw,nosuid 0 0\n",
		"proc/self/cgroup": "1:name=systemd:/\n0::" + own + "\n",
	} {
		h.file(t, filepath.Join(h.root, file), text)
	}
	h.file(t, filepath.Join(h.own, "cgroup.controllers"), controllers)
	h.file(t, filepath.Join(h.own, "cgroup.subtree_control"), "")
	h.file(t, filepath.Join(h.own, "cgroup.procs"), procs)
	h.file(t, filepath.Join(h.own, "cgroup.type"), "domain")
	return h
}

func (h *host) file(t *testing.T, path, text string) {
	t.Helper()
	if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o755), os.WriteFile(path, []byte(text), 0o644)); err != nil {
		t.Fatal(err)
	}
}

// groups returns the Groups of a daemon on this host.
func (h *host) groups() *Groups {
	g := New(h.root)
	g.write = func(path, text string) error {
		if err := h.kernel(path, text); err != nil {
			return &os.PathError{Op: "write", Path: path, Err: err}
		}
		name, _ := filepath.Rel(h.own, path)
		h.wrote = append(h.wrote, strings.ReplaceAll(name, g.name(), "DAEMON")+"="+strings.ReplaceAll(text, "+", ""))
		return nil
	}
	return g
}

// kernel simulates the kernel's handling of a write to a file below the daemon's cgroup.
func (h *host) kernel(path, text string) error {
	dir := filepath.Dir(path)
	// The root cgroup has no cgroup.type file and may always contain processes.
	occupied := func(cgroup string) bool {
		_, err := os.Stat(filepath.Join(cgroup, "cgroup.type"))
		return err == nil && len(readFields(cgroup, "cgroup.procs")) > 0
	}
	switch filepath.Base(path) {
	case subtreeControl:
		on := readFields(dir, subtreeControl)
		for change := range strings.FieldsSeq(text) {
			name := change[1:]
			on = slices.DeleteFunc(on, func(c string) bool { return c == name })
			if change[0] == '+' {
				// cpu, cpuset and pids are threaded controllers, which the kernel allows next to processes.
				if occupied(dir) && name != "cpu" && name != "cpuset" && name != "pids" {
					return unix.EBUSY
				}
				on = append(on, name)
			}
		}
		text = strings.Join(on, " ")
	case "cgroup.procs":
		if above := filepath.Dir(dir); occupied(above) && len(readFields(above, subtreeControl)) > 0 {
			return unix.EOPNOTSUPP // The cgroup's type is "domain invalid".
		}
		left := slices.DeleteFunc(readFields(h.own, "cgroup.procs"), func(pid string) bool { return pid == text })
		if err := write(filepath.Join(h.own, "cgroup.procs"), strings.Join(left, "\n")); err != nil {
			return err
		}
	}
	return write(path, text)
}

// TestEachLimitAlone checks that a process can enter its cgroup with any limit, whichever limits were set
// before.
func TestEachLimitAlone(t *testing.T) {
	limits := map[string]process.Cgroup{
		"memory": {MemoryMax: 1},
		"high":   {MemoryHigh: 1},
		"cpu":    {CPUMax: 50},
		"pids":   {PidsMax: 5},
		"none":   {},
	}
	enters := func(t *testing.T, h *host, g *Groups, name string) {
		t.Helper()
		dir, err := g.Make(name, limits[name])
		if err == nil {
			err = h.kernel(filepath.Join(dir, "cgroup.procs"), "99")
		}
		if err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
	for first := range limits {
		for second := range limits {
			t.Run(first+" "+second, func(t *testing.T) {
				h := newHost(t, "/x", "cpu memory pids", os.Getpid())
				g := h.groups()
				enters(t, h, g, first)
				enters(t, h, g, second)
			})
		}
		t.Run("root "+first, func(t *testing.T) {
			h := newHost(t, "/", "cpu memory pids", os.Getpid())
			if err := os.Remove(filepath.Join(h.own, "cgroup.type")); err != nil {
				t.Fatal(err)
			}
			if enters(t, h, h.groups(), first); len(readFields(h.own, "cgroup.procs")) != 1 {
				t.Error("the daemon has left the root of the host, which may have processes")
			}
		})
		t.Run("after an earlier release "+first, func(t *testing.T) {
			h := newHost(t, "/x", "cpu memory pids", os.Getpid())
			h.file(t, filepath.Join(h.own, subtreeControl), "pids")
			enters(t, h, h.groups(), first)
			if !slices.Contains(readFields(h.own, subtreeControl), "pids") {
				t.Error("the limit of another program is lost")
			}
		})
	}
}

// TestSwap checks that memory_max disables swap, so that a program at the limit is killed.
func TestSwap(t *testing.T) {
	h := newHost(t, "/x", "memory pids", os.Getpid())
	g := h.groups()
	swap := filepath.Join(h.own, g.name()+"-a", swapMax)
	for _, c := range []struct {
		limits process.Cgroup
		want   string
	}{{process.Cgroup{MemoryMax: 1}, "0"}, {process.Cgroup{MemoryHigh: 1}, "max"}} {
		h.file(t, swap, "")
		if _, err := g.Make("a", c.limits); err != nil ||
			!slices.Equal(readFields(filepath.Dir(swap), swapMax), []string{c.want}) {
			t.Errorf("%+v: %q, %v", c.limits, readFields(filepath.Dir(swap), swapMax), err)
		}
	}
}

// TestLimits sets all limits for one program, different limits for a second, and then simulates an upgrade.
func TestLimits(t *testing.T) {
	h := newHost(t, "/x", "cpuset cpu io memory pids", os.Getpid())
	g := h.groups()
	dir, err := g.Make("shop:web", process.Cgroup{MemoryMax: 64 << 20, MemoryHigh: 50 << 20, CPUMax: 150, PidsMax: 7})
	if err != nil || dir != filepath.Join(h.own, g.name()+"-shop:web") {
		t.Fatal(dir, err)
	}
	want := []string{fmt.Sprintf("DAEMON/cgroup.procs=%d", os.Getpid()), "cgroup.subtree_control=memory cpu pids",
		"DAEMON-shop:web/memory.max=67108864", "DAEMON-shop:web/memory.high=52428800",
		"DAEMON-shop:web/cpu.max=150000 100000", "DAEMON-shop:web/pids.max=7"}
	if !slices.Equal(h.wrote, want) {
		t.Errorf("got  %q\nwant %q", h.wrote, want)
	}

	h.wrote = nil
	h.file(t, filepath.Join(h.root, "proc/self/cgroup"), "0::/x/"+g.name()+"\n")
	if again, err := h.groups().Make("shop:web", process.Cgroup{PidsMax: 8}); err != nil || again != dir {
		t.Error(again, err)
	}
	want = []string{"DAEMON-shop:web/memory.max=max", "DAEMON-shop:web/memory.high=max", "DAEMON-shop:web/cpu.max=max",
		"DAEMON-shop:web/pids.max=8"}
	if !slices.Equal(h.wrote, want) {
		t.Errorf("got  %q\nwant %q", h.wrote, want)
	}
}

// TestWithoutLimits checks that a cgroup that is used only for kill_tree needs no controllers.
func TestWithoutLimits(t *testing.T) {
	h := newHost(t, "/", "", os.Getpid())
	if dir, err := h.groups().Make("a", process.Cgroup{}); err != nil || len(h.wrote) > 0 {
		t.Error(dir, err, h.wrote)
	}
}

// TestUnavailable checks the reason and the hint for each way in which cgroups can be unavailable.
func TestUnavailable(t *testing.T) {
	for _, c := range []struct {
		name string
		host func(t *testing.T) *host
		want string
	}{
		{"version 1", func(t *testing.T) *host {
			h := newHost(t, "/", "")
			h.file(t, filepath.Join(h.root, "proc/self/mounts"), "cgroup /sys/fs/cgroup/memory cgroup rw 0 0\n")
			return h
		}, "version 2 is not mounted: " + hintUnified},
		{"controllers of version 1", func(t *testing.T) *host {
			h := newHost(t, "/", "cpu")
			h.file(t, filepath.Join(h.root, "proc/cgroups"), "memory 4 1 1\n")
			return h
		}, "@ has no controller memory: " + hintUnified},
		{"a unit without Delegate", func(t *testing.T) *host {
			return newHost(t, "/system.slice/x.service", "memory")
		}, "x.service belongs to systemd: " + hintDelegate},
		{"a shell", func(t *testing.T) *host {
			return newHost(t, "/user.slice/session-3.scope/y", "memory")
		}, "session-3.scope belongs to systemd: " + hintDelegate},
		{"others", func(t *testing.T) *host { return newHost(t, "/x", "memory", os.Getpid(), os.Getppid()) },
			fmt.Sprintf("@ contains processes that do not belong to the daemon, such as %d: start the daemon as a service of its own, with Delegate=yes", os.Getppid())},
		{"no such folder", func(t *testing.T) *host {
			h := newHost(t, "/x", "memory")
			h.file(t, filepath.Join(h.root, "proc/self/cgroup"), "0::/../y\n")
			return h
		}, "/y cannot be written: no such file or directory: " + hintDelegate +
			", or mount it writable in the container"},
	} {
		t.Run(c.name, func(t *testing.T) {
			h := c.host(t)
			if os.Getuid() != 0 && unitOf(h.own) != "" {
				t.Skip("needs root")
			}
			_, err := h.groups().Make("a", process.Cgroup{MemoryMax: 1})
			var why *Unavailable
			if !errors.As(err, &why) || !strings.HasSuffix(err.Error(),
				strings.Replace(c.want, "@", strings.TrimSuffix(h.own, "/"), 1)) {
				t.Errorf("got %v, want %s", err, c.want)
			}
		})
	}
}

// TestDelegated covers a daemon in a cgroup below a unit that systemd has marked as delegated.
func TestDelegated(t *testing.T) {
	h := newHost(t, "/system.slice/x.service/main", "memory", os.Getpid())
	if err := unix.Setxattr(unitOf(h.own), "user.delegate", []byte("1"), 0); err != nil {
		t.Skip("the file system of the tests has no extended attributes, by which systemd marks a unit: ", err)
	}
	if _, err := h.groups().Make("a", process.Cgroup{MemoryMax: 1}); err != nil {
		t.Error(err)
	}
}

// TestSubgroup covers DelegateSubgroup, where systemd starts the daemon next to the surviving programs and the
// unit's own cgroup has no processes.
func TestSubgroup(t *testing.T) {
	h := newHost(t, "/system.slice/x.service/supervisord", "memory", os.Getpid())
	unit := unitOf(h.own)
	h.file(t, filepath.Join(unit, "cgroup.controllers"), "memory")
	h.file(t, filepath.Join(unit, "cgroup.procs"), "")
	h.file(t, filepath.Join(unit, "cgroup.type"), "domain")
	if err := unix.Setxattr(unit, "user.delegate", []byte("1"), 0); err != nil {
		t.Skip("the file system of the tests has no extended attributes, by which systemd marks a unit: ", err)
	}
	g := h.groups()
	if dir, err := g.Make("a", process.Cgroup{MemoryMax: 1}); err != nil ||
		dir != filepath.Join(unit, g.name()+"-a") || len(readFields(h.own, "cgroup.procs")) != 1 {
		t.Error(dir, err)
	}
}

// TestContainer covers a container whose processes all share the topmost cgroup that the daemon can see.
func TestContainer(t *testing.T) {
	h := newHost(t, "/", "memory", os.Getppid(), os.Getpid())
	if _, err := h.groups().Make("a", process.Cgroup{MemoryMax: 1}); err != nil ||
		len(readFields(h.own, "cgroup.procs")) > 0 {
		t.Error(err, readFields(h.own, "cgroup.procs"))
	}
}

// TestRefused checks that the error names the option if the kernel rejects a value.
func TestRefused(t *testing.T) {
	g := newHost(t, "/x", "pids").groups()
	before := g.write
	g.write = func(path, text string) error {
		if filepath.Base(path) == "pids.max" {
			return unix.EINVAL
		}
		return before(path, text)
	}
	var why *Unavailable
	if _, err := g.Make("a", process.Cgroup{PidsMax: 1}); err == nil || errors.As(err, &why) ||
		err.Error() != "couldn't set pids_max: invalid argument" {
		t.Error(err)
	}
}

// TestLeft checks that the first use removes the empty cgroups of dead daemons, and Close those of this daemon.
func TestLeft(t *testing.T) {
	h := newHost(t, "/x", "")
	g := h.groups()
	dead, mine, others := filepath.Join(h.own, "supvisors-99999999-a"), filepath.Join(h.own,
		g.name()+"-a"), filepath.Join(h.own, fmt.Sprintf("supvisors-%d-a", os.Getppid()))
	for _, dir := range []string{filepath.Join(dead, "below"), mine, others} {
		if err := os.MkdirAll(dir, 0o755); err != nil {
			t.Fatal(err)
		}
	}
	there := func(dir string) bool { _, err := os.Stat(dir); return err == nil }
	g.Close()
	if !there(dead) || !there(mine) {
		t.Error("a daemon without such programs has looked")
	}
	if _, err := g.Make("b", process.Cgroup{}); err != nil || there(dead) || !there(mine) || !there(others) {
		t.Error(err, there(dead), there(mine), there(others))
	}
	if g.Close(); there(mine) || !there(others) {
		t.Error(there(mine), there(others))
	}
}
