package daemontest

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"slices"
	"strings"
	"time"
)

// daemonVariable is set in the environment of a test binary that runs as the daemon.
const daemonVariable = "SUPVISORS_TEST_AS_DAEMON"

// IsDaemon reports whether a [Host] started this test binary to run as the daemon. It checks an environment
// variable that the daemon's child processes inherit, so it is true in those too. TestMain must therefore call
// fakeprog.Dispatch before IsDaemon.
func IsDaemon() bool { return os.Getenv(daemonVariable) != "" }

// Command returns a command that runs the host's binary with args, in the host's directory and with its tag. The caller
// may adjust the command before it runs it or passes it to Launch.
func (h *Host) Command(ctx context.Context, args ...string) *exec.Cmd {
	line := slices.Concat(h.Wrapper, []string{h.Binary}, args)
	cmd := exec.CommandContext(ctx, line[0], line[1:]...)
	cmd.Dir = h.Dir
	cmd.Env = slices.Concat(os.Environ(), h.Env, []string{h.Tag})
	if h.Binary == testBinary(h.T) {
		cmd.Env = append(cmd.Env, daemonVariable+"=1", "GORACE=atexit_sleep_ms=1")
	}
	cmd.WaitDelay = time.Second // A program of the daemon may keep the output pipes open.
	return cmd
}

// A Result is the exit status and the output of a command.
type Result struct {
	Code           int
	Stdout, Stderr string
}

// Run runs the host's binary with args until it exits. A nonzero exit status does not fail the test.
func (h *Host) Run(args ...string) Result {
	h.T.Helper()
	ctx, cancel := context.WithTimeout(h.T.Context(), h.Timeout)
	defer cancel()
	var stdout, stderr strings.Builder
	cmd := h.Command(ctx, args...)
	cmd.Stdout = &stdout
	cmd.Stderr = &stderr
	err := cmd.Run()
	_, exited := errors.AsType[*exec.ExitError](err)
	if err != nil && !exited || ctx.Err() != nil {
		h.T.Fatalf("%q: %v\n%s%s", args, err, &stdout, &stderr)
	}
	return Result{Code: cmd.ProcessState.ExitCode(), Stdout: stdout.String(), Stderr: stderr.String()}
}

// MustRun is like Run, but ends the test unless the exit status is 0. It returns the standard output.
func (h *Host) MustRun(args ...string) string {
	h.T.Helper()
	r := h.Run(args...)
	if r.Code != 0 {
		h.T.Fatalf("%q: exit status %d\n%s%s", args, r.Code, r.Stdout, r.Stderr)
	}
	return r.Stdout
}
