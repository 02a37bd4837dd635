package api

import (
	"context"
	"maps"
	"net"
	"slices"
	"strconv"

	"github.com/supvisors/supvisors/internal/api/param"
	"github.com/supvisors/supvisors/internal/cluster/discovery"
	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/rpc"
)

func (o *operations) servicesMethod() rpc.Method {
	return rpc.Method{
		Name:   "ops.services",
		Doc:    "List the endpoints of services in the whole cluster.",
		Access: rpc.Read,
		Params: param.Options(rpc.Param{Name: "names", Kind: rpc.Array, Doc: "names of services; by default, all"},
			rpc.Param{
				Name: "format",
				Kind: rpc.String,
				Doc:  "the format prometheus returns targets and labels for http_sd_configs",
			}),
		Result: rpc.Result{
			Kind: rpc.Array,
			Doc:  "the endpoints, by service, node and process",
			Type: []discovery.Endpoint(nil),
		},
		Fn: func(ctx context.Context, a rpc.Args) (any, error) {
			found, err := o.endpoints(caller.From(ctx), param.Option[[]any](a, "names"))
			switch format := param.Option[string](a, "format"); {
			case err != nil || format == "":
				return found, err
			case format != "prometheus":
				return nil, rpc.NewFault(rpc.IncorrectParameters,
					"format: "+strconv.Quote(format)+" is unknown: use prometheus, or leave it out")
			}
			return scrapeTargets(found), nil
		},
	}
}

// endpoints returns the endpoints of the wanted services, or of all services if wanted is empty. It omits the
// endpoints of processes that the caller may not access.
func (o *operations) endpoints(client caller.Caller, wanted []any) ([]discovery.Endpoint, error) {
	snapshot := o.directory.Snapshot()
	services := snapshot.Services
	var names []string
	for _, name := range wanted {
		if snapshot.IsUnknown(param.Text(name)) {
			return nil, unknownEndpoints(param.Text(name))
		}
		if _, known := services[param.Text(name)]; !known {
			return nil, rpc.NewFault(rpc.BadName, param.Text(name))
		}
		names = append(names, param.Text(name))
	}
	if names == nil {
		names = slices.Collect(maps.Keys(services))
	}
	slices.Sort(names)
	found := []discovery.Endpoint{}
	for _, name := range slices.Compact(names) {
		found = append(found, services[name]...)
	}
	if len(wanted) == 0 && len(found) == 0 && (snapshot.HasStrangers || len(snapshot.Doubtful) > 0) {
		return nil, unknownEndpoints("all services")
	}
	return slices.DeleteFunc(found, func(e discovery.Endpoint) bool { return !client.MayAccess(e.Name) }), nil
}

func unknownEndpoints(of string) error {
	return rpc.NewFault(rpc.BadSupvisorsState,
		"the endpoints of "+of+" are unknown, because this node cannot reach all its peers. Ask another node")
}

// scrapeTargets converts endpoints to the format of Prometheus's HTTP service discovery.
func scrapeTargets(found []discovery.Endpoint) []rpc.Map {
	groups := make([]rpc.Map, len(found))
	for i, e := range found {
		labels := rpc.Map{
			{Name: "__meta_supvisors_service", Value: e.Service},
			{Name: "__meta_supvisors_node", Value: e.Node},
			{Name: "__meta_supvisors_process", Value: e.Name},
		}
		groups[i] = rpc.Map{
			{Name: "targets", Value: []string{net.JoinHostPort(e.Address, strconv.Itoa(e.Port))}},
			{Name: "labels", Value: labels},
		}
	}
	return groups
}
