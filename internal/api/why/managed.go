package why

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/api/doctor"
	"github.com/supvisors/supvisors/internal/api/listing"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/cluster/plan"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/internal/lib/shellword"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/state/history"
	"github.com/supvisors/supvisors/internal/supervisor"
	"github.com/supvisors/supvisors/rules"
)

// An idleReason says why nothing starts a process. Both fields may be empty.
type idleReason struct {
	// clause continues the headline of ops.why, and advice is a line of its own.
	clause, advice string
}

// explainIdle returns why a STOPPED process of this node is not started. The cluster starts a managed process, so its
// option autostart explains nothing.
func (x *Explainer) explainIdle(local *supervisor.Process) idleReason {
	if local.Info.State != process.Stopped || local.Spec.Replica != nil {
		return idleReason{}
	}
	view, options := x.deps.Nodes.View(), x.deps.Options
	p, hasRules := view.Process(local.Info.Namespec()), x.hasRulesFiles()
	isManaged := isManagedProcess(view, p)
	if isManaged && len(p.Running) == 0 {
		view = view.WithVerdicts()
	}
	switch {
	case local.Info.Disabled:
		return idleReason{clause: "it is disabled", advice: "supervisorctl enable " +
			shellword.Quote(local.Spec.Program) + " lets it start"}
	case isManaged && isDue(view, p):
		return explainDue(view, p, options)
	case !local.Info.Start.IsZero():
		return idleReason{}
	case isManaged && !p.RunsOnSchedule():
		return explainUnusedCopy(view, p)
	case x.deps.Supervisor.Autostarts(local.Spec):
		return idleReason{}
	case p == nil && hasRules: // The cluster learns of the processes shortly after the start of the daemon.
		return explainClusterWait(view, options)
	case local.Spec.Autostart:
		return idleReason{
			clause: "the other nodes manage it, and this node has no valid rules",
			advice: "supervisorctl doctor shows the file and the mistake",
		}
	}
	reason := idleReason{clause: "no user has started it, and it has autostart=false"}
	mayExpectClusterStart := hasRules || len(view.Instances) > 1
	if !isManaged && mayExpectClusterStart {
		reason.advice = "the cluster does not start it, because " + x.explainUnmanaged(local.Spec.Group)
	}
	return reason
}

// isManagedProcess reports whether the rules decide where a process runs. p may be nil.
func isManagedProcess(view *cluster.View, p *cluster.ProcessView) bool {
	return p != nil && !p.IsReplica && view.Application(p.Namespec.Group).Rules.Managed
}

// explainUnmanaged returns why an application has no rules.
func (x *Explainer) explainUnmanaged(application string) string {
	isError := func(p rules.Problem) bool { return !p.Warning }
	isAboutRulesFiles := func(p config.Problem) bool { return p.Key == "rules_files" }
	switch {
	case !x.hasRulesFiles() && slices.ContainsFunc(x.deps.Running.Warnings, isAboutRulesFiles):
		return "no rules are loaded: rules_files matches no file; supvisors check shows the pattern"
	case !x.hasRulesFiles():
		return "no rules are loaded; the option rules_files in [rpcinterface:supvisors] names their files, " +
			"and a set has them in its *.xml files"
	case x.deps.RulesProblems != nil && slices.ContainsFunc(*x.deps.RulesProblems(), isError):
		return "the rules could not be loaded; supervisorctl doctor shows the file and the mistake"
	}
	return "no rule matches the application " + application
}

func (x *Explainer) hasRulesFiles() bool {
	return x.deps.RulesPaths != nil && len(x.deps.RulesPaths()) > 0
}

// addReason adds the lines of a reason to an explanation.
func (e *explanation) addReason(reason idleReason) {
	for _, line := range []string{reason.clause, reason.advice} {
		if line != "" {
			e.add(whyDetail, line)
		}
	}
}

