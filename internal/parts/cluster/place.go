package cluster

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/caller"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/daemon/base"
	"github.com/supvisors/supvisors/internal/node"
	"github.com/supvisors/supvisors/internal/process"
)

// placeFile keeps that users have drained the node, or taken it out of its cluster. There is none as long as nobody has.
const placeFile = "place.json"

// place implements service.Place.
type place struct{ *base.Base }

// placeRecord is the content of placeFile.
type placeRecord struct {
	Drained   bool      `json:"drained"`
	Removed   bool      `json:"removed"`
	Since     time.Time `json:"since"`
	Processes []string  `json:"processes"` // that were up when the drain began
	By        string    `json:"by,omitempty"`
	ByLogin   string    `json:"by_login,omitempty"` // the user in By; earlier releases did not write it
}

func (r placeRecord) drain() *cluster.Drain {
	return &cluster.Drain{By: r.By, ByLogin: r.ByLogin, Held: r.Processes}
}

// read reads which place the node has. One that users have removed stays out of its cluster.
func (p place) read() (r placeRecord) {
	if err := p.State.Load(placeFile, &r); err != nil && !errors.Is(err, fs.ErrNotExist) {
		p.Cluster.Log.Warn("it is not known whether this node is drained: " + base.OneLine(err.Error()))
	}
	if r.Removed {
		p.Cluster.Log.Warn("this node was removed from its cluster and stays out of it; to take it back, call supervisorctl undrain here")
	}
	return r
}

// Drain implements service.Place.
func (p place) Drain(ctx context.Context) ([]string, error) {
	v := p.Cluster.View()
	if v.Self.Standing >= cluster.Withdrawn {
		return nil, node.ErrNoMember
	}
	r := p.read()
	if !r.Drained {
		r = placeRecord{Drained: true, Since: time.Now(), By: caller.From(ctx).String(), ByLogin: caller.From(ctx).User}
	}
	for _, app := range v.Applications {
		for _, one := range app.Processes {
			name := one.Namespec.String()
			if app.Rules.Managed && slices.Contains(one.Running, v.Self.Identifier) &&
				!slices.Contains(r.Processes, name) {
				r.Processes = append(r.Processes, name)
			}
		}
	}
	p.State.Keep(placeFile, r)
	p.Cluster.SetDrained(r.drain())
	return r.Processes, nil
}

// Undrain implements service.Place.
func (p place) Undrain(ctx context.Context) error {
	r := p.read()
	if r.Removed {
		err := p.Cluster.Join(ctx, node.Joining{Secret: p.Cluster.Secret, Standing: cluster.Serving, Proven: true})
		if err != nil && !errors.Is(err, node.ErrMember) {
			return err
		}
		p.Gate.Attach()
	} else if p.Cluster.View().Self.Standing >= cluster.Withdrawn {
		return node.ErrNoMember
	}
	if p.Identity != nil {
		p.Identity.SetRemoved(p.Cluster.Nick(), false)
	}
	p.State.Keep(placeFile, placeRecord{})
	p.Cluster.SetDrained(nil)
	return p.startAgain(ctx, r.Processes)
}

// startAgain starts what no other node could take when the daemon of this one, or its host, was restarted for maintenance.
func (p place) startAgain(ctx context.Context, names []string) error {
	v := p.Cluster.View()
	for _, name := range names {
		one := v.Process(process.ParseNamespec(name))
		if one == nil || one.Rules.StartSequence == 0 || len(one.Running) > 0 {
			continue
		}
		if here := one.At(v.Self.Identifier); here == nil || here.Start > 0 { // users may have stopped it
			continue
		}
		app := v.Application(one.Namespec.Group)
		if _, err := p.Cluster.Ask(ctx, cluster.StartProcesses{
			Strategy: app.Rules.StartingStrategy,
			Namespec: name,
		}); err != nil {
			return fmt.Errorf("it serves again, but %s does not start: %w", name, err)
		}
	}
	return nil
}

// Leave implements service.Place. A part that keeps a registration of its own ends that.
func (p place) Leave(ctx context.Context) error {
	leave := p.Unregister
	if leave == nil {
		leave = func(ctx context.Context) error { return p.Cluster.Withdraw(ctx, true) }
	}
	if err := leave(ctx); err != nil && !errors.Is(err, node.ErrNoMember) {
		return err
	}
	p.State.Keep(placeFile, placeRecord{Removed: p.Unregister == nil, Since: time.Now()})
	if p.Unregister == nil {
		p.Gate.Detach(time.Now())
	}
	p.Cluster.SetDrained(nil)
	return nil
}

// Watch implements service.Place.
func (p place) Watch() (<-chan *cluster.View, func()) {
	w := p.Cluster.Watch(1)
	return w.C, w.Close
}
