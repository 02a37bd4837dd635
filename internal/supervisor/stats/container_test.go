package stats

import (
	"testing"
	"time"
)

// In a container, figures are relative to its limits under both cgroup versions. Without limits, they are the
// host's.
func TestContainer(t *testing.T) {
	const mega = "000000"
	for _, tt := range []struct {
		name          string
		before, after map[string]string
		cpu           []Float // average, then each core
		cores         int
		// The host has 1,024,000,000 bytes of memory, and 400 of 1,000 MB are in use.
		mem, program Float
	}{
		{"host", nil, nil, []Float{30, 20, 30, 40}, 3, 40, 10},
		{"version 2", map[string]string{
			"memory.max":     "512" + mega,
			"memory.current": "356" + mega,
			"memory.stat":    "anon 7\ninactive_file 100" + mega + "\n",
			"cpu.max":        "150000 100000",
			"cpu.stat":       "usage_usec 1" + mega + "\nuser_usec 5",
		},
			map[string]string{"cpu.stat": "usage_usec 13" + mega + "\nuser_usec 5"}, []Float{80, 20, 30, 40}, 2, 50,
			20},
		{"version 1", map[string]string{
			"memory/memory.limit_in_bytes": "512" + mega,
			"memory/memory.usage_in_bytes": "356" + mega,
			"memory/memory.stat":           "inactive_file 1\ntotal_inactive_file 100" + mega,
			"cpu/cpu.cfs_quota_us":         "50000",
			"cpu/cpu.cfs_period_us":        "100000",
			"cpuacct/cpuacct.usage":        "1" + mega + "000",
			"cpuset/cpuset.cpus":           "0,2-3",
			"cpuset/cpuset.mems":           "0",
			"memory/memory.swappiness":     "60",
		},
			map[string]string{"cpuacct/cpuacct.usage": "5" + mega + "000"}, []Float{80, 20, 40}, 1, 50, 20},
		{"without limits", map[string]string{
			"memory.max":            "max",
			"cpu.max":               "max 100000",
			"cpuset.cpus.effective": "0-2",
		}, nil, []Float{30, 20, 30, 40}, 3, 40, 10},
		{"unlimited in version 1", map[string]string{
			"memory/memory.limit_in_bytes": "9223372036854771712",
			"cpu/cpu.cfs_quota_us":         "-1",
			"cpu/cpu.cfs_period_us":        "100000",
		}, nil, []Float{30, 20, 30, 40}, 3, 40, 10},
	} {
		cgroups := &fakeProc{t: t, dir: t.TempDir()}
		fill := func(files map[string]string) {
			for name, text := range files {
				cgroups.write(name, text+"\n")
			}
		}
		fill(tt.before)
		h := newFakeHost(t, 10*time.Second)
		h.container = container(cgroups.dir)
		h.write("stat", cpuLines(cpuLine(0), cpuLine(1), cpuLine(2)))
		h.measureAt(0)
		fill(tt.after)
		h.write("stat", cpuLines(cpuLine(0, 200, 0, 0, 800), cpuLine(1, 300, 0, 0, 700), cpuLine(2, 400, 0, 0, 600)))
		got := h.measureAt(10)
		for i := range tt.cpu {
			if len(got.CPU) != len(tt.cpu) || !near(got.CPU[i], tt.cpu[i]) {
				t.Fatalf("%s: processors %v, want %v", tt.name, got.CPU, tt.cpu)
			}
		}
		if n := int(h.cores.Load()); n != tt.cores || !near(got.Mem, tt.mem) {
			t.Errorf("%s: %d cores, %v %% memory; want %d, %v", tt.name, n, got.Mem, tt.cores, tt.mem)
		}

		var published []Sample
		failures, _ := recorder()
		h.process(fakeProcess{pid: 7, ppid: 1, start: 1, rss: 102_400_000 / 4096})
		p := newProcessSampler(Config{
			Proc:      h.dir,
			Cgroups:   cgroups.dir,
			Periods:   []time.Duration{10 * time.Second},
			Depth:     1,
			Processes: func() []Target { return []Target{{"p", 7}} },
			Publish:   func(s Sample) { published = append(published, s) },
		}, failures)
		for _, seconds := range []float64{0, 10} {
			if err := p.sample(at(seconds)); err != nil {
				t.Fatal(err)
			}
		}
		if len(published) != 1 || !near(published[0].(ProcessSample).Mem, tt.program) {
			t.Errorf("%s: program %+v, want %v %%", tt.name, published, tt.program)
		}
	}
}
