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

// starting are the routes that start what does not run on a node. Those with true restart where something runs.
var starting = map[string]bool{
	"/v1/apps/{appId}/start": false, "/v2/applications/{appId}/start-service": false,
	"/v1/restart": true, "/v2/applications/{appId}/restart": true, "/v2/applications/{appId}/restart-service": true,
}

// place keeps the nodes from starting a copy each of what the cluster manages. It returns the nodes to ask, and the request for them. A restart goes to the
// nodes where the application runs. For a start, the cluster chooses the nodes, and all nodes are asked what they run.
func (c *call) place(nodes []Node, request Request) ([]Node, Request, error) {
	placer, ok := c.h.cfg.Device.(Placer)
	r, err := request.http(c.r.Context())
	if err != nil || !ok {
		return nodes, request, err
	}
	match := c.h.find(r)
	restarts, starts := starting[match.Path]
	if match.Route == nil || !starts {
		return nodes, request, nil
	}
	app, service, err := c.about(request, match.Params)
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

// about returns the application that a request is about, as its path or its body names it, and the service; "" is all of them.
func (c *call) about(r Request, params map[string]string) (app, service string, err error) {
	f, err := parseFields(respond.JSON, r.Body)
	if err != nil {
		return "", "", err
	}
	app, err = f.text("appId")
	if params["appId"] != "" {
		app, err = url.PathUnescape(params["appId"])
	}
	if err == nil && (f["serviceName"] != nil || f["imageId"] != nil) {
		service, err = c.service(app, f)
	}
	return app, service, err
}
