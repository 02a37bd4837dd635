package crash

import (
	"fmt"
	"strings"
	"syscall"
	"time"

	"github.com/supvisors/supvisors/internal/history"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/child"
)

// Report describes the unexpected end of a process.
type Report struct {
	Number int              `json:"-" xmlrpc:"number"` // 1 is the newest of the process
	Time   string           `json:"time" xmlrpc:"time"`
	Node   string           `json:"-" xmlrpc:"node"`
	Name   string           `json:"name" xmlrpc:"name"`
	PID    int              `json:"pid" xmlrpc:"pid"`
	Status int              `json:"status" xmlrpc:"status"` // -1 after a signal
	Signal string           `json:"signal,omitempty" xmlrpc:"signal"`
	Core   string           `json:"core,omitempty" xmlrpc:"core"`
	Uptime float64          `json:"uptime" xmlrpc:"uptime"` // seconds
	CPU    float64          `json:"cpu" xmlrpc:"cpu"`       // seconds
	Memory float64          `json:"memory" xmlrpc:"memory"` // the most that it had, in bytes
	Output []string         `json:"output,omitempty" xmlrpc:"output"`
	Around []history.Record `json:"-" xmlrpc:"around"` // what else has happened then
	Text   string           `json:"text" xmlrpc:"text"`
	Cause  string           `json:"cause,omitempty" xmlrpc:"-"` // what the system says to a signal, "" for nothing

	dump  *dump     // to be found before the report is written; nil for none
	ended time.Time // of a process that was killed: the kernel may have done it. Zero for others
}

// complete adds what takes its time. kills are the processes that the kernel has killed.
func (r *Report) complete(kills func() map[int]time.Time) {
	if r.dump != nil {
		r.Core = r.dump.find()
		r.dump = nil
	}
	if r.ended.IsZero() {
		return
	}
	if at, is := kills()[r.PID]; is && together(at, r.ended, sinceBoot()) {
		r.Cause = outOfMemory
		r.Text += "; " + r.Cause
	}
	r.ended = time.Time{}
}

// When returns the moment of the end.
func (r *Report) When() time.Time {
	t, _ := time.Parse(history.TimeFormat, r.Time) // the store wrote it
	return t
}

// LastLine returns the last line of the output that says something.
func LastLine(output []string) string {
	for i := len(output) - 1; i >= 0; i-- {
		if strings.TrimSpace(output[i]) != "" {
			return output[i]
		}
	}
	return ""
}

// Of returns the report of a crash.
func Of(c child.Crash) Report {
	i := &c.Info
	uptime := i.Stop.Sub(i.Start)
	status, how := process.ExitText(c.Status)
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
			r.ended = i.Stop
		}
		if c.Status.CoreDump() {
			r.dump = &dump{dir: c.Dir, pid: c.PID, since: i.Start}
		}
	}
	if i.SpawnErr != "" && i.SpawnErrKind != process.SpawnErrBadExit { // which how tells
		how = i.SpawnErr + ", " + how
	}
	r.Text = fmt.Sprintf("%s crashed after %s: %s", r.Name, lasted(uptime), how)
	if i.Rollout.Name != "" {
		r.Text += ", started by " + i.Rollout.Name
	}
	if last := LastLine(c.Output); last != "" {
		r.Text += ", last output: " + last
	}
	return r
}

// lasted shows a time with the figures that matter.
func lasted(d time.Duration) string {
	switch {
	case d >= time.Minute:
		return d.Round(time.Second).String()
	case d >= time.Second:
		return d.Round(100 * time.Millisecond).String()
	}
	return d.Round(time.Millisecond).String()
}
