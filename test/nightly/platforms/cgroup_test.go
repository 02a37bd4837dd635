package platforms

import (
	"flag"
	"fmt"
	"os"
	"strings"
	"testing"
)

var isVirtual = flag.Bool("vm", false, "the suite has a virtual machine of its own, whose cgroups it may change")

// A program gets the limits whose controller the kernel has, and doctor names the others with their cure.
func TestCgroupLimits(t *testing.T) {
	if !*isVirtual {
		t.Skip("for make nightly ONLY=platforms")
	}
	read := func(path string) string {
		data, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		return strings.TrimSpace(string(data))
	}
	h := newHost(t, reporter("a", "hello", "memory_max=3GB", "memory_high=2GB", "cpu_max=150%%", "pids_max=20"))
	d := h.Start()
	awaitLine(h, "a.log") // The child joins its cgroup before it becomes the program.
	pid := awaitState(h, "a", "RUNNING").PID

	limits := map[string]string{"memory.max": "3221225472", "cpu.max": "150000 100000", "pids.max": "20"}
	lacksMemory := strings.Contains(read("/proc/cmdline"), "cgroup_disable=memory")
	if lacksMemory {
		delete(limits, "memory.max")
	}
	dir := "/sys/fs/cgroup" + strings.TrimPrefix(read(fmt.Sprintf("/proc/%d/cgroup", pid)), "0::")
	for file, want := range limits {
		if got := read(dir + "/" + file); got != want {
			t.Errorf("%s is %q, want %q", file, got, want)
		}
	}

	var problems any
	h.MustCall(&problems, "ops.doctor")
	text := fmt.Sprint(problems)
	if strings.Contains(text, "runs without") != lacksMemory ||
		strings.Contains(text, "without memory_high, because") != lacksMemory ||
		strings.Contains(text, "cgroup_enable=memory") != lacksMemory {
		t.Errorf("the kernel lacks the memory controller: %t; doctor says %s", lacksMemory, text)
	}
	d.Stop()
}
