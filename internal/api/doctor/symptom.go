package doctor

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/cluster/settings"
	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/internal/process"
)

const (
	// seriesGap is the longest time without a failure that does not end a series of failures.
	seriesGap = 10 * time.Minute
	// memoryLimitPeriod is how long a restart by memory_restart counts as a sign of a leak.
	memoryLimitPeriod = 24 * time.Hour
)

// A Symptom is a series of failures of one kind that a node has seen in one of its processes. It has the facts that
// the cluster's view lacks, and it stays on the node when a replica moves away. Nodes send it to the merging node.
type Symptom struct {
	Kind    SymptomKind `json:"kind"`
	Process string      `json:"process"`
	// At is the identifier of the node. It is "" on a standalone daemon.
	At        string `json:"at,omitempty"`
	IsReplica bool   `json:"is_replica,omitempty"`
	// Version is the version of the app, or 0 outside an app.
	Version int `json:"version,omitempty"`

	Count int       `json:"count"`
	First time.Time `json:"first"`
	Last  time.Time `json:"last"`
	// IsOngoing is true if the process has not recovered from the last failure.
	IsOngoing bool `json:"is_ongoing,omitempty"`
	// WasDown is true if the process was not started again at once after one of the failures.
	WasDown bool `json:"was_down,omitempty"`
	// RunEnds has the times of the last few failures that ended a successfully started run, oldest first.
	RunEnds []time.Time `json:"run_ends,omitempty"`
	// SpansRestart is true if the series began before the node's daemon started, so the process counts too few restarts.
	SpansRestart bool `json:"spans_restart,omitempty"`
	// Secrets lists the secrets of the app that had changed shortly before the first failure.
	Secrets []SecretChange `json:"secrets,omitempty"`
	// HasWorked is true if the process had worked with the same version before. See [ProofLog].
	HasWorked bool `json:"has_worked,omitempty"`

	// Started is the start of the run that failed last, and Text describes that failure.
	Started time.Time `json:"started"`
	Text    string    `json:"text"`
	// HasReport is true if the node has a crash report of the series. Output is then an excerpt from it.
	HasReport bool     `json:"has_report,omitempty"`
	Output    []string `json:"output,omitempty"`

	// how is the value of process.Info.How at the last failure.
	how string
	// wasStopped is true if the replica was stopped on request. That is a move, unless this node starts it again.
	wasStopped bool
	// isRestored is true if the process has not changed its state since an earlier daemon stored the symptom.
	isRestored bool
}

// SymptomKind says how a process has failed.
type SymptomKind string

// These are the kinds of a Symptom.
const (
	SymptomCrash       SymptomKind = "crash"        // The process has exited unexpectedly, or a start has failed.
	SymptomUnhealthy   SymptomKind = "unhealthy"    // The process fails a health check, and is left running.
	SymptomNotAlive    SymptomKind = "not_alive"    // A failed health check has stopped or restarted the process.
	SymptomMemoryLimit SymptomKind = "memory_limit" // The process has exceeded memory_restart.
	SymptomLostLease   SymptomKind = "lost_lease"   // The process was stopped, because it had lost its lease.
	SymptomGrowth      SymptomKind = "growth"       // The memory of the process grows steadily.
)

func (s Symptom) isAboutMemory() bool { return s.Kind == SymptomMemoryLimit || s.Kind == SymptomGrowth }

func (s Symptom) hasExpired(now time.Time) bool {
	if s.Kind == SymptomMemoryLimit {
		return now.Sub(s.Last) > memoryLimitPeriod
	}
	return !s.IsOngoing && now.Sub(s.Last) > seriesGap
}

// A SymptomLog derives the symptoms of a node's processes from their changes. It is not safe for concurrent use.
type SymptomLog map[process.Namespec]map[SymptomKind]*Symptom

