package daemontest

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"sync"
	"syscall"
	"time"
)

// A Daemon is one run of a daemon in the foreground. A Daemon in which only Host is set stands for a node that has not
// been started yet, and supports only the methods of Host.
type Daemon struct {
	*Host
	Cmd *exec.Cmd // Cmd.ProcessState may be read once Exited reports true.

	stderr lockedBuffer
	exited chan struct{} // exited is closed when Cmd.Wait has returned.
}

// Start starts a daemon with the configuration file "conf" and any further args, and waits until it has written its
// pid file.
func (h *Host) Start(args ...string) *Daemon {
	h.T.Helper()
	d := h.StartNoWait(args...)
	h.Until("the daemon is up", func() bool { return h.Read("pid") == fmt.Sprintln(d.Cmd.Process.Pid) })
	return d
}

// StartNoWait is like Start, but returns as soon as the process exists.
func (h *Host) StartNoWait(args ...string) *Daemon {
	h.T.Helper()
	return h.Launch(h.Command(context.Background(), append([]string{"-n", "-c", h.Path("conf")}, args...)...))
}

// Launch starts cmd, which must have the host's tag in its environment, as a result of Command does. Unless cmd says
// otherwise, the standard output is appended to the host's file "stdout", and Stderr returns the standard error.
func (h *Host) Launch(cmd *exec.Cmd) *Daemon {
	h.T.Helper()
	d := &Daemon{Host: h, Cmd: cmd, exited: make(chan struct{})}
	if cmd.Stdout == nil {
		file, err := os.OpenFile(h.Path("stdout"), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
		if err != nil {
			h.T.Fatal(err)
		}
		defer file.Close()
		cmd.Stdout = file
	}
	if cmd.Stderr == nil {
		cmd.Stderr = &d.stderr
	}
	if err := cmd.Start(); err != nil {
		h.T.Fatal(err)
	}
	go func() {
		defer close(d.exited)
		cmd.Wait() // The outcome is in cmd.ProcessState.
	}()
	h.T.Cleanup(d.cleanUp)
	return d
}

// cleanUp kills a daemon that is still running. It runs before the cleanup functions that the test registered earlier,
// such as one that unmounts the daemon's disk.
func (d *Daemon) cleanUp() {
	if !d.T.Failed() && !d.T.Skipped() && !d.exitsWithin(d.Timeout) {
		d.T.Errorf("daemon %d was left running", d.Cmd.Process.Pid)
	}
	d.Cmd.Process.Kill() // An error means that the daemon has already exited.
	if d.T.Failed() && d.Stderr() != "" {
		d.T.Logf("standard error of daemon %d:\n%s", d.Cmd.Process.Pid, d.Stderr())
	}
}

// Stderr returns what the daemon has written to its standard error so far.
func (d *Daemon) Stderr() string { return d.stderr.String() }

// Signal sends a signal to the daemon, which must still be running.
func (d *Daemon) Signal(sig syscall.Signal) {
	d.T.Helper()
	if err := d.Cmd.Process.Signal(sig); err != nil {
		d.T.Fatalf("cannot send signal %q to the daemon: %v", sig, err)
	}
}

// Done returns a channel that is closed when the daemon has exited.
func (d *Daemon) Done() <-chan struct{} { return d.exited }

// Exited reports whether the daemon has exited.
func (d *Daemon) Exited() bool {
	select {
	case <-d.exited:
		return true
	default:
		return false
	}
}

func (d *Daemon) exitsWithin(timeout time.Duration) bool {
	select {
	case <-d.exited:
		return true
	case <-time.After(timeout):
		return false
	}
}

// Wait waits until the daemon exits, and returns its exit status, or -1 if a signal killed it.
func (d *Daemon) Wait() int {
	d.T.Helper()
	if !d.exitsWithin(d.Timeout) {
		d.T.Fatalf("timed out after %v waiting until the daemon exits", d.Timeout)
	}
	return d.Cmd.ProcessState.ExitCode()
}

// Stop shuts the daemon down with SIGTERM. It checks that the exit status is 0 and that the host is clean afterwards.
func (d *Daemon) Stop() {
	d.T.Helper()
	d.Cmd.Process.Signal(syscall.SIGTERM) // The daemon may have exited already. Its status counts all the same.
	if code := d.Wait(); code != 0 {
		d.T.Fatalf("the daemon exited with status %d, want 0", code)
	}
	d.CheckClean()
}

// Kill kills only the daemon, and waits until it has exited. Its watchdog then stops the programs that fail over.
func (d *Daemon) Kill() {
	d.T.Helper()
	d.Cmd.Process.Kill() // An error means that the daemon has already exited.
	d.Wait()
}

// lockedBuffer collects output that a test may read while a process still writes it.
type lockedBuffer struct {
	mu   sync.Mutex
	text strings.Builder
}

func (b *lockedBuffer) Write(p []byte) (int, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.text.Write(p)
}

func (b *lockedBuffer) String() string {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.text.String()
}