// explainClusterWait returns the state of a cluster that starts no processes at present, and else the zero value.
func explainClusterWait(view *cluster.View, options *cluster.Config) idleReason {
	if view.Self == nil {
		return idleReason{}
	}
	state := view.Self.Modes.State
	reason := idleReason{clause: "the cluster is in the state " + state.String()}
	switch state {
	case cluster.Distribution, cluster.Operation, cluster.Conciliation:
		return idleReason{}
	case cluster.Election:
		reason.clause += ", and waits for its nodes to agree on a Master"
	case cluster.Off, cluster.Synchronization:
		var steps []string
		if nicks := nameAwaitedNodes(view, options); nicks != "" {
			reason.clause += ", and waits for " + nicks
			steps = append(steps, "start the daemon on "+nicks+", or run supervisorctl doctor if it runs already")
		}
		if options.Sync[rules.SyncTimeout] {
			steps = append(steps, fmt.Sprintf("synchro_timeout limits the wait to %.0f s", options.SyncTimeout.Seconds()))
		}
		if options.Sync[rules.SyncUser] {
			steps = append(steps, "supervisorctl end_sync ends the wait")
		}
		reason.advice = strings.Join(steps, "; ")
	}
	return reason
}

// nameAwaitedNodes lists the nodes that the synchronization waits for.
func nameAwaitedNodes(view *cluster.View, options *cluster.Config) string {
	var nicks []string
	for _, identifier := range view.AwaitedNodes(options) {
		nicks = append(nicks, listing.NameNode(view, identifier))
	}
	return strings.Join(nicks, ", ")
}

// isDue reports whether a managed process runs nowhere, although it should run or the cluster is about to start it.
func isDue(view *cluster.View, p *cluster.ProcessView) bool {
	return len(p.Running) == 0 && (p.Desired || doctor.IsStartPending(view.Verdict(p)))
}

// explainDue returns why the cluster has not started a process for which isDue is true.
func explainDue(view *cluster.View, p *cluster.ProcessView, options *cluster.Config) idleReason {
	if reason := explainObstacle(view, p, options); reason.clause != "" {
		return reason
	}
	missing, _ := view.MissingProcess(view.Application(p.Namespec.Group), p)
	return idleReason{clause: missing.Reason}
}

// explainObstacle returns what stands between a process for which isDue is true and its start. It returns the zero
// value if the last run of the process is the whole explanation.
func explainObstacle(view *cluster.View, p *cluster.ProcessView, options *cluster.Config) idleReason {
	verdict := view.Verdict(p)
	reason := idleReason{clause: verdict.String(), advice: doctor.Advise(verdict)}
	// A sequence continues through an election, so its wait says more than the state of the cluster.
	if verdict.Act == plan.Wait && verdict.Reason != plan.AwaitsElection {
		return reason
	}
	if verdict.Reason == plan.StepFailed {
		reason.advice = doctor.AdviseOnSteps(view, view.Application(p.Namespec.Group), p)
	}
	if wait := explainClusterWait(view, options); wait.clause != "" {
		return wait
	}
	if doctor.IsStartPending(verdict) || verdict.Blocker != nil {
		return reason
	}
	return idleReason{}
}

// explainUnusedCopy returns why this node has never started a managed process. It applies when the process runs on
// another node, or when the cluster does not need it to run.
func explainUnusedCopy(view *cluster.View, p *cluster.ProcessView) idleReason {
	if len(p.Running) > 0 {
		return idleReason{clause: "the cluster runs it on " + listing.NameNode(view, p.Running[0])}
	}
	verdict, latest := view.Verdict(p), doctor.LatestCopy(p)
	app := view.Application(p.Namespec.Group)
	start := "supervisorctl start_process CONFIG " + p.Namespec.String() + " starts it now"
	switch {
	case verdict.Reason == plan.StoppedByUser:
		return idleReason{clause: verdict.String(), advice: cmp.Or(doctor.AdviseOnSteps(view, app, p), start)}
	case latest != nil:
		return idleReason{clause: "it last ran on " + listing.NameNode(view, latest.Identifier)}
	case verdict.Reason == plan.NotWanted && p.Rules.StartSequence <= 0:
		return idleReason{
			clause: "the rules give the program no start_sequence, so the cluster does not start it",
			advice: start + "; supvisors check --rule " + shellword.Quote(p.Namespec.String()) + " shows its rules",
		}
	case verdict.Reason == plan.NotWanted && app.Rules.StartSequence <= 0:
		return idleReason{
			clause: "the rules give the application " + app.Name + " no start_sequence, so the cluster does not start it",
			advice: "supervisorctl start_application CONFIG " + app.Name + " starts it now",
		}
	}
	return idleReason{clause: verdict.String(), advice: doctor.Advise(verdict)}
}

