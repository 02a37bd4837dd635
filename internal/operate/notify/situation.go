package notify

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/api/doctor"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/lib/pattern"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/state/history"
)

// A stageID identifies one opening message. Ledgers store both strings, so their form must not change.
type stageID struct {
	// key identifies the incident. It stays the same while, for example, a program is flapping and degraded in turn.
	key string
	// stage names a development that is news even if the incident is open, such as a nearly full disk becoming full.
	// The stage "" is news only if the incident is not open.
	stage string
}

// These are stages of a program's incident.
const (
	stageFailing = "failing"
	stageFatal   = "fatal"
)

// isImpliedBy reports whether a message about one of the given stages makes a message about this stage redundant. In
// particular, the failures that have made a program FATAL get no separate notification.
func (id stageID) isImpliedBy(stages []string) bool {
	return id.stage == "" && len(stages) > 0 || id.stage == stageFailing && slices.Contains(stages, stageFatal)
}

// A sighting is a sign of an incident: a problem of the list, an alarm in the history of this node, or both. An alarm
// alone shows a failure that was over before the list was collected.
type sighting struct {
	stageID
	problem doctor.Problem
	alarm   *history.Record
	title   string
	event   string
	// hasHeadline is true if title is a headline of the doctor, which includes the impact and needs no sender.
	hasHeadline bool
	// delay is how long the problem must last before it is sent.
	delay time.Duration
	// notBefore, unless zero, is the end of the planned work that excuses the problem.
	notBefore time.Time
	// evidenceNode, unless empty, is the node that has the evidence which the problem lacks.
	evidenceNode string
	// owner is the node that preferably sends the message. witness, unless empty, is the only node that can know
	// whether the problem is gone.
	owner, witness string

	isListed bool
	// isSilent is true if the sighting keeps an incident open, but opens none.
	isSilent         bool
	isProgramFailure bool
	// isDoubted is true if only the isolation of this node may have caused the problem. See contact.go.
	isDoubted bool
}

func (s *sighting) app() string {
	return cmp.Or(s.problem.App, process.ParseNamespec(s.problem.Name).Group)
}

func programKey(name process.Namespec) string { return "program/" + name.String() }
func leakKey(key string) string               { return "leak/" + key }
func deployKey(app string) string             { return "deploy/" + app }

// A situation assigns problems and alarms to incidents.
type situation struct {
	list  doctor.List
	nodes nodes
	// programs is the view of the scheduler.
	programs *cluster.View
	sent     ledger
	quiet    quietPeriods
	// doubtsAbsences is true if this node cannot trust the problems that it infers from the absence of its peers.
	doubtsAbsences bool
}

// observation returns what concerns a receiver. All alarms must concern it.
func (s *situation) observation(section config.Notify, alarms []history.Record) observation {
	var all []sighting
	for _, p := range s.nodes.limitToKnown(s.list.Problems) {
		one := s.ofProblem(p)
		one.isListed = true
		if concerns(section, &one) {
			all = append(all, one)
		}
	}
	for _, r := range alarms {
		all = addAlarm(all, s.ofAlarm(r))
	}
	for _, one := range all {
		if one.isListed && one.isProgramFailure { // The list omits the leak of a program while it has a worse problem.
			all = append(all, sighting{stageID: stageID{key: leakKey(one.key)}, isListed: true, isSilent: true})
		}
	}
	return observation{sightings: all, isKnown: s.isKnown, isDeploying: s.isDeploying, evidenceWait: s.evidenceWait}
}

// addAlarm attaches an alarm to the listed problem that describes the same failure, or else appends it.
func addAlarm(all []sighting, alarm sighting) []sighting {
	at := slices.IndexFunc(all, func(s sighting) bool { return s.stageID == alarm.stageID })
	if at < 0 {
		at = slices.IndexFunc(all, func(s sighting) bool {
			return s.isListed && s.key == alarm.key && (s.stage == "" || s.event == config.NotifyRolloutFailed)
		})
	}
	if at < 0 {
		return append(all, alarm)
	}
	s := &all[at]
	s.alarm, s.stage = cmp.Or(s.alarm, alarm.alarm), cmp.Or(s.stage, alarm.stage)
	s.delay, s.notBefore, s.isSilent = 0, alarm.notBefore, false
	s.isDoubted = s.isDoubted && alarm.isDoubted
	return all
}

