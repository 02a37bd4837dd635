package child

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/intent"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/testutil/wait"
)

func TestOutputIsKeptApart(t *testing.T) {
	b := newBench(t, nil, "say", "out", "err", "0")
	for range 2 { // The second run appends to the logs.
		b.start()
		b.await(process.Exited)
	}
	if out, err := b.read("out"), b.read("err"); out != "outout" || err != "errerr" {
		t.Errorf("stdout %q, stderr %q", out, err)
	}
	info := b.Info()
	if info.StdoutLog != b.spec.Stdout.File || info.StderrLog != b.spec.Stderr.File {
		t.Errorf("paths %q, %q", info.StdoutLog, info.StderrLog)
	}
}

func TestRedirectStderr(t *testing.T) {
	b := newBench(t, func(c *Config) { c.Spec.RedirectStderr = true }, "say", "out", "err", "0")
	b.start()
	b.await(process.Exited)
	if got := b.read("out"); got != "outerr" {
		t.Errorf("log %q", got)
	}
	if _, err := os.Stat(b.spec.Stderr.File); !errors.Is(err, os.ErrNotExist) || b.Info().StderrLog != "" {
		t.Errorf("stderr log: %v, %q", err, b.Info().StderrLog)
	}
}

// TestLogMode checks that an AUTO log is private, even when recreated, and that log_mode overrides that. A
// failed change of the owner does not prevent the start.
func TestLogMode(t *testing.T) {
	b := newBench(t, func(c *Config) {
		c.Spec.Stdout.Auto = true
		c.Spec.Stderr.Auto, c.Spec.Stderr.Mode, c.Spec.Stderr.Owner = true, 0o660, &process.Owner{UID: 0, GID: -1}
	}, "say", "out", "err", "0")
	b.start()
	b.await(process.Exited)
	for name, want := range map[string]os.FileMode{"out": 0o600, "err": 0o660} {
		if info, err := os.Stat(filepath.Join(b.dir, name)); err != nil || info.Mode() != want {
			t.Errorf("%s: %v, %v", name, info.Mode(), err)
		}
	}
}

// All output of a child is in the log when its exit is reported, and rotation does not split chunks.
func TestBigOutput(t *testing.T) {
	const lines = 20000
	b := newBench(t, func(c *Config) {
		c.Spec.Stdout.MaxBytes, c.Spec.Stdout.Backups = 500_000, 9
	}, "lines", fmt.Sprint(lines))
	b.start()
	b.await(process.Exited)
	files, err := filepath.Glob(filepath.Join(b.dir, "out*"))
	if err != nil || len(files) < 3 {
		t.Fatalf("files %v, %v", files, err)
	}
	var all strings.Builder
	for i := len(files) - 1; i > 0; i-- {
		all.WriteString(b.read(fmt.Sprintf("out.%d", i)))
	}
	all.WriteString(b.read("out"))
	if all.Len() != lines*100 {
		t.Fatalf("%d bytes, want %d", all.Len(), lines*100)
	}
	for i, line := range strings.Fields(all.String()) {
		if want := fmt.Sprintf("%099d", i); line != want {
			t.Fatalf("line %d is %s", i, line)
		}
	}
}

// A grandchild that holds stdout does not delay the exit, and its output is logged until it exits.
func TestGrandchildKeepsStdout(t *testing.T) {
	b := newBench(t, nil, "parent", "stubborn")
	b.start()
	var pid int
	wait.Until(t, waitTimeout, "the grandchild", func() bool {
		// The grandchild may have written before its parent.
		_, told, _ := strings.Cut(b.read("out"), "grandchild ")
		_, err := fmt.Sscan(told, &pid)
		return err == nil
	})
	defer syscall.Kill(pid, syscall.SIGKILL)
	b.WriteStdin(t.Context(), []byte("\n"))
	b.await(process.Exited)
	wait.Until(t, waitTimeout, "the grandchild's word", func() bool { return strings.Contains(b.read("out"), "up\n") })
	syscall.Kill(pid, syscall.SIGHUP)
	wait.Until(t, waitTimeout, "the grandchild's other word", func() bool {
		return strings.Contains(b.read("out"), "hangup\n")
	})
	if got := b.states(); got != "STARTING RUNNING EXITED" {
		t.Errorf("states %s", got)
	}
}

func TestStdinOfARealChild(t *testing.T) {
	b := newBench(t, nil, "cat")
	b.start()
	var want strings.Builder
	for i := range 100 {
		line := fmt.Sprintf("%d %s\n", i, strings.Repeat("x", 5000)) // In total, this is more than a pipe holds.
		want.WriteString(line)
		if err := b.WriteStdin(t.Context(), []byte(line)); err != nil {
			t.Fatal(err)
		}
	}
	wait.Until(t, waitTimeout, "all that was sent", func() bool { return len(b.read("out")) == want.Len() })
	if b.read("out") != want.String() {
		t.Error("what was sent arrives in another order")
	}
}