// describeAwaitedExit returns a line for a running process whose exit a start sequence awaits. p may be nil.
func describeAwaitedExit(view *cluster.View, p *cluster.ProcessView) []string {
	if !isManagedProcess(view, p) || p.State != process.Running || !p.Rules.WaitExit || !p.FollowsSequence() {
		return nil
	}
	return []string{"the start sequence waits for its exit; if it never exits, remove wait_exit from its rules"}
}

// describeNodeRule returns a line with the rule that limits the nodes of a process which no node can take.
func describeNodeRule(view *cluster.View, p *cluster.ProcessView) []string {
	app, names := view.Application(p.Namespec.Group), p.Identifiers
	if app.Rules.Distribution != rules.AllInstances {
		names = app.Identifiers
	}
	missing, _ := view.MissingProcess(app, p)
	if missing.Kind != cluster.MissingNoNode || len(names) == 0 || slices.Contains(names, "*") {
		return nil
	}
	return []string{"the rule identifiers allows only " + strings.Join(names, ", ") +
		"; supvisors check --rule " + shellword.Quote(p.Namespec.String()) + " shows where it is set"}
}

// explainManagedApplication implements ops.why for the name of a managed application. Its state is that of the first
// process that should run and is not RUNNING. Otherwise it is RUNNING if any process is.
func (x *Explainer) explainManagedApplication(ctx context.Context, name string) explanation {
	view, client := x.deps.Nodes.View().WithVerdicts(), caller.From(ctx)
	e := explanation{name: name, causes: []history.Record{}}
	var lines []string
	var lacking, running string
	for _, p := range listing.VisibleManaged(view, client, name) {
		for _, c := range listing.CurrentCopies(view, p) {
			lines = append(lines, describeCopy(p.Namespec, c.State.String(), c.Nick, listing.ExplainCopy(view, p, c)))
			if c.State == process.Running {
				running = c.State.String()
			} else if p.Desired {
				lacking = cmp.Or(lacking, c.State.String())
			}
		}
	}
	if client.MayAccessAll(name) {
		e.causes = x.findCauses(ctx, name)
	}
	e.setState(cmp.Or(lacking, running, process.Stopped.String()), lines...)
	return e
}

// describeCopy returns the line of ops.why for one process of an application. nick and reason may be empty.
func describeCopy(name process.Namespec, state, nick, reason string) string {
	line := fmt.Sprintf("%s is %s", name, state)
	if nick != "" {
		line += " on " + nick
	}
	if reason != "" {
		line += ": " + reason
	}
	return line
}

// describeLease returns the lines of ops.why that say which node holds the lease of a process, or why no node
// can acquire it.
func describeLease(owners Owners, ns process.Namespec) []string {
	if owners == nil || !owners.Ownership(ns).Leased {
		return nil
	}
	if owners.Ownership(ns).Job.Stopped {
		return []string{"a user has paused the job in the whole cluster: " +
			"supervisorctl start " + shellword.Quote(ns.String()) + " resumes it"}
	}
	if reason := owners.NoMajority(); reason != "" {
		return []string{"it is exclusive, and " + reason}
	}
	for _, o := range owners.List() {
		if o.Name == ns.String() {
			return []string{fmt.Sprintf(
				"%s owns it with the fencing token %d; its lease ends in %.0f s unless it is renewed",
				o.Node, o.Token, o.Until)}
		}
	}
	return nil
}
