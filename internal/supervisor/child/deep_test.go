package child

import (
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

// Each wake-up of a batch may bring as much as a wide pipe holds, even if nothing is read meanwhile.
func TestDeepPipeHoldsAWholeBatch(t *testing.T) {
	var ends [2]int
	if err := unix.Pipe2(ends[:], unix.O_CLOEXEC|unix.O_NONBLOCK); err != nil {
		t.Fatal(err)
	}
	defer unix.Close(ends[1])
	c := &osChild{system: &System{}, fds: [3]int{-1, ends[0], -1}}
	defer c.closeAll()
	c.widen(Stdout)
	size := c.deepen(Stdout)
	if size < deepSize/2 {
		t.Fatalf("the deep pipe holds %d bytes", size)
	}
	for range size / wideSize {
		if n, err := unix.Write(ends[1], make([]byte, wideSize)); n != wideSize {
			t.Fatalf("the pipe takes %d bytes: %v", n, err)
		}
	}
	c.endDeep(Stdout)
	if n := c.system.deepPipeCount.Load(); n != 1 {
		t.Errorf("%d pipes count as deep while one is too full to shrink", n)
	}
	c.Close(Stdout)
	if n := c.system.deepPipeCount.Load(); n != 0 {
		t.Errorf("%d pipes count as deep after the close", n)
	}
}

// A batch has no more wake-ups than the pipe has room for, whichever size the kernel has granted.
func TestBatchFitsThePipe(t *testing.T) {
	l := newFastLogger(t, nil)
	l.beginBatches(Stdout)
	for _, size := range []int{l.pipeSize(Stdout), deepSize / 2} {
		child := l.sharedSession.Load().child.(*osChild)
		c := &copier{child: child, batcher: batcher{delay: time.Hour}}
		_ = l.call(t.Context(), func() error {
			c.out, child.deep[Stdout] = l.session.outputs[Stdout], size
			resizePipe(child.fds[Stdout], size)
			c.planBatch()
			return nil
		})
		c.batcher.alarm.close()
		if want := size / wideSize; c.batcher.size != want {
			t.Errorf("a pipe of %d bytes has batches of %d, want %d", size, c.batcher.size, want)
		}
	}
}

func TestPipeIsDeepOnlyDuringBatches(t *testing.T) {
	l := newFastLogger(t, nil)
	l.beginBatches(Stdout)
	if size := l.pipeSize(Stdout); size < deepSize/2 {
		t.Errorf("the pipe holds %d bytes during batches", size)
	}
	_ = l.call(t.Context(), func() error { l.session.outputs[Stdout].copier.handBack(); return nil })
	l.until("the pipe has shrunk", func() bool { return l.pipeSize(Stdout) == wideSize })
}

// Without a deep pipe, lines are copied one by one.
func TestNoBatchesWithoutADeepPipe(t *testing.T) {
	t.Run("too many are deep", func(t *testing.T) {
		realSystem().deepPipeCount.Add(maxDeep)
		defer realSystem().deepPipeCount.Add(-maxDeep)
		newFastLogger(t, nil).wantSingleCopies(Stdout)
	})
	for name, size := range map[string]int{"the program has enlarged it": 1 << 20, "the program has shrunk it": readSize} {
		t.Run(name, func(t *testing.T) {
			l := newFastLogger(t, nil)
			if !resizePipe(int(l.pipes[Stdout].Fd()), size) {
				t.Fatal("the pipe keeps its size")
			}
			l.wantSingleCopies(Stdout)
		})
	}
}

// If the kernel does not wake the copier for each write, lines are copied one by one.
func TestNoBatchesWithoutWakeUps(t *testing.T) {
	selfTest := wakesForEachWrite
	t.Cleanup(func() { wakesForEachWrite = selfTest })
	l := newFastLogger(t, func(*Config) { wakesForEachWrite = func() bool { return false } })
	l.wantSingleCopies(Stdout)
}
