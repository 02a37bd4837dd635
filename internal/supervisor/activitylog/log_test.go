package activitylog

import (
	"bytes"
	"errors"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/supervisor/logfile"
)

// syncBuffer is a console that a test may read while the log writes to it.
type syncBuffer struct {
	mu  sync.Mutex
	buf bytes.Buffer
}

func (b *syncBuffer) Write(p []byte) (int, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.buf.Write(p)
}

// lines returns the written lines without their times.
func (b *syncBuffer) lines() []string {
	b.mu.Lock()
	defer b.mu.Unlock()
	var lines []string
	for line := range strings.Lines(b.buf.String()) {
		lines = append(lines, strings.TrimSpace(line[min(24, len(line)):]))
	}
	return lines
}

func openLog(t *testing.T, o config.Supervisord) (*Log, *syncBuffer) {
	t.Helper()
	console := &syncBuffer{}
	l, err := Open(o, console)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
	return l, console
}

func readFile(t *testing.T, path string) string {
	t.Helper()
	data, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(data)
}

// TestConsoleThatIsAFile checks that lines are written synchronously to a console that is a regular file.
func TestConsoleThatIsAFile(t *testing.T) {
	console, err := os.Create(filepath.Join(t.TempDir(), "console"))
	if err != nil {
		t.Fatal(err)
	}
	defer console.Close()
	l, err := Open(config.Supervisord{}, console)
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	l.Error("this")
	if got := readFile(t, console.Name()); !strings.HasSuffix(got, " ERRO this\n") {
		t.Errorf("the console has %q", got)
	}
}

func TestActivityLogFile(t *testing.T) {
	path := filepath.Join(t.TempDir(), "d.log")
	l, console := openLog(t, config.Supervisord{
		Logfile:     path,
		LogMaxBytes: 150,
		LogBackups:  1,
		LogLevel:    slog.LevelInfo,
	})
	l.Debug("not this")
	l.Info("first")
	if got, err := l.Path(); err != nil || got != path {
		t.Errorf("Path: %s, %v", got, err)
	}
	if got := readFile(t, path); !strings.HasSuffix(got, " INFO first\n") || strings.Contains(got, "not this") {
		t.Errorf("file holds %q", got)
	}
	if err := os.Rename(path, path+".old"); err != nil {
		t.Fatal(err)
	}
	var none *logfile.NoFileError
	if _, err := l.Path(); !errors.As(err, &none) || none.Path != path {
		t.Errorf("Path of a log that was moved away: %v", err)
	}
	if err := l.Clear(); !errors.As(err, &none) {
		t.Errorf("Clear of a log that was moved away: %v", err)
	}
	if err := l.Reopen(); err != nil {
		t.Fatal(err)
	}
	l.Info("second")
	if got := readFile(t, path); strings.Contains(got, "first") || !strings.Contains(got, "second") {
		t.Errorf("the new file holds %q", got)
	}
	if err := l.Clear(); err != nil {
		t.Fatal(err)
	}
	if got := readFile(t, path); got != "" {
		t.Errorf("the cleared file holds %q", got)
	}
	for range 10 {
		l.Info(strings.Repeat("x", 80))
	}
	if _, err := os.Stat(path + ".1"); err != nil {
		t.Errorf("no rotation: %v", err)
	}
	if err := l.Close(); err != nil {
		t.Error(err)
	}
	want := []string{"INFO first", "INFO second", "INFO reopening log file"}
	if got := console.lines()[:3]; !slices.Equal(got, want) {
		t.Errorf("the console has %q, want %q", got, want)
	}
}

func TestActivityLogToAPipeThatNobodyReads(t *testing.T) {
	path := filepath.Join(t.TempDir(), "fifo")
	if err := unix.Mkfifo(path, 0o600); err != nil {
		t.Fatal(err)
	}
	reader, err := os.OpenFile(path, os.O_RDWR, 0) // The pipe gets a reader that does not read yet.
	if err != nil {
		t.Fatal(err)
	}
	defer reader.Close()
	l, err := Open(config.Supervisord{Logfile: path, LogLevel: slog.LevelInfo}, nil)
	if err != nil {
		t.Fatal(err)
	}
	for range 10000 { // These lines exceed the capacity of the pipe and the queue.
		l.Info("a line that is not short")
	}
	go io.Copy(io.Discard, reader)
	if err := l.Close(); err != nil {
		t.Error(err)
	}
}

func TestActivityLogWithoutFile(t *testing.T) {
	l, console := openLog(t, config.Supervisord{LogLevel: slog.LevelWarn})
	l.Info("not this")
	l.Warn("this")
	l.Close()
	if got, want := console.lines(), []string{"WARN this"}; !slices.Equal(got, want) {
		t.Errorf("the console has %q, want %q", got, want)
	}
	var none *logfile.NoFileError
	if _, err := l.Path(); !errors.As(err, &none) || none.Path != "" {
		t.Errorf("Path: %v", err)
	}
	if err := l.Reopen(); err != nil {
		t.Errorf("Reopen: %v", err)
	}
	if err := l.Clear(); !errors.As(err, &none) {
		t.Errorf("Clear: %v", err)
	}
}

func TestActivityLogThatCannotBeOpened(t *testing.T) {
	if _, err := Open(config.Supervisord{Logfile: filepath.Join(t.TempDir(), "none", "d.log")},
		nil); err == nil {
		t.Error("no error")
	}
}

// TestActivityLogFails checks that Failed reports a write error until a later write succeeds.
func TestActivityLogFails(t *testing.T) {
	path := filepath.Join(t.TempDir(), "log")
	l, err := Open(config.Supervisord{Logfile: path}, nil)
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	l.Info("fine")
	if err := l.Failed(); err != nil {
		t.Error(err)
	}
	lost := errorTrackingWriter{failingWriter{}, l}
	if _, err := lost.Write(nil); err == nil || !errors.Is(l.Failed(), err) {
		t.Errorf("%v, %v", err, l.Failed())
	}
	l.Info("fine again")
	if err := l.Failed(); err != nil {
		t.Error(err)
	}
}

type failingWriter struct{}

func (failingWriter) Write([]byte) (int, error) { return 0, errors.New("full") }
