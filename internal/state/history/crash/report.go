package crash

import (
	"fmt"
	"strings"
	"syscall"
	"time"

	"github.com/supvisors/supvisors/internal/lib/posix"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/state/history"
	"github.com/supvisors/supvisors/internal/supervisor/child"
)

// Report describes the unexpected exit of a process.
type Report struct {
	// Number ranks the reports of one process, starting with 1 for the newest.
	Number int    `json:"-" xmlrpc:"number"`
	Time   string `json:"time" xmlrpc:"time"`
	Node   string `json:"-" xmlrpc:"node"`
	Name   string `json:"name" xmlrpc:"name"`
	PID    int    `json:"pid" xmlrpc:"pid"`
	// Status is the exit status, or -1 if a signal terminated the process.
	Status int    `json:"status" xmlrpc:"status"`
	Signal string `json:"signal,omitempty" xmlrpc:"signal"`
	Core   string `json:"core,omitempty" xmlrpc:"core"`
	// Uptime is how long the process ran, in seconds.
	Uptime float64 `json:"uptime" xmlrpc:"uptime"`
	// CPU is the processor time that the process used, in seconds.
	CPU float64 `json:"cpu" xmlrpc:"cpu"`
	// Memory is the peak memory use in bytes, or 0 if it is unknown.
	Memory float64  `json:"memory" xmlrpc:"memory"`
	Output []string `json:"output,omitempty" xmlrpc:"output"`
	// Around holds the history records from around the time of the crash.
	Around []history.Record `json:"-" xmlrpc:"around"`
	Text   string           `json:"text" xmlrpc:"text"`
	// Cause explains the signal, as in an OOM kill. It is empty if no explanation is known.
	Cause string `json:"cause,omitempty" xmlrpc:"-"`

	// dump describes the core file to locate before the report is written. It is nil if there is none.
	dump *coreDump
	// killedAt is the exit time of a process that received SIGKILL, possibly from the OOM killer. It is zero
	// otherwise.
	killedAt time.Time
}

// complete adds the details that are slow to find: the core file and an OOM kill. The kills function returns
// the times of OOM kills by pid.
func (r *Report) complete(kills func() map[int]time.Time) {
	if r.dump != nil {
		r.Core = r.dump.find()
		r.dump = nil
	}
	if r.killedAt.IsZero() {
		return
	}
	if at, found := kills()[r.PID]; found && isSameEvent(at, r.killedAt, posix.Monotonic()) {
		r.Cause = outOfMemory
		r.Text += "; " + r.Cause
	}
	r.killedAt = time.Time{}
}

// When returns the report's Time as a time.Time.
func (r *Report) When() time.Time {
	// Parsing does not fail, because the store itself formatted the time.
	t, _ := time.Parse(history.TimeFormat, r.Time)
	return t
}

// LastLine returns the last non-blank line of output, or "" if there is none.
func LastLine(output []string) string {
	for i := len(output) - 1; i >= 0; i-- {
		if strings.TrimSpace(output[i]) != "" {
			return output[i]
		}
	}
	return ""
}

// NewReport returns the report for a crash.
func NewReport(c child.Crash) Report {
	i := &c.Info
	uptime := i.Stop.Sub(i.Start)
	status, exitText := process.ExitText(c.Status)
	r := Report{
		Name:   i.Namespec().String(),
		PID:    c.PID,
		Status: status,
		Uptime: uptime.Seconds(),
		CPU:    c.CPU.Seconds(),
		Memory: float64(c.Memory),
		Output: c.Output,
	}
	if c.Status != process.Unwatched && c.Status.Signaled() {
		r.Signal = process.SignalName(c.Status.Signal())
		if c.Status.Signal() == syscall.SIGKILL {
			r.killedAt = i.Stop
		}
		if c.Status.CoreDump() {
			r.dump = &coreDump{dir: c.Dir, pid: c.PID, since: i.Start}
		}
	}
	// For SpawnErrBadExit, the exit text already contains the same information.
	if i.SpawnErr != "" && i.SpawnErrKind != process.SpawnErrBadExit {
		exitText = i.SpawnErr + ", " + exitText
	}
	r.Text = fmt.Sprintf("%s crashed after %s: %s", r.Name, formatUptime(uptime), exitText)
	if i.Rollout.Name != "" {
		r.Text += ", started by " + i.Rollout.Name
	}
	if last := LastLine(c.Output); last != "" {
		r.Text += ", last output: " + last
	}
	return r
}

// NewRolloutReport returns the report for a process that has failed a roll-out without a crash.
func NewRolloutReport(i *process.Info, reason string, output []string) Report {
	return Report{Name: i.Namespec().String(), PID: i.PID, Output: output, Text: "a roll-out has failed: " + reason}
}

// formatUptime formats a duration, rounded more coarsely the longer it is.
func formatUptime(d time.Duration) string {
	switch {
	case d >= time.Minute:
		return d.Round(time.Second).String()
	case d >= time.Second:
		return d.Round(100 * time.Millisecond).String()
	}
	return d.Round(time.Millisecond).String()
}
