package faults

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"
)

// The clock of one process cannot be set, so the daemon of TestSteppedClock is built with a package time whose wall clock can be: at SIGWINCH
// it goes by as many seconds more as the file clock says. The monotonic clock is left alone, as the kernel does.
const (
	clockRead = "sec, nsec, mono := runtimeNow()\n"
	clockStep = "\n// Step is added to the wall clock.\nvar Step int64\n"
	clockHand = `package main

import (
	"os"
	"os/signal"
	"strconv"
	"syscall"
	"time"
)

func init() {
	told := make(chan os.Signal, 1)
	signal.Notify(told, syscall.SIGWINCH)
	go func() {
		for range told {
			text, _ := os.ReadFile("clock")
			time.Step, _ = strconv.ParseInt(string(text), 10, 64)
		}
	}()
}
`
)

// steppedDaemon builds that daemon.
func steppedDaemon(t *testing.T) string {
	t.Helper()
	wanted(t)
	dir := t.TempDir()
	of, err := exec.Command("go", "list", "-f", "{{.Dir}}", "time").Output()
	if err != nil {
		t.Fatal(err)
	}
	source := filepath.Join(strings.TrimSpace(string(of)), "time.go")
	text, err := os.ReadFile(source)
	if err != nil || strings.Count(string(text), clockRead) != 1 {
		t.Skipf("this Go reads its clock in another way: %v", err)
	}
	main, err := filepath.Abs("../../../supvisors")
	if err != nil {
		t.Fatal(err)
	}
	replace := map[string]string{}
	for file, text := range map[string]string{
		source:                         strings.Replace(string(text), clockRead, clockRead+"\tsec += Step\n", 1) + clockStep,
		filepath.Join(main, "hand.go"): clockHand,
	} {
		replace[file] = filepath.Join(dir, filepath.Base(file))
		if err := os.WriteFile(replace[file], []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	overlay, err := json.Marshal(map[string]any{"Replace": replace})
	if err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(dir, "overlay"), overlay, 0o600); err != nil {
		t.Fatal(err)
	}
	file := filepath.Join(dir, "supvisors")
	build := exec.Command("go", "build", "-overlay", filepath.Join(dir, "overlay"), "-o", file, main)
	build.Env = append(os.Environ(), "CGO_ENABLED=0")
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("build: %v\n%s", err, out)
	}
	return file
}

// step sets the clock of a node off by so much, and waits until it goes by it.
func (h *host) step(by time.Duration) {
	h.w.t.Helper()
	h.w.must(os.WriteFile(h.Path("clock"), fmt.Append(nil, int(by.Seconds())), 0o600))
	h.Signal(syscall.SIGWINCH)
	h.w.until("the clock of "+h.name+" is set", func() string {
		var info struct {
			Now int64 `xmlrpc:"now"`
		}
		if err := h.Call(&info, "supervisor.getProcessInfo", "app:db"); err != nil {
			return err.Error()
		}
		if off := time.Until(time.Unix(info.Now, 0)) - by; off.Abs() > 2*time.Second {
			return fmt.Sprintf("it is off by %s more", off)
		}
		return ""
	})
}

// TestSteppedClock sets the clocks of nodes while they are up, as NTP does after the boot of a host. Orders are signed with the time; those of
// every node to every other one are carried out all the same.
func TestSteppedClock(t *testing.T) {
	w := newWorld(t, 3, plan{})
	w.daemon = steppedDaemon(t)
	master, plain, third := w.three()
	for _, s := range []struct {
		who *host
		by  time.Duration
	}{{plain, time.Hour}, {master, -time.Hour}, {third, 40 * time.Second}, {plain, 0}, {master, 0}} {
		s.who.step(s.by)
		began := time.Now()
		for _, h := range w.nodes {
			for job := range 4 { // on all nodes
				w.must(h.startJob(job))
			}
			w.settled()
			for job := range 4 {
				w.must(h.stopJob(job))
			}
		}
		w.settled()
		t.Logf("%s is off by %s: 24 requests took %s", s.who.name, s.by, time.Since(began).Round(time.Millisecond))
	}
	for _, h := range w.nodes {
		if n := strings.Count(h.Read("log"), "lost:"); n > 0 {
			t.Errorf("%s has lost somebody %d times", h.name, n)
		}
	}
	w.shut()
}
