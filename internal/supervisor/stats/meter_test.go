package stats

import (
	"bufio"
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

// cpuTime returns the CPU time that the test process has used.
func cpuTime(t *testing.T) time.Duration {
	t.Helper()
	var used unix.Rusage
	if err := unix.Getrusage(unix.RUSAGE_SELF, &used); err != nil {
		t.Fatal(err)
	}
	return time.Duration(used.Utime.Nano() + used.Stime.Nano())
}

// TestMeter measures the test process twice, and compares the results with the kernel's other counters.
func TestMeter(t *testing.T) {
	// A reading lies between two values of each clock, so that the bounds below also hold on a busy machine.
	type reading struct {
		Usage
		before, after       time.Time
		cpuBefore, cpuAfter time.Duration
	}
	var m Meter
	measureAfterWork := func(work time.Duration) reading {
		for end := cpuTime(t) + work; cpuTime(t) < end; {
		}
		r := reading{before: time.Now(), cpuBefore: cpuTime(t)}
		uses, err := m.Measure([]Target{{"me", os.Getpid()}, {"nobody", 1 << 30}})
		if err != nil || len(uses) != 1 {
			t.Fatalf("Measure returned %+v and %v, want only the test process", uses, err)
		}
		r.Usage, r.after, r.cpuAfter = uses["me"], time.Now(), cpuTime(t)
		return r
	}

	first := measureAfterWork(200 * time.Millisecond)
	if first.CPU <= 0 || first.CPU > 110*float64(runtime.NumCPU()) {
		t.Errorf("the load since the start is %.1f%% on %d processors", first.CPU, runtime.NumCPU())
	}

	second := measureAfterWork(minInterval + 100*time.Millisecond)
	const rounding = 3 * time.Second / userHZ // /proc counts user time and system time in whole ticks.
	least := 100 * (second.cpuBefore - first.cpuAfter - rounding).Seconds() / second.after.Sub(first.before).Seconds()
	most := 100 * (second.cpuAfter - first.cpuBefore + rounding).Seconds() / second.before.Sub(first.after).Seconds()
	if second.CPU < least || second.CPU > most {
		t.Errorf("the load since the first measurement is %.1f%%, want %.1f%% to %.1f%%", second.CPU, least, most)
	}

	statm, err := os.ReadFile("/proc/self/statm")
	if err != nil {
		t.Fatal(err)
	}
	var totalPages, residentPages int
	if _, err := fmt.Sscan(string(statm), &totalPages, &residentPages); err != nil {
		t.Fatal(err)
	}
	resident := float64(residentPages * os.Getpagesize())
	if second.Memory < resident/2 || second.Memory > resident*1.5 {
		t.Errorf("the memory is %.0f bytes, want about %.0f", second.Memory, resident)
	}
}

// TestFamilies finds the descendants of a process, and nothing else.
func TestFamilies(t *testing.T) {
	c := exec.Command("/bin/sh", "-c", `exec 3<&0; for i in 1 2; do (sh -c 'echo up; read x <&3; :'; :) & done; wait`)
	in, err := c.StdinPipe()
	if err != nil {
		t.Fatal(err)
	}
	out, err := c.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := c.Start(); err != nil {
		t.Fatal(err)
	}
	defer c.Wait()
	defer in.Close()
	lines := bufio.NewScanner(out)
	for range 2 {
		lines.Scan()
	}
	few, err := readFamilies("/proc", []int{c.Process.Pid, 1 << 30}, nil)
	if err != nil {
		t.Fatal(err)
	}
	all, err := readTree("/proc", nil)
	if err != nil {
		t.Fatal(err)
	}
	is, _ := few.totalUsage(c.Process.Pid)
	want, _ := all.totalUsage(c.Process.Pid)
	if len(few.processes) != 5 || is.resident != want.resident {
		t.Errorf("%d processes: %+v instead of %+v", len(few.processes), is, want)
	}
}
