package ingress

import (
	"context"
	"encoding/json"
	"io"
	"net/http"
	"sync"
	"time"

	"github.com/supvisors/supvisors/internal/apps/ingress/route"
	"github.com/supvisors/supvisors/internal/apps/ingress/traffic"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/cluster/node/peerconn"
	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/internal/lib/transit"
	"github.com/supvisors/supvisors/internal/process"
)

const (
	// trafficPath is where a node answers the trafficQuery of a peer with a trafficReport.
	trafficPath     = "/cluster/ingress/traffic"
	trafficTimeout  = 2 * refreshTimeout
	maxTrafficBytes = 16 << 20
)

// A trafficQuery asks for a baseline, for a test of a front page, or else for the summaries of all programs.
type trafficQuery struct {
	Baseline *baselineQuery `json:"baseline,omitempty"`
	// FrontPage names the program whose local replicas the node asks.
	FrontPage *process.Namespec `json:"front_page,omitempty"`
	// Charted lists the programs whose last hour is wanted too.
	Charted []process.Namespec `json:"charted,omitempty"`
}

// baselineQuery holds the arguments of traffic.Recorder.Baseline.
type baselineQuery struct {
	Program process.Namespec `json:"program"`
	Version int              `json:"version"`
	Age     time.Duration    `json:"age"`
}

type trafficReport struct {
	// IsComplete is false if the node's ingress has not delivered its latest counts.
	IsComplete bool              `json:"complete"`
	Summaries  []traffic.Summary `json:"summaries,omitempty"`
	Baseline   traffic.Baseline  `json:"baseline,omitzero"`
	// Outcomes accompanies Baseline.
	Outcomes *traffic.Outcomes `json:"outcomes,omitempty"`
	// Minutes has the result of traffic.Recorder.Minutes for each entry of trafficQuery.Charted.
	Minutes [][]route.ProgramCounts `json:"minutes,omitempty"`
	// RequiresLogin is true if the node refuses anonymous callers. Its request paths are then hidden from them.
	RequiresLogin bool `json:"requires_login,omitempty"`
	// ServesFrontPage is true if a replica of trafficQuery.FrontPage has responded with a status below 500.
	ServesFrontPage bool `json:"serves_front_page,omitempty"`
}

// nodeTraffic is the report of a node, which is empty if the node has not responded.
type nodeTraffic struct {
	nick   string
	report trafficReport
}

// askNodes returns the reports of all members that may have an ingress. An ingress keeps serving without its daemon, so
// they include the lost ones.
func (t Traffic) askNodes(ctx context.Context, q trafficQuery) (nodes []*nodeTraffic) {
	timeout := trafficTimeout
	if q.FrontPage != nil {
		timeout += frontPageTimeout
	}
	ctx, cancel := transit.WithTimeout(ctx, timeout)
	defer cancel()
	view := t.deps.Scheduler.View()
	var all sync.WaitGroup
	for _, node := range view.Instances {
		if node != view.Self && !mayHaveIngress(view, node) {
			continue
		}
		n := &nodeTraffic{nick: node.Nick}
		nodes = append(nodes, n)
		switch {
		case node == view.Self:
			all.Go(func() { n.report = t.answer(ctx, q) })
		case isConnected(view, node):
			all.Go(func() {
				if report, err := t.askPeer(ctx, node.Identifier, q); err == nil {
					n.report = report
				}
			})
		}
	}
	all.Wait()
	return nodes
}

func mayHaveIngress(v *cluster.View, peer *cluster.InstanceView) bool {
	if peer.Ingress == nil {
		return isMember(v, peer) && !isConnected(v, peer)
	}
	return isMember(v, peer) && len(peer.Ingress.PublicKey) > 0
}

func (t Traffic) askPeer(ctx context.Context, identifier string, q trafficQuery) (trafficReport, error) {
	return peerconn.FetchJSON[trafficReport](ctx, t.deps.Cluster, identifier, trafficPath, q, maxTrafficBytes)
}

func (t Traffic) answer(ctx context.Context, q trafficQuery) trafficReport {
	if q.FrontPage != nil {
		return trafficReport{ServesFrontPage: t.servesFrontPage(ctx, *q.FrontPage)}
	}
	err := t.refresh(ctx)
	report := trafficReport{IsComplete: err == nil}
	if b := q.Baseline; b != nil {
		report.Baseline = t.recorder.Baseline(b.Program, b.Version, b.Age)
		report.Outcomes = new(t.recorder.Outcomes(b.Program, b.Version, b.Age))
		return report
	}
	_, refusal := t.deps.Gate.Admit(caller.Caller{Anonymous: true})
	report.RequiresLogin = refusal != nil
	report.Summaries = t.recorder.Summaries()
	for _, s := range report.Summaries {
		maskSecrets(s.Paths, t.deps.Scheduler.View().Settings.SecretValues(s.Counts.App))
	}
	for _, program := range q.Charted {
		report.Minutes = append(report.Minutes, t.recorder.Minutes(program))
	}
	return report
}

// ServeHTTP serves trafficPath.
func (t Traffic) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	var q trafficQuery
	if err := json.NewDecoder(io.LimitReader(r.Body, maxTrafficBytes)).Decode(&q); err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	w.Header().Set("Content-Type", "application/json")
	_ = json.NewEncoder(w).Encode(t.answer(r.Context(), q)) // An error means that the peer has stopped waiting.
}
