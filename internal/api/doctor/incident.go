package doctor

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/lib/shellword"
	"github.com/supvisors/supvisors/internal/lib/timespec"
	"github.com/supvisors/supvisors/internal/process"
)

// incidentPrefix begins the Instance of an incident. The check of such a problem follows the state of the processes, so
// the check is not part of the key.
const incidentPrefix = "incident/"

// probation is how long an incident stays open after the last failure, although the process runs again.
const probation = 30 * time.Second

// Facts holds what a node knows about the programs of its cluster.
type Facts struct {
	// View is the scheduler's view, which a standalone daemon has too.
	View *cluster.View
	// Symptoms holds the symptoms from all nodes that have responded.
	Symptoms []Symptom
	// Rollouts holds the last roll-out of each subject.
	Rollouts []rollout.Rollout
	// Previous holds the problems of the last list, if there is one.
	Previous []Problem
	Now      time.Time
}

// findPrevious returns the problem of the last list that has the same key as p.
func (f *Facts) findPrevious(p Problem) (Problem, bool) {
	for _, was := range f.Previous {
		if was.Name == p.Name && was.Key() == p.Key() {
			return was, true
		}
	}
	return Problem{}, false
}

// Fold replaces the problems of processes with one problem for each incident, and adds its impact, evidence, suspect
// and next command. An incident covers all replicas of a program, or else one process. Fold also adds the incidents
// that only symptoms or roll-outs show. It returns all other problems unchanged.
func Fold(problems []Problem, f Facts) (folded []Problem) {
	all := newIncidents(f)
	for _, p := range problems {
		// A check that sets a command has described its problem completely.
		if in := all.find(p.Name, p.At); in != nil && p.Check.Traits().stage != noStage && p.Command == "" {
			in.findings = append(in.findings, p)
		} else {
			folded = append(folded, all.describeJob(p))
		}
	}
	for _, s := range f.Symptoms {
		if in := all.find(s.Process, s.At); in != nil && (in.program != nil || !s.IsReplica) {
			in.symptoms = append(in.symptoms, s)
		}
	}
	for _, key := range slices.Sorted(maps.Keys(all.byKey)) {
		folded = append(folded, all.byKey[key].problems()...)
	}
	return append(foldRejectedSecrets(folded), failedDeploys(f)...)
}

// incidents assigns problems and symptoms to their incidents.
type incidents struct {
	facts *Facts
	// programs has the replicated programs by their own names and by the names of their replicas.
	programs map[string]*cluster.ProgramView
	byKey    map[string]*incident
}

func newIncidents(f Facts) incidents {
	all := incidents{facts: &f, programs: map[string]*cluster.ProgramView{}, byKey: map[string]*incident{}}
	for _, p := range f.View.Programs {
		all.programs[p.Name.String()] = p
		for _, r := range slices.Concat(p.Replicas, p.Surplus) {
			all.programs[r.Name.String()] = p
		}
	}
	return all
}

// find returns the incident of a process on a node, or of a program. It returns nil for a job with replicas.
func (all incidents) find(name, at string) *incident {
	in := &incident{facts: all.facts, name: process.ParseNamespec(name), program: all.programs[name]}
	switch {
	case in.program == nil:
		// Without rules, the processes of one name on several nodes are independent.
		if app := all.facts.View.Application(in.name.Group); app == nil || !app.Rules.Managed {
			in.node = at
		}
	case in.program.Options.IsJob:
		return nil
	default:
		in.name = in.program.Name
	}
	key := in.name.String() + " " + in.node
	if all.byKey[key] == nil {
		all.byKey[key] = in
	}
	return all.byKey[key]
}

// An incident collects all signs that one program or process is in trouble.
type incident struct {
	facts *Facts
	name  process.Namespec
	// program is nil for a process that is not a replica.
	program *cluster.ProgramView
	// node is the identifier of the node of an independent process, or "".
	node     string
	findings []Problem
	symptoms []Symptom
	// isEarlierMaintenance is true for the failed requests of a maintenance window that began before the last roll-out.
	isEarlierMaintenance bool
}