// checkOfAlarm returns the check that finds the failure which a history record has announced.
func checkOfAlarm(r history.Record) doctor.Check {
	switch {
	case r.Alarm == config.NotifyRolloutFailed:
		return doctor.Deploy
	case r.Alarm == config.NotifyUnhealthy && r.Event == history.EventMemoryRestart:
		return doctor.Leak
	}
	return doctor.Check(r.Alarm)
}

func (s *situation) ofProblem(p doctor.Problem) sighting {
	rule := p.AlertPolicy()
	one := sighting{
		stageID:  stageID{key: p.Key()},
		problem:  p,
		title:    p.Problem,
		event:    cmp.Or(rule.Event, config.NotifyProblem),
		witness:  s.nodes.nickOf(p.At),
		isSilent: p.Severity != doctor.Error && !rule.SendsWarnings && !p.Urgent,
	}
	if p.Severity == doctor.Error {
		one.stage = string(doctor.Error)
	}
	if !rule.IsImmediate && !p.Urgent {
		one.delay = problemDelay
	}
	if p.Name != "" && !p.Check.Traits().NamesNode {
		one.title = p.Name + ": " + one.title
	}
	if !p.ConcernsCluster() {
		one.witness = cmp.Or(one.witness, p.Node)
		if len(s.nodes.view.Instances) > 1 {
			one.title += " (on " + p.Node + ")"
		}
	}
	if headline := p.Headline(); headline != "" {
		one.title, one.hasHeadline = headline, true
		if len(s.nodes.view.Instances) < 2 && p.Name != "" { // Several single servers may share a receiver.
			one.title += " (on " + s.nodes.self + ")"
		}
	}
	one.owner = cmp.Or(one.witness, s.nodes.master, s.list.Merger)
	one.isDoubted = s.doubtsAbsences && p.RestsOnAbsence()
	one.notBefore = s.quiet.until(p)
	switch rule.Subject {
	case doctor.ProgramSubject:
		s.assignToProgram(&one)
	case doctor.NodeSubject:
		one.stageID, one.witness = stageID{key: "node/" + p.Name}, p.Name
		if p.Instance == doctor.FlappingInstance {
			one.stage = "flapping"
		} else if p.Check == doctor.Lost {
			one.stage = "lost"
		}
	case doctor.LeakSubject:
		s.assignToProgram(&one)
		one.stageID, one.isProgramFailure = stageID{key: leakKey(one.key)}, false
	case doctor.DeploySubject:
		one.stageID, one.witness = stageID{key: deployKey(one.app())}, ""
		if p.Change != nil { // Each attempt is news.
			one.stage = history.FormatTime(p.Change.Time)
		}
	}
	return one
}

// assignToProgram makes a failure part of the incident of its program.
func (s *situation) assignToProgram(one *sighting) {
	p := &one.problem
	name := process.ParseNamespec(p.Name)
	program, _ := s.programs.FindReplicas(name)
	isReplicated := program != nil || len(p.Processes) > 0
	if program != nil {
		name = program.Name
	} else if removed, ok := s.findRemovedJob(name); ok {
		name, isReplicated = removed, true
	}
	one.key, one.isProgramFailure = programKey(name), true
	app := s.programs.Application(name.Group)
	isManaged := app != nil && app.Rules.Managed
	if !isReplicated && one.witness != "" && !isManaged {
		one.key += "@" + one.witness // Without rules, the processes of one name on several nodes are independent.
	}
	switch {
	case p.IsNodeLost, one.witness != "" && !s.nodes.isRunning(one.witness):
		// The cluster gets the time to replace a lost process. The list may be older than the return of the node.
		one.stage, one.witness, one.delay = "", "", problemDelay
	case p.LacksNode: // The program waits as long as the alert about its node, which may be about to return.
		one.stage, one.delay = stageFatal, problemDelay
	case p.Check == doctor.Degraded && s.isShortOfNodes(program):
		one.stage = "node lost"
	case p.Check.Traits().MayBeBlameless && !p.HasFailures:
		one.stage = ""
	case p.Check == doctor.Fatal && !isReplicated: // The daemon has given up.
		one.stage = stageFatal
	default:
		one.stage = stageFailing
	}
	if p.Check == doctor.Unhealthy && !p.Urgent && isReplicated && isOnlyAtGate(program) {
		one.delay = problemDelay
	}
	if !p.HasFailures {
		one.evidenceNode = one.witness
	}
	if isReplicated {
		one.witness = ""
	}
}

