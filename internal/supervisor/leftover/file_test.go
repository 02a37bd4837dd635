package leftover

import (
	"bytes"
	"encoding/json"
	"fmt"
	"log/slog"
	"os"
	"os/exec"
	"path/filepath"
	"reflect"
	"strings"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/testutil/costtest"
)

// sleeper starts a child named p whose standard output is a pipe.
func sleeper(t *testing.T) (Child, func()) {
	t.Helper()
	var ends [2]int
	if err := unix.Pipe2(ends[:], unix.O_CLOEXEC); err != nil {
		t.Fatal(err)
	}
	read, write := os.NewFile(uintptr(ends[0]), "read"), os.NewFile(uintptr(ends[1]), "write")
	defer write.Close()
	var s unix.Stat_t
	if err := unix.Fstat(ends[1], &s); err != nil {
		t.Fatal(err)
	}
	cmd := exec.Command("sleep", "1000")
	cmd.Stdout, cmd.SysProcAttr = write, &syscall.SysProcAttr{Setpgid: true}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	end := func() {
		cmd.Process.Kill()
		cmd.Wait()
		read.Close()
	}
	t.Cleanup(end)
	is, err := readStat(cmd.Process.Pid)
	if err != nil {
		t.Fatal(err)
	}
	return Child{Group: "g", Name: "p", Files: [3]uint64{1: s.Ino}, PID: cmd.Process.Pid, Started: is.StartTicks}, end
}

