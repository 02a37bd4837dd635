package tagtest

import (
	"crypto/rand"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"
)

// Variable is the name of the environment variable in the tags that New returns.
const Variable = "SUPVISORS_TEST_TAG"

// janitorVariable turns a test binary into the janitor of another one. Its value is the prefix of the tags to kill.
const janitorVariable = "SUPVISORS_TEST_JANITOR"

// killTimeout is how long killed processes may take to end.
const killTimeout = 30 * time.Second

var (
	tagPrefix = Variable + "=" + rand.Text() + "-" // All tags of this test binary begin with it.
	tagCount  atomic.Int64
)

// New returns a unique tag, "NAME=value", for the environment of the processes that a test starts.
//
// If a process with the tag outlives the test, the test fails and the process is killed. Cleanup functions do not run
// when the test binary panics, times out or is killed. In those cases a janitor process kills the tagged processes.
func New(t testing.TB) string {
	t.Helper()
	if err := startJanitor(); err != nil {
		t.Fatalf("cannot start the process that cleans up after the test binary: %v", err)
	}
	tag := fmt.Sprint(tagPrefix, tagCount.Add(1))
	t.Cleanup(func() {
		if !t.Failed() && !t.Skipped() { // A test that ended early had no chance to stop its processes.
			for _, pid := range Find(tag) {
				t.Errorf("process %d was left behind: %s", pid, commandLine(pid))
			}
		}
		Kill(t, tag, killTimeout)
	})
	return tag
}

func commandLine(pid int) string {
	data, _ := os.ReadFile(fmt.Sprintf("/proc/%d/cmdline", pid)) // The process may have ended since.
	return strings.TrimSpace(strings.ReplaceAll(string(data), "\x00", " "))
}

// startJanitor starts a copy of the test binary, which init turns into the janitor. A shell starts it in the
// background, so that it is not a child of this process: code under test may wait for all children.
var startJanitor = sync.OnceValue(func() error {
	self, err := os.Executable()
	if err != nil {
		return err
	}
	// The write end is a bare descriptor, which no finalizer closes. It stays open until this process ends.
	var pipe [2]int
	if err := syscall.Pipe2(pipe[:], syscall.O_CLOEXEC); err != nil {
		return err
	}
	r := os.NewFile(uintptr(pipe[0]), "janitor")
	defer r.Close()
	cmd := exec.Command("/bin/sh", "-c", `"$0" <&3 &`, self)
	cmd.Env = []string{janitorVariable + "=" + tagPrefix, "GORACE=atexit_sleep_ms=1"}
	cmd.ExtraFiles = []*os.File{r}
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true} // Ctrl-C must not end the janitor together with the tests.
	return cmd.Run()
})

// init runs the janitor, so that test packages need no TestMain for it.
func init() {
	prefix := os.Getenv(janitorVariable)
	if !strings.HasPrefix(prefix, Variable+"=") {
		return
	}
	io.Copy(io.Discard, os.Stdin) // The kernel closes the pipe when the test binary ends, however it ends.
	killMatching(func(entry string) bool { return strings.HasPrefix(entry, prefix) }, killTimeout)
	os.Exit(0)
}
