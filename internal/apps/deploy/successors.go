package deploy

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
)

// This file decides what becomes of a set whose new process with the policy QUORUM fails. A new application usually
// causes no rollback, but this process replaces an exclusive program, which would stay down for good. So the set is
// rolled back, unless one of its steps has run since the roll-out began: an old database must not start on migrated data.

// planSuccession fills in Request.Succession. It must follow setScope. v is nil without a cluster.
func (t *draftOrder) planSuccession(v *cluster.View) {
	s := &t.Succession
	for _, node := range t.Nodes {
		changes := t.preflights[node].Replicas.Quorum
		s.Added = appendNewNames(s.Added, changes.Added)
		s.Removed = appendNewNames(s.Removed, changes.Removed)
	}
	if len(t.QuorumSuccessors()) > 0 {
		s.EarlierRuns = listStepRuns(v, t.Scope)
	}
}

func appendNewNames(names []process.Namespec, processes []cluster.QuorumProcess) []process.Namespec {
	for _, p := range processes {
		if !slices.Contains(names, p.Name) {
			names = append(names, p.Name)
		}
	}
	return names
}

// listStepRuns returns the last run on each node of each step in a scope, including the runs that have failed.
func listStepRuns(v *cluster.View, scope []string) (runs []rollout.StepRun) {
	wanted := newNameSet(scope)
	for _, application := range v.Applications {
		for _, p := range application.Processes {
			if !p.IsStep() || !wanted.has(p.Namespec) {
				continue
			}
			for _, at := range p.Infos {
				if at.Info.Start > 0 {
					runs = append(runs, rollout.StepRun{Step: p.Namespec, Node: at.Identifier, Start: int64(at.Info.Start)})
				}
			}
		}
	}
	return runs
}

// findStepThatRan returns the name of a step that has run since the roll-out began, or "".
func findStepThatRan(v *cluster.View, r *rollout.Rollout) string {
	for _, run := range listStepRuns(v, r.Scope) {
		if !slices.Contains(r.Succession.EarlierRuns, run) {
			return run.Step.String()
		}
	}
	return ""
}

// listSucceedingServices returns the successors with the policy QUORUM, apart from steps. v may be nil.
func listSucceedingServices(v *cluster.View, r *rollout.Rollout) (services []*cluster.ProcessView) {
	if v == nil {
		return nil
	}
	for _, name := range r.QuorumSuccessors() {
		if p := v.Process(name); p != nil && !p.Rules.WaitExit {
			services = append(services, p)
		}
	}
	return services
}

// judgeSuccessors returns a line for each successor that has failed, and that no node is starting. If there is one, step
// is the result of findStepThatRan.
func judgeSuccessors(v *cluster.View, r *rollout.Rollout) (failed []string, step string) {
	for _, p := range listSucceedingServices(v, r) {
		m, isMissing := v.MissingProcess(v.Application(p.Namespec.Group), p)
		if isMissing && isFaultOfSet(m.Kind) && !m.Repairing {
			failed = append(failed, missingProcess{Name: p.Namespec.String(), Reason: m.Reason}.String())
		}
	}
	if len(failed) == 0 {
		return nil, ""
	}
	return failed, findStepThatRan(v, r)
}

// isFaultOfSet reports whether a process is missing for a reason that a rollback removes. Without a majority, for
// example, the old program would not run either.
func isFaultOfSet(kind cluster.MissingKind) bool {
	switch kind {
	case cluster.MissingFailed, cluster.MissingFailedEverywhere, cluster.MissingNoNode, cluster.MissingBlocked,
		cluster.MissingStep:
		return true
	}
	return false
}

// successorTimeout bounds the wait for a successor that the cluster keeps trying to start.
const successorTimeout = time.Minute

// awaitSuccessors waits until no node is trying to start a successor, because judgeSuccessors would take a process
// that is between two failed attempts for a good one.
func (d *driver) awaitSuccessors(ctx context.Context, r *rollout.Rollout) {
	ctx, cancel := context.WithTimeout(ctx, successorTimeout)
	defer cancel()
	isStarting := func(at cluster.ProcessAt) bool {
		return at.Info.State == process.Backoff || at.Info.State == process.Starting && !at.Info.WaitsForOthers
	}
	d.waitWhile(ctx, func(v *cluster.View) bool {
		return slices.ContainsFunc(listSucceedingServices(v, r), func(p *cluster.ProcessView) bool {
			m, isMissing := v.MissingProcess(v.Application(p.Namespec.Group), p)
			isRepairing := isMissing && m.Repairing && m.Kind != cluster.MissingWaiting
			return isRepairing || slices.ContainsFunc(p.Infos, isStarting)
		})
	})
}

// checkSuccessors returns an error if a successor has failed during the soak, and the set must be rolled back.
func (d *driver) checkSuccessors(ctx context.Context, r *rollout.Rollout) error {
	if len(r.QuorumSuccessors()) == 0 {
		return nil
	}
	// The soak ends as soon as the process has failed on this node. The Master may then still try it on other nodes.
	ctx, cancel := context.WithTimeout(ctx, startTimeout)
	defer cancel()
	d.awaitProcessesKnown(ctx, []string{d.deps.NodeName}, r.Scope)
	d.awaitSuccessors(ctx, r)
	if failed, step := judgeSuccessors(d.view(), r); len(failed) > 0 && step == "" {
		return errors.New(strings.Join(limitLines(failed), "\n"))
	}
	return nil
}

// findTolerated returns a predicate for the processes whose failure in the soak must cause no rollback. A successor is
// one of them only if a step has run. A successor that keeps crashing is never FATAL, so judgeSuccessors would miss it.
func findTolerated(v *cluster.View, r *rollout.Rollout) func(process.Namespec) bool {
	tolerated, successors := newNameSet(r.Tolerated), listSucceedingServices(v, r)
	return func(name process.Namespec) bool {
		if slices.ContainsFunc(successors, func(p *cluster.ProcessView) bool { return p.Namespec == name }) {
			return findStepThatRan(v, r) != ""
		}
		return tolerated.has(name)
	}
}

func describeKeptSuccessor(step string) string {
	return "the set is not rolled back, because the step " + step + " has run, and the old program may not suit " +
		"what it has changed"
}