func open(t *testing.T, path string) (*File, []Child) {
	t.Helper()
	f, left, err := Open(path, slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	return f, left
}

// killed edits the file so that it appears to come from a daemon that has died.
func killed(t *testing.T, path string, change func(text string) string) {
	t.Helper()
	data, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	first, rest, _ := bytes.Cut(data, []byte("\n"))
	var l record
	if err := json.Unmarshal(first, &l); err != nil {
		t.Fatal(err)
	}
	l.Started--
	first, _ = json.Marshal(l)
	text := string(first) + "\n" + string(rest)
	if change != nil {
		text = change(text)
	}
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
}

// TestLeft simulates killing the daemon at each stage of a child's life.
func TestLeft(t *testing.T) {
	cases := []struct {
		name   string
		work   func(f *File, c Child, end func())
		change func(string) string
		found  bool
	}{
		{"it runs", func(f *File, c Child, _ func()) { f.recordStarted(f.recordStarting(c), c.PID) }, nil, true},
		{"the daemon died between the fork and the pid", func(f *File, c Child, _ func()) {
			c.PID, c.Started = 0, 0
			f.recordStarting(c)
		}, nil, true},
		{"it died amid the line with the pid", func(f *File, c Child, _ func()) {
			pid := c.PID
			c.PID, c.Started = 0, 0
			f.recordStarted(f.recordStarting(c), pid)
		}, func(text string) string { return text[:len(text)-5] }, true},
		{"it had ended", func(f *File, c Child, end func()) {
			f.recordStarted(f.recordStarting(c), c.PID)
			end()
		}, nil, false},
		{"a stranger has its pid", func(f *File, c Child, _ func()) { f.recordStarted(f.recordStarting(c), c.PID) },
			func(text string) string {
				i := strings.LastIndex(text, `"started":`) + len(`"started":`)
				return text[:i] + "1" + text[i:]
			}, false},
		{"the host was started again", func(f *File, c Child, _ func()) { f.recordStarted(f.recordStarting(c), c.PID) },
			func(text string) string { return strings.Replace(text, `"place":"`, `"place":"x`, 1) }, false},
		{"a later release has written it", func(f *File, c Child, _ func()) {
			f.recordStarted(f.recordStarting(c), c.PID)
		},
			func(text string) string { return strings.Replace(text, `"format":1`, `"format":2`, 1) }, false},
		{"the file is damaged", func(f *File, c Child, _ func()) { f.recordStarted(f.recordStarting(c), c.PID) },
			func(text string) string { return "\x00\x00" + text[10:] }, false},
	}
	for _, c := range cases {
		t.Run(c.name, func(t *testing.T) {
			path := filepath.Join(t.TempDir(), "children")
			child, end := sleeper(t)
			f, _ := open(t, path)
			c.work(f, child, end)
			killed(t, path, c.change)
			// A second daemon must find the child too if the first is killed.
			for range 2 {
				_, left := open(t, path)
				if found := len(left) == 1 && reflect.DeepEqual(left[0], child); found != c.found ||
					!found && len(left) > 0 {
					t.Fatalf("%+v is found of %+v", left, child)
				}
				killed(t, path, nil)
			}
		})
	}
}

// TestInUse checks that the children of a running daemon are not taken over.
func TestInUse(t *testing.T) {
	path := filepath.Join(t.TempDir(), "children")
	f, _ := open(t, path)
	child, _ := sleeper(t)
	f.recordStarted(f.recordStarting(child), child.PID)
	// Reopening the file in the same process simulates an in-place upgrade.
	if _, left := open(t, path); len(left) > 0 {
		t.Errorf("it has left %+v to itself", left)
	}
	daemon, _ := sleeper(t)
	data, _ := os.ReadFile(path)
	_, rest, _ := bytes.Cut(data, []byte("\n"))
	self := f.self
	self.PID, self.Started = daemon.PID, daemon.Started
	first, _ := json.Marshal(self)
	text := string(first) + "\n" + string(rest)
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	if _, _, err := Open(path, slog.New(slog.DiscardHandler)); err == nil {
		t.Error("the file of a daemon that lives was taken")
	}
	if now, _ := os.ReadFile(path); string(now) != text {
		t.Errorf("it was changed:\n%s", now)
	}
}

// TestSize: a program that ends again and again does not make the file grow, and one that runs stays in it.
func TestSize(t *testing.T) {
	path := filepath.Join(t.TempDir(), "children")
	f, _ := open(t, path)
	child, _ := sleeper(t)
	f.recordStarted(f.recordStarting(child), child.PID)
	short, end := sleeper(t)
	for range 5000 {
		f.recordStarted(f.recordStarting(short), short.PID)
		f.Ended(short.PID, nil)
	}
	end()
	if info, err := os.Stat(path); err != nil || info.Size() > 2*slack {
		t.Errorf("%v, %v", info.Size(), err)
	}
	killed(t, path, nil)
	f, left := open(t, path)
	if len(left) != 1 || !reflect.DeepEqual(left[0], child) {
		t.Errorf("left: %+v", left)
	}
	f.Ended(child.PID, nil)
	f.Close()
	if _, err := os.Stat(path); err == nil {
		t.Error("the file of a daemon without children is there after its end")
	}
}

// TestGroupsThatEnd checks that an exited child with killasgroup stays recorded only while its group has
// members.
func TestGroupsThatEnd(t *testing.T) {
	path := filepath.Join(t.TempDir(), "children")
	f, _ := open(t, path)
	child, _ := sleeper(t)
	child.Stop.KillAsGroup = true
	for _, outlived := range []bool{false, true, false} {
		f.recordStarted(f.recordStarting(child), child.PID)
		f.Ended(child.PID, func() bool { return outlived })
		if _, known := f.running[child.PID]; known != outlived {
			t.Errorf("outlived %v, remembered %v", outlived, known)
		}
		f.Gone(child.PID)
	}
	if len(f.running) > 0 {
		t.Errorf("remembered: %+v", f.running)
	}
}

// TestLongAgo checks the start time of a child that was started three years ago.
func TestLongAgo(t *testing.T) {
	const years = 3 * 365 * 24 * time.Hour
	c := Child{Started: TicksSinceBoot() - uint64(years/tick)}
	if age := time.Since(c.Since()); age < years-time.Minute || age > years+time.Minute {
		t.Errorf("it runs for %v", age)
	}
}

// TestFullDisk checks that a full disk causes one warning, and that all records are written once there is
// space.
func TestFullDisk(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "state")
	if err := os.Mkdir(dir, 0o700); err != nil {
		t.Fatal(err)
	}
	path := filepath.Join(dir, "children")
	var log bytes.Buffer
	f, _, err := Open(path, slog.New(slog.NewTextHandler(&log, nil)))
	if err != nil {
		t.Fatal(err)
	}
	if err := os.Rename(dir, dir+".away"); err != nil {
		t.Fatal(err)
	}
	f.file.Close()
	child, _ := sleeper(t)
	f.recordStarted(f.recordStarting(child), child.PID)
	if err := os.Rename(dir+".away", dir); err != nil {
		t.Fatal(err)
	}
	other, _ := sleeper(t)
	f.recordStarted(f.recordStarting(other), other.PID)
	killed(t, path, nil)
	if _, left := open(t, path); len(left) != 2 || strings.Count(log.String(), "cannot save the list") != 1 {
		t.Errorf("left: %+v, log:\n%s", left, &log)
	}
}