// A hook can write to the child's stdin without blocking, and its callback receives any error.
func TestSend(t *testing.T) {
	var b *bench
	failed := make(chan error, 2)
	b = newBench(t, func(c *Config) {
		c.Hooks.Raw = func(_ Stream, data []byte) {
			if n := bytes.Count(data, []byte("\n")); n > 0 && len(data) < 1000 { // The data doubles in each round.
				b.Send(b.Info().PID, bytes.Repeat(data, 2), func(err error) { failed <- err })
			}
		}
	}, "cat")
	b.Send(b.Info().PID, []byte("x"), func(err error) { failed <- err })
	if err := <-failed; !errors.Is(err, process.ErrNotRunning) {
		t.Errorf("to nobody: %v", err)
	}
	b.start()
	b.Send(b.Info().PID, []byte("0123456789abcdef\n"), func(err error) { failed <- err })
	wait.Until(t, waitTimeout, "the last answer", func() bool { return len(b.read("out")) >= 17*63 })
	if text := b.read("out"); strings.ReplaceAll(text, "0123456789abcdef\n", "") != "" {
		t.Errorf("the child was sent %q", text)
	}
	if len(failed) > 0 {
		t.Error(<-failed)
	}
}

func TestStdinClosedByTheChild(t *testing.T) {
	b := newBench(t, nil, "deaf")
	b.start()
	wait.Until(t, waitTimeout, "up", func() bool { return b.read("out") == "up\n" })
	if err := b.WriteStdin(t.Context(), []byte("x")); !errors.Is(err, ErrNoStdin) {
		t.Errorf("write: %v", err)
	}
	if got := b.Info().State; got != process.Running {
		t.Errorf("state %s", got)
	}
}

func TestStdinOfAChildThatDoesNotRead(t *testing.T) {
	b := newBench(t, nil, "idle")
	b.start()
	var err error
	for range 100 {
		if err = b.WriteStdin(t.Context(), make([]byte, 100_000)); err != nil {
			break
		}
	}
	if !errors.Is(err, ErrStdinFull) {
		t.Errorf("last write: %v", err)
	}
	// The actor must still respond.
	if err := b.Stop(t.Context(), intent.Command{}, false); err != nil {
		t.Error(err)
	}
	b.await(process.Stopped)
}

func TestClearAndReopen(t *testing.T) {
	b := newBench(t, nil, "cat")
	say := func(text string) {
		t.Helper()
		if err := b.WriteStdin(t.Context(), []byte(text)); err != nil {
			t.Fatal(err)
		}
		wait.Until(t, waitTimeout, text, func() bool { return strings.HasSuffix(b.read("out"), text) })
	}
	b.start()
	say("one\n")
	if err := b.ClearLogs(t.Context()); err != nil || b.read("out") != "" {
		t.Errorf("cleared: %v, %q", err, b.read("out"))
	}
	say("two\n")
	if got := b.read("out"); got != "two\n" {
		t.Errorf("after clear %q", got)
	}
	os.Rename(b.spec.Stdout.File, filepath.Join(b.dir, "moved"))
	if err := b.ReopenLogs(t.Context()); err != nil {
		t.Error(err)
	}
	say("three\n")
	if moved, out := b.read("moved"), b.read("out"); moved != "two\n" || out != "three\n" {
		t.Errorf("moved %q, new %q", moved, out)
	}
	b.Stop(t.Context(), intent.Command{}, false)
	b.await(process.Stopped)
	if err := b.ClearLogs(t.Context()); err != nil || b.read("out") != "" {
		t.Errorf("cleared while stopped: %v, %q", err, b.read("out"))
	}
	if err := b.ReopenLogs(t.Context()); err != nil {
		t.Errorf("reopened while stopped: %v", err)
	}
}

// A failing log write is reported once and does not affect the child.
func TestFullDisk(t *testing.T) {
	if _, err := os.Stat("/dev/full"); err != nil {
		t.Skip("this host has no /dev/full, which stands for a full disk here:", err)
	}
	b := newBench(t, func(c *Config) { c.Spec.Stdout.File = "/dev/full" }, "cat")
	b.start()
	for range 3 {
		b.WriteStdin(t.Context(), []byte("x"))
	}
	wait.Until(t, waitTimeout, "a complaint", func() bool {
		return strings.Contains(b.logged(), "output of 'p' is lost: ")
	})
	b.Stop(t.Context(), intent.Command{}, false)
	b.await(process.Stopped)
	if got := strings.Count(b.logged(), "is lost"); got != 1 {
		t.Errorf("said %d times", got)
	}
}

