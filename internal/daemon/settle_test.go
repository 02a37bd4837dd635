package daemon

import (
	"os"
	"testing"
	"testing/synctest"
	"time"

	"golang.org/x/sys/unix"
)

// A start is over when it is quiet, or after a minute when it never is.
func TestSettler(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		is := func(s *settler, over bool) {
			t.Helper()
			if s.over.Load() != over {
				t.Errorf("over: %v, wanted %v", s.over.Load(), over)
			}
		}
		quiet := newSettler(nil)
		for range 5 {
			time.Sleep(quietTime - time.Millisecond)
			quiet.heard()
		}
		is(quiet, false)
		time.Sleep(quietTime)
		synctest.Wait()
		is(quiet, true)
		quiet.heard()
		quiet.stop()
		is(quiet, true)

		restless := newSettler(nil)
		for begin := time.Now(); time.Since(begin) < startLimit-quietTime/2; {
			time.Sleep(quietTime / 2)
			restless.heard()
		}
		is(restless, false)
		time.Sleep(quietTime)
		synctest.Wait()
		is(restless, true)

		stopped := newSettler(nil)
		stopped.stop()
		time.Sleep(quietTime)
		is(stopped, false)
	})
}

// After the start, no measurement of the load is left that would touch dropped pages.
func TestSettledDaemonIsIdle(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := newMachine()
		m.expectWork()
		newSettler(m.governor)
		if !m.work(0, quietTime) || m.calm.Stop() {
			t.Error("the governor still measures the start")
		}
	})
}

// Pages that differ from the file, as those that a position-independent program has relocated, are kept.
func TestChangedCode(t *testing.T) {
	file, err := os.Open("/proc/self/exe")
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	page, err := unix.Mmap(int(file.Fd()), 0, os.Getpagesize(), unix.PROT_READ|unix.PROT_WRITE, unix.MAP_PRIVATE)
	if err != nil {
		t.Fatal(err)
	}
	defer unix.Munmap(page)
	copy(page, "changed")
	if err := unix.Mprotect(page, unix.PROT_READ); err != nil {
		t.Fatal(err)
	}
	dropPages(codePages())
	if got := string(page[:7]); got != "changed" {
		t.Errorf("the page has %q", got)
	}
}
