package child

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/process"
)

// hasCopier reports whether stdout has a copier.
func (b *bench) hasCopier() (has bool) {
	_ = b.call(b.t.Context(), func() error {
		out := b.session.outputs[Stdout]
		has = out != nil && out.copier != nil
		return nil
	})
	return has
}

// send writes text to the stdin of the child, and returns it.
func (b *bench) send(text string) string {
	b.t.Helper()
	if err := b.WriteStdin(b.t.Context(), []byte(text)); err != nil {
		b.t.Fatal(err)
	}
	return text
}

// makeBusy sends numbered lines to a child that echoes them, until its stdout has a copier. It returns those lines.
func (b *bench) makeBusy() (sent string) {
	b.t.Helper()
	for n, began := 0, time.Now(); !b.hasCopier(); n++ {
		if time.Since(began) > waitTimeout {
			b.t.Fatal("the pipe gets no copier")
		}
		sent += b.send(fmt.Sprintln(n))
	}
	return sent
}

// A pipe has a copier only while it is busy. With or without a copier, each chunk is in the file before the hook gets it.
func TestCopierComesAndGoes(t *testing.T) {
	var hooked syncBuffer
	b := newBench(t, func(c *Config) {
		path := c.Spec.Stdout.File
		c.Hooks.Log = func(_ Stream, _ int, _ time.Time, data []byte) {
			hooked.Write(data)
			if text, _ := os.ReadFile(path); string(text) != hooked.String() {
				t.Errorf("the hook got %q while the file had %q", data, text)
			}
		}
	}, "cat")
	b.start()
	sent := b.makeBusy() + b.send("through the copier\n")
	b.until("the copier has ended", func() bool { return !b.hasCopier() })
	sent += b.send("through the poller\n")
	b.until("the hook has all lines", func() bool { return hooked.String() == sent })
}

// gatedDisk is the real Spawner, except that writes to log files wait while gate is locked.
type gatedDisk struct {
	*System
	gate    sync.Mutex
	waiting atomic.Int32
}

func (d *gatedDisk) WriteLog(f *os.File, data []byte) (int, error) {
	d.waiting.Add(1)
	d.gate.Lock()
	defer d.gate.Unlock()
	d.waiting.Add(-1)
	return f.Write(data)
}

// If the disk hangs during a copier's write, the actor still calls the hook and handles the exit. The log gets all
// lines once the disk recovers.
func TestCopierOnHungDisk(t *testing.T) {
	disk := &gatedDisk{System: realSystem()}
	var hooked syncBuffer
	b := newBench(t, func(c *Config) {
		c.Spawner, c.Spec.Stdout.Format = disk, process.FormatTime
		c.Hooks.Log = func(_ Stream, _ int, _ time.Time, data []byte) { hooked.Write(data) }
	}, "cat")
	b.start()
	sent := b.makeBusy()
	b.until("the hook has all lines", func() bool { return hooked.String() == sent })
	disk.gate.Lock()
	thaw := sync.OnceFunc(disk.gate.Unlock)
	defer thaw()
	sent += b.send("hangs\n")
	b.until("the write hangs", func() bool { return disk.waiting.Load() > 0 })
	b.until("the hook has the line that hangs", func() bool { return hooked.String() == sent })
	sent += b.send("last\n")
	if err := b.call(t.Context(), func() error { b.session.child.Close(Stdin); return nil }); err != nil {
		t.Fatal(err)
	}
	b.await(process.Exited)
	if lines, _ := b.LastLines(t.Context()); !slices.Contains(lines, "last") {
		t.Errorf("the last lines are %q", lines)
	}
	thaw()
	if err := b.FlushLogs(t.Context()); err != nil {
		t.Fatal(err)
	}
	var logged []string
	for line := range strings.Lines(b.read("out")) {
		logged = append(logged, strings.Fields(line)[1])
	}
	if !slices.Equal(logged, strings.Fields(sent)) {
		t.Errorf("the log has %q, want %q", logged, sent)
	}
}
