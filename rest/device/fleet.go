package device

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"mime"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/supvisors/supvisors/rest/internal/dispatch"
	"github.com/supvisors/supvisors/rest/internal/respond"
)

// A fleet request goes to at most maxForwards nodes at a time, and each node must respond within
// forwardTimeout.
const (
	maxForwards    = 8
	forwardTimeout = 60 * time.Second
)

// forwardableVerbs lists the HTTP methods that a fleet request may forward.
var forwardableVerbs = []string{http.MethodGet, http.MethodPost, http.MethodPatch, http.MethodDelete}

// serveFleet forwards a request either to one node, whose response it relays, or to all nodes that have an
// application.
func serveFleet(c *call) error {
	f, err := c.readFields()
	if err != nil {
		return err
	}
	to, err := f.parseTarget()
	if err != nil {
		return err
	}
	request, err := c.buildForwardRequest(f)
	if err != nil {
		return err
	}
	single := to.UUID != "" || to.DeviceID != 0 || to.Identifier != ""
	if !single && request.stopsHost() && !f.flag("all") {
		return &BadRequest{Text: request.Path + ` for all nodes of an application needs "all": true`}
	}
	nodes, err := c.h.cfg.Device.Resolve(to)
	if respond.Is[*UnknownApp](err) || err == nil && len(nodes) == 0 {
		err = &NotFound{Text: "no such node or application in the fleet"}
	}
	if err != nil {
		return err
	}
	if !single {
		nodes, request, err = c.applyPlacement(nodes, request)
		if err != nil {
			return err
		}
		return c.forwardToAll(nodes, request)
	}
	response, err := c.forwardTo(nodes[0], request)
	if err != nil {
		return err
	}
	for _, name := range []string{"Allow", "Content-Type"} {
		if value := response.Header.Get(name); value != "" {
			c.w.Header().Set(name, value)
		}
	}
	c.w.WriteHeader(response.Status)
	c.w.Write(response.Body) // A write error only means that the client disconnected.
	return nil
}

// parseTarget reads the fields that select the nodes for a fleet request.
func (f fields) parseTarget() (to Target, err error) {
	for name, field := range map[string]*string{"uuid": &to.UUID, "identifier": &to.Identifier, "appId": &to.App} {
		*field, err = f.text(name)
		if err != nil {
			return to, err
		}
	}
	id, err := f.text("deviceId")
	if err != nil {
		return to, err
	}
	if id != "" {
		n, ok := parseInteger(id)
		to.DeviceID = int(n)
		if !ok || n <= 0 || int64(to.DeviceID) != n {
			return to, &BadRequest{Text: "deviceId must be a positive number"}
		}
	}
	if to == (Target{}) {
		return to, &BadRequest{Text: "the body must name a target: uuid, deviceId, identifier or appId"}
	}
	return to, nil
}

// buildForwardRequest builds the request that is sent to the target nodes.
func (c *call) buildForwardRequest(f fields) (Request, error) {
	request := Request{
		Method: http.MethodPost,
		Path:   "/" + strings.TrimPrefix(c.params["url"], "/"),
		Query:  withoutKey(c.r.URL.RawQuery),
	}
	if value, given := f["method"]; given && value != nil {
		method, _ := value.(string)
		request.Method = strings.ToUpper(method)
		if !slices.Contains(forwardableVerbs, request.Method) {
			return request, &BadRequest{Text: "method must be one of " + strings.Join(forwardableVerbs, ", ")}
		}
	}
	if request.Method == http.MethodGet {
		return request, nil
	}
	data, err := f.forwardedBody()
	if err != nil {
		return request, err
	}
	if app, named := f["appId"]; named && data["appId"] == nil {
		// The application that selects the nodes is also the default appId of the forwarded request.
		if data == nil {
			data = fields{}
		}
		data["appId"] = app
	}
	if data != nil {
		request.Body, err = json.Marshal(data)
	}
	return request, err
}

// forwardedBody returns the "data" field, which becomes the body of the forwarded request. It returns nil if
// the field is absent.
func (f fields) forwardedBody() (fields, error) {
	switch data := f["data"].(type) {
	case nil:
		return nil, nil
	case map[string]any:
		return data, nil
	case string: // A form can carry the object only as a JSON string.
		if inner, err := parseFields(respond.JSON, []byte(data)); err == nil {
			return inner, nil
		}
	}
	return nil, &BadRequest{Text: "data must be an object"}
}

// withoutKey removes the API key from a raw query and leaves the rest unchanged.
func withoutKey(query string) string {
	parts := slices.DeleteFunc(strings.Split(query, "&"), func(part string) bool {
		name, _, _ := strings.Cut(part, "=")
		name, err := url.QueryUnescape(name)
		return err == nil && name == dispatch.KeyParam
	})
	return strings.Join(parts, "&")
}

