package process

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/supvisors/supvisors/internal/lib/posix"
)

// Resources holds the CPU and memory options of a program, other than Spec.Limits. For nil and zero values, the
// process inherits the settings of the daemon.
type Resources struct {
	Nice        *int  `json:"Nice"`
	OOMScoreAdj *int  `json:"OOMScoreAdj"`
	CPUs        []int `json:"CPUs"` // CPUs is the sorted value of cpu_affinity.

	Cgroup Cgroup `json:"Cgroup"`
	// MemoryRestart is the memory use of the process tree, in bytes, above which the process is restarted.
	MemoryRestart int64 `json:"MemoryRestart"`
	KillTree      bool  `json:"KillTree"` // KillTree kills all descendants when the process exits.
}

// Cgroup holds the resource limits for a process and all its descendants. Zero means no limit.
type Cgroup struct {
	MemoryMax  int64 `json:"MemoryMax"`  // MemoryMax is in bytes.
	MemoryHigh int64 `json:"MemoryHigh"` // MemoryHigh is in bytes.
	CPUMax     int   `json:"CPUMax"`     // CPUMax is in percent of one CPU.
	PidsMax    int   `json:"PidsMax"`
}

// limits maps the names of the rlimit_* options, without the prefix, to their resources.
var limits = []struct {
	name     string
	resource int
}{
	{name: "nofile", resource: posix.RlimitNofile},
	{name: "nproc", resource: posix.RlimitNproc},
	{name: "core", resource: posix.RlimitCore},
	{name: "memlock", resource: posix.RlimitMemlock},
	{name: "stack", resource: posix.RlimitStack},
	{name: "as", resource: posix.RlimitAS},
	{name: "cpu", resource: posix.RlimitCPU},
	{name: "fsize", resource: posix.RlimitFsize},
}

// Unlimited is the value of Limit.Soft or Limit.Hard that means no limit.
const Unlimited = ^uint64(0)

// String returns the option that sets the limit.
func (l Limit) String() string {
	for _, known := range limits {
		if known.resource == l.Resource {
			return "rlimit_" + known.name
		}
	}
	return fmt.Sprintf("limit %d", l.Resource)
}

// maxCPUs is the number of CPUs that fit into the kernel's CPU affinity mask.
const maxCPUs = 1024

// ParseCPUs parses the cpu_affinity option: numbers and ranges of them.
func ParseCPUs(s string) (cpus []int, err error) {
	for _, item := range splitList(s) {
		from, to, isRange := strings.Cut(item, "-")
		first, err := strconv.ParseUint(strings.TrimSpace(from), 10, 32)
		last := first
		if err == nil && isRange {
			last, err = strconv.ParseUint(strings.TrimSpace(to), 10, 32)
		}
		if err != nil || last < first || last >= maxCPUs {
			return nil, fmt.Errorf("%q is not a CPU number from 0 to %d: write a list such as 0,2-3", item, maxCPUs-1)
		}
		for cpu := first; cpu <= last; cpu++ {
			cpus = append(cpus, int(cpu))
		}
	}
	slices.Sort(cpus)
	return slices.Compact(cpus), nil
}

// ParseCPUMax parses the cpu_max option: percent of one CPU.
func ParseCPUMax(s string) (int, error) {
	number, found := strings.CutSuffix(s, "%")
	n, err := strconv.Atoi(strings.TrimSpace(number))
	if !found || err != nil || n < 1 || n > 100*maxCPUs {
		return 0, fmt.Errorf("%q is not a percentage of one CPU, such as 50%% or 150%%", s)
	}
	return n, nil
}
