package child

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/process"
)

// fastLogger is a bench whose child is idle. The test writes to the child's pipes in its place.
type fastLogger struct {
	*bench
	// pipes holds blocking write ends, indexed by Stream.
	pipes [3]*os.File
	// sent is all that was written, and hooked is all that Hooks.Log has got.
	sent   string
	hooked syncBuffer
}

// newFastLogger starts the child. Its alarm takes an hour, so batches form at any load, and a line that is left to the
// alarm fails the test.
func newFastLogger(t *testing.T, change func(*Config)) *fastLogger {
	t.Helper()
	if !wakesForEachWrite() {
		t.Skip("needs a kernel that wakes the reader of a pipe for each write")
	}
	l := &fastLogger{}
	l.bench = newBench(t, func(c *Config) {
		c.batchTime = time.Hour
		c.Hooks.Log = func(_ Stream, _ int, _ time.Time, data []byte) { l.hooked.Write(data) }
		if change != nil {
			change(c)
		}
	}, "idle")
	pid := l.start().PID
	for _, stream := range []Stream{Stdout, Stderr} {
		fd, err := unix.Open(fmt.Sprintf("/proc/%d/fd/%d", pid, stream), unix.O_WRONLY|unix.O_CLOEXEC, 0)
		if err != nil {
			t.Fatal(err)
		}
		l.pipes[stream] = os.NewFile(uintptr(fd), stream.String())
		t.Cleanup(func() { l.pipes[stream].Close() })
	}
	return l
}

func (l *fastLogger) write(stream Stream, text string) {
	l.t.Helper()
	if _, err := l.pipes[stream].WriteString(text); err != nil {
		l.t.Fatal(err)
	}
	l.sent += text
}

// writeLine writes a line that differs from all earlier ones, and returns it.
func (l *fastLogger) writeLine(stream Stream) string {
	l.t.Helper()
	line := fmt.Sprintln(stream, len(l.sent))
	l.write(stream, line)
	return line
}

func (l *fastLogger) hasHookedAll() bool { return l.hooked.String() == l.sent }

func (l *fastLogger) isBatching() bool { return l.batching.Load() != nil }

func (l *fastLogger) pipeSize(stream Stream) int { return pipeSize(int(l.pipes[stream].Fd())) }

// writeUntil writes a line at a time, until the stream has a copier for which met is true. met runs in a job.
func (l *fastLogger) writeUntil(stream Stream, met func(*copier) bool) {
	l.t.Helper()
	for began, isMet := time.Now(), false; !isMet; {
		if time.Since(began) > waitTimeout {
			l.t.Fatal("the pipe gets no such copier")
		}
		l.writeLine(stream)
		l.until("the line is logged or may wait", func() bool { return l.hasHookedAll() || l.isBatching() })
		_ = l.call(l.t.Context(), func() error {
			c := l.session.outputs[stream].copier
			isMet = c != nil && met(c)
			return nil
		})
	}
}

// beginBatches makes the stream form batches. It keeps the copier from ending when the test is slow.
func (l *fastLogger) beginBatches(stream Stream) {
	l.t.Helper()
	l.writeUntil(stream, func(c *copier) bool { return l.isBatching() && c.review.Stop() })
}

// wantSingleCopies fails unless many more lines than batches need to begin are each logged without a later write.
func (l *fastLogger) wantSingleCopies(stream Stream) {
	l.t.Helper()
	lines := 0
	l.writeUntil(stream, func(*copier) bool { lines++; return lines > 5*gapWeight || l.isBatching() })
	if l.isBatching() {
		l.t.Fatalf("%s forms batches", stream)
	}
}

func TestBatchSizes(t *testing.T) {
	for name, tt := range map[string]struct {
		gap       time.Duration
		writeSize int
		want      int
	}{
		"1,000 lines a second": {time.Millisecond, 100, maxBatch},
		"500 lines a second":   {2 * time.Millisecond, 100, 4},
		"a burst":              {time.Microsecond, 100, maxBatch},
		"200 lines a second":   {5 * time.Millisecond, 100, 1},
		"long lines":           {time.Millisecond, 1000, 2},
		"large writes":         {time.Millisecond, readSize, 1},
	} {
		b, now := newBatcher(batchTime), time.Now()
		var last int
		for range 100 {
			for last = 1; b.postpones(now); last++ {
				now = now.Add(tt.gap)
			}
			b.bytes = last * tt.writeSize
			b.size, b.plannedAt = b.endCopy(), now
			now = now.Add(tt.gap)
		}
		if last != tt.want {
			t.Errorf("%s: a copy takes %d writes, want %d", name, last, tt.want)
		}
		if b.postpones(b.plannedAt.Add(batchTime)) {
			t.Errorf("%s: a line waits for an alarm that has rung", name)
		}
	}
}

func TestWhichStreamsFormBatches(t *testing.T) {
	toDevice := func(c *Config) { c.Spec.Stdout.File = os.DevNull }
	for name, tt := range map[string]struct {
		stream  Stream
		change  func(*Config)
		batches bool
	}{
		"stdout":                    {Stdout, nil, true},
		"stderr":                    {Stderr, nil, false},
		"a device":                  {Stdout, toDevice, true},
		"a device for both streams": {Stdout, func(c *Config) { toDevice(c); c.Spec.Stderr.File = os.DevNull }, false},
		"a device for one pipe":     {Stdout, func(c *Config) { toDevice(c); c.Spec.RedirectStderr = true }, true},
		"timestamps":                {Stdout, func(c *Config) { c.Spec.Stdout.Format = process.FormatTime }, false},
		"events for each chunk":     {Stdout, func(c *Config) { c.Spec.Stdout.EventsEnabled = true }, false},
	} {
		t.Run(name, func(t *testing.T) {
			l := newFastLogger(t, tt.change)
			if tt.batches {
				l.beginBatches(tt.stream)
			} else {
				l.wantSingleCopies(tt.stream)
			}
		})
	}
}