// problems returns the problem of the incident, if it is open. A process that is no replica also keeps the other
// problems that its state shows.
func (in *incident) problems() []Problem {
	if in.program != nil {
		in.dropCured()
		in.addMovedLoops()
	} else {
		in.addResumedLoop()
	}
	slices.SortStableFunc(in.symptoms, func(a, b Symptom) int { return a.First.Compare(b.First) })
	var others []Problem
	if in.program == nil && len(in.findings) > 0 {
		others = in.findings[1:]
	} else {
		for _, s := range in.symptoms {
			in.findings = append(in.findings, in.assess(s)...)
		}
		slices.SortStableFunc(in.findings, compareFindings)
	}
	if len(in.findings) == 0 {
		return nil
	}
	return append([]Problem{in.describe()}, others...)
}

// compareFindings sorts errors before warnings, and then by their stage.
func compareFindings(a, b Problem) int {
	return cmp.Or(cmp.Compare(a.Severity, b.Severity),
		cmp.Compare(a.Check.Traits().stage, b.Check.Traits().stage),
		cmp.Compare(a.Name, b.Name))
}

// assess returns the finding for a symptom that is a problem even if the state of the process shows none.
func (in *incident) assess(s Symptom) []Problem {
	p := Problem{Severity: Warning, Name: s.Process, At: s.At, Until: s.Last.Add(probation)}
	switch {
	case s.isAboutMemory():
		p.Check = Leak
		p.Problem = "it may leak memory: " + s.Text
		p.Hint = "fix the leak; until then, the option memory_restart restarts it at a limit"
		p.Until = s.Last.Add(memoryLimitPeriod)
		if s.Kind == SymptomMemoryLimit {
			p.Hint = "fix the leak, or raise memory_restart or memory_max"
		}
	case s.Kind == SymptomNotAlive && !s.IsOngoing && in.isStoppedAsUnhealthy(s.Process):
		return nil // The symptom of the replica's last node describes it.
	case s.Kind == SymptomNotAlive:
		p.Severity = Error
		p.Urgent = true
		p.Check = Unhealthy
		p.Problem = "it was unhealthy and has been restarted: " + s.Text
		p.Hint = "supervisorctl logs " + shellword.Quote(s.Process) + " may show the cause"
		if s.IsOngoing && !in.runsElsewhere(s) {
			p.Problem = "it was unhealthy and has been stopped: " + s.Text
			p.Hint += "; supervisorctl start " + shellword.Quote(s.Process) + " tries again"
			p.Until = time.Time{}
		}
	case s.Kind == SymptomCrash && s.WasDown && in.program != nil:
		p.Check = Unstable
		p.Problem = "it has just failed: " + s.Text
		p.Hint = "supervisorctl why " + shellword.Quote(s.Process) + " shows more"
	default:
		return nil
	}
	if !p.Until.IsZero() && !in.facts.Now.Before(p.Until) {
		return nil
	}
	if len(in.facts.View.Instances) > 1 {
		p.Problem = "on " + nick(in.facts.View, s.At) + " " + p.Problem
	}
	return []Problem{p}
}

// isStoppedAsUnhealthy reports whether alive_action=stop keeps a replica down.
func (in *incident) isStoppedAsUnhealthy(name string) bool {
	p := in.facts.View.Process(process.ParseNamespec(name))
	return p != nil && len(p.Running) == 0 && slices.ContainsFunc(p.Infos, func(at cluster.ProcessAt) bool {
		return at.Info.Replica.UnhealthyStop != ""
	})
}

// runsElsewhere reports whether the cluster has started a managed process on a node other than the symptom's.
func (in *incident) runsElsewhere(s Symptom) bool {
	p := in.facts.View.Process(in.name)
	return in.program == nil && in.node == "" && s.At != "" && p != nil && len(p.Running) > 0 &&
		!slices.Contains(p.Running, s.At)
}

