package api

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/api/doctor"
	"github.com/supvisors/supvisors/internal/api/faults"
	"github.com/supvisors/supvisors/internal/api/listing"
	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/api/param"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/rpc"
)

const appsMethod = "ops.apps"

var applicationsMember = rpc.Param{Name: "names", Kind: rpc.Array, Doc: "names of applications; by default, all"}

var historyMember = rpc.Param{Name: "history", Kind: rpc.Boolean, Doc: "add the requests of the last hour, by minute"}

var managedAppsMember = rpc.Param{
	Name: "managed",
	Kind: rpc.Boolean,
	Doc:  "list the managed applications too, even without names",
}

// applicationNames returns the value of applicationsMember. It accepts "shop:*" for "shop".
func applicationNames(a rpc.Args) []string {
	names := param.OptionTexts(a, applicationsMember.Name)
	for i, name := range names {
		names[i] = strings.TrimSuffix(name, ":*")
	}
	return names
}

func (o *operations) appsMethod() rpc.Method {
	return rpc.Method{
		Name:   appsMethod,
		Doc:    "List the applications with replicas and the named managed applications, with their desired and actual state.",
		Access: rpc.Read,
		Params: param.Options(applicationsMember, historyMember, managedAppsMember),
		Result: rpc.Result{Kind: rpc.Array, Doc: "the applications, sorted by name", Type: []ops.App(nil)},
		Fn: func(ctx context.Context, a rpc.Args) (any, error) {
			view, err := o.awaitReplicaView(ctx)
			if err != nil {
				return nil, err
			}
			client, names := caller.From(ctx), applicationNames(a)
			if len(names) == 0 && param.Option[bool](a, managedAppsMember.Name) {
				names = visibleApplications(view, client)
			}
			apps, err := listApps(view, o.listCallerProblems(ctx), client, names)
			if err != nil {
				return nil, err
			}
			o.describeVersions(apps)
			o.describeData(ctx, apps)
			o.domains.addTo(ctx, apps, view, param.Option[bool](a, historyMember.Name))
			return apps, nil
		},
	}
}

func (o *operations) describeVersions(apps []ops.App) {
	for i, app := range apps {
		apps[i].Commit, apps[i].Deployed = o.rollouts.DescribeAppVersion(app.Name, app.Version)
	}
}

// masterTimeout returns how long a call waits for the cluster to get a Master. An election usually ends soon, whereas
// the earlier states may wait for nodes that are down.
func masterTimeout(state cluster.State) time.Duration {
	if state == cluster.Election {
		return 10 * time.Second
	}
	return 2 * time.Second
}

// awaitReplicaView returns the state of the replicas, or a fault if this node does not know it.
func (o *operations) awaitReplicaView(ctx context.Context) (*cluster.View, error) {
	view := o.scheduler.View()
	if view.CheckFromDistribution() == nil {
		return view, nil
	}
	// The scheduler of a standalone daemon without replicas may be dormant, and then never elects itself.
	if o.cluster == nil && len(o.sup.ReplicatedPrograms()) == 0 {
		return view, nil
	}
	watch := o.scheduler.Watch(1)
	defer watch.Close()
	timeout := time.After(masterTimeout(view.Self.Modes.State))
	for view.CheckFromDistribution() != nil {
		select {
		case view = <-watch.C:
		case <-ctx.Done():
			return nil, ctx.Err()
		case <-timeout:
			return nil, rpc.NewFault(rpc.BadSupvisorsState, fmt.Sprintf(
				"this node does not know which replicas run, because the cluster is in the state %s: "+
					"try again later, or ask another node", view.Self.Modes.State))
		}
	}
	return view, nil
}

