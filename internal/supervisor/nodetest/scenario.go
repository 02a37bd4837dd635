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

	"github.com/supvisors/supvisors/internal/testutil/storytest"
)

// scenario is a configuration together with a sequence of actions on the node. The files in testdata/stories hold
// scenarios.
type scenario struct {
	Seed     uint64    `json:"seed"`    // Seed determines the latencies of the host.
	Options  []string  `json:"options"` // Options belong to the [supervisord] section.
	Programs []program `json:"programs"`
	Actions  []action  `json:"actions"`
	Last     action    `json:"last"` // Last is performed after the node has settled.
}

// A scenario injects faults during faultPhase, and then lets the node settle for settleTime.
const (
	faultPhase = 60 * time.Second
	settleTime = 5 * time.Minute
	// shutdownTimeout is how long the final shutdown of the daemon may take.
	shutdownTimeout = 10 * time.Minute
)

// has reports whether [supervisord] has an option.
func (s *scenario) has(option string) bool { return slices.Contains(s.Options, option) }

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
		n.play(s.Actions)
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
		time.Sleep(time.Duration(a.At) - time.Since(n.begin))
		n.perform(a)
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
	for _, last := range []action{n.scenario.Last, {Do: "terminate"}} {
		time.Sleep(settleTime)
		n.checkInvariants()
		n.checkSettled()
		if n.violated() != "" {
			return
		}
		n.logf("system", "at rest: %s %s", last.Do, last.Target)
		n.perform(last)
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
// need.
func (s *scenario) shrink(t *testing.T) *scenario {
	less := *s
	first, _ := s.play(t, true)
	try := func(change func(*scenario)) bool {
		shorter := less
		shorter.Actions, shorter.Programs = slices.Clone(less.Actions), slices.Clone(less.Programs)
		change(&shorter)
		violation, _ := shorter.play(t, true)
		if kind(violation) != kind(first) {
			return false
		}
		less = shorter
		return true
	}
	for size := max(1, len(less.Actions)/2); size > 0; size /= 2 {
		for from := 0; from+size <= len(less.Actions); {
			if !try(func(s *scenario) { s.Actions = slices.Delete(s.Actions, from, from+size) }) {
				from += size
			}
		}
	}
	for i := len(less.Programs) - 1; i >= 0; i-- {
		if len(less.Programs) > 1 && try(func(s *scenario) { s.Programs = slices.Delete(s.Programs, i, i+1) }) {
			continue
		}
		for j := len(less.Programs[i].Options) - 1; j >= 0; j-- {
			if !isEssential(less.Programs[i].Options[j]) {
				try(func(s *scenario) {
					s.Programs[i].Options = slices.Delete(slices.Clone(s.Programs[i].Options), j, j+1)
				})
			}
		}
	}
	return &less
}

// isEssential reports whether shrink must keep an option, because the scenario could fail without it even after the
// bug is fixed. For example, only killasgroup ends the helpers of a program that forks.
func isEssential(option string) bool {
	name, _, _ := strings.Cut(option, "=")
	return name == "command" || name == "killasgroup" || name == "stdout_logfile_backups"
}

// report plays the scenario, and returns it in its stored form, with the end of its transcript.
func (s *scenario) report(t *testing.T) string {
	violation, transcript := s.play(t, false)
	lines := strings.Split(transcript, "\n")
	return fmt.Sprintf("%s\n\nThe story, for testdata/stories:\n%s\n%s\n", violation, storytest.Format(s),
		strings.Join(lines[max(0, len(lines)-60):], "\n"))
}

// kind normalizes a violation by masking numbers and names, so that shrink can recognize the same failure.
// It drops the stack of a panic.
func kind(violation string) string {
	line, _, _ := strings.Cut(violation, "\n")
	return particulars.ReplaceAllString(line, "*")
}

var particulars = regexp.MustCompile(`\b(db|app|web|job|new|alice|bob|carol)\b|[0-9][0-9.]*[a-z]*`)
