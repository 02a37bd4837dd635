package api

import (
	"context"
	"fmt"
	"slices"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/api/param"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/rpc"
)

const dataMethod = "ops.data"

// AuthorizeData returns a FORBIDDEN fault unless the caller has a role, access to the whole app, and a login. With
// rpc.Act, these are the rights that the command run needs.
func AuthorizeData(ctx context.Context, role rpc.Access, apps ...string) error {
	if fault := rpc.Permit(ctx, role); fault != nil {
		return fault
	}
	for _, app := range apps {
		if !caller.From(ctx).MayAccessAll(app) {
			return rpc.NewFault(rpc.Forbidden, fmt.Sprintf("this user needs access to all programs of %.100q", app))
		}
	}
	if !caller.IsAuthenticated(ctx) {
		return rpc.NewFault(rpc.Forbidden, "an app's data needs a login, or root or the daemon's user on the Unix socket. "+
			"Between hosts, it also needs cluster_secret or TLS")
	}
	return nil
}

func (o *operations) dataMethods() []rpc.Method {
	return []rpc.Method{{
		Name: dataMethod,
		Doc: "List the node, the size and the copies of the data of apps. " +
			"The REST routes below /ops/data/NAME save, move and restore it.",
		Access: rpc.Act,
		Params: param.Options(rpc.Param{Name: "app", Kind: rpc.String, Doc: "the name of an app; by default, all"}),
		Result: rpc.Result{Kind: rpc.Array, Doc: "the data of each app, on each node that runs it", Type: []ops.Data(nil)},
		Fn: func(ctx context.Context, a rpc.Args) (any, error) {
			return o.listData(ctx, param.Option[string](a, "app"))
		},
	}}
}

func (o *operations) listData(ctx context.Context, app string) ([]ops.Data, error) {
	if err := AuthorizeData(ctx, rpc.Act); err != nil {
		return nil, err
	}
	if app != "" {
		if _, err := o.admitDataRequest(ctx, rpc.Act, app, ""); err != nil {
			return nil, err
		}
	}
	list, err := o.appData.ListData(ctx, app)
	client := caller.From(ctx)
	isHidden := func(d ops.Data) bool { return !client.MayAccessAll(d.App) || !client.MayUseNode(d.Node) }
	return slices.DeleteFunc(list, isHidden), err
}

// admitDataRequest checks the names in a request, and has the nodes that it concerns authorize the caller. It returns
// the nick of node, which may be "".
func (o *operations) admitDataRequest(ctx context.Context, role rpc.Access, app, node string) (string, error) {
	if err := AuthorizeData(ctx, role, app); err != nil {
		return "", err
	}
	view, err := o.awaitReplicaView(ctx)
	if err != nil {
		return "", err
	}
	data, isSticky := o.appData.SummarizeData(ctx, app)
	programs := view.ProgramsOf(app)
	if !isSticky && (len(programs) == 0 || programs[0].Definition.Version == 0) {
		return "", rpc.NewFault(rpc.BadName,
			fmt.Sprintf("no app %.100q is deployed: supervisorctl apps lists the apps", app))
	}
	if node != "" {
		found := view.Resolve(node)
		if len(found) != 1 {
			return "", rpc.NewUnknownNodeFault(fmt.Sprintf("%.100s; supervisorctl nodes lists the nodes", node))
		}
		node = found[0].Nick
	}
	concerned := map[string]bool{node: true, data.Node: true}
	for _, p := range programs {
		for _, r := range p.Replicas {
			concerned[r.Nick] = true
		}
	}
	for _, kept := range data.Copies {
		if role == rpc.Admin && node == "" { // A restore may use a copy, and make its node the data node.
			concerned[kept.Node] = true
		}
	}
	actions := map[string]Action{}
	for _, n := range view.Instances {
		if concerned[n.Nick] {
			actions[n.Identifier] = Action{Role: role.Role()}
		}
	}
	return node, o.authorizeOnNodes(ctx, actions)
}

// describeData adds a line about its data to each sticky app.
func (o *operations) describeData(ctx context.Context, apps []ops.App) {
	for i, app := range apps {
		if data, isSticky := o.appData.SummarizeData(ctx, app.Name); isSticky {
			if slices.ContainsFunc(o.scheduler.View().ProgramsOf(app.Name), couldSpread) {
				apps[i].SpreadNote = ops.ExplainNoSpread(app.Name, data.Node)
			}
			if cause := o.scheduler.View().DataCause(app.Name); cause.IsKnown() {
				apps[i].StickyNote = ops.ExplainStickiness(app.Name, data.Node, cause.Example)
			}
			apps[i].Data = data.Summary()
			if data.Absence != "" {
				apps[i].DataWithAbsence = data.SummaryWithAbsence()
			}
		}
	}
}

// couldSpread reports whether a program has several replicas, and several nodes offer it.
func couldSpread(p *cluster.ProgramView) bool { return p.Options.Count > 1 && len(p.Offers) > 1 }
