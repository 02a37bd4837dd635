package fork

import (
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"runtime"
	"strings"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

// run starts a shell script and returns what it prints, and how it ends.
func run(t *testing.T, cmd Command, script string) (string, syscall.WaitStatus) {
	t.Helper()
	r, w, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	cmd.Path, cmd.Args, cmd.Files = "/bin/sh", []string{"sh", "-c", script}, []uintptr{w.Fd(), w.Fd(), 2}
	c := start(t, &cmd)
	w.Close()
	if !c.Await(time.Minute) {
		t.Fatal("the exec does not end")
	}
	text, err := io.ReadAll(r)
	if err != nil {
		t.Fatal(err)
	}
	return string(text), wait(t, c)
}

func start(t *testing.T, cmd *Command) *Child {
	t.Helper()
	c, err := Start(cmd)
	if err != nil {
		t.Fatal(err)
	}
	return c
}

func wait(t *testing.T, c *Child) (status syscall.WaitStatus) {
	t.Helper()
	for {
		switch _, err := syscall.Wait4(c.PID, &status, 0, nil); err {
		case nil:
			return status
		case syscall.EINTR:
		default:
			t.Fatal(err)
		}
	}
}

func TestProgramGetsWhatWasAsked(t *testing.T) {
	dir := t.TempDir()
	// The program must not inherit this descriptor, even without close-on-exec.
	other, err := os.Open(dir)
	if err != nil {
		t.Fatal(err)
	}
	defer other.Close()
	if _, err := unix.FcntlInt(other.Fd(), unix.F_SETFD, 0); err != nil {
		t.Fatal(err)
	}
	signal.Notify(make(chan os.Signal, 1), syscall.SIGUSR1)
	defer signal.Reset(syscall.SIGUSR1)
	text, status := run(t, Command{Dir: dir, Env: []string{"GREETING=hello"}},
		`echo "$GREETING"; pwd -P; cut -d' ' -f5 </proc/$$/stat; echo $$
		grep SigBlk /proc/self/status; ls /proc/self/fd | wc -l; kill -USR1 $$`)
	lines := strings.Fields(text)
	real, _ := filepath.EvalSymlinks(dir)
	if len(lines) != 7 || lines[0] != "hello" || lines[1] != real || lines[2] != lines[3] {
		t.Fatalf("environment, directory, process group, pid: %q", lines)
	}
	if got := strings.Join(lines[4:], " "); got != "SigBlk: 0000000000000000 4" {
		t.Errorf("signals and descriptors: %s", got)
	}
	if !status.Signaled() || status.Signal() != syscall.SIGUSR1 {
		t.Errorf("a signal that this process catches ended it with %v", status)
	}
}

func TestGapsInFilesAreClosed(t *testing.T) {
	const script = "cd /proc/self/fd; test ! -e 0 -a ! -e 3 -a -e 4"
	files := []uintptr{NoFile, 1, 2, NoFile, 0}
	c := start(t, &Command{Path: "/bin/sh", Args: []string{"sh", "-c", script}, Files: files})
	if status := wait(t, c); !c.Await(time.Minute) || status != 0 {
		t.Errorf("the child ended with %v", status)
	}
}

func TestRefusedCgroupFailsOnlyItsStart(t *testing.T) {
	before := Unsupported() == nil
	if _, err := Start(&Command{Path: "/bin/true", Args: []string{"true"}, Cgroup: t.TempDir()}); err == nil {
		t.Error("a child was created in a folder that is no cgroup")
	}
	if before && Unsupported() != nil {
		t.Error("later starts use the fallback")
	}
}

func TestErrTellsWhyThereIsNoProgram(t *testing.T) {
	dir := t.TempDir()
	for _, cmd := range []Command{
		{Path: filepath.Join(dir, "missing")},
		{Path: "/bin/sh", Dir: filepath.Join(dir, "missing")},
	} {
		cmd.Args, cmd.Files = []string{"it"}, []uintptr{0, 1, 2}
		c := start(t, &cmd)
		if !c.Await(time.Minute) {
			t.Fatal("the child does neither start nor end")
		}
		if err := c.Err(); !errors.Is(err, unix.ENOENT) {
			t.Errorf("%+v: %v", cmd, err)
		}
		if status := wait(t, c); status.ExitStatus() != exitNotStarted {
			t.Errorf("%+v ended with %v", cmd, status)
		}
	}
}

// slowProgram returns a program whose exec blocks until the test ends.
func slowProgram(t *testing.T) string {
	t.Helper()
	slow := filepath.Join(t.TempDir(), "slow")
	if out, err := exec.Command("cp", "/bin/sh", slow).CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	file, err := os.Open(slow)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { file.Close() })
	// A write lease blocks every other attempt to open the file.
	if _, err := unix.FcntlInt(file.Fd(), unix.F_SETLEASE, unix.F_WRLCK); err != nil {
		t.Skip("the file system has no leases:", err)
	}
	return slow
}

