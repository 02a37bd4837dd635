package process

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"
)

// Resources is what a program section says about the share of the machine that its processes get, beside Spec.Limits. Nil and zero keep what the daemon has.
type Resources struct {
	Nice        *int  `json:"Nice"`
	OOMScoreAdj *int  `json:"OOMScoreAdj"`
	CPUs        []int `json:"CPUs"` // cpu_affinity, in order

	Cgroup Cgroup `json:"Cgroup"`
	// MemoryRestart is the resident size of the process tree, in bytes, above which the process is restarted.
	MemoryRestart int64 `json:"MemoryRestart"`
	KillTree      bool  `json:"KillTree"` // nothing that descends from the process outlives it
}

// Cgroup is what a process may use together with all its descendants. Zero is no limit.
type Cgroup struct {
	MemoryMax  int64 `json:"MemoryMax"`  // bytes
	MemoryHigh int64 `json:"MemoryHigh"` // bytes
	CPUMax     int   `json:"CPUMax"`     // percent of one CPU
	PidsMax    int   `json:"PidsMax"`
}

// limits are the options that set a Limit, without rlimit_.
var limits = []struct {
	name     string
	resource int
}{
	{name: "nofile", resource: unix.RLIMIT_NOFILE},
	{name: "nproc", resource: unix.RLIMIT_NPROC},
	{name: "core", resource: unix.RLIMIT_CORE},
	{name: "memlock", resource: unix.RLIMIT_MEMLOCK},
	{name: "stack", resource: unix.RLIMIT_STACK},
	{name: "as", resource: unix.RLIMIT_AS},
	{name: "cpu", resource: unix.RLIMIT_CPU},
	{name: "fsize", resource: unix.RLIMIT_FSIZE},
}

// Unlimited is the value of a Limit that is none.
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

// maxCPUs is how many CPUs a set of the kernel's interface has.
const maxCPUs = 1024

// ParseCPUs reads a value of cpu_affinity: numbers and ranges of them.
func ParseCPUs(s string) (cpus []int, err error) {
	for _, item := range list(s) {
		from, to, isRange := strings.Cut(item, "-")
		first, err := strconv.ParseUint(strings.TrimSpace(from), 10, 32)
		last := first
		if err == nil && isRange {
			last, err = strconv.ParseUint(strings.TrimSpace(to), 10, 32)
		}
		if err != nil || last < first || last >= maxCPUs {
			return nil, fmt.Errorf("%q is no CPU of 0 to %d: write a list such as 0,2-3", item, maxCPUs-1)
		}
		for cpu := first; cpu <= last; cpu++ {
			cpus = append(cpus, int(cpu))
		}
	}
	slices.Sort(cpus)
	return slices.Compact(cpus), nil
}

// ParseCPUMax reads a value of cpu_max: percent of one CPU.
func ParseCPUMax(s string) (int, error) {
	number, found := strings.CutSuffix(s, "%")
	n, err := strconv.Atoi(strings.TrimSpace(number))
	if !found || err != nil || n < 1 || n > 100*maxCPUs {
		return 0, fmt.Errorf("%q is no percentage of one CPU, such as 50%% or 150%%", s)
	}
	return n, nil
}
