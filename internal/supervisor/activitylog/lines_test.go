package activitylog

import (
	"errors"
	"fmt"
	"os"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

// gate is a fake terminal whose writes block until it is opened.
type gate struct {
	syncBuffer
	open chan struct{}
}

func (g *gate) Write(p []byte) (int, error) {
	<-g.open
	return g.syncBuffer.Write(p)
}

func TestLineQueueNeverWaits(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := &gate{open: make(chan struct{})}
		q := newLineQueue(g, 3)
		line := make([]byte, 0, 10)
		for i := range 10 {
			line = fmt.Appendf(line[:0], "line %d\n", i) // The buffer is reused, so the queue must copy it.
			if _, err := q.Write(line); err != nil {
				t.Fatal(err)
			}
			synctest.Wait()
		}
		close(g.open)
		synctest.Wait()
		if _, err := q.Write([]byte("late\n")); err != nil {
			t.Fatal(err)
		}
		if err := q.Close(); err != nil {
			t.Error(err)
		}
		if got, want := g.buf.String(), "line 0\nline 1\nline 2\nline 3\n(6 lines lost)\nlate\n"; got != want {
			t.Errorf("written:\n%swant:\n%s", got, want)
		}
		if _, err := q.Write([]byte("x")); !errors.Is(err, os.ErrClosed) {
			t.Errorf("after Close: %v", err)
		}
		if err := q.Close(); err != nil {
			t.Errorf("a second Close: %v", err)
		}
	})
}

func TestLineQueueGivesUpOnATerminalThatIsStuck(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := &gate{open: make(chan struct{})}
		q := newLineQueue(g, 3)
		_, _ = q.Write([]byte("x\n"))
		begin := time.Now()
		if err := q.Close(); !errors.Is(err, os.ErrDeadlineExceeded) || time.Since(begin) != flushTimeout {
			t.Errorf("%v after %v", err, time.Since(begin))
		}
		close(g.open)
		synctest.Wait()
		if got := g.buf.String(); got != "x\n" {
			t.Errorf("written %q", got)
		}
	})
}

// TestPromptQueue checks that each line is in the file when Write returns. If the disk hangs, only the first
// Write waits, until the disk recovers.
func TestPromptQueue(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := &gate{open: make(chan struct{}, 100)}
		stuck := 0
		q := &syncQueue{lineQueue: newLineQueue(g, 10), onTimeout: func() { stuck++ }}
		write := func(line string, waitCtx time.Duration) {
			t.Helper()
			begin := time.Now()
			if n, err := q.Write([]byte(line)); n != len(line) || err != nil || time.Since(begin) != waitCtx {
				t.Errorf("%q: %d, %v after %v", line, n, err, time.Since(begin))
			}
		}
		wants := func(lines string) {
			t.Helper()
			if got := g.buf.String(); got != lines {
				t.Errorf("there is %q, wanted %q", got, lines)
			}
		}
		g.open <- struct{}{}
		write("1", 0)
		wants("1")
		write("2", diskTimeout)
		write("3", 0)
		wants("1")
		if stuck != 1 {
			t.Errorf("told %d times", stuck)
		}
		close(g.open)
		synctest.Wait()
		write("4", 0)
		wants("1234")
		if err := q.Close(); err != nil {
			t.Error(err)
		}
	})
}

// TestHurriedLog checks that in asynchronous mode callers wait only for a file that lags far behind, and that
// no line is lost.
func TestHurriedLog(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		file, err := os.Stat("lines_test.go")
		if err != nil {
			t.Fatal(err)
		}
		var log Log
		g := &gate{open: make(chan struct{})}
		w := log.addOutput(g, nil, file)
		log.SetAsync()
		var logged atomic.Int32
		go func() {
			for range 2 * lineQueueSize {
				_, _ = w.Write([]byte("x"))
				logged.Add(1)
			}
		}()
		synctest.Wait()
		// One extra line may have left the queue and be blocked in the write.
		if logged.Load() < maxAsyncLines || logged.Load() > maxAsyncLines+1 {
			t.Errorf("%d lines were logged without waiting, want %d", logged.Load(), maxAsyncLines)
		}
		close(g.open)
		synctest.Wait()
		if err := log.Close(); err != nil || g.buf.Len() != 2*lineQueueSize {
			t.Errorf("%d bytes were written, want %d: %v", g.buf.Len(), 2*lineQueueSize, err)
		}
	})
}
