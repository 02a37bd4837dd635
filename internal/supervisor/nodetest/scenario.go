package nodetest

import (
	"fmt"
	"os"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

// scenario is a configuration together with a sequence of actions on the node.
type scenario struct {
	seed     uint64
	options  []string // options belong to the [supervisord] section.
	programs []program
	actions  []action
	last     action // last is performed after the node has settled.
}

// action is one step of a scenario, at a fixed time. Its random choices are made in advance, so that it behaves
// the same when shrink removes other actions.
type action struct {
	at   time.Duration
	text string
	do   func(*node)
}

// A scenario injects faults during faultPhase, and then lets the node settle for settleTime.
const (
	faultPhase = 60 * time.Second
	settleTime = 5 * time.Minute
	// shutdownTimeout is how long the final shutdown of the daemon may take.
	shutdownTimeout = 10 * time.Minute
)

// has reports whether [supervisord] has an option.
func (s *scenario) has(option string) bool { return slices.Contains(s.options, option) }

// generateScenario returns the scenario for a seed.
func generateScenario(seed uint64) *scenario {
	d := newGenerator(seed)
	s := &scenario{
		seed:     seed,
		options:  []string{fmt.Sprintf("restore_state=%v", d.IntN(2) == 0), "leftovers=" + pick(d, "stop", "keep")},
		programs: d.programs(),
	}
	for at := time.Duration(0); at < faultPhase; {
		// The shift makes some actions follow each other closely.
		at += time.Duration(d.Int64N(int64(8*time.Second))) >> (4 * d.IntN(3))
		a := d.nextAction(s)
		a.at = at
		s.actions = append(s.actions, a)
	}
	s.last = pick(d, action{text: "nothing", do: func(*node) {}}, action{text: "upgrade", do: (*node).upgrade},
		d.killAction(),
		d.shutdownAction(), d.fileChangeAction(s))
	return s
}

func (d generator) pause() time.Duration { return time.Duration(d.IntN(5e9)) }

func (d generator) killAction() action {
	pause := d.pause()
	return action{
		text: fmt.Sprintf("the daemon is killed, and started after %v", pause),
		do: func(n *node) {
			n.killDaemon()
			time.AfterFunc(pause, n.start)
		},
	}
}

func (d generator) shutdownAction() action {
	pause := d.pause()
	return action{
		text: fmt.Sprintf("the daemon ends, and is started %v after that", pause),
		do: func(n *node) {
			if daemon := n.current(); daemon != nil {
				daemon.terminate()
				go func() {
					<-daemon.ended
					time.AfterFunc(pause, n.start)
				}()
			}
		},
	}
}

// actionKinds is the number of cases from which nextAction chooses. Likely actions take up several cases.
const actionKinds = 18

// nextAction generates a random action for the scenario.
func (d generator) nextAction(s *scenario) action {
	program := pick(d, s.programs...)
	target := program.name
	event := d.IntN(actionKinds)
	if d.IntN(3) == 0 {
		event = pick(d, d.favoredEvents...)
	}
	switch event {
	case 0, 1:
		return action{text: "upgrade", do: (*node).upgrade}
	case 2:
		return d.killAction()
	case 3:
		return d.shutdownAction()
	case 4, 5:
		return action{
			text: target + " crashes",
			do: func(n *node) {
				for _, p := range n.all() {
					if p.namespec.Group == target && p.role == "" {
						p.end(11)
						return
					}
				}
			},
		}
	case 6:
		return d.editAction(s)
	case 16:
		return d.fileChangeAction(s)
	case 17:
		return d.numprocsAction(target)
	case 7:
		if d.IntN(4) == 0 {
			pause := d.pause()
			return action{
				text: fmt.Sprintf("the disk is full for %v", pause),
				do: func(n *node) {
					n.disk.setFull(true)
					time.AfterFunc(pause, func() { n.disk.setFull(false) })
				},
			}
		}
		pause := 20 * d.pause()
		if d.IntN(2) == 0 {
			return action{
				text: fmt.Sprintf("the logs of %s stand still for %v", target, pause),
				do:   func(n *node) { n.hangLogs(target, pause) },
			}
		}
		file := pick(d, program.executables()...)
		return action{
			text: fmt.Sprintf("%s does not answer for %v", file, pause),
			do:   func(n *node) { n.hang(file, pause) },
		}
	}
	r := request{
		user:   pick(d, "alice", "bob"),
		verb:   pick(d, "start", "stop", "restart"),
		target: pick(d, target, target+":*", "all"),
		wait:   d.IntN(2) == 0,
	}
	if d.IntN(12) == 0 {
		r.verb = "restart from a page"
		r.target = target
	} else if d.IntN(12) == 0 {
		r.verb = pick(d, "signal CONT", "signal USR1")
		r.target = target
		if d.IntN(2) == 0 {
			r.verb = "signal STOP"
		}
	} else if d.IntN(3) == 0 {
		r.user, r.programs, r.target = "carol", target, pick(d, target, "all")
	}
	return requestAction(r)
}

// fileChangeAction generates an action that changes or temporarily removes a program's environment file.
func (d generator) fileChangeAction(s *scenario) action {
	target := pick(d, s.programs...)
	for _, p := range s.programs {
		if strings.Contains(strings.Join(p.options, ""), "restart_on_change") {
			target = p
		}
	}
	if d.IntN(3) > 0 {
		return action{text: "the file of " + target.name + " changes", do: func(n *node) { n.write(target.name) }}
	}
	pause := d.pause()
	return action{
		text: fmt.Sprintf("the file of %s is missing for %v", target.name, pause),
		do: func(n *node) {
			n.remove(target.name)
			time.AfterFunc(pause, func() { n.write(target.name) })
		},
	}
}

// numprocsAction generates a request to change a program's number of processes, which a later update may
// revert.
func (d generator) numprocsAction(target string) action {
	own := request{user: "bob", verb: "numprocs", target: target, number: 1 + d.IntN(4)}
	a := requestAction(own)
	a.text += fmt.Sprint(" ", own.number)
	if d.IntN(2) == 0 {
		change, pause := a.do, d.pause()
		a.text += fmt.Sprintf(", and alice updates after %v", pause)
		a.do = func(n *node) {
			change(n)
			time.AfterFunc(pause, func() {
				n.sendRequest(&request{user: "alice", verb: "update", target: "all", wait: true})
			})
		}
	}
	return a
}

func requestAction(r request) action {
	return action{
		text: r.user + " asks: " + r.String(),
		do: func(n *node) {
			own := r
			n.sendRequest(&own)
		},
	}
}

// editAction generates an edit of the configuration file, which may be followed by an update.
func (d generator) editAction(s *scenario) action {
	i := d.IntN(len(s.programs) + 1)
	var now program
	text := "the file has "
	switch {
	case i == len(s.programs):
		now = d.program("new", nil)
		text += "a section for new"
	case d.IntN(2) == 0 && s.programs[i].name != "ear":
		now = d.program(s.programs[i].name, nil)
		text += "another section for " + now.name
	default:
		now.name = s.programs[i].name
		text += "no section for " + now.name
	}
	updates := d.IntN(3) > 0
	verb := pick(d, "update", "update --rolling")
	if updates {
		text = "alice updates, and " + text
	}
	if now.options != nil {
		text += ": " + strings.Join(now.options, "; ")
	}
	return action{
		text: text,
		do: func(n *node) {
			// Removing a dependency of another program would make the configuration invalid.
			if now.options != nil || !n.isDependency(now.name) {
				n.edit(now)
			}
			if updates {
				n.sendRequest(&request{user: "alice", verb: verb, target: "all", wait: true})
			}
		},
	}
}

// play runs the scenario and returns the first violated invariant, if any. Unless quiet is set, it also returns
// a transcript.
func (s *scenario) play(t *testing.T, quiet bool) (violation, transcript string) {
	var n *node
	defer func() {
		if v := recover(); v != nil { // synctest panics if a goroutine is blocked forever.
			stacks := make([]byte, 1<<16)
			stacks = stacks[:runtime.Stack(stacks, true)]
			violation, transcript = fmt.Sprint(v), strings.Join(n.lines, "\n")+"\n"+string(stacks)
		}
	}()
	synctest.Test(t, func(*testing.T) {
		n = newNode(s, quiet)
		n.start()
		n.play(s.actions)
		if n.violated() == "" {
			n.settle()
		}
		n.killDaemon()
		n.daemons.Wait()
		_ = os.RemoveAll(n.disk.dir)
		violation, transcript = n.violated(), strings.Join(n.lines, "\n")
	})
	return violation, transcript
}

func (n *node) play(acts []action) {
	for _, a := range acts {
		time.Sleep(a.at - time.Since(n.begin))
		a.do(n)
		n.checkInvariants()
		if n.violated() != "" {
			return
		}
	}
}

// settle turns off the faults, waits, and checks the node. It then performs the scenario's last action, checks
// again, and shuts the daemon down.
func (n *node) settle() {
	n.faultsOff.Store(true)
	n.logf("system", "all is calm")
	time.Sleep(settleTime)
	if d := n.current(); d != nil && d.gate.servingGeneration() != nil && n.users.upToDate() {
		n.checkNumbers(d.gate.servingGeneration().sup.Processes())
	}
	n.start()
	n.sendRequest(&request{user: "admin", verb: "update", target: "all", wait: true})
	for _, last := range []action{n.scenario.last, {text: "the daemon is to end", do: (*node).terminate}} {
		time.Sleep(settleTime)
		n.checkInvariants()
		n.checkSettled()
		if n.violated() != "" {
			return
		}
		n.logf("system", "%s", last.text)
		last.do(n)
	}
	if d := n.current(); d != nil {
		select {
		case <-d.ended:
		case <-time.After(shutdownTimeout):
			n.violate("the daemon does not end")
			return
		}
	}
	n.checkEnd()
}

// shrink minimizes a failing scenario by removing the actions, programs and options that the failure does not
// need. It returns a report on the result.
func (s *scenario) shrink(t *testing.T) string {
	less := *s
	first, _ := s.play(t, true)
	try := func(change func(*scenario)) bool {
		shorter := less
		shorter.actions, shorter.programs = slices.Clone(less.actions), slices.Clone(less.programs)
		change(&shorter)
		violation, _ := shorter.play(t, true)
		if kind(violation) != kind(first) {
			return false
		}
		less = shorter
		return true
	}
	for size := max(1, len(less.actions)/2); size > 0; size /= 2 {
		for from := 0; from+size <= len(less.actions); {
			if !try(func(s *scenario) { s.actions = slices.Delete(s.actions, from, from+size) }) {
				from += size
			}
		}
	}
	for i := len(less.programs) - 1; i >= 0; i-- {
		if len(less.programs) > 1 && try(func(s *scenario) { s.programs = slices.Delete(s.programs, i, i+1) }) {
			continue
		}
		for j := len(less.programs[i].options) - 1; j >= 0; j-- {
			if !strings.HasPrefix(less.programs[i].options[j], "command=") {
				try(func(s *scenario) {
					s.programs[i].options = slices.Delete(slices.Clone(s.programs[i].options), j, j+1)
				})
			}
		}
	}
	violation, transcript := less.play(t, false)
	var b strings.Builder
	fmt.Fprintf(&b, "%s\n\n%s\n", violation, formatConfig(less.options, less.programs))
	for _, a := range less.actions {
		fmt.Fprintf(&b, "%8.3f %s\n", a.at.Seconds(), a.text)
	}
	lines := strings.Split(transcript, "\n")
	fmt.Fprintf(&b, " at rest %s\n\n%s\n", less.last.text, strings.Join(lines[max(0, len(lines)-60):], "\n"))
	return b.String()
}

// kind normalizes a violation by masking numbers and names, so that shrink can recognize the same failure.
func kind(violation string) string { return particulars.ReplaceAllString(violation, "*") }

var particulars = regexp.MustCompile(`\b(db|app|web|job|new|alice|bob|carol)\b|[0-9][0-9.]*[a-z]*`)
