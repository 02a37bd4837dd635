package crash

import (
	"bytes"
	"fmt"
	"log/slog"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/child"
)

func all(string) bool { return true }

func open(t *testing.T, path string) *Store {
	s := Open(path, slog.New(slog.DiscardHandler))
	t.Cleanup(s.Close)
	return s
}

func show(reports []Report) string {
	var text []string
	for _, r := range reports {
		text = append(text, fmt.Sprintf("%s %d: %d", r.Name, r.Number, r.PID))
	}
	return strings.Join(text, ", ")
}

func TestReports(t *testing.T) {
	path := filepath.Join(t.TempDir(), "crashes")
	s := open(t, path)
	if found := s.Select(all); len(found) > 0 {
		t.Errorf("found %s", show(found))
	}
	if _, err := os.Stat(path); err == nil {
		t.Error("there is a file before anything has crashed")
	}
	for pid := range 12 {
		s.Add(Report{Name: "a", PID: pid + 1})
	}
	s.Add(Report{Name: "b", PID: 99, Output: []string{"\x1b[1m<&>"}})
	s.Close()
	s = open(t, path)
	s.Add(Report{Name: "b", PID: 100})
	want := "b 1: 100, b 2: 99, a 1: 12, a 2: 11, a 3: 10, a 4: 9, a 5: 8, a 6: 7, a 7: 6, a 8: 5, a 9: 4, a 10: 3"
	found := s.Select(all)
	if got := show(found); got != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
	if got := fmt.Sprintf("%q %q", found[0].Output, found[1].Output); got != `[] ["\x1b[1m<&>"]` {
		t.Errorf("got %s", got)
	}
	if got := show(s.Select(func(name string) bool { return name == "b" })); got != "b 1: 100, b 2: 99" {
		t.Errorf("of b: %s", got)
	}
}

// TestDamage checks that a partial line left by a kill or a full disk is skipped without affecting other
// reports.
func TestDamage(t *testing.T) {
	path := filepath.Join(t.TempDir(), "crashes")
	text := `{"name":"a","pid":1,"later":{"x":[1]}}` + "\nnoise\n" + `{"name":"a","pid":2}` + "\n" + `{"name":"a","pi`
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	s := open(t, path)
	if got := show(s.Select(all)); got != "a 1: 2, a 2: 1" {
		t.Errorf("found %s", got)
	}
	s.Add(Report{Name: "a", PID: 3})
	if got := show(s.Select(all)); got != "a 1: 3, a 2: 2, a 3: 1" {
		t.Errorf("found %s", got)
	}
	if data, err := os.ReadFile(path); err != nil || !bytes.Contains(data, []byte(`"later":{"x":[1]}`)) {
		t.Errorf("members of a later release are lost: %s, %v", data, err)
	}
}

func TestFileIsBounded(t *testing.T) {
	path := filepath.Join(t.TempDir(), "crashes")
	s := open(t, path)
	words := []string{strings.Repeat("x", 16<<10)}
	s.Add(Report{Name: "quiet", PID: 7})
	for pid := range 80 {
		s.Add(Report{Name: "a", PID: pid, Output: words})
		s.Select(all)
	}
	info, err := os.Stat(path)
	if err != nil || info.Size() > 1<<20 {
		t.Errorf("the file has %d bytes, %v", info.Size(), err)
	}
	if got := show(s.Select(all)); !strings.HasPrefix(got, "a 1: 79, ") ||
		!strings.HasSuffix(got, "a 10: 70, quiet 1: 7") {
		t.Errorf("found %s", got)
	}
}

// TestDiskRefuses checks that a write failure is logged once, and that the reports stay readable and are
// written when the disk recovers.
func TestDiskRefuses(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "gone")
	var said bytes.Buffer
	s := Open(filepath.Join(dir, "crashes"), slog.New(slog.NewTextHandler(&said, nil)))
	for pid := range 2 {
		s.Add(Report{Name: "a", PID: pid + 1})
		s.Select(all)
	}
	if got := show(s.Select(all)); got != "a 1: 2, a 2: 1" {
		t.Errorf("found %s", got)
	}
	if err := os.Mkdir(dir, 0o700); err != nil {
		t.Fatal(err)
	}
	s.Add(Report{Name: "a", PID: 3})
	s.Close()
	if got := show(open(t, s.file.Path).Select(all)); got != "a 1: 3, a 2: 2, a 3: 1" {
		t.Errorf("written %s", got)
	}
	if n := strings.Count(said.String(), "cannot be written"); n != 1 {
		t.Errorf("told %d times: %s", n, said.String())
	}
}