func TestSlowExecHoldsUpNothingElse(t *testing.T) {
	slow := slowProgram(t)
	c := start(t, &Command{Path: slow, Args: []string{"slow"}, Files: []uintptr{0, 1, 2}})
	if c.Await(time.Millisecond) {
		t.Fatal("the exec did not have to wait")
	}
	runtime.GC()
	if text, _ := run(t, Command{}, "echo and I"); text != "and I\n" {
		t.Errorf("another program printed %q", text)
	}
	if c.Await(0) {
		t.Fatal("the exec has ended too early")
	}
	if err := syscall.Kill(c.PID, syscall.SIGKILL); err != nil {
		t.Fatal(err)
	}
	if status := wait(t, c); !c.Await(time.Minute) || status.Signal() != syscall.SIGKILL {
		t.Errorf("the child ended with %v", status)
	}
}

// A child that hangs in its exec must not keep the pipe of another program open, with or without close_range.
func TestSlowExecHoldsNoOtherDescriptor(t *testing.T) {
	original := hasCloseRange
	defer func() { hasCloseRange = original }()
	for _, useCloseRange := range []bool{original(), false} {
		hasCloseRange = func() bool { return useCloseRange }
		slow := slowProgram(t)
		var pipe [2]int
		if err := unix.Pipe2(pipe[:], unix.O_CLOEXEC); err != nil {
			t.Fatal(err)
		}
		high, err := unix.FcntlInt(uintptr(pipe[1]), unix.F_DUPFD_CLOEXEC, 700)
		if err != nil {
			t.Fatal(err)
		}
		c := start(t, &Command{Path: slow, Args: []string{"slow"}, Files: []uintptr{0, 1, 2}})
		unix.Close(pipe[1])
		unix.Close(high)
		if !awaitEOF(pipe[0], 20*time.Second) {
			t.Errorf("close_range %v: the child keeps the pipe open", useCloseRange)
		}
		if c.Await(0) {
			t.Errorf("close_range %v: the exec has ended too early", useCloseRange)
		}
		unix.Close(pipe[0])
		syscall.Kill(c.PID, syscall.SIGKILL)
		c.Await(time.Minute)
		wait(t, c)
	}
}

// TestFileLimit pins how readOriginalLimit finds the limit that the Go runtime has replaced. The test binary runs
// again, with a soft limit of 300.
func TestFileLimit(t *testing.T) {
	if os.Getenv("FORK_TEST_LIMIT") == "" {
		script := fmt.Sprintf(`ulimit -Sn 300; exec "$0" -test.run '^%s$'`, t.Name())
		cmd := exec.Command("/bin/sh", "-c", script, os.Args[0])
		cmd.Env = append(os.Environ(), "FORK_TEST_LIMIT=300")
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Fatalf("%v: %s", err, out)
		}
		return
	}
	var raised unix.Rlimit
	unix.Getrlimit(unix.RLIMIT_NOFILE, &raised)
	check := func(when string, wantProgram, wantOwn uint64) {
		t.Helper()
		got, _ := run(t, Command{}, "ulimit -Sn")
		var own unix.Rlimit
		unix.Getrlimit(unix.RLIMIT_NOFILE, &own)
		if got != fmt.Sprintln(wantProgram) || own.Cur != wantOwn {
			t.Errorf("%s: the program has %q and this process %d, want %d and %d", when, got, own.Cur, wantProgram,
				wantOwn)
		}
	}
	check("at first", 300, raised.Max-1)
	undo := LowerFileLimit()
	check("after LowerFileLimit", 300, 300)
	undo()
	check("after its undo", 300, raised.Max-1)

	cloneErrno.Store(uintptr(unix.EINVAL))
	check("with the fallback", 300, 300)
	cloneErrno.Store(0)

	if err := SetFileLimit(raised); err != nil {
		t.Fatal(err)
	}
	check("after SetFileLimit to the value of the runtime", raised.Cur, raised.Cur)
}
