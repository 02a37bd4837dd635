package plan

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rules"
)

var generatedNodes = []string{"n1", "n2", "n3"}

// A generator makes random inputs in which no process is up, so that only the tickets can end a wait.
type generator struct {
	*rand.Rand
	// queues is the number of nodes that hold tickets.
	queues int
	kinds  []Kind
}

func (g generator) oneIn(n int) bool { return g.IntN(n) == 0 }

func pick[T any](g generator, values ...T) T { return values[g.IntN(len(values))] }

func (g generator) cluster() *Cluster {
	c := &Cluster{IsSettled: true, HasMajority: true}
	for _, id := range generatedNodes {
		c.Nodes = append(c.Nodes, Node{ID: id, Nick: id, Host: id, IsUp: true, IsAvailable: true})
	}
	for i := range 1 + g.IntN(3) {
		c.Applications = append(c.Applications, g.application(fmt.Sprint("a", i)))
	}
	return c
}

func (g generator) application(name string) Application {
	app := Application{Name: name, IsManaged: true, Sequence: g.IntN(3)}
	if g.oneIn(4) {
		app.Distribution = rules.SingleInstance
	}
	// Most tickets of an application come from one event.
	event := Ticket{Kind: pick(g, Whole, pick(g, g.kinds...)), Owner: "n1", Serial: 1 + g.IntN(1000), HasBegun: g.oneIn(3)}
	event.IsRepair = event.Kind.IsRequest() && g.oneIn(5)
	for i := range 1 + g.IntN(3) {
		p := g.process(&app, fmt.Sprint("p", i))
		app.Processes = append(app.Processes, p)
		if !g.oneIn(4) {
			app.Tickets = append(app.Tickets, g.ticket(p, event))
		}
	}
	return app
}

func (g generator) process(app *Application, name string) *Process {
	p := &Process{
		Name:     process.Namespec{Group: app.Name, Process: name},
		Sequence: g.IntN(3),
		HoldsUp:  g.oneIn(2),
		Want:     WantRun,
		Phase:    pick(g, PhaseUnstarted, PhaseLost, PhaseForgotten, PhaseStopped),
		Nodes:    generatedNodes,
		LastNode: "n1",
	}
	if !app.staysTogether() && g.oneIn(2) {
		p.Nodes = []string{pick(g, "n1", "n2")}
	}
	p.IsStep = p.Sequence > 0 && g.oneIn(2)
	if !p.IsStep {
		return p
	}
	p.Scope = pick(g, rules.AutoScope, rules.ClusterScope, rules.HostScope)
	switch g.IntN(6) {
	case 0, 1:
		p.IsDone, p.Phase = true, PhaseForgotten
	case 2:
		p.succeeded(pick(g, p.Nodes...))
	case 3:
		p.failed(pick(g, p.Nodes...))
	}
	return p
}

func (g generator) ticket(p *Process, event Ticket) Ticket {
	t := event
	if g.oneIn(4) {
		t = Ticket{Kind: pick(g, g.kinds...), Owner: event.Owner, Serial: event.Serial}
	}
	t.Process = p.Name
	if t.Kind == Step && !p.IsStep {
		t.Kind = Failover
	}
	t.IsRepeat = (p.IsDone && (t.Kind.IsAutomatic() || t.Kind == Step)) || (t.Kind == Step && p.isHostStep())
	if g.oneIn(2) {
		t.Node = p.Nodes[0]
	}
	if g.queues > 1 {
		t.Owner, t.Serial = generatedNodes[g.IntN(g.queues)], g.IntN(1000)
	}
	return t
}

// checkGenerated calls check with the verdicts for many generated inputs, with one queue and with two.
func checkGenerated(t *testing.T, check func(*Cluster, []Verdict) error) {
	seeds := uint64(300_000)
	if testing.Short() {
		seeds = 20_000
	}
	allKinds := slices.Sorted(maps.Keys(kinds))
	for _, queues := range []int{1, 2} {
		for seed := range seeds {
			c := generator{Rand: rand.New(rand.NewPCG(seed, 1)), queues: queues, kinds: allKinds}.cluster()
			if err := check(c, Decide(c)); err != nil {
				t.Fatalf("seed %d with %d queues: %v", seed, queues, err)
			}
		}
	}
}

func TestSomeTicketCanAlwaysMove(t *testing.T) {
	t.Parallel()
	checkGenerated(t, func(_ *Cluster, verdicts []Verdict) error {
		for _, v := range verdicts {
			if !leadsToMove(v, verdicts) {
				return fmt.Errorf("the wait of %s never ends: %s", v.Process.Name, v)
			}
		}
		return nil
	})
}

// leadsToMove reports whether a ticket moves, or waits through other tickets for one that does.
func leadsToMove(v Verdict, verdicts []Verdict) bool {
	if v.Act == Keep {
		return true // The process has no ticket.
	}
	for range verdicts {
		if !v.isPassiveWait() {
			return v.Act != Keep
		}
		i := slices.IndexFunc(verdicts, func(other Verdict) bool { return other.Process == v.Blocker })
		if i < 0 {
			return false
		}
		v = verdicts[i]
	}
	return false
}

func TestNoStartWithoutRequiredHostStep(t *testing.T) {
	t.Parallel()
	checkGenerated(t, func(c *Cluster, verdicts []Verdict) error {
		for _, v := range verdicts {
			if v.Act != Start {
				continue
			}
			for _, step := range listRequiredHostSteps(c, v.Process) {
				isUnguarded := func(id string) bool {
					hasObstacle := slices.ContainsFunc(v.Obstacles, func(o Obstacle) bool { return o.Node.ID == id })
					return slices.Contains(step.Nodes, id) && !slices.Contains(step.SucceededOn, id) && !hasObstacle
				}
				if slices.ContainsFunc(v.Process.Nodes, isUnguarded) {
					return fmt.Errorf("%s may start without %s", v.Process.Name, step.Name)
				}
			}
		}
		return nil
	})
}

// listRequiredHostSteps returns the required host steps that come before p in the start order.
func listRequiredHostSteps(c *Cluster, p *Process) (steps []*Process) {
	own := slices.IndexFunc(c.Applications, func(a Application) bool { return a.Name == p.Name.Group })
	for i, app := range c.Applications {
		isEarlierApplication := Position(app.Sequence) < Position(c.Applications[own].Sequence)
		for _, step := range app.Processes {
			isEarlier := isEarlierApplication || (i == own && step.Sequence < p.Sequence)
			if isEarlier && step.isHostStep() && step.HoldsUp {
				steps = append(steps, step)
			}
		}
	}
	return steps
}

func TestCycleOfWaitsIgnoresQueue(t *testing.T) {
	w := newWorld()
	w.app("base").Sequence = 1
	w.app("shop").Sequence = 2
	db, cache, web := w.service("base:db", 1), w.service("shop:cache", 1).runs("n1"), w.service("shop:web", 2)
	w.issue(web, Whole).Serial = 1
	w.issue(db, Whole).Serial = 2
	w.want(t, db, outcome{Wait, AwaitsApplication, web})

	cache.lost()
	w.issue(cache, Returned)
	w.want(t, db, starts)
	w.want(t, cache, outcome{Wait, AwaitsApplication, db})
	w.want(t, web, outcome{Wait, AwaitsEarlier, cache})
}
