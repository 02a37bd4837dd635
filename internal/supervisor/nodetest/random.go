package nodetest

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/testutil/storytest"
)

// generateScenario returns the scenario for a seed.
func generateScenario(seed uint64) *scenario {
	d := newGenerator(seed)
	s := &scenario{
		Seed:     seed,
		Options:  []string{fmt.Sprintf("restore_state=%v", d.IntN(2) == 0), "leftovers=" + pick(d, "stop", "keep")},
		Programs: d.programs(),
	}
	for at := time.Duration(0); at < faultPhase; {
		// The shift makes some actions follow each other closely.
		at += time.Duration(d.Int64N(int64(8*time.Second))) >> (4 * d.IntN(3))
		a := d.nextAction(s)
		a.At = storytest.Duration(at)
		s.Actions = append(s.Actions, a)
	}
	s.Last = pick(d, action{Do: "nothing"}, action{Do: "upgrade"}, action{Do: "kill daemon", For: d.pause()},
		action{Do: "restart daemon", For: d.pause()}, d.fileChangeAction(s))
	d.addClears(s)
	d.addDependencyRestarts(s)
	slices.SortStableFunc(s.Actions, func(a, b action) int { return cmp.Compare(a.At, b.At) })
	return s
}

func (d generator) pause() storytest.Duration { return storytest.Duration(d.IntN(5e9)) }

// addClears lets a user clear half of the logs that hang. Unlike a start or a stop, that request waits for the disk.
// The event listener has an AUTO log, which never hangs.
func (d generator) addClears(s *scenario) {
	for _, a := range s.Actions {
		if a.Do == "hang logs" && a.Target != "ear" && d.IntN(2) == 0 {
			s.Actions = append(s.Actions,
				action{At: a.At + d.pause(), Do: "request", User: "bob", Verb: "clear", Target: a.Target})
		}
	}
}

// addDependencyRestarts lets a user restart a program more often than the restart_limit of a program that restarts
// with it. Random requests hardly do that, because each start of the dependent program resets its count.
func (d generator) addDependencyRestarts(s *scenario) {
	for _, p := range s.Programs {
		limit := p.number("restart_limit")
		i := slices.IndexFunc(s.Programs, func(needed program) bool { return p.has("restart_with=" + needed.Name) })
		if limit == 0 || i < 0 {
			continue
		}
		a := action{At: s.Actions[len(s.Actions)-1].At, Do: "request", User: "bob", Verb: "restart",
			Target: s.Programs[i].Name + ":*", Wait: true}
		for range limit + 1 {
			a.At += storytest.Duration(longestStart) + d.pause()
			s.Actions = append(s.Actions, a)
		}
	}
}

// actionKinds is the number of cases from which nextAction chooses. Likely actions take up several cases.
const actionKinds = 18

// nextAction generates a random action for the scenario.
func (d generator) nextAction(s *scenario) action {
	program := pick(d, s.Programs...)
	event := d.IntN(actionKinds)
	if d.IntN(3) == 0 {
		event = pick(d, d.favoredEvents...)
	}
	switch event {
	case 0, 1:
		return action{Do: "upgrade"}
	case 2:
		return action{Do: "kill daemon", For: d.pause()}
	case 3:
		return action{Do: "restart daemon", For: d.pause()}
	case 4, 5:
		return action{Do: "crash", Target: program.Name}
	case 6:
		return d.editAction(s)
	case 7:
		return d.diskAction(program)
	case 16:
		return d.fileChangeAction(s)
	case 17:
		return d.numprocsAction(program.Name)
	}
	return d.requestAction(program.Name)
}

// diskAction generates a disk that is full, or that hangs for a file of the program.
func (d generator) diskAction(p program) action {
	if d.IntN(4) == 0 {
		return action{Do: "fill disk", For: d.pause()}
	}
	pause := 20 * d.pause()
	if d.IntN(2) == 0 {
		return action{Do: "hang logs", Target: p.Name, For: pause}
	}
	return action{Do: "hang executable", Target: pick(d, p.executables()...), For: pause}
}

// requestAction generates a start, stop, restart or signal.
func (d generator) requestAction(target string) action {
	a := action{
		Do:     "request",
		User:   pick(d, "alice", "bob"),
		Verb:   pick(d, "start", "stop", "restart"),
		Target: pick(d, target, target+":*", "all"),
		Wait:   d.IntN(2) == 0,
	}
	if d.IntN(12) == 0 {
		a.Verb = "restart from a page"
		a.Target = target
	} else if d.IntN(12) == 0 {
		a.Verb = pick(d, "signal CONT", "signal USR1")
		a.Target = target
		if d.IntN(2) == 0 {
			a.Verb = "signal STOP"
		}
	} else if d.IntN(3) == 0 {
		a.User, a.Programs, a.Target = "carol", target, pick(d, target, "all")
	}
	return a
}

// fileChangeAction generates an action that changes or temporarily removes a program's environment file.
func (d generator) fileChangeAction(s *scenario) action {
	target := pick(d, s.Programs...)
	for _, p := range s.Programs {
		if strings.Contains(strings.Join(p.Options, ""), "restart_on_change") {
			target = p
		}
	}
	if d.IntN(3) > 0 {
		return action{Do: "change file", Target: target.Name}
	}
	return action{Do: "remove file", Target: target.Name, For: d.pause()}
}

// numprocsAction generates a request to change a program's number of processes, which a later update may
// revert.
func (d generator) numprocsAction(target string) action {
	a := action{Do: "request", User: "bob", Verb: "numprocs", Target: target, Number: 1 + d.IntN(4)}
	if d.IntN(2) == 0 {
		a.Do = "request and update"
		a.For = d.pause()
	}
	return a
}

// editAction generates an edit of the configuration file, which may be followed by an update.
func (d generator) editAction(s *scenario) action {
	var now program
	switch i := d.IntN(len(s.Programs) + 1); {
	case i == len(s.Programs):
		now = d.program("new", nil)
	case d.IntN(2) == 0 && s.Programs[i].Name != "ear":
		now = d.program(s.Programs[i].Name, nil)
	default:
		now.Name = s.Programs[i].Name
	}
	a := action{Do: "edit", Target: now.Name, Options: now.Options}
	updates := d.IntN(3) > 0
	if verb := pick(d, "update", "update --rolling"); updates {
		a.Verb = verb
	}
	return a
}
