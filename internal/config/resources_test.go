package config

import (
	"fmt"
	"reflect"
	"strconv"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/process"
)

// TestResources checks the parsed value of every resource limit option.
func TestResources(t *testing.T) {
	number := func(n int) *int { return &n }
	limit := func(resource int, soft, hard uint64) process.Spec {
		return process.Spec{Limits: []process.Limit{{Resource: resource, Soft: soft, Hard: hard}}}
	}
	with := func(r process.Resources) process.Spec { return process.Spec{Resources: r} }
	for options, want := range map[string]process.Spec{
		"":                           {},
		"rlimit_nofile=1024:4096":    limit(unix.RLIMIT_NOFILE, 1024, 4096),
		"rlimit_nofile = 1024 : 4k":  limit(unix.RLIMIT_NOFILE, 1024, 4096),
		"rlimit_nproc=50":            limit(unix.RLIMIT_NPROC, 50, 50),
		"rlimit_core=0":              limit(unix.RLIMIT_CORE, 0, 0),
		"rlimit_core=0:Unlimited":    limit(unix.RLIMIT_CORE, 0, process.Unlimited),
		"rlimit_memlock=unlimited":   limit(unix.RLIMIT_MEMLOCK, process.Unlimited, process.Unlimited),
		"rlimit_stack=512KB:1MB":     limit(unix.RLIMIT_STACK, 512<<10, 1<<20),
		"rlimit_as=2gb":              limit(unix.RLIMIT_AS, 2<<30, 2<<30),
		"rlimit_cpu=3600:unlimited":  limit(unix.RLIMIT_CPU, 3600, process.Unlimited),
		"rlimit_fsize=3M":            limit(unix.RLIMIT_FSIZE, 3<<20, 3<<20),
		"nice=-20":                   with(process.Resources{Nice: number(-20)}),
		"nice=0":                     with(process.Resources{Nice: number(0)}),
		"oom_score_adj=1000":         with(process.Resources{OOMScoreAdj: number(1000)}),
		"cpu_affinity=0":             with(process.Resources{CPUs: []int{0}}),
		"cpu_affinity=5, 0,2 - 3, 3": with(process.Resources{CPUs: []int{0, 2, 3, 5}}),
		"memory_max=64MB\nmemory_high=50M\ncpu_max=150%\npids_max=7": with(process.Resources{
			Cgroup: process.Cgroup{MemoryMax: 64 << 20, MemoryHigh: 50 << 20, CPUMax: 150, PidsMax: 7}}),
		"cpu_max=50%%":            with(process.Resources{Cgroup: process.Cgroup{CPUMax: 50}}),
		"cpu_max=%(numprocs)d0%%": with(process.Resources{Cgroup: process.Cgroup{CPUMax: 10}}),
		"memory_restart=1GB":      with(process.Resources{MemoryRestart: 1 << 30}),
		"kill_tree=yes":           with(process.Resources{KillTree: true}),
		"rlimit_nofile=\nnice=\noom_score_adj=\ncpu_affinity=\nmemory_max=\nmemory_high=\ncpu_max=\npids_max=\nmemory_restart=\nkill_tree=": {},
	} {
		t.Run(options, func(t *testing.T) {
			cfg := mustLoad(t, daemon+program+options+"\n")
			if got := only(t, cfg); !reflect.DeepEqual(got.Limits, want.Limits) ||
				!reflect.DeepEqual(got.Resources, want.Resources) {
				t.Errorf("got  %+v %+v\nwant %+v %+v", got.Limits, got.Resources, want.Limits, want.Resources)
			}
		})
	}
}

// TestResourcesProblems checks the errors for invalid resource limit options.
func TestResourcesProblems(t *testing.T) {
	const noLimit = `@ is not SOFT or SOFT:HARD, each a number, a size such as 64MB, or unlimited`
	for _, c := range []struct{ key, value, want string }{
		{"rlimit_nofile", "200:100", `@ has a soft limit above the hard one`},
		{"rlimit_nofile", "unlimited:100", `@ has a soft limit above the hard one`},
		{"rlimit_core", "lots", noLimit},
		{"rlimit_cpu", "-1", noLimit},
		{"rlimit_as", "1:2:3", noLimit},
		{"rlimit_as", "1:", noLimit},
		{"rlimit_as", "99999999999GB", noLimit},
		{"nice", "20", `@ is not a whole number from -20 to 19`},
		{"nice", "low", `@ is not a whole number from -20 to 19`},
		{"oom_score_adj", "1001", `@ is not a whole number from -1000 to 1000`},
		{"memory_max", "12 apples", `@ is not a size such as 512MB`},
		{"memory_high", "0", `@ is not a size such as 512MB`},
		{"memory_restart", "-5MB", `@ is not a size such as 512MB`},
		{"cpu_max", "half", `@ is not a percentage of one CPU, such as 50% or 150%`},
		{"cpu_max", "0%%", `@ is not a percentage of one CPU, such as 50% or 150%`},
		{"cpu_max", "12.5%", `@ is not a percentage of one CPU, such as 50% or 150%`},
		{"pids_max", "0", `0 is too small: the minimum is 1`},
		{"kill_tree", "maybe", `not a valid boolean value: 'maybe'`},
		{"cpu_affinity", "0,x", `"x" is not a CPU number from 0 to 1023: write a list such as 0,2-3`},
		{"cpu_affinity", "3-2", `@ is not a CPU number from 0 to 1023: write a list such as 0,2-3`},
		{"cpu_affinity", "0-4000000000", `@ is not a CPU number from 0 to 1023: write a list such as 0,2-3`},
	} {
		t.Run(c.key+"="+c.value, func(t *testing.T) {
			want := strings.Replace(c.want, "@", strconv.Quote(strings.ReplaceAll(c.value, "%%", "%")), 1)
			wrong, _ := problems(t, daemon+program+c.key+"="+c.value+"\n")
			same(t, c.key, wrong, []string{fmt.Sprintf("4: [program:p] %s: %s", c.key, want)})
		})
	}
}
