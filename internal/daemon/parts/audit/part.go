package audit

import (
	"context"
	"errors"
	"io/fs"
	"net/http"
	"slices"
	"sync"

	"github.com/supvisors/supvisors/internal/api"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/daemon/base"
	"github.com/supvisors/supvisors/internal/daemon/clusternode"
	"github.com/supvisors/supvisors/internal/lib/transit"
	"github.com/supvisors/supvisors/internal/lib/wakeup"
	"github.com/supvisors/supvisors/internal/state/history"
	"github.com/supvisors/supvisors/internal/state/history/auditchain"
	"github.com/supvisors/supvisors/internal/state/history/auditlog"
)

const (
	trailFile = "audit.jsonl"
	stateFile = "audit.json"
	// keyFile holds the signing key. It is also the key of the node's certificate, if the node has one.
	keyFile = "node.key"
)

// maxSeals is how many seals are stored per node. A node has several if it was reinstalled with a new key.
const maxSeals = 8

// state is the content of stateFile.
type state struct {
	// First is the number of the oldest line that the audit log still has.
	First int `json:"first"`
	// Keys are the public keys that this node has signed with.
	Keys []string `json:"keys"`
	// Seals has the newest seal for each peer and key.
	Seals []auditchain.Seal `json:"seals"`
}

// Part writes the audit log and exchanges its seals with the other nodes.
type Part struct {
	deps     *Deps
	topology clusternode.Topology
	// trail is the audit log. It is nil unless audit=true.
	trail  *auditlog.Log
	sealed chan struct{}

	mu    sync.Mutex
	state state
	// latestSeal is the newest seal of this node's audit log.
	latestSeal auditchain.Seal
}

// Open implements base.Part.
func (p *Part) Open() error {
	deps := p.deps
	p.sealed = make(chan struct{}, 1)
	o := deps.Config.Supervisord
	needsState := o.Audit
	if deps.Cluster != nil {
		needsState = true // The node stores the seals of its peers even if it has no audit log.
		deps.Handle(sealsPath, base.Peer, http.HandlerFunc(p.serveSeals))
	}
	deps.Handle(trailPath, base.REST, api.AcceptOnly(p.serveTrail, "since", "until"))
	deps.Handle(knownPath, base.REST, api.AcceptOnly(p.serveKnown, "node"))
	if !needsState {
		return nil
	}
	if err := deps.State.Load(stateFile, &p.state); err != nil && !errors.Is(err, fs.ErrNotExist) {
		deps.Log.Error("cannot read the saved keys and seals of the audit trails", "error", err)
	}
	if !o.Audit {
		return nil
	}
	if err := p.openTrail(); err != nil {
		deps.Log.Error("no audit trail is kept, because it cannot be opened", "error", err)
		return nil
	}
	deps.Actions.Subscribe(func(r history.Record, args []byte) { p.trail.Add(auditlog.New(r, args)) })
	return nil
}

func (p *Part) openTrail() error {
	deps := p.deps
	if err := deps.State.Claim(); err != nil {
		return err
	}
	key, err := auditlog.OpenKey(deps.State.Path(keyFile))
	if err != nil {
		return err
	}
	if !slices.Contains(p.state.Keys, key.Public) {
		p.state.Keys = append(p.state.Keys, key.Public)
	}
	p.state.First = max(p.state.First, 1)
	if err := deps.State.Save(stateFile, p.state); err != nil {
		return err
	}
	o := deps.Config.Supervisord
	p.trail, err = auditlog.Open(auditlog.Options{
		Path:     deps.State.Path(trailFile),
		MaxBytes: o.AuditBytes,
		Backups:  o.AuditBackups,
		Node:     deps.History.Node(),
		Key:      key,
		Log:      deps.Log.Logger,
		OnSeal:   p.handleNewSeal,
	})
	return err
}

// handleNewSeal is called for each new seal of the local audit log. first is the number of the log's oldest
// line.
func (p *Part) handleNewSeal(s auditchain.Seal, first int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.latestSeal = s
	if first != p.state.First {
		p.state.First = first
		p.save()
	}
	wakeup.Send(p.sealed)
}

// save writes the state file. The caller must hold mu.
func (p *Part) save() {
	p.deps.State.Keep(stateFile, p.state)
}

// storePeerSeal stores the seal of another node, unless a seal with the same key is at least as new.
func (p *Part) storePeerSeal(s auditchain.Seal) {
	p.mu.Lock()
	defer p.mu.Unlock()
	count := 0
	for i := range p.state.Seals {
		old := &p.state.Seals[i]
		if old.Node != s.Node {
			continue
		}
		count++
		if old.Key == s.Key {
			if old.ID < s.ID {
				*old = s
				p.save()
			}
			return
		}
	}
	if count == maxSeals {
		i := slices.IndexFunc(p.state.Seals, func(old auditchain.Seal) bool { return old.Node == s.Node })
		p.state.Seals = slices.Delete(p.state.Seals, i, i+1)
	}
	p.state.Seals = append(p.state.Seals, s)
	p.save()
}

// Run sends the newest seal to each running node that lacks it, until ctx ends.
func (p *Part) Run(ctx context.Context) {
	if p.trail == nil {
		return
	}
	views, stop := p.topology.WatchViews(1)
	defer stop()
	sent := map[string]int{}
	for view := (*cluster.View)(nil); ; {
		select {
		case view = <-views:
		case <-p.sealed:
		case <-ctx.Done():
			return
		}
		if view != nil {
			p.sendSeal(ctx, view, sent)
		}
	}
}

// sendSeal sends the newest seal to the running peers. sent has the ID of the last seal that each peer
// received.
func (p *Part) sendSeal(ctx context.Context, v *cluster.View, sent map[string]int) {
	p.mu.Lock()
	seal := p.latestSeal
	p.mu.Unlock()
	if seal.ID == 0 {
		return
	}
	for _, i := range v.Instances {
		if i == v.Self || i.State != cluster.InstanceRunning || sent[i.Identifier] >= seal.ID {
			continue
		}
		sendCtx, cancel := transit.WithTimeout(ctx, peerTimeout)
		if p.deps.Cluster.PostJSON(sendCtx, i.Identifier, sealsPath, seal) == nil {
			sent[i.Identifier] = seal.ID
		}
		cancel()
	}
}

// Close implements base.Part.
func (p *Part) Close() error {
	if p.trail == nil {
		return nil
	}
	p.deps.Actions.FlushRefusals()
	return p.trail.Close()
}
