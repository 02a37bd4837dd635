package api

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sync"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rpc"
)

// restartSiteCheck ends a restart with the last step of a deploy. Its zero value checks nothing.
type restartSiteCheck struct {
	programs []process.Namespec
	check    SiteCheck
}

// listWebPrograms returns the programs with a domain that a request concerns.
func listWebPrograms(v *cluster.View, r cluster.ControlReplicas) (programs []process.Namespec) {
	for _, p := range v.Programs {
		isNamed := func(name process.Namespec) bool {
			named, _ := v.FindReplicas(name)
			return named == p || name.WholeGroup() && name.Group == p.Name.Group
		}
		if p.Options.HasDomain && slices.ContainsFunc(r.Names, isNamed) {
			programs = append(programs, p.Name)
		}
	}
	return programs
}

// beginSiteCheck requests the front pages that a restart concerns, before the restart changes anything.
func (o *operations) beginSiteCheck(ctx context.Context, v *cluster.View, r cluster.ControlReplicas) restartSiteCheck {
	if r.Verb != cluster.VerbRestart || r.IsForced {
		return restartSiteCheck{}
	}
	programs := listWebPrograms(v, r)
	return restartSiteCheck{programs: programs, check: o.rollouts.BeginSiteCheck(ctx, programs)}
}

// conclude checks each program that has a RUNNING replica after the restart, and adds the findings to results. It also
// runs after a halted restart. The check then records the bad page, so that a repeated restart fails too instead of
// only warning.
func (c restartSiteCheck) conclude(ctx context.Context, outcomes []cluster.ReplicaOutcome, results []ReplicaResult) error {
	errs := make([]error, len(c.programs))
	findings := make([]SiteResult, len(c.programs))
	var all sync.WaitGroup
	for i, program := range c.programs {
		isRunning := func(o cluster.ReplicaOutcome) bool {
			return o.Program == program && o.Info != nil && o.Info.State == process.Running
		}
		if slices.ContainsFunc(outcomes, isRunning) {
			all.Go(func() { findings[i], errs[i] = c.check(ctx, program) })
		}
	}
	all.Wait()
	for i, program := range c.programs {
		if r := findLastSuccess(program, outcomes, results); r != nil {
			r.addSiteResult(findings[i])
		}
	}
	return cmp.Or(errs...)
}

// findLastSuccess returns the last result in which a replica of a program has succeeded, or nil.
func findLastSuccess(program process.Namespec, outcomes []cluster.ReplicaOutcome, results []ReplicaResult) *ReplicaResult {
	for i, r := range slices.Backward(results) {
		name := process.Namespec{Group: r.Group, Process: r.Name}
		isOfProgram := func(o cluster.ReplicaOutcome) bool { return o.Name == name && o.Program == program }
		if r.Status == rpc.Success && slices.ContainsFunc(outcomes, isOfProgram) {
			return &results[i]
		}
	}
	return nil
}

// addSiteResult adds the result of the site check to r. A failure uses the same fault code as a failure at the gate,
// because clients of all releases know that code.
func (r *ReplicaResult) addSiteResult(site SiteResult) {
	r.Warning = cmp.Or(site.Warning, r.Warning)
	if site.Failure != "" {
		text := fmt.Sprintf("%s: it has restarted, but the site does not serve: %s. "+
			"Correct the cause, such as a changed secret, and restart again",
			process.Namespec{Group: r.Group, Process: r.Name}, site.Failure)
		r.ProcessResult = newProcessResult(r.Group, r.Name, rpc.NewFault(rpc.StillRunning, text))
	}
}