// findRemovedJob returns the program of a replica that the view no longer has, if an open incident names that replica.
// A removed job leaves the view when its last run ends, which may be before the failure of that run is observed.
func (s *situation) findRemovedJob(replica process.Namespec) (process.Namespec, bool) {
	name, isNumbered := strings.CutSuffix(strings.TrimRight(replica.Process, "0123456789"), "_")
	job := process.Namespec{Group: replica.Group, Process: name}
	e := s.sent[programKey(job)]
	return job, isNumbered && e.IsOpen && e.Name == replica.String()
}

// isOnlyAtGate reports whether the gate is the only reason why replicas of a program are unhealthy. Such a replica
// may be warming up.
func isOnlyAtGate(p *cluster.ProgramView) bool {
	return p != nil && p.Options.HasDomain && !slices.ContainsFunc(p.Replicas, func(r cluster.ReplicaView) bool {
		return r.IsUnhealthy() && !r.Gate().IsWithheld
	})
}

// evidenceWait returns how long to wait for a node's evidence of a failure that was first seen at firstSeen. On a busy
// host, even the report of this node can be late.
func (s *situation) evidenceWait(nick string, firstSeen time.Time) time.Duration {
	switch {
	case slices.Contains(s.list.Unknown, nick) && s.nodes.isRunning(nick):
		return maxEvidenceWait
	case nick != s.nodes.self || s.list.Time.Before(firstSeen):
		return evidenceLag
	}
	return 0
}

// isShortOfNodes reports whether the loss of a node has left a replica without a node. The program may be nil.
func (s *situation) isShortOfNodes(program *cluster.ProgramView) bool {
	isStranded := func(r cluster.ReplicaView) bool {
		return !r.IsStopped && r.Progress == cluster.ReplicaStuck && !s.nodes.isRunning(r.Nick)
	}
	return program != nil && s.nodes.countLost() > 0 && slices.ContainsFunc(program.Replicas, isStranded)
}

// ofAlarm returns the sighting for a record in the history of this node.
func (s *situation) ofAlarm(r history.Record) sighting {
	p := doctor.Problem{
		Severity: doctor.Error,
		Check:    checkOfAlarm(r),
		Node:     s.nodes.self,
		Name:     r.Name,
		Since:    r.When(),
		Command:  "supervisorctl history",
	}
	if r.Name != "" {
		p.Command = doctor.WhyCommand(r.Name)
	}
	if self := s.nodes.find(s.nodes.self); self != nil && r.Kind == history.Process {
		p.At = self.Identifier
	}
	one := s.ofProblem(p)
	one.alarm, one.title, one.delay = &r, r.Text, 0
	one.notBefore = time.Time{} // The record of a degraded program has already waited.
	if p.Check == doctor.Deploy {
		one.stage = r.Time
	}
	return one
}

// concerns reports whether a listed problem is for a receiver.
func concerns(section config.Notify, one *sighting) bool {
	p := &one.problem
	isOfProgram := p.Name != "" && !p.Check.Traits().NamesNode && p.Check != doctor.Behind
	hasGroup := isOfProgram || p.App != ""
	isOfListedGroup := hasGroup && slices.Contains(section.Groups, one.app())
	switch {
	case p.Check == doctor.Notify && p.Instance == section.Name:
		return false // The message could arrive only when it is no longer true.
	case section.Groups != nil && !isOfListedGroup:
		return false
	case !isOfProgram || one.event == config.NotifyRolloutFailed:
		return true
	}
	names, name := pattern.List(section.Names), process.ParseNamespec(p.Name)
	return names.Has(p.Name, name.Group+":"+name.Process) ||
		slices.ContainsFunc(p.Processes, func(replica string) bool { return names.Has(replica) })
}

// isKnown reports whether the list would show an incident if it still existed.
func (s *situation) isKnown(e entry) bool {
	if s.list.Time.IsZero() {
		return false
	}
	for _, nick := range e.Witnesses {
		isMember := nick == s.nodes.self || s.nodes.find(nick) != nil
		if isMember && (!s.nodes.isRunning(nick) || slices.Contains(s.list.Unknown, nick)) {
			return false
		}
	}
	if program, _ := s.programs.FindReplicas(process.ParseNamespec(e.Name)); program != nil && program.MayBeComplete {
		return false
	}
	isLocal := slices.Equal(e.Witnesses, []string{s.nodes.self})
	seesCluster := s.nodes.master != "" && !s.nodes.hasLostMost() && !s.nodes.isOutsider()
	return isLocal || seesCluster
}

func (s *situation) isDeploying(app string) bool {
	return slices.ContainsFunc(s.programs.ProgramsOf(app), func(p *cluster.ProgramView) bool { return p.IsRollingOut })
}
