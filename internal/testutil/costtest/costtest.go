// Package costtest has a benchmark fail when a hot path has become more expensive. It counts allocations and system calls, which do not depend on the
// machine as times do.
package costtest

import (
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
)

// Budget is what one operation may cost the whole process.
type Budget struct {
	Allocs float64
	Calls  float64 // system calls that read or write; Linux counts no others
}

// Guard is the loop of a benchmark. The first operation is not counted, as it fills caches.
func Guard(b *testing.B, most Budget, operation func()) {
	b.Helper()
	operation()
	calls := countCalls()
	allocs := countAllocs()
	for b.Loop() {
		operation()
	}
	allocs = (countAllocs() - allocs) / float64(b.N)
	calls = max(0, countCalls()-calls-ownCalls) / float64(b.N)
	b.ReportMetric(calls, "calls/op")
	if allocs > most.Allocs || calls > most.Calls {
		b.Errorf("an operation takes %.1f allocations and %.1f reads and writes; its budget is %v and %v", allocs,
			calls, most.Allocs, most.Calls)
	}
}

// ownCalls is what the counting and the benchmark itself may read.
const ownCalls = 50

func countAllocs() float64 {
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	return float64(m.Mallocs)
}

// countCalls adds up the threads: the file of the process also counts the children that it has reaped. A kernel without the files counts nothing.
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
