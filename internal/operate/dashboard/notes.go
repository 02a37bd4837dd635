package dashboard

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
)

// scheduleEffect says what an action does to the schedule of a job.
type scheduleEffect int

const (
	// noScheduleNote is for an action that concerns no schedule, or whose Forecast lists the schedules that it resumes.
	noScheduleNote scheduleEffect = iota
	keepsSchedule
	pausesSchedule
	resumesSchedule
)

// scheduleFormats has the note for each effect. Its argument lists the jobs.
var scheduleFormats = map[scheduleEffect]string{
	keepsSchedule:   "The schedule of %s is not affected.",
	pausesSchedule:  "This pauses the schedule of %s. No run begins until you resume it.",
	resumesSchedule: "This resumes the schedule of %s, which is paused.",
}

const inTurnNote = "The replicas restart in turn, and the first failure ends the restart. " +
	"A program with one replica is unavailable meanwhile."

// notes collects what a user must know about some requests, beyond the processes that stop and start.
type notes struct {
	renderer
	scope accessFilter

	jobs map[scheduleEffect][]Place
	// named lists the processes that a request starts by their names, and so regardless of other processes.
	named []string
	// replicaRestarts counts, by application, the restarts of replicas that take turns.
	replicaRestarts map[string]int
	hasTurns        bool
}

// add records a request and its forecast.
func (n *notes) add(s scenario, f Forecast) {
	if n.jobs == nil {
		n.jobs, n.replicaRestarts = map[scheduleEffect][]Place{}, map[string]int{}
	}
	for _, p := range s.subjectProcesses() {
		if effect := s.effectOn(p); effect != noScheduleNote && n.scope.MayAccess(p.Namespec.String()) {
			n.jobs[effect] = append(n.jobs[effect], Place{Process: p.Namespec.String()})
		}
	}
	if actions[s.Action].subject == oneProcess {
		for _, p := range slices.Concat(f.Starts, f.turns.starts) {
			n.named = append(n.named, p.Process)
		}
	}
	if s.Action == "restart" && s.isServiceReplica() {
		n.replicaRestarts[s.app.Name]++
	}
	n.hasTurns = n.hasTurns || f.turns.names != nil || n.replicaRestarts[s.app.Name] > 1
}

// subjectProcesses returns the processes that the target of a request stands for.
func (s scenario) subjectProcesses() (all []*cluster.ProcessView) {
	switch actions[s.Action].subject {
	case oneProcess:
		return s.one
	case wholeApplication, groupOfNode:
		return s.app.Processes
	case allOfNode:
		for _, app := range s.view.Applications {
			all = append(all, app.Processes...)
		}
	}
	return all
}

// effectOn returns what a request does to the schedule of a process, given the present state of that schedule.
func (s scenario) effectOn(p *cluster.ProcessView) scheduleEffect {
	a := actions[s.Action]
	node := s.Node
	if a.subject == groupOfNode || a.subject == allOfNode {
		node = s.targetNode()
	}
	if !p.RunsOnSchedule() || node != "" && p.At(node) == nil {
		return noScheduleNote
	}
	paused := s.view.PausedNodes(p)
	isPaused := slices.Contains(paused, node) || node == "" && len(paused) > 0
	if a.schedule == resumesSchedule && !isPaused {
		return keepsSchedule
	}
	return a.schedule
}

// sentences returns the notes. starts lists all processes that the requests start.
func (n *notes) sentences(starts []Place) []string {
	all := []string{}
	passed := map[string][]Place{}
	for _, name := range slices.Compact(slices.Sorted(slices.Values(n.named))) {
		for _, step := range n.findPassedSteps(name, starts) {
			passed[step] = append(passed[step], Place{Process: name})
		}
	}
	for _, step := range slices.Sorted(maps.Keys(passed)) {
		subject := "A required step"
		if n.scope.MayAccess(step) {
			subject = "The required step " + step
		}
		all = append(all, fmt.Sprintf("%s has not succeeded. This starts %s without it.", subject, n.list(passed[step])))
	}
	if n.hasTurns {
		all = append(all, inTurnNote)
	}
	for _, effect := range slices.Sorted(maps.Keys(n.jobs)) {
		all = append(all, fmt.Sprintf(scheduleFormats[effect], n.list(n.jobs[effect])))
	}
	return all
}

func (n *notes) list(places []Place) string {
	return strings.ReplaceAll(n.joinPlacements(places, func(p Place) string { return p.Process }), ";", ",")
}

// findPassedSteps returns the required steps before a process that have not succeeded, and that the process does not
// wait for. It waits for a step among starts, if it has a start_sequence itself. Replicas come after all steps.
func (n *notes) findPassedSteps(name string, starts []Place) (steps []string) {
	p := n.view.Process(process.ParseNamespec(name))
	if p == nil || p.RunsOnSchedule() {
		return nil
	}
	for _, step := range n.view.ManagedProcessesOf(p.Namespec.Group) {
		isBefore := step.Rules.StartSequence < p.Rules.StartSequence || p.IsReplica
		if !step.IsStep() || !step.Rules.Required || !isBefore || step.HasFinished() {
			continue
		}
		isStep := func(other Place) bool { return other.Process == step.Namespec.String() }
		if p.IsReplica || !slices.ContainsFunc(starts, isStep) {
			steps = append(steps, step.Namespec.String())
		}
	}
	return steps
}
