package api

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"sync"

	"github.com/supvisors/supvisors/internal/access/auth"
	"github.com/supvisors/supvisors/internal/api/faults"
	"github.com/supvisors/supvisors/internal/api/param"
	"github.com/supvisors/supvisors/internal/api/topology"
	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor"
	"github.com/supvisors/supvisors/rpc"
)

// Action describes what a request will do on one node. Nodes send it to each other in JSON.
type Action struct {
	// Role is the lowest role that may make the request.
	Role string `json:"role"`
	// Processes names the processes that the request starts or stops. It is empty if it concerns the whole node.
	Processes []string `json:"processes,omitempty"`
	// HasExtraArgs is true if the request adds arguments to the command lines of these processes.
	HasExtraArgs bool `json:"has_extra_args,omitempty"`
	// SecretsOf names the app whose secrets the request changes, if any.
	SecretsOf string `json:"secrets_of,omitempty"`
}

// Authorize returns a FORBIDDEN fault unless the caller of ctx may carry out the action on this node. The context
// must have the rights that the caller holds here; see [auth.Gate.AdmitContext].
func Authorize(ctx context.Context, sup *supervisor.Supervisor, action Action) error {
	if fault := rpc.Permit(ctx, rpc.AccessOf(action.Role)); fault != nil {
		return fault
	}
	client := caller.From(ctx)
	for _, name := range action.Processes {
		if !client.MayAccess(name) {
			return faults.OutOfScope(name)
		}
		if !action.HasExtraArgs {
			continue
		}
		if err := AuthorizeExtraArgs(ctx, sup, process.ParseNamespec(name)); err != nil {
			return err
		}
	}
	return authorizeSecretsOf(ctx, sup, action.SecretsOf)
}

// AuthorizeExtraArgs returns a FORBIDDEN fault unless the caller of ctx may add arguments to the command line
// of a process. Many programs have an option that runs a command or writes a file, so extra arguments amount to
// shell access.
func AuthorizeExtraArgs(ctx context.Context, sup *supervisor.Supervisor, ns process.Namespec) error {
	p, err := sup.Process(ns)
	if err != nil || p.Spec.AllowExtraArgs || rpc.Permit(ctx, rpc.Admin) == nil {
		return nil // A process that does not exist here cannot start here.
	}
	return rpc.NewFault(rpc.Forbidden, fmt.Sprintf(
		"extra arguments for %s require the admin role, or allow_extra_args=true in [program:%s]", ns, p.Spec.Program))
}

// AuthorizeHandler serves [node.AuthorizePath]. It responds with status 204, or with 403 and the reason.
func AuthorizeHandler(sup *supervisor.Supervisor) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var action Action
		if err := json.NewDecoder(r.Body).Decode(&action); err != nil {
			http.Error(w, err.Error(), http.StatusBadRequest)
			return
		}
		if err := Authorize(r.Context(), sup, action); err != nil {
			http.Error(w, rpc.AsFault(err).Text, http.StatusForbidden)
			return
		}
		w.WriteHeader(http.StatusNoContent)
	})
}

// withAuthorization wraps the handler of a method so that the method's authorization policy is checked first.
func (o *operations) withAuthorization(m rpc.Method) handlerFunc {
	p := policyOf(m.Name)
	return func(ctx context.Context, args rpc.Args) (any, error) {
		if err := o.authorizeCall(ctx, &m, p, args); err != nil {
			return nil, err
		}
		if p.coversGroup != nil {
			ctx = o.refuseClusterJobs(o.newCall(ctx, &m, args), p)
		}
		return m.Fn(ctx, args)
	}
}

// authorizeCall applies the policy of a method. The method table has checked the caller's role on this node already.
func (o *operations) authorizeCall(ctx context.Context, m *rpc.Method, p policy, args rpc.Args) error {
	if p.needsVerifiedCaller != nil && p.needsVerifiedCaller(args) {
		if err := auth.RequireVerified(ctx); err != nil {
			return err
		}
	}
	if p.affects == nil || o.cluster == nil {
		return nil
	}
	c := o.newCall(ctx, m, args)
	return o.authorizeOnNodes(ctx, c.actionsOn(p.affects(c)))
}

func (o *operations) newCall(ctx context.Context, m *rpc.Method, args rpc.Args) call {
	return call{ctx: ctx, view: o.nodes.View(), owners: o.owners, method: m, args: args}
}

// actionsOn returns the share of the call that each of the nodes must authorize, by identifier.
func (c call) actionsOn(nodes processesByNode) map[string]Action {
	hasExtraArgs := stringArg(c.method, c.args, param.ExtraArgs.Name) != ""
	actions := map[string]Action{}
	for identifier, processes := range nodes {
		actions[identifier] = Action{Role: c.method.Access.Role(), Processes: processes, HasExtraArgs: hasExtraArgs}
	}
	return actions
}

// authorizeOnNodes asks every affected node to authorize its share of a request before anything is executed.
// Otherwise a node could reject the request halfway, for example between the stop and the start of a restart.
// The keys of actions are node identifiers.
func (o *operations) authorizeOnNodes(ctx context.Context, actions map[string]Action) error {
	view, client := o.nodes.View(), caller.From(ctx)
	identifiers := slices.Sorted(maps.Keys(actions))
	rejections := make([]error, len(identifiers))
	var requests sync.WaitGroup
	for i, identifier := range identifiers {
		switch node := view.Instance(identifier); {
		case node == nil:
		case identifier == view.Self.Identifier:
			rejections[i] = Authorize(ctx, o.sup, actions[identifier])
		case !client.MayUseNode(node.Nick):
			rejections[i] = rpc.NewFault(rpc.Forbidden, "this user has no access to the node "+node.Nick)
		case topology.IsReachable(node):
			requests.Go(func() { rejections[i] = o.authorizeOnPeer(ctx, identifier, actions[identifier]) })
		}
	}
	requests.Wait()
	for _, err := range rejections {
		if err != nil {
			return err
		}
	}
	return nil
}

// stringArg returns the argument for the text parameter of that name, or "" if the method has none.
func stringArg(m *rpc.Method, args rpc.Args, name string) string {
	i := slices.IndexFunc(m.Params, func(p rpc.Param) bool { return p.Name == name })
	if i < 0 {
		return ""
	}
	return param.Text(args.Value(i))
}