// Writes complete a batch without the alarm.
func TestWritesCompleteABatch(t *testing.T) {
	l := newFastLogger(t, nil)
	l.beginBatches(Stdout)
	for range 3 {
		line := l.writeLine(Stdout)
		l.until("the line is in the file", func() bool {
			l.writeLine(Stdout)
			return strings.Contains(l.read("out"), line)
		})
	}
}

// The alarm collects the last lines of a program that falls silent, and resumes a write that exceeds the pipe.
func TestAlarmCollectsABatch(t *testing.T) {
	l := newFastLogger(t, func(c *Config) { c.batchTime = 100 * time.Millisecond })
	l.beginBatches(Stdout)
	for range 2 {
		l.writeLine(Stdout)
		l.until("the line is logged", l.hasHookedAll)
	}
	l.write(Stdout, strings.Repeat("x", 2*deepSize))
	l.until("the long write is logged", l.hasHookedAll)
}

func TestBatchComesBeforeLaterStderr(t *testing.T) {
	l := newFastLogger(t, func(c *Config) { c.Spec.Stderr.File = c.Spec.Stdout.File })
	l.beginBatches(Stdout)
	for n := range 3 * busyChunks { // Stderr gets a copier on the way.
		for range n % maxBatch {
			l.writeLine(Stdout)
		}
		line := l.writeLine(Stderr)
		l.until("the error is logged", func() bool { return strings.Contains(l.hooked.String(), line) })
	}
	if got := l.read("out"); got != l.sent {
		t.Errorf("the file has %q, want %q", got, l.sent)
	}
}

// Whatever reads or changes a log finds the lines that were written before.
func TestJobsCollectABatch(t *testing.T) {
	for name, finds := range map[string]func(l *fastLogger, line string) bool{
		"read": func(l *fastLogger, line string) bool {
			l.CollectOutput()
			return strings.HasSuffix(l.read("out"), line)
		},
		"last lines": func(l *fastLogger, line string) bool {
			lines, _ := l.LastLines(l.t.Context())
			return slices.Contains(lines, strings.TrimSpace(line))
		},
		"clear": func(l *fastLogger, line string) bool {
			return l.ClearLogs(l.t.Context()) == nil && l.FlushLogs(l.t.Context()) == nil && l.hasHookedAll() &&
				l.read("out") == ""
		},
		"rotate": func(l *fastLogger, line string) bool {
			l.RotateLogs(time.Now())
			return l.FlushLogs(l.t.Context()) == nil && strings.HasSuffix(l.read("out.1"), line)
		},
	} {
		t.Run(name, func(t *testing.T) {
			l := newFastLogger(t, func(c *Config) { c.Spec.Stdout.Backups = 1 })
			l.beginBatches(Stdout)
			for range maxBatch {
				if line := l.writeLine(Stdout); !finds(l, line) {
					t.Fatalf("%q is missed", line)
				}
			}
		})
	}
}

// However the actor lets go of a pipe, the batch is logged, and the pipe does not count as deep afterwards.
func TestEndDuringABatch(t *testing.T) {
	for name, end := range map[string]func(*fastLogger){
		"exit": func(l *fastLogger) {
			syscall.Kill(l.Info().PID, syscall.SIGKILL)
			l.await(process.Exited)
		},
		"shutdown": func(l *fastLogger) {
			l.Close()
			<-l.Done()
		},
		"upgrade": func(l *fastLogger) {
			saved, err := l.Freeze(l.t.Context())
			if err != nil {
				l.t.Fatal(err)
			}
			for _, fd := range saved.Child.FDs {
				realSystem().poller.remove(fd)
			}
			l.t.Cleanup(func() { closeEnds(saved.Child.FDs) })
			if size := l.pipeSize(Stdout); size != wideSize {
				l.t.Errorf("the next daemon gets a pipe of %d bytes", size)
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			l := newFastLogger(t, nil)
			l.beginBatches(Stdout)
			l.writeLine(Stdout)
			end(l)
			if got := l.read("out"); got != l.sent {
				t.Errorf("the file has %q, want %q", got, l.sent)
			}
			if n := realSystem().deepPipeCount.Load(); n != 0 {
				t.Errorf("%d pipes count as deep", n)
			}
		})
	}
}

// A ready_check sees each line at once, however fast the program logs.
func TestNoBatchesBeforeTheReadyLine(t *testing.T) {
	l := newFastLogger(t, func(c *Config) {
		c.Spec.Ready = process.Check{Kind: process.CheckLog, Target: "ready"}
		c.Spec.ReadyTimeout = time.Hour
	})
	for range busyChunks + 5*gapWeight {
		l.writeLine(Stdout)
		l.until("the line is logged", l.hasHookedAll)
	}
	l.write(Stdout, "ready\n")
	l.await(process.Running)
	l.beginBatches(Stdout)
}

func TestRotationBySizeKeepsBatches(t *testing.T) {
	l := newFastLogger(t, func(c *Config) { c.Spec.Stdout.MaxBytes, c.Spec.Stdout.Backups = 200, 100 })
	l.beginBatches(Stdout)
	for range 100 {
		l.writeLine(Stdout)
	}
	if err := l.FlushLogs(t.Context()); err != nil {
		t.Fatal(err)
	}
	backups, _ := filepath.Glob(filepath.Join(l.dir, "out.*"))
	got := l.read("out")
	for n := range backups {
		got = l.read(fmt.Sprint("out.", n+1)) + got
	}
	if got != l.sent || len(backups) == 0 {
		t.Errorf("the file and %d backups have %q, want %q", len(backups), got, l.sent)
	}
}
