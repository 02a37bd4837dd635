package costtest

import (
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
)

// Budget is the maximum cost of one operation, measured across the whole process.
type Budget struct {
	Allocs float64
	Calls  float64 // Calls counts read and write system calls, the only ones that Linux counts.
}

// Measure runs operation as the benchmark loop, and returns its average allocations and system calls. A first call
// warms up caches and is not counted.
func Measure(b *testing.B, operation func()) (allocs, calls float64) {
	operation()
	calls = countCalls()
	allocs = countAllocs()
	for b.Loop() {
		operation()
	}
	allocs = (countAllocs() - allocs) / float64(b.N)
	calls = max(0, countCalls()-calls-overheadCalls) / float64(b.N)
	b.ReportMetric(calls, "calls/op")
	return allocs, calls
}

// Guard is like [Measure], and fails the benchmark if the average cost exceeds the budget.
func Guard(b *testing.B, budget Budget, operation func()) {
	b.Helper()
	allocs, calls := Measure(b, operation)
	if allocs > budget.Allocs || calls > budget.Calls {
		b.Errorf("an operation takes %.1f allocations and %.1f reads and writes; its budget is %v and %v", allocs,
			calls, budget.Allocs, budget.Calls)
	}
}

// overheadCalls is the allowance for system calls made by the measurement and by package testing.
const overheadCalls = 50

func countAllocs() float64 {
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	return float64(m.Mallocs)
}

// countCalls returns the number of read and write system calls so far, or 0 if the kernel does not report it.
// It sums over the threads, because the counters of the process also include reaped children.
func countCalls() (sum float64) {
	threads, _ := filepath.Glob("/proc/self/task/*/io")
	for _, path := range threads {
		text, _ := os.ReadFile(path)
		_, counts, _ := strings.Cut(string(text), "syscr:")
		var reads, writes float64
		_, _ = fmt.Sscanf(counts, "%g\nsyscw: %g", &reads, &writes)
		sum += reads + writes
	}
	return sum
}
