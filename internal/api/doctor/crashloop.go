package doctor

import (
	"time"

	"github.com/supvisors/supvisors/internal/process"
)

// CrashLoops returns the part of a node's symptoms that outlasts its daemon: the recent failures that count towards
// flapping. A restart of the node does not fix a crash.
func CrashLoops(symptoms []Symptom, now time.Time) (loops []Symptom) {
	for _, s := range symptoms {
		s.IsOngoing, s.WasDown = false, false
		if len(s.RunEnds) > 0 && !s.isAboutMemory() && !s.hasExpired(now) {
			loops = append(loops, s)
		}
	}
	return loops
}

// Restore adds the crash loops that an earlier daemon has stored.
func (l SymptomLog) Restore(loops []Symptom, now time.Time) {
	for _, s := range loops {
		if s.Last.After(now) { // The clock was set back.
			continue
		}
		name := process.ParseNamespec(s.Process)
		if l[name] == nil {
			l[name] = map[SymptomKind]*Symptom{}
		}
		// A process that is not a replica may have been removed, or may stay stopped. Its crash loop therefore counts
		// only once the process starts again.
		s.isRestored, s.SpansRestart = true, s.IsReplica
		l[name][s.Kind] = &s
	}
}

// resumeLoops continues the restored symptoms of a process if the new daemon starts it without a client's request. It
// reports whether that is the case.
func (l SymptomLog) resumeLoops(i *process.Info) (isResumed bool) {
	for _, s := range l[i.Namespec()] {
		switch {
		case s.isRestored && i.State == process.Starting && i.Cause.By.Address == "":
			s.SpansRestart, isResumed = true, true
		case i.State == process.Exited && i.Expected:
			s.SpansRestart = false
		}
		s.isRestored = false
	}
	return isResumed
}

// addResumedLoop adds a finding if a process other than a replica is flapping, counting its failures both before and
// after a restart of its node. The restart may have fixed the cause, so the process counts as recovered as quickly as a
// replica of an app does.
func (in *incident) addResumedLoop() {
	for _, s := range in.symptoms {
		if !s.SpansRestart || len(in.findings) > 0 {
			continue
		}
		info := &process.Info{Group: in.name.Group, Name: in.name.Process, State: process.Running}
		info.FlappingUntil = process.FlappingUntil(s.RunEnds, true)
		for _, p := range Process(info, in.facts.Now) {
			p.At = s.At
			if len(in.facts.View.Instances) > 1 {
				p.Problem = "on " + nick(in.facts.View, s.At) + " " + p.Problem
			}
			in.findings = append(in.findings, p)
		}
	}
}
