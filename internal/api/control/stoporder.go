package control

import (
	"cmp"
	"context"
	"slices"
	"sync"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/process/dependency"
)

// Each method that stops several processes obeys depends_on by itself. But an operation may need several calls: one for
// each name, one for the replicas of a group and one for its other processes, or one for each node. This file makes
// those calls in the right order.

// listUses returns the dependencies between the runs that the caller may access, and the nick of the server.
func (r Runner) listUses(ctx context.Context) (uses []dependency.Use, server string) {
	if r.ListUses == nil {
		return nil, ""
	}
	uses, server = r.ListUses()
	by := caller.From(ctx)
	return slices.DeleteFunc(uses, func(u dependency.Use) bool {
		return !by.MayAccess(u.Dependent.Process.String()) || !by.MayAccess(u.Dependency.Process.String())
	}), server
}

// A stopTarget is a run that an operation stops.
type stopTarget struct {
	// word is the first name of the operation that selects the run.
	word string
	name string
	// replica is the zero value if the run is no replica.
	replica Replica
}

func (t stopTarget) isReplica() bool { return t.replica.Program != nil }

// findStopTarget reports whether a stop, or a restart without turns, of words ends a run.
func (o *operation) findStopTarget(a action, words []string, run dependency.Run, server string) (stopTarget, bool) {
	name, here := run.Process.String(), cmp.Or(o.node, server)
	if o.isLeftOut(a, name) {
		return stopTarget{}, false
	}
	isRun := func(r Replica) bool { return r.Namespec() == name && r.Node == run.Node }
	isReplica := o.replicas.Has(name)
	for _, word := range words {
		isConfined := word == "all" || o.isOnOneNode()
		if !isReplica {
			if !Selects(word, name) {
				continue
			}
			r := o.routeOf(a, name)
			isReached := r.rejection == "" && cmp.Or(r.node, here) == run.Node && (!isConfined || run.Node == here)
			return stopTarget{word: word, name: name}, isReached
		}
		found, _ := o.replicas.Find(word)
		if i := slices.IndexFunc(found, isRun); i >= 0 {
			isLeftAlone := a.precedesStart && (o.takesTurns(word) || found[i].Program.IsJob || found[i].isTask())
			return stopTarget{word: word, name: name, replica: found[i]}, !isLeftAlone && (!isConfined || run.Node == here)
		}
	}
	return stopTarget{}, false
}

// planEarlyStops returns the waves of the runs that have to stop before the calls for words are made, because another
// call would stop one of their dependencies.
func (o *operation) planEarlyStops(ctx context.Context, a action, words []string) [][]stopTarget {
	if len(words) == 1 && !(IsSelection(words[0]) && o.replicas.Has(words[0])) {
		return nil
	}
	uses, server := o.runner.listUses(ctx)
	targets := map[dependency.Run]stopTarget{}
	find := func(run dependency.Run) (stopTarget, bool) {
		if _, isKnown := targets[run]; !isKnown {
			targets[run] = stopTarget{}
			if t, isStopped := o.findStopTarget(a, words, run, server); isStopped {
				targets[run] = t
			}
		}
		return targets[run], targets[run].name != ""
	}
	var early []stopTarget
	dependents := map[stopTarget][]stopTarget{}
	for _, use := range uses {
		dependent, stopsDependent := find(use.Dependent)
		needed, stopsNeeded := find(use.Dependency)
		if !stopsDependent || !stopsNeeded {
			continue
		}
		dependents[needed] = append(dependents[needed], dependent)
		if dependent.word == needed.word && dependent.isReplica() == needed.isReplica() {
			continue
		}
		early = append(early, dependent)
		// Only the second half of a restart stops replicas. The dependent would start again beside the old replica.
		if a.precedesStart && needed.isReplica() {
			early = append(early, needed)
		}
	}
	var list []stopTarget
	isListed := map[stopTarget]bool{}
	for ; len(early) > 0; early = early[1:] {
		if t := early[0]; !isListed[t] {
			isListed[t] = true
			list = append(list, t)
			early = append(early, dependents[t]...)
		}
	}
	return dependency.Waves(list, dependents)
}