// describe returns the problem of an open incident. The first finding supplies the check and the text.
func (in *incident) describe() Problem {
	p := in.findings[0]
	p.App = in.name.Group
	p.Instance = incidentPrefix + in.node
	p.Urgent = slices.ContainsFunc(in.findings, func(f Problem) bool { return f.Urgent })
	p.Command = WhyCommand(p.Name)
	if in.program != nil {
		in.describeReplicas(&p)
	}
	in.symptoms = slices.DeleteFunc(in.symptoms, func(s Symptom) bool { return !in.explains(s, p) })
	if len(in.symptoms) > 0 {
		p.Since = timespec.Earlier(p.Since, in.symptoms[0].First)
		in.addEvidence(&p)
	}
	if len(in.symptoms) > 0 && in.findLastSymptom().Kind == SymptomLostLease {
		in.blameLostLease(&p, in.findLastSymptom())
	} else {
		in.addSuspect(&p)
	}
	if in.program != nil {
		in.adviseMove(&p)
	}
	if p.Change == nil && in.facts.findRollout(p.App) == nil { // The process may belong to a release or a set.
		p.Command = cmp.Or(p.Rollback, p.Command)
	}
	// A leak and a failure share their key, but not their beginning.
	if was, isKnown := in.facts.findPrevious(p); isKnown && (was.Check == Leak) == (p.Check == Leak) {
		p.Since = timespec.Earlier(p.Since, was.Since)
		// A failing replica is not FATAL while another node tries it, which is no improvement.
		isUnstableAndDegraded := p.Check == Unstable && in.program != nil && in.program.IsDegraded()
		isStillMissing := p.Check == Degraded || isUnstableAndDegraded
		if was.Severity == Error && isStillMissing && len(in.symptoms) > 0 {
			p.Severity = Error
		}
		// Neither is the retry that follows a BACKOFF on the same node.
		if was.Check == Degraded && isStillMissing && p.Check == Unstable && !in.program.IsRollingOut {
			p.Check = Degraded
		}
	}
	p.Summary = in.summarize(p)
	return p
}

// explains reports whether a symptom belongs to the problem, and is not a separate, earlier failure.
func (in *incident) explains(s Symptom, p Problem) bool {
	if in.program != nil && !slices.Contains(p.Processes, s.Process) {
		return false
	}
	if s.Kind == SymptomLostLease && p.Check != Degraded {
		return p.Check == Flapping
	}
	switch p.Check {
	case Leak:
		return s.isAboutMemory()
	case Unhealthy:
		return s.Kind == SymptomUnhealthy || s.Kind == SymptomNotAlive
	case Needs:
		return false
	case Degraded:
		return !s.isAboutMemory() && s.Last.Add(probation).After(p.Since)
	}
	hasJustHitLimit := s.Kind == SymptomMemoryLimit && in.facts.Now.Sub(s.Last) < seriesGap
	return !s.isAboutMemory() || hasJustHitLimit
}

// findLastSymptom returns the last failure. A report is stored a moment after its crash, so until then a crash with the
// same exit and a report stands in for it.
func (in *incident) findLastSymptom() Symptom {
	all := slices.SortedStableFunc(slices.Values(in.symptoms), func(a, b Symptom) int { return b.Last.Compare(a.Last) })
	i := slices.IndexFunc(all, func(s Symptom) bool { return s.HasReport && strings.HasPrefix(s.Text, all[0].Text) })
	return all[max(i, 0)]
}

// addEvidence describes the last failure, and quotes its crash report.
func (in *incident) addEvidence(p *Problem) {
	last := in.findLastSymptom()
	count := 0
	for _, s := range in.symptoms {
		count += s.Count
	}
	heading, report := last.Process, "supervisorctl crash "+shellword.Quote(last.Process)
	if len(in.facts.View.Instances) > 1 {
		heading += " on " + nick(in.facts.View, last.At)
		report += " --nodes " + shellword.Quote(nick(in.facts.View, last.At))
	}
	heading += ": " + last.Text
	if count > 1 && last.Kind != SymptomGrowth {
		heading += fmt.Sprintf(" (the last of %d failures, at %s)", count, last.Last.UTC().Format("15:04:05 MST"))
	}
	p.Evidence = append([]string{heading}, last.Output...)
	p.HasFailures = true
	if last.Kind != SymptomGrowth {
		p.Failures = count
	}
	if last.Kind == SymptomCrash {
		p.Cause = summarizeCrash(last.Text, last.Output)
	}
	p.Origin.Node = nick(in.facts.View, last.At)
	if last.HasReport {
		p.Evidence = append(p.Evidence, "crash report: "+report)
		p.Command = report
	}
}
