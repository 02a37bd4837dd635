package run

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"slices"

	"github.com/supvisors/supvisors/internal/apps/runstream"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/cluster/sticky"
	"github.com/supvisors/supvisors/internal/lib/caller"
)

func (p *Part) runOrRelay(ctx context.Context, s *stream) runstream.Result {
	view := p.deps.Scheduler.View()
	node, err := chooseNode(view, caller.From(ctx), s)
	if err != nil {
		return p.recordFailure(ctx, s, err)
	}
	if node == view.Self {
		return p.runLocally(ctx, s)
	}
	peer, err := p.dialPeer(ctx, node.Identifier, s.app)
	if err != nil {
		return p.recordFailure(ctx, s, fmt.Errorf("%s: %w", node.Nick, err))
	}
	defer peer.Close()
	result, err := relay(ctx, s, peer)
	if err != nil {
		return p.recordFailure(ctx, s, fmt.Errorf("the command on %s was cut off: %w", node.Nick, err))
	}
	return result
}

// chooseNode returns the node that the request names, or else the data node of a sticky app. For other apps, it returns
// a node that has the program. It prefers nodes with the cluster's version, then those with a replica, which have the
// app's local data, and then the local one. If there is none, it returns the local node, which explains what it lacks.
func chooseNode(view *cluster.View, client caller.Caller, s *stream) (*cluster.InstanceView, error) {
	data := view.DataPlacement(s.app)
	if data.IsSticky() && data.State != sticky.Ready {
		return nil, view.CheckDataNode(s.app)
	}
	if name := cmp.Or(s.request.Node, data.Node); name != "" {
		switch nodes := view.Resolve(name); {
		case len(nodes) != 1:
			return nil, fmt.Errorf(
				"--nodes: %.100q is not the name of one node; supervisorctl instance_status lists them", name)
		case !data.Admits(nodes[0].Nick):
			return nil, fmt.Errorf("%s is sticky, and its data is on %s: omit --nodes", s.app, data.Node)
		case nodes[0] != view.Self && nodes[0].State != cluster.InstanceRunning:
			return nil, fmt.Errorf("the node %s is not running: choose another with --nodes", nodes[0].Nick)
		default:
			return nodes[0], nil
		}
	}
	programs := slices.DeleteFunc(slices.Clone(view.ProgramsOf(s.app)), func(p *cluster.ProgramView) bool {
		return s.request.Program != "" && s.request.Program != p.Name.Process
	})
	hasCurrent := slices.ContainsFunc(programs, func(p *cluster.ProgramView) bool { return hasCurrentOffer(view, p) })
	chosen, best := view.Self, -1
	for _, program := range programs {
		for _, offer := range program.Offers {
			switch node := view.Instance(offer.Identifier); {
			case node == nil || !client.MayUseNode(node.Nick):
			case offer.IsOutdated && hasCurrent:
			case node == view.Self || node.State == cluster.InstanceRunning:
				rank := rankByReplicas(view.ProgramsOf(s.app), s.request.Program, node)
				if rank > best || rank == best && chosen != view.Self && (node == view.Self || chosen.KeepUnmovable) {
					chosen, best = node, rank
				}
			}
		}
	}
	return chosen, nil
}

// rankByReplicas returns 2 if a node has a replica of the named program, 1 if it has one of another program, and
// otherwise 0. Jobs do not count, because every eligible node has them.
func rankByReplicas(programs []*cluster.ProgramView, name string, node *cluster.InstanceView) (rank int) {
	isHere := func(r cluster.ReplicaView) bool { return r.Identifier == node.Identifier }
	for _, p := range programs {
		switch {
		case p.Options.IsJob || !slices.ContainsFunc(p.Replicas, isHere):
		case p.Name.Process == name:
			return 2
		default:
			rank = 1
		}
	}
	return rank
}

// hasCurrentOffer reports whether a running node has the cluster's version of a program.
func hasCurrentOffer(view *cluster.View, program *cluster.ProgramView) bool {
	return slices.ContainsFunc(program.Offers, func(offer cluster.Offer) bool {
		node := view.Instance(offer.Identifier)
		return !offer.IsOutdated && node != nil && node.State == cluster.InstanceRunning
	})
}

func (p *Part) dialPeer(ctx context.Context, identifier, app string) (*runstream.Conn, error) {
	socket, response, err := runstream.Dial(ctx, func(ctx context.Context, h http.Header) (*http.Response, error) {
		return p.deps.Cluster.RequestUpgrade(ctx, identifier, peerPath+url.PathEscape(app), h)
	})
	if err != nil {
		return nil, err
	}
	toServer, toClient, err := p.deps.Cluster.StreamCiphers(response.Request.Header, response.Header)
	if err != nil {
		_ = socket.CloseNow()
		return nil, err
	}
	return runstream.NewConn(socket, runstream.Ciphers{Send: toServer, Receive: toClient}), nil
}

// relay passes frames in both directions until the peer sends the result.
func relay(ctx context.Context, s *stream, peer *runstream.Conn) (result runstream.Result, err error) {
	defer context.AfterFunc(ctx, peer.Close)() // The loop below may be waiting for the client.
	go func() {
		peer.Send(runstream.Encode(runstream.Start, s.request))
		for frame := range s.frames {
			peer.Send(frame)
		}
	}()
	for {
		frame, err := peer.Receive(ctx)
		if err != nil {
			return result, err
		}
		if frame.Kind == runstream.Exit {
			err = json.Unmarshal(frame.Data, &result)
			return result, err
		}
		s.Send(frame)
	}
}
