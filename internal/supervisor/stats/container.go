package stats

import (
	"math"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/prometheus/procfs"
)

// container reads the resource limits of the container that this process runs in, from the root cgroup (v1 or
// v2). Its value is the cgroup mount point, or "" for none. On a host, the root cgroup has no limits.
type container string

// memory returns the container's memory usage, without inactive file caches, and its limit, both in bytes.
// limited is false if the container may use all physical memory.
func (c container) memory(physical float64) (used, limit float64, limited bool) {
	limit = parseNumber(c.read("memory.max", "memory/memory.limit_in_bytes"))
	if limit <= 0 || limit >= physical {
		return 0, physical, false
	}
	stat := c.read("memory.stat", "memory/memory.stat")
	// In cgroup v1, total_inactive_file includes the child cgroups.
	cached := lookupValue(stat, "total_inactive_file")
	if cached == 0 {
		cached = lookupValue(stat, "inactive_file")
	}
	return max(0, parseNumber(c.read("memory.current", "memory/memory.usage_in_bytes"))-cached), limit, true
}

// quota returns the container's CPU limit as a possibly fractional number of processors, or 0 if there is none.
func (c container) quota() float64 {
	time, period, found := strings.Cut(c.read("cpu.max"), " ")
	if !found {
		time, period = c.read("cpu/cpu.cfs_quota_us"), c.read("cpu/cpu.cfs_period_us")
	}
	if t, p := parseNumber(time), parseNumber(period); t > 0 && p > 0 {
		return t / p
	}
	return 0
}

// cpuSeconds returns the CPU time that the container has used.
func (c container) cpuSeconds() float64 {
	if stat := c.read("cpu.stat"); stat != "" {
		return lookupValue(stat, "usage_usec") / 1e6
	}
	return parseNumber(c.read("cpuacct/cpuacct.usage")) / 1e9
}

// allowedCPUs returns a function that reports whether a processor is in the container's cpuset, a list such as
// "0-3,7". An empty list allows all processors.
func (c container) allowedCPUs() func(processor int64) bool {
	list := c.read("cpuset.cpus.effective", "cpuset/cpuset.effective_cpus", "cpuset/cpuset.cpus")
	return func(processor int64) bool {
		for part := range strings.SplitSeq(list, ",") {
			first, last, isRange := strings.Cut(part, "-")
			if !isRange {
				last = first
			}
			if n := float64(processor); list == "" || parseNumber(first) <= n && n <= parseNumber(last) {
				return true
			}
		}
		return false
	}
}

// cores caps a number of processors at the container's CPU quota, rounded up.
func (c container) cores(all int) int {
	if quota := c.quota(); quota > 0 {
		return min(all, int(math.Ceil(quota)))
	}
	return all
}

// read returns the trimmed content of the first readable file among names, or "".
func (c container) read(names ...string) string {
	if c == "" {
		return ""
	}
	for _, name := range names {
		if text, err := os.ReadFile(filepath.Join(string(c), name)); err == nil {
			return strings.TrimSpace(string(text))
		}
	}
	return ""
}

// parseNumber parses a cgroup value. It returns -1, meaning no limit, for "max" or empty text.
func parseNumber(text string) float64 {
	n, err := strconv.ParseFloat(text, 64)
	if err != nil {
		return -1
	}
	return n
}

// lookupValue returns the value for name in a list of "name value" lines, or 0 if the name is missing.
func lookupValue(list, name string) float64 {
	_, rest, _ := strings.Cut("\n"+list, "\n"+name+" ")
	value, _, _ := strings.Cut(rest, "\n")
	return max(0, parseNumber(value))
}

// MemoryFree returns the bytes of the container's or host's memory that are available to new programs.
func MemoryFree() (float64, error) {
	h := hostSampler{container: "/sys/fs/cgroup"}
	proc, err := procfs.NewDefaultFS()
	if err != nil {
		return 0, err
	}
	used, total, err := h.readMemoryBytes(proc)
	return max(0, total-used), err
}

// MemoryUsed returns the percentage of the container's or host's memory that is unavailable to new programs.
func MemoryUsed() (float64, error) {
	h := hostSampler{container: "/sys/fs/cgroup"}
	proc, err := procfs.NewDefaultFS()
	if err != nil {
		return 0, err
	}
	used, err := h.readMemory(proc)
	return float64(used), err
}