// listApps describes the named applications. If names is empty, it describes all replicas that the caller may see, and
// lists no managed process. The health of an application is the same either way.
func listApps(view *cluster.View, list doctor.List, client caller.Caller, names []string) ([]ops.App, error) {
	isNamed := len(names) > 0
	if !isNamed {
		names = listing.ReplicatedApplications(view)
	} else if slices.ContainsFunc(names, func(name string) bool { return len(view.ManagedProcessesOf(name)) > 0 }) {
		view = view.WithVerdicts()
	}
	apps := []ops.App{}
	for _, name := range slices.Compact(slices.Sorted(slices.Values(names))) {
		members := doctor.Members{Programs: view.ProgramsOf(name), Managed: listing.VisibleManaged(view, client, name)}
		seesAll := len(members.Managed) > 0 && client.MayAccessAll(name)
		members.HasMajorFailure = seesAll && view.Application(name).Major
		app := newApp(name, members, list, client)
		if isNamed {
			for _, p := range members.Managed {
				app.Programs = append(app.Programs, newManagedProgram(view, p, list))
			}
		}
		switch {
		case len(app.Programs) > 0:
			apps = append(apps, app)
		case !isNamed:
		case list.HasFailedDeploy(name): // Its first version was withdrawn, so nothing serves.
			app.Programs = []ops.AppProgram{}
			apps = append(apps, app)
		case !client.MayAccessAll(name):
			return nil, faults.OutOfScope(name)
		default:
			return nil, rpc.NewFault(rpc.BadName, name+" is not an application with replicas or rules")
		}
	}
	return apps, nil
}

// visibleApplications returns the names of the applications in which the caller may see a replicated program or a
// managed process. A name may appear several times.
func visibleApplications(view *cluster.View, client caller.Caller) (names []string) {
	for _, p := range view.Programs {
		if _, isVisible := listing.VisibleReplicas(client, p); isVisible {
			names = append(names, p.Name.Group)
		}
	}
	for _, app := range view.Applications {
		if len(listing.VisibleManaged(view, client, app.Name)) > 0 {
			names = append(names, app.Name)
		}
	}
	return names
}

// newApp describes an application by the replicas that the caller may see. The managed processes among the members
// count only towards its health.
func newApp(name string, members doctor.Members, list doctor.List, client caller.Caller) ops.App {
	app := ops.App{Name: name, Unknown: list.Unknown}
	var visible []*cluster.ProgramView
	for _, p := range members.Programs {
		replicas, isVisible := listing.VisibleReplicas(client, p)
		if !isVisible {
			continue
		}
		program := ops.AppProgram{Name: p.Name.Process, Desired: p.Desired, Running: p.Running, Replicas: []ops.AppReplica{}}
		program.Unhealthy = p.Unhealthy
		for _, r := range replicas {
			program.Replicas = append(program.Replicas, newAppReplica(p, r))
		}
		program.NextRun = listing.NextRun(replicas)
		if !p.Definition.IsRetired {
			app.Version = max(app.Version, p.Definition.Version)
		}
		reduced := *p
		reduced.Replicas = replicas
		visible = append(visible, &reduced)
		program.Health, program.Problem = list.Health(&reduced)
		app.Programs = append(app.Programs, program)
	}
	problems := list.OfApp(name)
	members.Programs = visible
	health := doctor.JudgeApplication(members, problems)
	app.Health, app.State = string(health), health.State()
	app.Problems = listing.Problems(problems)
	return app
}

func newAppReplica(p *cluster.ProgramView, r cluster.ReplicaView) ops.AppReplica {
	replica := ops.AppReplica{
		Name:    r.Name.Process,
		Node:    r.Nick,
		State:   listing.ReplicaState(r),
		Version: p.Definition.Version,
		Reason:  r.Reason,
		IsSpare: r.IsSpare,
	}
	switch {
	case r.Info != nil:
		replica.PID = r.Info.PID
		replica.Port = r.Info.Replica.Port
		replica.Version = r.Info.Replica.Version
	case p.Options.Port != 0:
		replica.Port = p.Options.Port + r.Index
	}
	if r.IsSpared && r.Reason == "" {
		replica.Reason = cluster.SparedReason
	}
	if r.HasMissedRestart && replica.Reason == "" {
		replica.Reason = cluster.MissedRestartReason
	}
	if r.CheckFailure != "" {
		replica.Reason = "it has failed its last health check: " + r.CheckFailure
	}
	if r.IsUnhealthy() {
		replica.Reason = "it is unhealthy: " + r.Info.Unhealthy
	}
	if p.Options.IsJob && r.Reason == "" && doctor.OutcomeAt(r.Info).IsProblem() {
		replica.Reason = doctor.DescribeOutcome(doctor.OutcomeAt(r.Info), delayedRunOf(p))
	}
	return replica
}

// delayedRunOf returns the latest delayed run of a replicated job, or 0.
func delayedRunOf(job *cluster.ProgramView) (due int64) {
	for _, r := range job.Replicas {
		if r.Info != nil {
			due = max(due, r.Info.DelayedRun)
		}
	}
	return due
}