// stopsHost reports whether r reboots or shuts down a host. To be safe, it also returns true for an undecodable
// path.
func (r Request) stopsHost() bool {
	path, err := url.PathUnescape(r.Path)
	return err != nil || path == "/v1/reboot" || path == "/v1/shutdown"
}

type nodeBody struct {
	UUID       string `json:"uuid"`
	DeviceID   int    `json:"deviceId"`
	Identifier string `json:"identifier"`
	Status     int    `json:"status"`
	Body       any    `json:"body"`
}

// forwardToAll sends request to all nodes concurrently and writes their responses in node order. The status is
// 207 if any node failed.
func (c *call) forwardToAll(nodes []Node, request Request) error {
	all := make([]nodeBody, len(nodes))
	slots := make(chan struct{}, maxForwards)
	var wg sync.WaitGroup
	for i, node := range nodes {
		slots <- struct{}{}
		wg.Go(func() {
			defer func() { <-slots }()
			all[i] = c.nodeResult(node, request)
		})
	}
	wg.Wait()
	status := http.StatusOK
	if slices.ContainsFunc(all, func(n nodeBody) bool { return n.Status >= http.StatusBadRequest }) {
		status = http.StatusMultiStatus
	}
	return c.writeJSON(status, dataBody{Data: all})
}

// nodeResult forwards request to one node and returns that node's entry for the combined response.
func (c *call) nodeResult(node Node, request Request) nodeBody {
	body := nodeBody{UUID: node.UUID, DeviceID: node.DeviceID, Identifier: node.Identifier}
	response, err := c.forwardTo(node, request)
	if err != nil {
		status, _, text := c.errorStyle.classify(err)
		body.Status = status
		body.Body = dataBody{Data: "", Error: text}
		return body
	}
	body.Status = response.Status
	body.Body = string(response.Body)
	if kind, _, _ := mime.ParseMediaType(response.Header.Get("Content-Type")); kind == respond.JSON &&
		json.Valid(response.Body) {
		body.Body = json.RawMessage(response.Body)
	}
	return body
}

// forwardTo sends request to one node, which may be the local node, and returns its response.
func (c *call) forwardTo(node Node, request Request) (response Answer, err error) {
	ctx, cancel := context.WithTimeout(c.r.Context(), forwardTimeout)
	defer cancel()
	// forwardToAll calls this method in separate goroutines, where an unrecovered panic would crash the daemon.
	defer func() {
		if cause := recover(); cause != nil {
			c.h.cfg.Log.Error("device call panicked", "path", request.Path, "cause", cause)
			err = errors.New("internal error")
		}
	}()
	if node.Local {
		response, err = c.h.serveLocally(ctx, c.scope, request)
	} else {
		response, err = c.h.cfg.Device.Forward(ctx, node, c.scope, request)
	}
	switch {
	case errors.Is(ctx.Err(), context.DeadlineExceeded) &&
		(err != nil || response.Status >= http.StatusInternalServerError):
		return response, &Unreachable{
			Text:    fmt.Sprintf("%s did not respond within %s", node.Identifier, forwardTimeout),
			Timeout: true,
		}
	case err == nil && (response.Status < http.StatusOK || response.Status >= 600):
		return response, &Unreachable{Text: fmt.Sprintf("%s responded with status %d", node.Identifier,
			response.Status)}
	}
	return response, err
}

// serveLocally handles a fleet request that targets this node, without using the network.
func (h *Handler) serveLocally(ctx context.Context, scope Scope, request Request) (Answer, error) {
	r, err := request.toHTTP(ctx)
	if err != nil {
		return Answer{}, err
	}
	w := &responseRecorder{Answer: Answer{Header: http.Header{}}}
	h.ServeForwarded(w, r, scope)
	return w.Answer, nil
}

// toHTTP converts r to the http.Request that the target node handles.
func (r Request) toHTTP(ctx context.Context) (*http.Request, error) {
	target := r.Path
	if r.Query != "" {
		target += "?" + r.Query
	}
	in, err := http.NewRequestWithContext(ctx, r.Method, target, bytes.NewReader(r.Body))
	if err != nil {
		return nil, &BadRequest{Text: err.Error()}
	}
	in.Header.Set("Content-Type", respond.JSON)
	return in, nil
}

// responseRecorder is a ResponseWriter that stores the response in memory.
type responseRecorder struct{ Answer }

func (m *responseRecorder) Header() http.Header { return m.Answer.Header }

func (m *responseRecorder) WriteHeader(status int) { m.Status = status }

func (m *responseRecorder) Write(data []byte) (int, error) {
	m.Body = append(m.Body, data...)
	return len(data), nil
}
