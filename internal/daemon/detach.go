package daemon

import (
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"syscall"

	"github.com/supvisors/supvisors/internal/supervisor/child"
)

// readyVariable is the environment variable that names the descriptor on which a detached daemon reports the
// result of its startup.
const readyVariable = "SUPVISORS_READY_FD"

// startedReport is the message that a daemon sends after a successful startup. Any other message is an error
// text.
const startedReport = "up"

// readyPipe connects a detached daemon to the command that started it, which waits for a single report. Further
// reports, and reports on a nil readyPipe, are dropped.
type readyPipe struct{ file *os.File }

// takeReadyPipe returns the pipe if detach started this process, and nil otherwise.
func takeReadyPipe() *readyPipe {
	fd, err := strconv.Atoi(os.Getenv(readyVariable))
	os.Unsetenv(readyVariable)
	if err != nil {
		return nil
	}
	syscall.CloseOnExec(fd)
	return &readyPipe{file: os.NewFile(uintptr(fd), "ready")}
}

// setProcessName restores the command name of a detached daemon, which was executed as /proc/self/exe, so that
// ps, pgrep and pidof find it. The kernel keeps a name of 15 characters for each thread. Errors are ignored.
func setProcessName(argv0 string) {
	threads, _ := filepath.Glob("/proc/self/task/*/comm")
	for _, thread := range threads {
		_ = os.WriteFile(thread, []byte(filepath.Base(argv0)), 0)
	}
}

// reportStarted notifies the waiting command that the daemon has started.
func (r *readyPipe) reportStarted() { r.send(startedReport) }

// reportFailure sends a startup error to the waiting command. It reports whether the error was delivered.
func (r *readyPipe) reportFailure(err error) bool { return r.send(err.Error()) }

func (r *readyPipe) send(report string) bool {
	if r == nil || r.file == nil {
		return false
	}
	_, err := r.file.WriteString(report)
	r.file.Close()
	r.file = nil
	return err == nil
}

// detach runs this executable again in a new process session without a terminal, because Go cannot fork. It
// waits until the new daemon reports success or an error, and returns the daemon's pid.
func detach(args []string, notify *notifier) (pid int, err error) {
	// The daemon must not keep a lock or a pipe open that it inherited from the calling script.
	if err := child.SetCloseOnExec(); err != nil {
		return 0, fmt.Errorf("detach: %w", err)
	}
	r, w, err := os.Pipe()
	if err != nil {
		return 0, fmt.Errorf("detach: %w", err)
	}
	defer r.Close()
	cmd := exec.Command(child.Self(), args[1:]...)
	cmd.Args[0] = args[0]
	cmd.Env = append(append(os.Environ(), readyVariable+"=3"), notify.environment()...)
	cmd.ExtraFiles = []*os.File{w}
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	err = cmd.Start()
	w.Close()
	if err != nil {
		return 0, fmt.Errorf("detach: %w", err)
	}
	// The new pid is announced at once, because the service manager accepts messages only from the main
	// process.
	notify.send(fmt.Sprintf("MAINPID=%d", cmd.Process.Pid))
	report, err := io.ReadAll(r)
	if err == nil && string(report) == startedReport {
		return cmd.Process.Pid, nil
	}
	// The failed daemon must have exited before its error is printed.
	end := cmd.Wait()
	switch {
	case err != nil:
		return 0, fmt.Errorf("detach: %w", err)
	case len(report) == 0:
		return 0, fmt.Errorf("the daemon exited during startup: %v", end)
	}
	return 0, errors.New(string(report))
}
