package child

import (
	"bytes"
	"os"
	"path/filepath"
	"strconv"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/process"
)

// An enlarged pipe delivers more than readSize per read. Enlarging loses no data, and the child's exit frees
// the slot.
func TestBusyChildGetsAWidePipe(t *testing.T) {
	text := bytes.Repeat([]byte("0123456789abcde\n"), 1<<19)
	source := filepath.Join(t.TempDir(), "source")
	if err := os.WriteFile(source, text, 0o600); err != nil {
		t.Fatal(err)
	}
	for name, tt := range map[string]struct {
		log  process.LogSpec
		wide bool
	}{
		"no rotation": {wide: true},
		"a large log": {process.LogSpec{MaxBytes: 50 << 20}, true},
		"a small log": {log: process.LogSpec{MaxBytes: minWideLog - 1, Backups: 1}},
		"events":      {log: process.LogSpec{EventsEnabled: true}},
	} {
		t.Run(name, func(t *testing.T) {
			var largest atomic.Int64
			b := newBench(t, func(c *Config) {
				c.Spec.Command = "dd status=none bs=" + strconv.Itoa(wideSize) + " if=" + source
				tt.log.File = c.Spec.Stdout.File
				c.Spec.Stdout = tt.log
				c.Hooks.Log = func(_ Stream, _ int, _ time.Time, data []byte) {
					largest.Store(max(largest.Load(), int64(len(data))))
				}
			})
			before := realSystem().widePipeCount.Load()
			b.start()
			b.await(process.Exited)
			if wide := largest.Load() > readSize; wide != tt.wide {
				t.Errorf("the largest read has %d bytes", largest.Load())
			}
			if got := b.read("out.1") + b.read("out"); got != string(text) {
				t.Errorf("the log has %d bytes, want %d", len(got), len(text))
			}
			if n := realSystem().widePipeCount.Load() - before; n > 0 {
				t.Errorf("%d pipes still count as wide", n)
			}
		})
	}
}

// A burst needs room in the pipe before it begins, even if the log takes only small reads.
func TestPipeGrowsAfterAFewLines(t *testing.T) {
	const taken = maxWide / 2 // No more pipes are enlarged at a start.
	before := realSystem().widePipeCount.Swap(taken)
	defer realSystem().widePipeCount.Add(before - taken)
	for size, want := range map[int]int32{widenAfter - 1: taken, widenAfter: taken + 1} {
		var widePipes atomic.Int32
		b := newBench(t, func(c *Config) {
			c.Spec.Command = "head -c " + strconv.Itoa(size) + " /dev/zero"
			c.Spec.Stdout.EventsEnabled = true
			c.Hooks.Log = func(Stream, int, time.Time, []byte) { widePipes.Store(realSystem().widePipeCount.Load()) }
		})
		b.start()
		b.await(process.Exited)
		if got := widePipes.Load(); got != want {
			t.Errorf("after %d bytes, %d pipes are wide, want %d", size, got, want)
		}
	}
}

func TestFewPipesAreWide(t *testing.T) {
	system := &System{}
	widen := func() (c *osChild, size int) {
		var ends [2]int
		if err := unix.Pipe2(ends[:], unix.O_CLOEXEC); err != nil {
			t.Fatal(err)
		}
		unix.Close(ends[1])
		c = &osChild{system: system, fds: [3]int{-1, ends[0], -1}}
		t.Cleanup(c.closeAll)
		c.widen(Stdout)
		size, _ = unix.FcntlInt(uintptr(ends[0]), unix.F_GETPIPE_SZ, 0)
		return c, size
	}
	first, _ := widen()
	for range maxWide - 1 {
		widen()
	}
	if c, _ := widen(); c.wide[Stdout] {
		t.Errorf("more than %d pipes are wide", maxWide)
	}
	first.Close(Stdout)
	if _, size := widen(); size < wideSize {
		t.Errorf("a pipe holds %d bytes after a wide one was closed", size)
	}
}
