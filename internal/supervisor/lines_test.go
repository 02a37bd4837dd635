package supervisor

import (
	"errors"
	"fmt"
	"os"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

// gate is a terminal that takes lines only while it is open.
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
			line = fmt.Appendf(line[:0], "line %d\n", i) // the caller uses its buffer again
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
		if err := q.Close(); !errors.Is(err, os.ErrDeadlineExceeded) || time.Since(begin) != flushTime {
			t.Errorf("%v after %v", err, time.Since(begin))
		}
		close(g.open)
		synctest.Wait()
		if got := g.buf.String(); got != "x\n" {
			t.Errorf("written %q", got)
		}
	})
}

// TestPromptQueue: each line is there when it was logged. On a disk that stands still, only the first one is waited for, until it answers again.
func TestPromptQueue(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := &gate{open: make(chan struct{}, 100)}
		stuck := 0
		q := &promptQueue{lineQueue: newLineQueue(g, 10), stuck: func() { stuck++ }}
		write := func(line string, patience time.Duration) {
			t.Helper()
			begin := time.Now()
			if n, err := q.Write([]byte(line)); n != len(line) || err != nil || time.Since(begin) != patience {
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
		write("2", patience)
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

// In a hurry, callers wait only for a file that lags far behind, and no line is lost.
func TestHurriedLog(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		file, err := os.Stat("lines_test.go")
		if err != nil {
			t.Fatal(err)
		}
		var log ActivityLog
		g := &gate{open: make(chan struct{})}
		w := log.unhindered(g, nil, file)
		log.Hurry()
		var logged atomic.Int32
		go func() {
			for range 2 * lineQueueSize {
				_, _ = w.Write([]byte("x"))
				logged.Add(1)
			}
		}()
		if synctest.Wait(); logged.Load() < hurryLines || logged.Load() > hurryLines+1 { // one may be on its way to the file
			t.Errorf("%d lines were logged without waiting, want %d", logged.Load(), hurryLines)
		}
		close(g.open)
		synctest.Wait()
		if err := log.Close(); err != nil || g.buf.Len() != 2*lineQueueSize {
			t.Errorf("%d bytes were written, want %d: %v", g.buf.Len(), 2*lineQueueSize, err)
		}
	})
}
