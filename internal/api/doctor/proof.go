package doctor

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/internal/lib/timespec"
	"github.com/supvisors/supvisors/internal/process"
)

// A ProofLog remembers which of a node's processes have worked since their last deploy. A job has worked if a run has
// succeeded, and a service if a run was healthy for provingRun. The proof of a secret outlasts deploys, because they do
// not change its value. A ProofLog is not safe for concurrent use.
type ProofLog map[process.Namespec]*proof

type proof struct {
	// program is the same for all replicas of a program.
	program process.Namespec
	// version identifies the code of an app, and rollout that of a release or a set.
	version int
	rollout string
	// goodStart is the start of the latest run that has worked, or zero.
	goodStart time.Time
	// earlierGoodStart is the last goodStart of the earlier versions.
	earlierGoodStart time.Time
	// judgedStart is the start of the last run that was judged. A run counts only until its first failure.
	judgedStart time.Time
	// longestFailed is the length of the longest run that has ended in a failure.
	longestFailed time.Duration
	// isAtGate is true while the process runs, but its page has not been good yet.
	isAtGate bool
}

// Record records a change of the state or the health of a process, whose previous state was from.
func (l ProofLog) Record(i *process.Info, from process.State, spec *process.Spec, now time.Time) {
	name := i.Namespec()
	// A process of a set forgets its roll-out after a good run, which is just the run that proves its secrets.
	if i.Version == 0 && i.Rollout.Name == "" && spec.Replica == nil {
		delete(l, name)
		return
	}
	p := l[name]
	if p == nil {
		p = &proof{program: process.Namespec{Group: i.Group, Process: spec.Program}}
		l[name] = p
	}
	if p.version != i.Version || i.Version == 0 && p.rollout != i.Rollout.Name {
		*p = proof{program: p.program, version: i.Version, rollout: i.Rollout.Name, earlierGoodStart: p.lastGoodStart()}
	}
	isHealthy := i.State == process.Running && i.Unhealthy.Reason == ""
	wasAtGate := p.isAtGate
	p.isAtGate = i.Gate != (process.Gate{})
	switch {
	case wasAtGate: // A run without a good page proves nothing, however long it lasts.
	case spec.RunsOnSchedule():
		if i.State == process.Exited && i.Expected {
			p.goodStart = i.Start
		}
	case from == process.Running && !isHealthy && !i.Start.Equal(p.judgedStart):
		p.judgeRun(i, spec, now)
	}
}

// lastGoodStart returns the start of the latest run that has worked with any version, or zero.
func (p *proof) lastGoodStart() time.Time { return cmp.Or(p.goodStart, p.earlierGoodStart) }

// judgeRun records a run of a service that has just ended or become unhealthy.
func (p *proof) judgeRun(i *process.Info, spec *process.Spec, now time.Time) {
	p.judgedStart = i.Start
	length := now.Sub(i.Start)
	isNotAlive := i.State == process.Stopping && i.Cause.Kind == caller.ReasonNotAlive ||
		i.State == process.Running && !i.IsUnready
	if isNotAlive { // The check has been failing for a while.
		length -= max(time.Duration(spec.AliveFailures)*spec.AlivePeriod, spec.Watchdog)
	}
	hasFailed := isNotAlive || i.State == process.Running || Failed(i.State, i.Expected)
	switch {
	case hasFailed && p.longestFailed > 0 && length > p.longestFailed/2 && length < 2*p.longestFailed:
		p.goodStart = time.Time{} // A version that fails at regular intervals does not work.
	case length > provingRun:
		p.goodStart = i.Start
	}
	if hasFailed && length > provingRun/2 {
		p.longestFailed = max(p.longestFailed, length)
	}
}

// ForgetGroup removes the proofs of a group that has left the node.
func (l ProofLog) ForgetGroup(group string) {
	maps.DeleteFunc(l, func(name process.Namespec, _ *proof) bool { return name.Group == group })
}

