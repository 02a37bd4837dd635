package problems

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/supvisors/supvisors/internal/api/doctor"
	"github.com/supvisors/supvisors/internal/state/history"
)

const (
	// scanInterval is how often a watched node runs its cheap checks, because no event announces a full disk.
	scanInterval = 15 * time.Second
	// maxAge is how long the results of costly checks and the responses of peers are used if nothing has happened.
	maxAge = time.Minute
	// rareInterval is how long the results of rare checks are used while no user asks for the list.
	rareInterval = time.Hour
)

// A depth says how current a list must be. Its values are sent to peers.
type depth int

const (
	// background uses every result that is not known to be outdated.
	background depth = 0
	// current runs the cheap checks of all nodes. A node runs a costly check too if its inputs have changed.
	current depth = 1
	// thorough runs all checks of all nodes.
	thorough depth = 2
)

// checkTimeout returns how long a node waits for its own checks.
func (d depth) checkTimeout() time.Duration {
	if d == thorough {
		return 5 * time.Second
	}
	return 2 * time.Second
}

// reportTimeout returns how long the merger waits for a report.
func (d depth) reportTimeout() time.Duration { return d.checkTimeout() + time.Second }

// summaryTimeout returns how long a node waits for the merger, which may have to finish an earlier round first.
func (d depth) summaryTimeout() time.Duration { return 2*d.reportTimeout() + time.Second }

// A cost decides how often a check runs.
type cost int

const (
	cheap cost = iota
	costly
	// rare checks walk through large folders. After an event, such a check runs again only to see whether its problems
	// have ended.
	rare
	// intrusive checks connect to other servers, so they run only for the doctor command.
	intrusive
)

// A check finds some of the node's own problems. It may hang, which does not affect the other checks.
type check struct {
	cost cost
	find func(context.Context) []doctor.Problem
	// inputs returns the current inputs of the check. If it is nil, any new history record makes the result outdated.
	inputs func() inputs
}

func (c check) currentInputs(log *history.Log) inputs {
	if c.inputs == nil {
		return inputs{lastRecord: log.Last()}
	}
	return c.inputs()
}

// findings is the result of one run of a check.
type findings struct {
	problems []doctor.Problem
	// inputs is the result of currentInputs before the run.
	inputs inputs
}

// A scanner runs the node's own checks.
type scanner struct {
	history *history.Log
	checks  []check
	// flights has an element for each check.
	flights  []flight[findings]
	symptoms flight[[]doctor.Symptom]
	seen     sightings
}

func newScanner(ctx context.Context, log *history.Log, checks []check) *scanner {
	s := &scanner{history: log, checks: checks, flights: make([]flight[findings], len(checks))}
	for i, c := range checks {
		s.flights[i].run = func() findings {
			result := findings{inputs: c.currentInputs(log)}
			result.problems = survivePanic(func() []doctor.Problem { return c.find(ctx) })
			return result
		}
	}
	return s
}

// scan returns the node's own problems. A check that does not finish in time contributes its previous result.
func (s *scanner) scan(ctx context.Context, d depth) report {
	ctx, cancel := context.WithTimeout(ctx, d.checkTimeout())
	defer cancel()
	found := make([][]doctor.Problem, len(s.checks))
	isCurrent := make([]bool, len(s.checks))
	var all sync.WaitGroup
	for i := range s.checks {
		all.Go(func() { found[i], isCurrent[i] = s.runCheck(ctx, i, d) })
	}
	var symptoms []doctor.Symptom
	areSymptomsCurrent := true
	if s.symptoms.run != nil {
		symptoms, areSymptomsCurrent = s.symptoms.get(ctx, 0, d.checkTimeout())
	}
	all.Wait()
	isComplete := areSymptomsCurrent && !slices.Contains(isCurrent, false)
	if !isComplete {
		p := doctor.Unfinished(s.history.Node())
		p.Severity, p.Grace = "", doctor.DefaultGrace
		found = append(found, []doctor.Problem{p})
	}
	problems := doctor.FoundBy(s.history.Node(), slices.Concat(found...))
	s.seen.stamp(problems)
	return report{Problems: problems, Symptoms: symptoms, IsComplete: isComplete}
}

// runCheck returns the problems of the check i, from its last run if the depth allows that.
func (s *scanner) runCheck(ctx context.Context, i int, d depth) (found []doctor.Problem, isCurrent bool) {
	var age, ageAfterEvent time.Duration
	switch cost := s.checks[i].cost; {
	case d == thorough:
	case cost == intrusive:
		return nil, true
	case cost == rare && d == background:
		age, ageAfterEvent = rareInterval, maxAge
	case cost == rare:
		age = maxAge
	case cost == costly && d == background:
		age, ageAfterEvent = maxAge, scanInterval
	case cost == costly, d == background:
		age = scanInterval
	}
	now := s.checks[i].currentInputs(s.history)
	result, isCurrent := s.flights[i].get(ctx, age, d.checkTimeout())
	if s.checks[i].cost == rare && len(result.problems) == 0 {
		// A search that takes a while does not make the health of the programs unknown.
		return nil, isCurrent || d != thorough
	}
	if isCurrent && now.outdates(result.inputs) {
		result, isCurrent = s.flights[i].get(ctx, ageAfterEvent, d.checkTimeout())
	}
	return result.problems, isCurrent
}

// survivePanic returns the result of find, or its panic as a problem. A bug in a diagnosis must not end the daemon.
func survivePanic(find func() []doctor.Problem) (found []doctor.Problem) {
	defer func() {
		if cause := recover(); cause != nil {
			found = []doctor.Problem{{
				Severity: doctor.Error,
				Check:    doctor.Versions,
				Problem:  fmt.Sprint("a check has failed, so the list of problems is incomplete: ", cause),
				Hint:     "this is a bug in this version of supvisors; please report it",
				Instance: "panic",
			}}
		}
	}()
	return find()
}
