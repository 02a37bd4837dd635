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

	// janitorPipe is the janitor's standard input. It is never written to, and stays open until this process ends.
	janitorPipe io.WriteCloser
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

// startJanitor starts a copy of the test binary, which init turns into the janitor.
var startJanitor = sync.OnceValue(func() (err error) {
	cmd := exec.Command("/proc/self/exe")
	cmd.Args = []string{"test-janitor"}
	cmd.Env = []string{janitorVariable + "=" + tagPrefix, "GORACE=atexit_sleep_ms=1"}
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true} // Ctrl-C must not end the janitor together with the tests.
	janitorPipe, err = cmd.StdinPipe()
	if err != nil {
		return err
	}
	if err := cmd.Start(); err != nil {
		return err
	}
	return cmd.Process.Release() // The janitor outlives this process.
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
