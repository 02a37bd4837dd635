package stats

import (
	"bufio"
	"os"
	"os/exec"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

// TestMeter measures the test process, which must show some CPU and memory usage.
func TestMeter(t *testing.T) {
	var m Meter
	var used unix.Rusage
	for used.Utime.Nano() < 5*time.Second.Nanoseconds()/100 { // the kernel shows hundredths of a second
		if err := unix.Getrusage(unix.RUSAGE_SELF, &used); err != nil {
			t.Fatal(err)
		}
	}
	for range 2 {
		uses, err := m.Measure([]Target{{"me", os.Getpid()}, {"nobody", 1 << 30}})
		if err != nil {
			t.Fatal(err)
		}
		if me := uses["me"]; len(uses) != 1 || me.Memory < 1<<20 || me.CPU <= 0 || me.CPU > 10_000 {
			t.Errorf("%+v", uses)
		}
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
