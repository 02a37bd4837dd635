package tagtest

import (
	"iter"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/testutil/wait"
)

// Each yields the pid and the environment of each live process that has the tag.
func Each(tag string) iter.Seq2[int, []string] {
	return eachMatching(func(entry string) bool { return entry == tag })
}

// Find returns the pids of the live processes that have the tag.
func Find(tag string) (pids []int) {
	for pid := range Each(tag) {
		pids = append(pids, pid)
	}
	return pids
}

// Kill kills all processes that have the tag. The test fails if some still exist after the timeout.
func Kill(t testing.TB, tag string, timeout time.Duration) {
	t.Helper()
	if !killMatching(func(entry string) bool { return entry == tag }, timeout) {
		t.Errorf("processes %v cannot be killed", Find(tag))
	}
}

// eachMatching yields the PID and the environment of each live process that has a tag. A process has a tag if
// isTag returns true for one of its "NAME=value" environment entries.
func eachMatching(isTag func(entry string) bool) iter.Seq2[int, []string] {
	return func(yield func(int, []string) bool) {
		files, _ := filepath.Glob("/proc/[0-9]*/environ")
		for _, file := range files {
			data, err := os.ReadFile(file)
			env := strings.Split(string(data), "\x00")
			if err != nil || !slices.ContainsFunc(env, isTag) {
				continue
			}
			pid, _ := strconv.Atoi(filepath.Base(filepath.Dir(file)))
			if !yield(pid, env) {
				return
			}
		}
	}
}

// killMatching kills matching processes until none is left, because one of them may start another in the meantime. It
// reports whether it succeeded before the timeout.
func killMatching(isTag func(entry string) bool, timeout time.Duration) bool {
	return wait.Poll(timeout, func() bool {
		noneLeft := true
		for pid := range eachMatching(isTag) {
			syscall.Kill(pid, syscall.SIGKILL)
			noneLeft = false
		}
		return noneLeft
	})
}