// stopEarly makes the stops of planEarlyStops. It returns the words that still have to be stopped.
func (o *operation) stopEarly(ctx context.Context, a action, words []string) (rest []string, err error) {
	rest = slices.Clone(words)
	for _, wave := range o.planEarlyStops(ctx, a, words) {
		var named []string
		var routes []route
		var replicas []Replica
		for _, t := range wave {
			o.stoppedEarly = append(o.stoppedEarly, t)
			switch {
			case t.isReplica() && (a.precedesStart || IsSelection(t.word)):
				replicas = append(replicas, t.replica)
			case IsSelection(t.word):
				routes = append(routes, o.routeOf(a, t.name))
			case slices.Contains(rest, t.word):
				named = append(named, t.word)
				rest = slices.DeleteFunc(rest, func(word string) bool { return word == t.word })
			}
		}
		var results []replicaResult
		var replicasErr error
		var request sync.WaitGroup
		request.Go(func() { results, replicasErr = o.actOnSome(ctx, stopAction, replicas) })
		err := cmp.Or(o.actInParallel(ctx, a, routes), o.perform(ctx, a, named))
		request.Wait()
		if a.precedesStart { // The second half reports the stop of a replica.
			results = nil
		}
		if err := cmp.Or(o.reportReplicas(a, words, results, replicasErr), err); err != nil {
			return nil, err
		}
	}
	return rest, nil
}

// stop stops the named processes and groups.
func (o *operation) stop(ctx context.Context, words []string) error {
	rest, err := o.stopEarly(ctx, stopAction, words)
	if err != nil {
		return err
	}
	return o.perform(ctx, stopAction, rest)
}

// stopForRestart is the first half of a restart. After an error, it returns the words that it has stopped at least in
// part.
func (o *operation) stopForRestart(ctx context.Context, a action, words []string) (stopped []string, err error) {
	rest, err := o.stopEarly(ctx, a, words)
	var done []string
	for i := 0; i < len(rest) && err == nil; i++ {
		err = o.perform(ctx, a, rest[i:i+1])
		if err == nil && !o.takesTurns(rest[i]) {
			done = append(done, rest[i])
		}
	}
	if err == nil {
		return nil, nil
	}
	for _, t := range o.stoppedEarly {
		done = append(done, t.word)
	}
	return slices.DeleteFunc(slices.Clone(words), func(word string) bool { return !slices.Contains(done, word) }), err
}

// divideRoutes returns the waves in which the processes of the routes stop. The routes are in stop order. A process stops
// after those with a higher sequence number, unless one of them is its dependency.
func (o *operation) divideRoutes(ctx context.Context, routes []route) (waves [][]route) {
	uses, _ := o.runner.listUses(ctx)
	dependents := map[string][]string{}
	for _, use := range uses {
		name := use.Dependency.Process.String()
		dependents[name] = append(dependents[name], use.Dependent.Process.String())
	}
	pending := map[string]route{}
	for _, r := range routes {
		pending[r.name] = r
	}
	for _, level := range o.divideBySequence(routes) {
		var open, names []string
		for _, r := range level {
			open = append(open, r.name)
		}
		taken := map[string]route{}
		for ; len(open) > 0; open = open[1:] {
			if r, isPending := pending[open[0]]; isPending {
				delete(pending, r.name)
				taken[r.name] = r
				names = append(names, r.name)
				open = append(open, dependents[r.name]...)
			}
		}
		for _, wave := range dependency.Waves(names, dependents) {
			var batch []route
			for _, name := range wave {
				batch = append(batch, taken[name])
			}
			waves = append(waves, batch)
		}
	}
	return waves
}

// divideOperations returns the waves in which the operations for several nodes run. In a stop, a node waits for the
// nodes on which dependents of its processes stop.
func (r Runner) divideOperations(ctx context.Context, verb ops.Verb, operations []*operation) [][]*operation {
	if verb != ops.Stop {
		return [][]*operation{operations}
	}
	byNode := map[string]*operation{}
	for _, o := range operations {
		byNode[o.node] = o
	}
	mayStop := func(run dependency.Run) bool {
		return slices.ContainsFunc(operations[0].request.Names, func(word string) bool {
			program, _, _ := process.ParseReplicaName(run.Process.Process)
			return IsPattern(word) || word == run.Process.Group || Selects(word, run.Process.String()) ||
				word == shortName(run.Process.Group, program)
		})
	}
	uses, _ := r.listUses(ctx)
	dependents := map[*operation][]*operation{}
	for _, use := range uses {
		if o := byNode[use.Dependency.Node]; mayStop(use.Dependency) && mayStop(use.Dependent) {
			dependents[o] = append(dependents[o], byNode[use.Dependent.Node])
		}
	}
	return dependency.Waves(operations, dependents)
}
