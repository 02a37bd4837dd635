package balena

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/lib/recent"
	"github.com/supvisors/supvisors/internal/lib/transit"
	"github.com/supvisors/supvisors/rest/device"
)

const (
	// uuidTimeout limits a request for the UUID of a peer.
	uuidTimeout = 5 * time.Second
	// uuidRetryInterval is the delay before a peer that returned no UUID is asked again.
	uuidRetryInterval = time.Minute
	// uuidMaxAge is how long a UUID is cached. A peer may get a new UUID if it loses its state.
	uuidMaxAge = 10 * time.Minute
)

// uuidCache caches the UUIDs of the peers, each of which has to be requested from the peer itself.
type uuidCache struct {
	mu sync.Mutex
	// known is keyed by node identifier.
	known recent.Map[string, uuidEntry]
}

// uuidEntry is the cached UUID of one peer, with the time of the last request.
type uuidEntry struct {
	// uuid is empty if the peer has never returned a UUID.
	uuid  string
	asked time.Time
}

// Resolve implements device.Device.
func (d *Device) Resolve(to device.Target) ([]device.Node, error) {
	var nodes []device.Node
	switch {
	case to.UUID == "" && to.DeviceID == 0 && to.Identifier == "" && to.App == "":
		return nil, &device.BadRequest{Text: "no target"}
	case to.Identifier != "":
		one, err := d.resolveNodeName(to.Identifier)
		if err != nil {
			return nil, err
		}
		nodes = d.nodes([]string{one})
	default:
		nodes = d.nodes(d.members())
	}
	single := to.UUID != "" || to.DeviceID != 0 || to.Identifier != ""
	nodes = slices.DeleteFunc(nodes, func(n device.Node) bool {
		return to.UUID != "" && n.UUID != to.UUID || to.DeviceID != 0 && n.DeviceID != to.DeviceID
	})
	if len(nodes) == 0 {
		return nil, &device.NotFound{Text: "no such node in the fleet"}
	}
	if single && len(nodes) > 1 {
		return nil, &device.BadRequest{Text: "this is the id of several nodes"}
	}
	if to.App != "" {
		having, err := d.nodesWithApp(to.App)
		if err != nil {
			return nil, err
		}
		nodes = slices.DeleteFunc(nodes, func(n device.Node) bool { return !slices.Contains(having, n.Identifier) })
		if len(nodes) == 0 {
			return nil, &device.NotFound{Text: "no such node has the application " + to.App}
		}
	}
	return nodes, nil
}

// nodesWithApp returns the identifiers of the nodes that are known to have an application.
func (d *Device) nodesWithApp(app string) ([]string, error) {
	name, view, err := d.application(app)
	if err != nil {
		return nil, err
	}
	var having []string
	if slices.Contains(d.groups(), name) {
		having = append(having, d.identifier())
	}
	for _, p := range view.Processes {
		for _, at := range p.Infos {
			having = append(having, at.Identifier)
		}
	}
	return having, nil
}

// application resolves the name or numeric ID of an application on any node. It returns the name and the
// cluster's view of the application.
func (d *Device) application(app string) (string, cluster.ApplicationView, error) {
	names := d.groups()
	all := d.clusterApplications()
	for _, a := range all {
		names = append(names, a.Name)
	}
	name, err := d.appIDs.resolve(app, names)
	for _, a := range all {
		if a.Name == name {
			return name, *a, err
		}
	}
	return name, cluster.ApplicationView{}, err
}

// nodes describes the given nodes. The UUID and device ID stay empty for a peer that has not returned its UUID.
func (d *Device) nodes(identifiers []string) []device.Node {
	d.refreshUUIDs(identifiers)
	d.fleet.mu.Lock()
	defer d.fleet.mu.Unlock()
	var all []device.Node
	for _, identifier := range identifiers {
		n := device.Node{
			Identifier: identifier,
			UUID:       d.fleet.known.Get(identifier).uuid,
			Local:      identifier == d.identifier(),
		}
		if n.Local {
			n.UUID = d.uuid
		}
		if n.UUID != "" {
			n.DeviceID = numericID(n.UUID)
		}
		all = append(all, n)
	}
	return all
}

// refreshUUIDs requests, in parallel, the missing or expired UUIDs of those given peers that are RUNNING.
func (d *Device) refreshUUIDs(identifiers []string) {
	if d.cfg.Call == nil {
		return
	}
	ctx, cancel := transit.WithTimeout(d.operations.Context(), uuidTimeout)
	defer cancel()
	var all sync.WaitGroup
	for identifier := range d.peers() {
		if slices.Contains(identifiers, identifier) && d.fleet.needsRefresh(identifier) {
			all.Go(func() { d.fleet.put(identifier, d.requestUUID(ctx, identifier)) })
		}
	}
	all.Wait()
}

// needsRefresh reports whether it is time to request the UUID of a peer.
func (f *uuidCache) needsRefresh(identifier string) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	e, known := f.known.Load(identifier)
	return !known || time.Since(e.asked) > uuidMaxAge || e.uuid == "" && time.Since(e.asked) > uuidRetryInterval
}

// put caches the UUID of a peer. An empty uuid leaves the previous value in place.
func (f *uuidCache) put(identifier, uuid string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.known.Store(identifier, uuidEntry{uuid: cmp.Or(uuid, f.known.Get(identifier).uuid), asked: time.Now()})
}

// requestUUID returns the UUID of a peer, or "" if the peer does not serve the device API or does not respond
// in time.
func (d *Device) requestUUID(ctx context.Context, identifier string) string {
	response, err := d.cfg.Call(ctx, identifier, device.Request{Method: http.MethodGet, Path: "/v1/device"},
		device.Scope{Read: true})
	var body struct {
		UUID string `json:"uuid"`
	}
	if err != nil || response.Status != http.StatusOK || json.Unmarshal(response.Body, &body) != nil ||
		!isHex(body.UUID, 32) {
		return ""
	}
	return body.UUID
}

// Forward implements device.Device. It forwards only the paths that a node serves locally, so a request is
// never forwarded twice.
func (d *Device) Forward(
	ctx context.Context, n device.Node, scope device.Scope, r device.Request,
) (device.Answer, error) {
	path, err := url.PathUnescape(r.Path)
	if err != nil || path != "/ping" && !strings.HasPrefix(path, "/v1/") && !strings.HasPrefix(path, "/v2/") {
		return device.Answer{}, &device.BadRequest{Text: "only ping, v1/… and v2/… can be forwarded to other nodes"}
	}
	if !d.canHavePeers() || d.cfg.Call == nil {
		return device.Answer{}, &device.Unreachable{Text: "this node cannot forward requests to other nodes"}
	}
	i := d.cluster.View().Instance(n.Identifier)
	if i == nil || i.State != cluster.InstanceRunning {
		state := "unknown"
		if i != nil {
			state = i.State.String()
		}
		return device.Answer{}, &device.Unreachable{Text: fmt.Sprintf("%s is %s", n.Identifier, state)}
	}
	response, err := d.cfg.Call(ctx, n.Identifier, r, scope)
	if err != nil {
		timeout := ctx.Err() == context.DeadlineExceeded
		return device.Answer{}, &device.Unreachable{Text: fmt.Sprintf("%s: %v", n.Identifier, err), Timeout: timeout}
	}
	return response, nil
}
