package supervisor

import (
	"fmt"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/supervisor/fork"
)

// withFiles sets the soft limit of open files for the test.
func withFiles(t *testing.T, soft uint64) {
	t.Helper()
	var old unix.Rlimit
	if err := unix.Getrlimit(unix.RLIMIT_NOFILE, &old); err != nil {
		t.Fatal(err)
	}
	if err := unix.Setrlimit(unix.RLIMIT_NOFILE, &unix.Rlimit{Cur: soft, Max: old.Max}); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { unix.Setrlimit(unix.RLIMIT_NOFILE, &old) })
}

func TestRaiseLimits(t *testing.T) {
	for _, c := range []struct {
		name  string
		soft  uint64
		min   uint64
		after uint64
		note  string
	}{
		{"raised", 300, 500, 500, "Increased RLIMIT_NOFILE limit to 500"},
		{"enough", 700, 500, 700, ""},
		{"exact", 1500, 1500, 1500, ""},
		{"more than enough", 3000, 1500, 3000, ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			withFiles(t, c.soft)
			notes, err := RaiseLimits(c.min, 1)
			if err != nil {
				t.Fatal(err)
			}
			if got := strings.Join(notes, "; "); got != c.note {
				t.Errorf("notes %q, want %q", got, c.note)
			}
			child := exec.Command("/bin/cat")
			stdin, err := child.StdinPipe()
			if err != nil {
				t.Fatal(err)
			}
			if err := child.Start(); err != nil {
				t.Fatal(err)
			}
			var got unix.Rlimit
			if err := unix.Prlimit(child.Process.Pid, unix.RLIMIT_NOFILE, nil, &got); err != nil || got.Cur != c.after {
				t.Errorf("a child has %d files, %v; want %d", got.Cur, err, c.after)
			}
			stdin.Close()
			_ = child.Wait() // The reaper of another test may have collected the child first.
		})
	}
}

// TestLimitsHiddenByTheRuntime starts a process with a soft limit that the Go runtime raises before user code
// can read it.
func TestLimitsHiddenByTheRuntime(t *testing.T) {
	// This branch runs in the subprocess.
	if min, err := strconv.ParseUint(os.Getenv("MINFDS"), 10, 64); err == nil {
		_, err := RaiseLimits(min, 1)
		shell := fork.Command{Path: "/bin/sh", Args: []string{"sh", "-c", "ulimit -n"}, Files: []uintptr{0, 1, 2}}
		if c, err := fork.Start(&shell); err == nil && c.Await(time.Minute) {
			unix.Wait4(c.PID, nil, 0, nil)
		}
		fmt.Print(err)
		os.Exit(0)
	}
	for _, c := range []struct{ soft, min, after int }{
		{3000, 1500, 3000},
		{1200, 1500, 1500},
		{1200, 1024, 1200},
		{512, 1024, 1024},
	} {
		cmd := exec.Command("/bin/sh", "-c", fmt.Sprintf(`ulimit -Sn %d; exec "$0" -test.run "^%s$"`, c.soft, t.Name()),
			os.Args[0])
		cmd.Env = append(os.Environ(), fmt.Sprint("MINFDS=", c.min))
		if out, err := cmd.CombinedOutput(); err != nil || string(out) != fmt.Sprintf("%d\n<nil>", c.after) {
			t.Errorf("started with %d, minfds=%d: a child has %s, %v; want %d", c.soft, c.min, out, err, c.after)
		}
	}
}

func TestRaiseLimitsBeyondTheSystem(t *testing.T) {
	_, err := RaiseLimits(1<<40, 1)
	if err == nil {
		t.Fatal("the limit was raised")
	}
	const begin = `The minimum number of file descriptors required to run this process is 1099511627776 as per the "minfds" command-line argument`
	if !strings.HasPrefix(err.Error(), begin) {
		t.Errorf("text %q", err)
	}
}
