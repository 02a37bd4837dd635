package process

import (
	"time"

	"github.com/supvisors/supvisors/internal/process/schedule"
)

// Job holds the program options that schedule a process and limit its run time. The zero value means no
// schedule and no limit.
type Job struct {
	// Schedule is the schedule as configured, or "" if there is none.
	Schedule string `json:"Schedule"`
	// Timezone is a name from the tz database, or "" for ClusterJob.Zone or the time zone of the daemon.
	Timezone string  `json:"Timezone"`
	Overlap  Overlap `json:"Overlap"`
	// TimeLimit is the maximum run time, counted from the spawn. Zero means no limit.
	TimeLimit time.Duration `json:"TimeLimit"`
	// CatchUp runs the job once when the daemon starts, if a scheduled run was missed.
	CatchUp bool `json:"CatchUp"`
}

// Overlap selects what happens when a scheduled run is due while the previous run is still active.
type Overlap int

// The values of Overlap.
const (
	OverlapSkip    Overlap = 0
	OverlapWait    Overlap = 1 // The new run starts after the previous run. At most one run is queued.
	OverlapReplace Overlap = 2 // The previous run is stopped, and then the new run starts.
	OverlapAllow   Overlap = 3 // The new run starts at once, in parallel.
)

var overlapNames = []string{"skip", "wait", "replace", "allow"}

// String returns the value of overlap.
func (o Overlap) String() string { return overlapNames[o] }

// ParseOverlap parses the overlap option, ignoring case.
func ParseOverlap(s string) (Overlap, error) { return parseWord[Overlap](overlapNames, s) }

// ParseSchedule validates the schedule option and returns it unchanged.
func ParseSchedule(s string) (string, error) {
	_, err := schedule.Parse(s, time.UTC)
	return s, err
}

// ParseTimezone validates the schedule_timezone option and returns it unchanged.
func ParseTimezone(s string) (string, error) {
	_, err := schedule.Zone(s)
	return s, err
}

// parseSchedule returns the parsed schedule of the job, or nil if it has none. zone applies unless the job has a
// Timezone.
func (j Job) parseSchedule(zone schedule.HostZone) *schedule.Schedule {
	if j.Schedule == "" {
		return nil
	}
	if j.Timezone != "" {
		zone = schedule.HostZone{Name: j.Timezone}
	}
	location, err := zone.Load()
	if err != nil { // The zone has disappeared since it was validated or stored.
		location = time.Local
	}
	plan, _ := schedule.Parse(j.Schedule, location)
	return plan
}

// RunsOnSchedule reports whether the process is a job that runs at once only if a request names it. A program with a
// schedule and autorestart=true is not: it is a server that its schedule restarts.
func (s *Spec) RunsOnSchedule() bool { return s.Schedule != "" && s.Autorestart != RestartAlways }

// IsManualTask reports whether the options describe a task that runs only when a user starts it, such as a reset of a
// database. The Spec of a replica never has Autostart, so IsTask decides for replicas.
func (s *Spec) IsManualTask() bool {
	return !s.Autostart && s.Autorestart == RestartNever && s.Schedule == ""
}

// Run is the result of one run of a scheduled job.
type Run struct {
	End    time.Time     `json:"end,omitzero"`
	Took   time.Duration `json:"took,omitempty"`
	Failed bool          `json:"failed,omitempty"`
}