func TestFailedRotationLosesNoOutput(t *testing.T) {
	b := newBench(t, func(c *Config) { c.Spec.Stdout.MaxBytes, c.Spec.Stdout.Backups = 4, 1 }, "cat")
	obstacle := b.spec.Stdout.File + ".1"
	if err := os.MkdirAll(filepath.Join(obstacle, "folder"), 0o700); err != nil {
		t.Fatal(err)
	}
	b.start()
	b.WriteStdin(t.Context(), []byte("first"))
	wait.Until(t, waitTimeout, "a warning", func() bool { return strings.Contains(b.logged(), "cannot be rotated") })
	b.WriteStdin(t.Context(), []byte("!"))
	wait.Until(t, waitTimeout, "the output", func() bool { return b.read("out") == "first!" })
	if got := b.Counts().Logs[Stdout]; got.Unrotated == "" || got.Lost != "" || strings.Contains(b.logged(), "is lost") {
		t.Errorf("got %+v and the log %q, want a failed rotation and no loss", got, b.logged())
	}
	if err := os.RemoveAll(obstacle); err != nil {
		t.Fatal(err)
	}
	b.WriteStdin(t.Context(), []byte("second"))
	wait.Until(t, waitTimeout, "the end of the problem", func() bool { return b.Counts().Logs[Stdout].Unrotated == "" })
}

// A stalled log reader blocks only the child that writes to that log. The actor can still stop the child, and
// no output is lost when the reader continues.
func TestLogThatNobodyReads(t *testing.T) {
	fifo := filepath.Join(t.TempDir(), "fifo")
	if err := unix.Mkfifo(fifo, 0o600); err != nil {
		t.Fatal(err)
	}
	reader, err := os.OpenFile(fifo, os.O_RDONLY|unix.O_NONBLOCK, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer reader.Close()
	// The pipe is much smaller than the pending output, so that some output is always blocked.
	if _, err := unix.FcntlInt(reader.Fd(), unix.F_SETPIPE_SZ, 4096); err != nil {
		t.Fatal(err)
	}
	const lines = 50000
	b := newBench(t, func(c *Config) { c.Spec.Stdout.File = fifo }, "lines", fmt.Sprint(lines))
	last := 0
	full := func() bool {
		n, err := unix.IoctlGetInt(int(reader.Fd()), unix.TIOCINQ)
		stays := n == last
		last = n
		return err == nil && stays && n > 3900 && b.blocked()
	}
	b.start()
	wait.Until(t, waitTimeout, "a log that is full", full)
	if got := b.Info().State; got != process.Running {
		t.Fatalf("state %s: nothing held the child up", got)
	}
	got := make(chan string, 1)
	go func() {
		text, _ := io.ReadAll(io.LimitReader(reader, lines*100))
		got <- string(text)
	}()
	b.await(process.Exited)
	text := <-got
	for i, line := range strings.Fields(text) {
		if want := fmt.Sprintf("%099d", i); line != want {
			t.Fatalf("line %d is %s", i, line)
		}
	}
	if len(text) != lines*100 {
		t.Errorf("%d bytes, want %d", len(text), lines*100)
	}

	b.start() // This time the test does not drain the log.
	wait.Until(t, waitTimeout, "a log that is full", full)
	if err := b.Stop(t.Context(), intent.Command{}, false); err != nil {
		t.Fatal(err)
	}
	b.await(process.Stopped)
	b.start() // The start closes the old log, so the blocked write fails.
	wait.Until(t, waitTimeout, "a complaint", func() bool {
		return strings.Contains(b.logged(), "output of 'p' is lost")
	})
}

// blocked reports whether the log of stdout cannot take more.
func (b *bench) blocked() (blocked bool) {
	_ = b.call(b.t.Context(), func() error {
		blocked = b.logs[Stdout] != nil && b.logs[Stdout].isBusy()
		return nil
	})
	return blocked
}

// stuckWriter is a syslog writer that blocks until wait is closed.
type stuckWriter struct{ wait chan struct{} }

func (w stuckWriter) Write(p []byte) (int, error) {
	<-w.wait
	return len(p), nil
}

// A blocked syslog stalls the child but never the actor, and a log file of the same stream gets all output.
func TestStuckSyslog(t *testing.T) {
	syslog := stuckWriter{make(chan struct{})}
	b := newBench(t, func(c *Config) { c.Syslog, c.Spec.Stdout.Syslog = syslog, true }, "say", "out", "err", "0")
	b.start()
	b.await(process.Exited)
	if got := b.read("out"); got != "out" {
		t.Errorf("log %q", got)
	}
	close(syslog.wait)
}