func TestOf(t *testing.T) {
	begun := time.Now()
	info := process.Info{
		Group: "shop",
		Name:  "web",
		State: process.Exited,
		Start: begun,
		Stop:  begun.Add(1234 * time.Millisecond),
	}
	early := info
	early.State, early.SpawnErr = process.Backoff, "Exited too quickly"
	deployed := info
	deployed.Rollout.Name = "release 2 of shop"
	late, bad := info, info
	late.SpawnErr, bad.SpawnErr = "time_limit: stopped after 60 seconds", "Bad exit code 3"
	late.SpawnErrKind, bad.SpawnErrKind = process.SpawnErrTimeLimit, process.SpawnErrBadExit
	for name, c := range map[string]struct {
		crash child.Crash
		want  string
	}{
		"status": {
			child.Crash{Info: bad, Status: 3 << 8, Output: []string{"a", "why", " "}},
			"3 : shop:web crashed after 1.2s: exit status 3, last output: why",
		},
		"signal": {
			child.Crash{Info: info, Status: syscall.WaitStatus(syscall.SIGSEGV)},
			"-1 SIGSEGV: shop:web crashed after 1.2s: terminated by SIGSEGV",
		},
		"roll-out": {child.Crash{Info: deployed, Status: 1 << 8},
			"1 : shop:web crashed after 1.2s: exit status 1, started by release 2 of shop"},
		"early": {child.Crash{Info: early}, "0 : shop:web crashed after 1.2s: Exited too quickly, exit status 0"},
		"late": {
			child.Crash{Info: late, Status: syscall.WaitStatus(syscall.SIGTERM)},
			"-1 SIGTERM: shop:web crashed after 1.2s: time_limit: stopped after 60 seconds, terminated by SIGTERM",
		},
		"left": {
			child.Crash{Info: info, Status: process.Unwatched},
			"-1 : shop:web crashed after 1.2s: exit status unknown",
		},
	} {
		r := NewReport(c.crash)
		if got := fmt.Sprintf("%d %s: %s", r.Status, r.Signal, r.Text); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestCore(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "100%[x]")
	if err := os.Mkdir(dir, 0o700); err != nil {
		t.Fatal(err)
	}
	for name, c := range map[string]struct {
		pattern string
		uses    bool
		file    string // file is the core file that the test creates.
		found   bool
	}{
		"plain":          {"core", false, "core", true},
		"with pid":       {"core", true, "core.42", true},
		"pid and name":   {"core.%e.%p", true, "core.sh.42", true},
		"of another":     {"core.%e.%p", true, "core.sh.43", false},
		"to a program":   {"|/usr/lib/systemd/systemd-coredump %P", false, "core", false},
		"absolute":       {strings.ReplaceAll(dir, "%", "%%") + "/%h-%p", false, "box-42", true},
		"none is wanted": {"", false, "core", false},
	} {
		t.Run(name, func(t *testing.T) {
			started := time.Now().Add(-time.Second) // The kernel's clock for files lags behind.
			path := filepath.Join(dir, c.file)
			if err := os.WriteFile(path, nil, 0o600); err != nil {
				t.Fatal(err)
			}
			defer os.Remove(path)
			want := ""
			if c.found {
				want = path
			}
			d := coreDump{dir: dir, pid: 42, since: started}
			if got := d.findByPattern(c.pattern, c.uses); got != want {
				t.Errorf("found %q, want %q", got, want)
			}
			if d.since = time.Now().Add(time.Hour); d.findByPattern(c.pattern, c.uses) != "" {
				t.Error("found one of a run before")
			}
		})
	}
}

// TestOutOfMemory checks the detection of OOM kills from kernel messages, including a pid that was reused.
func TestOutOfMemory(t *testing.T) {
	for message, want := range map[string]int{
		"3,412,5140900,-;Out of memory: Killed process 123 (python3) total-vm:25, anon-rss:24\n SUBSYSTEM=x": 123,
		"3,412,5140900,-;Memory cgroup out of memory: Killed process 7 (a b) total-vm:25":                    7,
		"6,412,5140900,-;EXT4-fs (vda): mounted filesystem":                                                  0,
		"3,412;Killed process 7 (a)": 0,
		"":                           0,
	} {
		pid, at, ok := parseOOMKill(message)
		if ok != (want > 0) || ok && (pid != want || at != 5140900*time.Microsecond) {
			t.Errorf("%q: %d, %s, %v", message, pid, at, ok)
		}
	}
	ended := time.Now()
	for at, want := range map[time.Duration]string{
		-time.Second:                "x; " + outOfMemory,
		-100 * 365 * 24 * time.Hour: "x",
	} {
		r := Report{PID: 7, Text: "x", killedAt: ended}
		if r.complete(func() map[int]time.Time { return map[int]time.Time{7: ended.Add(at)} }); r.Text != want {
			t.Errorf("%s from its end: %s", at, r.Text)
		}
	}
	const year = 365 * 24 * time.Hour
	for _, tt := range []struct {
		apart, up time.Duration
		want      bool
	}{
		{time.Second, time.Minute, true},
		{-time.Minute, time.Hour, false},
		{time.Hour, year, true},
		{-time.Hour, year, true},
		{24 * time.Hour, year, false},
	} {
		if got := isSameEvent(ended.Add(tt.apart), ended, tt.up); got != tt.want {
			t.Errorf("%s apart after %s: %v", tt.apart, tt.up, got)
		}
	}
	var host kernelLog
	defer host.close()
	host.readOOMKills() // The call must not block waiting for new messages.
}

// The report of a kill may come after another report has read the kernel's message.
func TestKernelLogRemembersKills(t *testing.T) {
	ends, err := unix.Socketpair(unix.AF_UNIX, unix.SOCK_SEQPACKET|unix.SOCK_NONBLOCK|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer unix.Close(ends[1])
	log := kernelLog{fd: ends[0], opened: true}
	defer log.close()
	kill := func(pid int) map[int]time.Time {
		if _, err := unix.Write(ends[1], fmt.Appendf(nil, "3,412,5140900,-;Out of memory: Killed process %d (a)",
			pid)); err != nil {
			t.Fatal(err)
		}
		return log.readOOMKills()
	}
	kill(7)
	if got := slices.Sorted(maps.Keys(kill(8))); !slices.Equal(got, []int{7, 8}) {
		t.Errorf("killed: %v, want 7 and 8", got)
	}
	for pid := range 3 * maxBuffered {
		if kills := kill(pid); kills[pid].IsZero() || len(kills) > maxBuffered+1 {
			t.Fatalf("after %d kills it knows %d, the last at %v", pid+1, len(kills), kills[pid])
		}
	}
}
