package child

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/process"
)

// TestShare runs a program that prints its resource settings.
func TestShare(t *testing.T) {
	var allowed unix.CPUSet
	if err := unix.SchedGetaffinity(0, &allowed); err != nil {
		t.Fatal(err)
	}
	last := 0
	for cpu := range 1024 {
		if allowed.IsSet(cpu) {
			last = cpu
		}
	}
	nice, score := 7, 300
	b := newBench(t, func(c *Config) {
		c.Spec.Command = "/bin/sh -c 'nice; cat /proc/self/oom_score_adj; grep Cpus_allowed_list /proc/self/status; ulimit -Hn; ulimit -Sv'"
		c.Spec.Limits = []process.Limit{
			{Resource: unix.RLIMIT_NOFILE, Soft: 77, Hard: 99},
			{Resource: unix.RLIMIT_AS, Soft: 64 << 20, Hard: process.Unlimited},
		}
		c.Spec.Resources = process.Resources{Nice: &nice, OOMScoreAdj: &score, CPUs: []int{last}}
	})
	b.start()
	b.await(process.Exited)
	if got, want := b.read("out"), fmt.Sprintf("7\n300\nCpus_allowed_list:\t%d\n99\n65536\n", last); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

// TestShareRefused checks that a refused resource setting fails the start with an error that names the option.
func TestShareRefused(t *testing.T) {
	most, err := os.ReadFile("/proc/sys/fs/nr_open")
	if err != nil {
		t.Skip("nobody tells how many files a process may have at most:", err)
	}
	var over uint64
	fmt.Sscan(string(most), &over)
	for want, change := range map[string]func(*process.Spec){
		"couldn't set rlimit_nofile: EPERM; ": func(s *process.Spec) {
			s.Limits = []process.Limit{{Resource: unix.RLIMIT_NOFILE, Soft: 50, Hard: over + 1}}
		},
		"couldn't set cpu_affinity: EINVAL; ": func(s *process.Spec) { s.CPUs = []int{1023} },
	} {
		for _, startsecs := range []int{0, 1} {
			b := newBench(t, func(c *Config) {
				c.Spec.StartSecs, c.Spec.StartRetries = startsecs, 0
				change(c.Spec)
			}, "idle")
			_ = b.Start(t.Context()) // Without startsecs, Start itself returns the error.
			if info := b.await(process.Fatal); !strings.Contains(info.SpawnErr, want) ||
				b.states() != "STARTING BACKOFF FATAL" {
				t.Errorf("%s, spawnerr %q, want %q", b.states(), info.SpawnErr, want)
			}
		}
	}
}
