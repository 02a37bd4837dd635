// Package audit is the part of the daemon that keeps the audit trail (audit=true), and what the other nodes of a cluster keep of it: their copies of
// the seals show when a past was rewritten as a whole.
package audit

import (
	"context"
	"errors"
	"io/fs"
	"net/http"
	"slices"
	"sync"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/daemon/base"
	"github.com/supvisors/supvisors/internal/history"
	"github.com/supvisors/supvisors/internal/history/auditlog"
)

const (
	trailFile = "audit.jsonl"
	stateFile = "audit.json"
	keyFile   = "node.key" // that of the node's certificate, if it has one
)

// maxSeals is how many seals are kept of one node: it has another key when it was made anew.
const maxSeals = 8

// state is what the state folder keeps beside the trail.
type state struct {
	First int             `json:"first"` // the number of the oldest line
	Keys  []string        `json:"keys"`  // that this node has signed with
	Seals []auditlog.Seal `json:"seals"` // the newest of each node and key
}

// Part keeps the audit trail.
type Part struct {
	base   *base.Base
	trail  *auditlog.Trail // nil without audit=true
	sealed chan struct{}

	mu    sync.Mutex
	state state
	own   auditlog.Seal // the newest one of this node
}

// Open implements daemon.Part.
func (p *Part) Open(b *base.Base) error {
	p.base = b
	p.sealed = make(chan struct{}, 1)
	o := b.Config.Supervisord
	if b.Cluster != nil {
		b.Handle(sealsPath, base.Peer, http.HandlerFunc(p.serveSeals))
	}
	b.Handle(trailPath, base.REST, http.HandlerFunc(p.serveTrail))
	b.Handle(knownPath, base.REST, http.HandlerFunc(p.serveKnown))
	if !o.Audit && b.Cluster == nil {
		return nil
	}
	if err := b.State.Load(stateFile, &p.state); err != nil && !errors.Is(err, fs.ErrNotExist) {
		b.Log.Error("what is known of audit trails cannot be read", "error", err)
	}
	if !o.Audit {
		return nil
	}
	if err := p.openTrail(); err != nil {
		b.Log.Error("no audit trail is kept", "error", err)
		return nil
	}
	b.OnAct(func(r history.Record, args []byte) { p.trail.Add(auditlog.New(r, args)) })
	return nil
}

func (p *Part) openTrail() error {
	b := p.base
	if err := b.State.Claim(); err != nil {
		return err
	}
	key, err := auditlog.OpenKey(b.State.Path(keyFile))
	if err != nil {
		return err
	}
	if !slices.Contains(p.state.Keys, key.Public) {
		p.state.Keys = append(p.state.Keys, key.Public)
	}
	p.state.First = max(p.state.First, 1)
	if err := b.State.Save(stateFile, p.state); err != nil {
		return err
	}
	o := b.Config.Supervisord
	p.trail, err = trail.Open(trail.Options{
		Path:     b.State.Path(trailFile),
		MaxBytes: o.AuditBytes,
		Backups:  o.AuditBackups,
		Node:     b.History.Node(),
		Key:      key,
		Log:      b.Log.Logger,
		Sealed:   p.signed,
	})
	return err
}

// signed is told of each seal of this node.
func (p *Part) signed(s auditlog.Seal, first int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.own = s
	if first != p.state.First {
		p.state.First = first
		p.save()
	}
	select {
	case p.sealed <- struct{}{}:
	default:
	}
}

// save keeps the state. The caller holds mu.
func (p *Part) save() {
	p.base.State.Keep(stateFile, p.state)
}

// keep keeps the seal of another node.
func (p *Part) keep(s auditlog.Seal) {
	p.mu.Lock()
	defer p.mu.Unlock()
	of := 0
	for i := range p.state.Seals {
		old := &p.state.Seals[i]
		if old.Node != s.Node {
			continue
		}
		of++
		if old.Key == s.Key {
			if old.ID < s.ID {
				*old = s
				p.save()
			}
			return
		}
	}
	if of == maxSeals {
		i := slices.IndexFunc(p.state.Seals, func(old auditlog.Seal) bool { return old.Node == s.Node })
		p.state.Seals = slices.Delete(p.state.Seals, i, i+1)
	}
	p.state.Seals = append(p.state.Seals, s)
	p.save()
}

// Run sends the newest seal to each node that has not got it, until ctx ends.
func (p *Part) Run(ctx context.Context) {
	if p.trail == nil || p.base.Cluster == nil {
		return
	}
	watch := p.base.Cluster.Watch(1)
	defer watch.Close()
	sent := map[string]int{}
	for view := (*cluster.View)(nil); ; {
		select {
		case view = <-watch.C:
		case <-p.sealed:
		case <-ctx.Done():
			return
		}
		if view != nil {
			p.send(ctx, view, sent)
		}
	}
}

// send sends the newest seal. sent has the number of the one that each node got last.
func (p *Part) send(ctx context.Context, v *cluster.View, sent map[string]int) {
	p.mu.Lock()
	seal := p.own
	p.mu.Unlock()
	if seal.ID == 0 {
		return
	}
	for _, i := range v.Instances {
		if i == v.Self || i.State != cluster.InstanceRunning || sent[i.Identifier] >= seal.ID {
			continue
		}
		telling, cancel := context.WithTimeout(ctx, peerPatience)
		if p.base.Cluster.Tell(telling, i.Identifier, sealsPath, seal) == nil {
			sent[i.Identifier] = seal.ID
		}
		cancel()
	}
}

// Close implements daemon.Part.
func (p *Part) Close() error {
	if p.trail == nil {
		return nil
	}
	p.base.FlushRefusals()
	return p.trail.Close()
}
