package leftover

import (
	"bytes"
	"encoding/json"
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

	"github.com/supvisors/supvisors/internal/testutil/costtest"
)

// sleeper starts a child that others would call p; its standard output is a pipe.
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
	return Child{Group: "g", Name: "p", Files: [3]uint64{1: s.Ino}, PID: cmd.Process.Pid, Started: is.started}, end
}

func open(t *testing.T, path string) (*File, []Child) {
	t.Helper()
	f, left, err := Open(path, slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	return f, left
}

// killed has the file look as if its daemon had been another one, which is dead.
func killed(t *testing.T, path string, change func(text string) string) {
	t.Helper()
	data, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	first, rest, _ := bytes.Cut(data, []byte("\n"))
	var l line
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

// TestLeft kills the daemon in each moment of the life of a child.
func TestLeft(t *testing.T) {
	cases := []struct {
		name   string
		work   func(f *File, c Child, end func())
		change func(string) string
		found  bool
	}{
		{"it runs", func(f *File, c Child, _ func()) { f.began(f.begin(c), c.PID) }, nil, true},
		{"the daemon died between the fork and the pid", func(f *File, c Child, _ func()) {
			c.PID, c.Started = 0, 0
			f.begin(c)
		}, nil, true},
		{"it died amid the line with the pid", func(f *File, c Child, _ func()) {
			pid := c.PID
			c.PID, c.Started = 0, 0
			f.began(f.begin(c), pid)
		}, func(text string) string { return text[:len(text)-5] }, true},
		{"it had ended", func(f *File, c Child, end func()) {
			f.began(f.begin(c), c.PID)
			end()
		}, nil, false},
		{"a stranger has its pid", func(f *File, c Child, _ func()) { f.began(f.begin(c), c.PID) },
			func(text string) string {
				i := strings.LastIndex(text, `"started":`) + len(`"started":`)
				return text[:i] + "1" + text[i:]
			}, false},
		{"the host was started again", func(f *File, c Child, _ func()) { f.began(f.begin(c), c.PID) },
			func(text string) string { return strings.Replace(text, `"place":"`, `"place":"x`, 1) }, false},
		{"a later release has written it", func(f *File, c Child, _ func()) { f.began(f.begin(c), c.PID) },
			func(text string) string { return strings.Replace(text, `"format":1`, `"format":2`, 1) }, false},
		{"the file is damaged", func(f *File, c Child, _ func()) { f.began(f.begin(c), c.PID) },
			func(text string) string { return "\x00\x00" + text[10:] }, false},
	}
	for _, c := range cases {
		t.Run(c.name, func(t *testing.T) {
			path := filepath.Join(t.TempDir(), "children")
			child, end := sleeper(t)
			f, _ := open(t, path)
			c.work(f, child, end)
			killed(t, path, c.change)
			for range 2 { // the second one finds it too if the first is killed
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

// TestInUse: the children of a daemon that lives are its own.
func TestInUse(t *testing.T) {
	path := filepath.Join(t.TempDir(), "children")
	f, _ := open(t, path)
	child, _ := sleeper(t)
	f.began(f.begin(child), child.PID)
	if _, left := open(t, path); len(left) > 0 { // this very process, after an upgrade in place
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
	f.began(f.begin(child), child.PID)
	short, end := sleeper(t)
	for range 5000 {
		f.began(f.begin(short), short.PID)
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

// TestGroupsThatEnd has children with killasgroup: only those are remembered that leave others behind, until these have gone.
func TestGroupsThatEnd(t *testing.T) {
	path := filepath.Join(t.TempDir(), "children")
	f, _ := open(t, path)
	child, _ := sleeper(t)
	child.Stop.KillAsGroup = true
	for _, outlived := range []bool{false, true, false} {
		f.began(f.begin(child), child.PID)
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

// TestLongAgo has a child that was started three years ago.
func TestLongAgo(t *testing.T) {
	const years = 3 * 365 * 24 * time.Hour
	c := Child{Started: now() - uint64(years/tick)}
	if age := time.Since(c.Since()); age < years-time.Minute || age > years+time.Minute {
		t.Errorf("it runs for %v", age)
	}
}

// TestFullDisk warns once, and writes all down when there is room again.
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
	f.began(f.begin(child), child.PID)
	if err := os.Rename(dir+".away", dir); err != nil {
		t.Fatal(err)
	}
	other, _ := sleeper(t)
	f.began(f.begin(other), other.PID)
	killed(t, path, nil)
	if _, left := open(t, path); len(left) != 2 || strings.Count(log.String(), "not written down") != 1 {
		t.Errorf("left: %+v, log:\n%s", left, &log)
	}
}

// TestRetry: a child that the disk did not take is written down when it can be, without another one.
func TestRetry(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "state")
	if err := os.Mkdir(dir, 0o700); err != nil {
		t.Fatal(err)
	}
	path := filepath.Join(dir, "children")
	f, _ := open(t, path)
	defer f.Close()
	f.size = 0 // the next line has the file written anew
	for _, move := range [][2]string{{dir, dir + ".away"}, {dir + ".away", dir}} {
		if err := os.Rename(move[0], move[1]); err != nil {
			t.Fatal(err)
		}
		if move[0] == dir {
			f.begin(Child{Group: "g", Name: "late"})
		}
		f.Retry()
	}
	if text, err := os.ReadFile(path); err != nil || !bytes.Contains(text, []byte("late")) {
		t.Errorf("%v, %s", err, text)
	}
}

// TestDiskThatStandsStill: children start and end while the disk takes nothing, and are written down when it does again. A pipe that nobody reads is such a disk.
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
	if _, err := file.Write(make([]byte, 64<<10)); err != nil { // all that it holds
		t.Fatal(err)
	}
	f.file = file
	child, _ := sleeper(t)
	done := make(chan struct{})
	go func() {
		defer close(done)
		f.began(f.begin(child), child.PID)
		child.Dir = "late"
		f.began(f.begin(child), child.PID)
	}()
	select {
	case <-done:
	case <-time.After(20 * time.Second):
		t.Error("a start waits for the disk")
	}
	if told := strings.Count(log.String(), "does not answer"); told != 1 {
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

// BenchmarkFork guards what the record of a child costs: two writes, and one read in /proc.
func BenchmarkFork(b *testing.B) {
	f, _, err := Open(filepath.Join(b.TempDir(), "children"), slog.New(slog.DiscardHandler))
	if err != nil {
		b.Fatal(err)
	}
	defer f.Close()
	costtest.Guard(b, costtest.Budget{Allocs: 40, Calls: 3.5}, func() {
		pid, _ := f.Fork(Child{Group: "g", Name: "p"}, func() (int, error) { return os.Getpid(), nil })
		f.Ended(pid, nil)
	})
}