// Annotate marks the symptoms of the processes that have worked, and the secrets with which their programs did.
func (l ProofLog) Annotate(symptoms []Symptom) {
	for i := range symptoms {
		s := &symptoms[i]
		p := l[process.ParseNamespec(s.Process)]
		// A leak takes time to show, so a long run does not clear its version.
		if p == nil || s.isAboutMemory() {
			continue
		}
		if p.version == s.Version && !p.goodStart.IsZero() {
			s.HasWorked = true
		}
		for _, sibling := range l { // The first replica to fail in a deploy may be a spare, which has no past.
			if sibling.program == p.program {
				s.clearSecretsBefore(sibling.lastGoodStart())
			}
		}
	}
}

// hasGoodRunWith reports whether a replica has got a secret at least provingRun before the first failure, and is still
// healthy. A ProofLog does not have such a run yet. The incident must have a symptom.
func (in *incident) hasGoodRunWith(c SecretChange) bool {
	// If a replica is withheld, a healthy one has just served the page that it fails, so a short run is enough.
	isCompared := slices.ContainsFunc(in.program.Replicas, func(r cluster.ReplicaView) bool { return r.Gate().IsWithheld })
	return slices.ContainsFunc(in.program.Replicas, func(r cluster.ReplicaView) bool {
		if r.Info == nil || r.Info.State != process.Running || r.Info.Unhealthy != "" || r.Gate() != (process.Gate{}) {
			return false
		}
		start := timespec.FromUnix(r.Info.Start)
		isLong := !in.program.Options.IsJob && in.symptoms[0].First.Sub(start) > provingRun
		return c.Time.Before(start) && (isLong || isCompared)
	})
}

// hasRecovered reports whether each failed replica has been healthy for longer than provingRun, and for more than twice
// as long as its failed run lasted. The second limit rules out a replica that fails at regular intervals. A ProofLog
// does not contain the current run yet.
func (in *incident) hasRecovered() bool {
	for _, s := range in.symptoms {
		r := in.findReplica(s.Process, s.At)
		if r == nil || r.Info == nil || r.Info.State != process.Running || r.IsUnhealthy() || r.Gate() != (process.Gate{}) {
			return false
		}
		goodSince := timespec.Later(timespec.FromUnix(r.Info.Start), s.Last)
		if in.facts.Now.Sub(goodSince) <= max(provingRun, 2*s.Last.Sub(s.Started)) {
			return false
		}
	}
	return true
}

// clearSecretsBefore marks the secrets that a good run has got as unlikely causes.
func (s *Symptom) clearSecretsBefore(goodStart time.Time) {
	s.Secrets = slices.Clone(s.Secrets)
	for i, c := range s.Secrets {
		s.Secrets[i].IsUnlikely = c.IsUnlikely || c.Time.Before(goodStart)
	}
}

// provingFailures is how many failures the good requests of a version would have included at the present failure rate,
// if they are to prove that the version has worked. Luck explains that less than once in a hundred times.
const provingFailures = 5

// requestSymptom describes failing requests like the failures of a process, so that the same rules find their suspect.
func requestSymptom(program *cluster.ProgramView, f RequestFailures, facts *Facts) Symptom {
	app := program.Name.Group
	s := Symptom{
		Version:   program.Definition.Version,
		First:     f.Since,
		Secrets:   recentSecrets(facts.View.Settings, app, f.Since),
		HasWorked: f.Good > 0 && f.Good*f.Failed >= provingFailures*f.Requests,
	}
	for _, r := range program.Replicas {
		if r.Info != nil && timespec.FromUnix(r.Info.Start).After(s.Started) {
			s.Started = timespec.FromUnix(r.Info.Start)
		}
	}
	s.clearSecretsBefore(f.GoodStart)
	// The correction of a secret overwrites the time of the mistake, which must not shift the blame to the version.
	if latest := recentSecrets(facts.View.Settings, app, facts.Now); latest != nil && latest[0].Time.After(f.Since) {
		s.HasWorked = f.Good > 0
	}
	return s
}
