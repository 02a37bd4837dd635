package fork

import (
	"errors"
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
	other, err := os.Open(dir) // not for the program, though it may be inherited
	if err != nil {
		t.Fatal(err)
	}
	defer other.Close()
	if _, err := unix.FcntlInt(other.Fd(), unix.F_SETFD, 0); err != nil {
		t.Fatal(err)
	}
	signal.Notify(make(chan os.Signal, 1), syscall.SIGUSR1)
	defer signal.Reset(syscall.SIGUSR1)
	text, status := run(t, Command{Dir: dir, Env: []string{"GREETING=hello"}}, `echo "$GREETING"; pwd -P; cut -d' ' -f5 </proc/$$/stat; echo $$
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

func TestProgramGetsTheLimitThatThisProcessGot(t *testing.T) {
	want, err := exec.Command("/bin/sh", "-c", "ulimit -Sn").Output()
	if err != nil {
		t.Fatal(err)
	}
	if got, _ := run(t, Command{}, "ulimit -Sn"); got != string(want) {
		t.Errorf("limit of open files: %q, and with the standard library %q", got, want)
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

func TestSlowExecHoldsUpNothingElse(t *testing.T) {
	slow := filepath.Join(t.TempDir(), "slow")
	if out, err := exec.Command("cp", "/bin/sh", slow).CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	file, err := os.Open(slow)
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	if _, err := unix.FcntlInt(file.Fd(), unix.F_SETLEASE, unix.F_WRLCK); err != nil { // all others wait for the file to be opened
		t.Skip("the file system has no leases:", err)
	}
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

// TestManyFiles: with either fork, a program gets files with high numbers and no others, and this process keeps nothing of them.
func TestManyFiles(t *testing.T) {
	Reserve()
	if len(ledges) == 0 {
		t.Skip("close_range needs Linux 5.9 and must not be filtered; without it, a child copies all descriptors")
	}
	defer withoutClone3.Store(withoutClone3.Load())
	signal.Ignore(syscall.SIGUSR2)
	defer signal.Reset(syscall.SIGUSR2)
	for _, old := range []bool{false, true} {
		withoutClone3.Store(old)
		r, w, err := os.Pipe()
		if err != nil {
			t.Fatal(err)
		}
		defer r.Close()
		high, err := unix.FcntlInt(w.Fd(), unix.F_DUPFD_CLOEXEC, manyFiles)
		if w.Close(); err != nil {
			t.Fatal(err)
		}
		out := uintptr(high)
		c := start(t, &Command{Path: "/bin/sh", Args: []string{"sh", "-c", "kill -USR2 $$; echo /proc/$$/fd/*"}, Files: []uintptr{r.Fd(), out, out}})
		if c.ledge == nil || !c.Await(time.Minute) || c.Err() != nil || len(ledges) != cap(ledges) || c.script != nil {
			t.Fatalf("error %v, %d ledges are free, script %p", c.Err(), len(ledges), c.script)
		}
		unix.Close(high)
		text, _ := io.ReadAll(r)                                                         // it ends only if no slot has the pipe
		if status := wait(t, c); status != 0 || len(strings.Fields(string(text))) != 4 { // one is the folder itself
			t.Errorf("without clone3 %v: status %v, files %s", old, status, text)
		}
	}
}
