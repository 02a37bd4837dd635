package process

import (
	"time"

	"github.com/supvisors/supvisors/internal/process/schedule"
)

// Job is what a program section says about when its processes run, and for how long. Without any of it nothing starts them but Supervisor's rules.
type Job struct {
	Schedule  string        `json:"Schedule"` // as written, "" for none
	Timezone  string        `json:"Timezone"` // of the tz database, "" for the time zone of the daemon
	Overlap   Overlap       `json:"Overlap"`
	TimeLimit time.Duration `json:"TimeLimit"` // from the spawn; 0 for none
	CatchUp   bool          `json:"CatchUp"`   // one run after the start of the daemon, when a time was missed
}

// Overlap is what becomes of a run whose time comes while the one before goes on.
type Overlap int

// The values of Overlap.
const (
	OverlapSkip    Overlap = 0
	OverlapWait    Overlap = 1 // it follows, once however many there were
	OverlapReplace Overlap = 2 // it follows, and the one before is stopped
	OverlapAllow   Overlap = 3 // The new run starts at once, in parallel.
)

var overlapNames = []string{"skip", "wait", "replace", "allow"}

// String returns the value of overlap.
func (o Overlap) String() string { return overlapNames[o] }

// ParseOverlap reads a value of overlap, in any case.
func ParseOverlap(s string) (Overlap, error) { return parseWord[Overlap](overlapNames, s) }

// ParseSchedule returns a value of schedule if it is one.
func ParseSchedule(s string) (string, error) {
	_, err := schedule.Parse(s, time.UTC)
	return s, err
}

// ParseTimezone returns a value of schedule_timezone if there is such a zone.
func ParseTimezone(s string) (string, error) {
	_, err := schedule.Zone(s)
	return s, err
}

// plan returns when the process runs, nil without a schedule.
func (j Job) plan() *schedule.Schedule {
	if j.Schedule == "" {
		return nil
	}
	zone, err := schedule.Zone(j.Timezone)
	if err != nil { // it was there when the configuration was read
		zone = time.Local
	}
	plan, _ := schedule.Parse(j.Schedule, zone)
	return plan
}

// RunsOnSchedule reports whether the process is a job that runs at once only if a request names it. A program with a
// schedule and autorestart=true is not: it is a server that its schedule restarts.
func (s *Spec) RunsOnSchedule() bool { return s.Schedule != "" && s.Autorestart != RestartAlways }

// Run is what became of the last run of a job.
type Run struct {
	End    time.Time     `json:"end,omitzero"`
	Took   time.Duration `json:"took,omitempty"`
	Failed bool          `json:"failed,omitempty"`
}