// RecordState records that a process has entered a state.
func (l SymptomLog) RecordState(i *process.Info, spec *process.Spec, current settings.Set, now time.Time) {
	if spec.RunsOnSchedule() {
		l.recordRun(i, spec, current, now)
		return
	}
	isResumed := l.resumeLoops(i)
	var s *Symptom
	switch reason := i.Cause.Kind; {
	case i.State == process.Backoff, i.State == process.Exited && !i.Expected:
		s = l.add(SymptomCrash, i, DescribeExit(i), current, now)
		s.WasDown = s.WasDown || i.State == process.Backoff || spec.RestartDelay > 0
	case i.State == process.Stopping && reason == caller.ReasonNotAlive:
		s = l.add(SymptomNotAlive, i, i.Cause.Why, current, now)
	case i.State == process.Stopping && reason == caller.ReasonMemory:
		s = l.add(SymptomMemoryLimit, i, i.Cause.Why, current, now)
	case i.State == process.Stopping && reason == caller.ReasonNoLease:
		// The process can run on another node, so a lost lease is neither ongoing nor part of a crash loop.
		l.add(SymptomLostLease, i, i.Cause.Why, current, now).IsReplica = spec.Replica != nil
		l.markRecovered(i.Namespec())
	case i.State == process.Running:
		l.markRecovered(i.Namespec())
	case i.Cause.By.API == caller.Repair, reason == caller.ReasonDaemonEnds, isResumed:
	case i.State == process.Stopping && spec.Replica != nil:
		l.markRecovered(i.Namespec())
		for _, s := range l[i.Namespec()] {
			s.wasStopped = true
		}
	case i.State == process.Stopping, i.State == process.Starting && i.Restarts == 0:
		delete(l, i.Namespec()) // A requested stop or start ends all series.
	case i.State == process.Starting:
		maps.DeleteFunc(l[i.Namespec()], func(_ SymptomKind, s *Symptom) bool { return s.wasStopped })
	}
	if s == nil {
		return
	}
	s.IsReplica = spec.Replica != nil
	if i.State != process.Backoff {
		s.RunEnds = process.LatestRestarts(append(slices.Clip(s.RunEnds), now))
	}
}

// RecordHealth records that a running process has become healthy or unhealthy.
func (l SymptomLog) RecordHealth(i *process.Info, current settings.Set, now time.Time) {
	reason := cmp.Or(i.Unhealthy.Reason, i.Gate.Reason)
	if reason == "" {
		delete(l[i.Namespec()], SymptomUnhealthy)
		return
	}
	l.add(SymptomUnhealthy, i, reason, current, now)
}

// RecordRemoval records that a process has left the node. The symptoms of a replica stay until they expire.
func (l SymptomLog) RecordRemoval(name process.Namespec, now time.Time) {
	l.markRecovered(name)
	maps.DeleteFunc(l[name], func(_ SymptomKind, s *Symptom) bool { return !s.IsReplica })
	l.prune(now)
}

func (l SymptomLog) markRecovered(name process.Namespec) {
	delete(l[name], SymptomUnhealthy)
	for _, s := range l[name] {
		s.IsOngoing = false
	}
}

func (l SymptomLog) add(kind SymptomKind, i *process.Info, text string, current settings.Set, now time.Time) *Symptom {
	name := i.Namespec()
	if l[name] == nil {
		l[name] = map[SymptomKind]*Symptom{}
	}
	s := l[name][kind]
	if s == nil || s.hasExpired(now) || s.Version != i.Version {
		s = &Symptom{Kind: kind, Process: name.String(), Version: i.Version, First: now}
		l[name][kind] = s
	}
	// A single failure from which the process has recovered must not hide a later change.
	if s.Count <= 1 && !s.IsOngoing {
		s.Secrets = recentSecrets(current, i.Group, now)
	}
	if s.Count <= 1 {
		s.Secrets = s.judgeSecrets(i, now)
	}
	s.how = i.How
	s.wasStopped = false
	s.Count++
	s.Last = now
	s.IsOngoing = true
	s.Started = i.Start
	s.Text = shorten(text)
	return s
}

func (l SymptomLog) prune(now time.Time) {
	for name, kinds := range l {
		maps.DeleteFunc(kinds, func(_ SymptomKind, s *Symptom) bool { return s.hasExpired(now) })
		if len(kinds) == 0 {
			delete(l, name)
		}
	}
}

// List returns copies of the symptoms that have not expired, sorted by process and kind.
func (l SymptomLog) List(now time.Time) (all []Symptom) {
	l.prune(now)
	for _, kinds := range l {
		for _, s := range kinds {
			all = append(all, *s)
		}
	}
	slices.SortFunc(all, func(a, b Symptom) int {
		return cmp.Or(cmp.Compare(a.Process, b.Process), cmp.Compare(a.Kind, b.Kind))
	})
	return all
}
