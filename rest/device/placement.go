package device

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"

	"github.com/supvisors/supvisors/rest/internal/respond"
)

// startRoutes lists the paths that start processes. The value is true for the paths that restart running
// processes.
var startRoutes = map[string]bool{
	"/v1/apps/{appId}/start": false, "/v2/applications/{appId}/start-service": false,
	"/v1/restart": true, "/v2/applications/{appId}/restart": true, "/v2/applications/{appId}/restart-service": true,
}

// applyPlacement prevents a fleet request from starting a copy of a cluster-managed application on every node.
// It returns the nodes to contact and the request to send. A restart goes only to the nodes that run the
// application. For a start, the cluster chooses the nodes, and the returned request only queries each node's
// state.
func (c *call) applyPlacement(nodes []Node, request Request) ([]Node, Request, error) {
	placer, ok := c.h.cfg.Device.(Placer)
	r, err := request.toHTTP(c.r.Context())
	if err != nil || !ok {
		return nodes, request, err
	}
	match := c.h.findRoute(r)
	restarts, starts := startRoutes[match.Path]
	if match.Route == nil || !starts {
		return nodes, request, nil
	}
	app, service, err := c.requestedService(request, match.Params)
	if err != nil {
		return nodes, request, err
	}
	on, managed := placer.Placed(app, service)
	if !managed {
		return nodes, request, nil
	}
	if restarts && len(on) > 0 {
		return slices.DeleteFunc(slices.Clone(nodes), func(n Node) bool {
			return !slices.Contains(on, n.Identifier)
		}), request, nil
	}
	ctx, cancel := context.WithTimeout(c.r.Context(), forwardTimeout)
	defer cancel()
	err = placer.Place(ctx, app, service)
	if errors.Is(err, context.DeadlineExceeded) {
		err = &Unreachable{
			Text:    fmt.Sprintf("the cluster has not started %s within %s", app, forwardTimeout),
			Timeout: true,
		}
	}
	return nodes, Request{Method: http.MethodGet, Path: "/v1/apps/" + url.PathEscape(app)}, err
}

// requestedService returns the application and the service that a request names in its path or body. An empty
// service means all services.
func (c *call) requestedService(r Request, params map[string]string) (app, service string, err error) {
	f, err := parseFields(respond.JSON, r.Body)
	if err != nil {
		return "", "", err
	}
	app, err = f.text("appId")
	if params["appId"] != "" {
		app, err = url.PathUnescape(params["appId"])
	}
	if err == nil && (f["serviceName"] != nil || f["imageId"] != nil) {
		service, err = c.resolveService(app, f)
	}
	return app, service, err
}
