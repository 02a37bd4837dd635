package process

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"time"
)

const simulatedPeriod = 20 * time.Second

// jobWorld simulates one job on several nodes, second by second, with an ideal lease.
type jobWorld struct {
	t      *testing.T
	random *rand.Rand
	spec   *Spec
	now    time.Time
	nodes  []*jobNode
	// chosen is the node that should run the job, and holder is the one with the lease, or nil.
	chosen, holder *jobNode
	job            ClusterJob
	// runs counts the runs of each due time, and omitted has the results of the other due times.
	runs    map[int64]int
	omitted map[int64]Result
}

type jobNode struct {
	nick    string
	machine *Machine // machine is nil while the node is down.
	stored  time.Time
	exitAt  time.Time
}

func (w *jobWorld) step(n *jobNode, ev Event) {
	if len(w.nodes) > 1 {
		o := Ownership{Leased: true, Job: w.job}
		if w.chosen != n {
			o.RunsOn = w.chosen.nick
		}
		if w.holder != nil && w.holder != n {
			o.Job.RunningOn, o.Job.LastBegun = w.holder.nick, w.holder.machine.Due()
		}
		n.machine.SetOwnership(o)
	}
	effects, _ := n.machine.Step(w.now, ev)
	for _, e := range effects {
		switch e := e.(type) {
		case Spawn:
			w.runs[n.machine.Due()]++
			n.exitAt = w.now.Add(time.Duration(1+w.random.IntN(25)) * time.Second)
			w.step(n, ChildSpawned{PID: 12})
		case RunChanged:
			for i := range e.Omitted.Count {
				w.omitted[e.Omitted.First.Add(time.Duration(i)*simulatedPeriod).Unix()] = e.Omitted.Result
			}
		}
	}
	info := n.machine.Info()
	n.stored = info.FirstOpenRun()
	if info.Outcome.Supersedes(w.job.Outcome) {
		w.job.Outcome = info.Outcome
	}
}

func (w *jobWorld) boot(n *jobNode) {
	n.machine = NewMachine(w.spec)
	w.step(n, DoSchedule{Due: n.stored})
}

func (w *jobWorld) releaseLease(n *jobNode) {
	if w.holder == n {
		w.holder = nil
		w.job.LastDue, w.job.LastBegun = n.machine.Due(), n.machine.Due()
	}
}

func (w *jobWorld) answerClaim(n *jobNode) {
	switch {
	case w.job.LacksMajority:
		w.step(n, LeaseChecked{Missing: "the lease"})
	case w.holder != nil || n.machine.Due() <= w.job.LastDue:
		w.step(n, LeaseChecked{Refusal: "another node has the run"})
	default:
		w.holder = n
		w.job.Token++
		w.step(n, LeaseChecked{})
	}
}

func (w *jobWorld) run(seconds int) {
	for range seconds {
		w.now = w.now.Add(time.Second)
		for _, n := range w.nodes {
			if n.machine == nil {
				continue
			}
			if n.machine.PID() != 0 && !w.now.Before(n.exitAt) {
				w.releaseLease(n)
				w.step(n, exit(0))
			}
			w.step(n, TimerFired{})
			if n.machine.m.Phase == AwaitLease {
				w.answerClaim(n)
			}
			if at := n.machine.timer; !at.After(w.now) {
				w.t.Fatalf("at %v, the timer of %s is set to %v", w.now, n.nick, at)
			}
		}
	}
}

// injectFault takes away the majority or the chosen node for a while.
func (w *jobWorld) injectFault() {
	seconds := w.random.IntN(200)
	if w.random.IntN(2) == 0 {
		w.job.LacksMajority = true
		w.run(seconds)
		w.job.LacksMajority = false
		return
	}
	lost := w.chosen
	w.releaseLease(lost)
	lost.machine = nil
	w.run(3)
	w.job.LostNodes = NewNameList(lost.nick)
	for _, n := range w.nodes {
		if n != lost {
			w.chosen = n
		}
	}
	w.run(seconds)
	w.job.LostNodes = ""
	w.boot(lost)
}

// TestEachDueTimeHasAnOutcome checks that each due time runs once or is reported, that only a fault causes a miss, and
// that a success ends the problem.
func TestEachDueTimeHasAnOutcome(t *testing.T) {
	for seed := range uint64(120) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			begin := time.Date(2027, 3, 1, 12, 0, 0, 0, time.UTC)
			w := &jobWorld{t: t, random: rand.New(rand.NewPCG(seed, 0)), spec: testSpec(), now: begin,
				job: ClusterJob{IsCurrent: true}, runs: map[int64]int{}, omitted: map[int64]Result{}}
			job(func(s *Spec) { s.Schedule = "*/20 * * * * *" })(w.spec)
			for i := range 1 + seed%3 {
				w.nodes = append(w.nodes, &jobNode{nick: fmt.Sprint("n", i)})
			}
			w.chosen = w.nodes[0]
			for _, n := range w.nodes {
				w.boot(n)
			}
			hasFaults := seed%4 != 0
			for range 8 {
				w.run(w.random.IntN(60))
				w.chosen = w.nodes[w.random.IntN(len(w.nodes))]
				if hasFaults {
					w.injectFault()
				}
			}
			end := w.now
			w.run(90)
			for due := begin.Add(simulatedPeriod); due.Before(end); due = due.Add(simulatedPeriod) {
				runs, result := w.runs[due.Unix()], w.omitted[due.Unix()]
				if runs > 1 || runs == 0 && result == "" || result == RunMissed && !hasFaults {
					t.Errorf("%v has %d runs and the result %q", due, runs, result)
				}
			}
			if got := w.chosen.machine.Info().Outcome; got.Result != RunSucceeded {
				t.Errorf("the last outcome is %+v", got)
			}
		})
	}
}