func TestOpenOnFullDiskFindsChildren(t *testing.T) {
	path := filepath.Join(t.TempDir(), "children")
	f, _ := open(t, path)
	child, _ := sleeper(t)
	f.recordStarted(f.recordStarting(child), child.PID)
	killed(t, path, nil)
	if err := os.Symlink("/dev/full", path+".tmp"); err != nil { // The failed write removes the link.
		t.Fatal(err)
	}
	next, left := open(t, path)
	if len(left) != 1 {
		t.Errorf("left: %+v", left)
	}
	next.Retry()
	if text, err := os.ReadFile(path); err != nil || !bytes.Contains(text, fmt.Appendf(nil, `"started":%d`, next.self.Started)) {
		t.Errorf("the file does not name its new owner: %v, %s", err, text)
	}
}

// TestRetry checks that Retry writes a record that failed, without waiting for another fork.
func TestRetry(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "state")
	if err := os.Mkdir(dir, 0o700); err != nil {
		t.Fatal(err)
	}
	path := filepath.Join(dir, "children")
	f, _ := open(t, path)
	defer f.Close()
	f.size = 0 // Force the next record to rewrite the file.
	for _, move := range [][2]string{{dir, dir + ".away"}, {dir + ".away", dir}} {
		if err := os.Rename(move[0], move[1]); err != nil {
			t.Fatal(err)
		}
		if move[0] == dir {
			f.recordStarting(Child{Group: "g", Name: "late"})
		}
		f.Retry()
	}
	if text, err := os.ReadFile(path); err != nil || !bytes.Contains(text, []byte("late")) {
		t.Errorf("%v, %s", err, text)
	}
}

// TestDiskThatStandsStill checks that children start and exit while the disk hangs, and are recorded when it
// recovers. A full pipe simulates the disk.
func TestDiskThatStandsStill(t *testing.T) {
	var log bytes.Buffer
	f, _, err := Open(filepath.Join(t.TempDir(), "children"), slog.New(slog.NewTextHandler(&log, nil)))
	if err != nil {
		t.Fatal(err)
	}
	f.file.Close()
	disk, file, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	defer disk.Close()
	if _, err := file.Write(make([]byte, 64<<10)); err != nil { // Fill the pipe's buffer.
		t.Fatal(err)
	}
	f.file = file
	child, _ := sleeper(t)
	done := make(chan struct{})
	go func() {
		defer close(done)
		f.recordStarted(f.recordStarting(child), child.PID)
		child.Dir = "late"
		f.recordStarted(f.recordStarting(child), child.PID)
	}()
	select {
	case <-done:
	case <-time.After(time.Minute):
		t.Error("a start waits for the disk")
	}
	if told := strings.Count(log.String(), "does not respond"); told != 1 {
		t.Errorf("told %d times:\n%s", told, &log)
	}
	for text, buffer := "", make([]byte, 1<<20); !strings.Contains(text, `"dir":"late"`); {
		n, err := disk.Read(buffer)
		if err != nil {
			t.Fatal(err)
		}
		text += string(buffer[:n])
	}
	f.Close()
}

// The next daemon must find every child, also if many were forked within one clock tick.
func TestManyForksAreFound(t *testing.T) {
	path := filepath.Join(t.TempDir(), "children")
	f, _ := open(t, path)
	const n = 40
	for range n {
		if _, err := f.Fork(Child{Group: "g", Name: "p"}, func() (int, error) {
			child, _ := sleeper(t)
			return child.PID, nil
		}); err != nil {
			t.Fatal(err)
		}
	}
	killed(t, path, nil)
	if _, left := open(t, path); len(left) != n {
		t.Errorf("%d of %d children were found", len(left), n)
	}
}

func TestNilFileRecordsNothing(t *testing.T) {
	var f *File
	if pid, err := f.Fork(Child{}, func() (int, error) { return 7, nil }); pid != 7 || err != nil {
		t.Errorf("Fork returns %d, %v, want the result of the fork", pid, err)
	}
	f.SetAddresses([]process.Address{{}})
	f.SetPostStopDue("g:p", true)
	if f.Addresses() != nil || f.IsPostStopDue("g:p") {
		t.Error("got an address or a due post_stop, want neither")
	}
	f.Ended(7, nil)
	f.Gone(7)
	f.Retry()
	f.Close()
}

// BenchmarkFork measures what it costs to record the start and the end of a child.
func BenchmarkFork(b *testing.B) {
	f, _, err := Open(filepath.Join(b.TempDir(), "children"), slog.New(slog.DiscardHandler))
	if err != nil {
		b.Fatal(err)
	}
	defer f.Close()
	costtest.Measure(b, func() {
		pid, _ := f.Fork(Child{Group: "g", Name: "p"}, func() (int, error) { return os.Getpid(), nil })
		f.Ended(pid, nil)
	})
}
