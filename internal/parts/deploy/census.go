package deploy

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"

	"github.com/supvisors/supvisors/internal/caller"
	"github.com/supvisors/supvisors/internal/cluster/rollout"
)

// status is what a node has.
type status struct {
	rollout.Saved
	NoSets   string                     `json:"no_sets,omitempty"` // why it takes none
	Differs  map[rollout.Subject]string `json:"differs,omitempty"`
	Releases map[string]terms           `json:"releases,omitempty"` // by the names of its sections
	// Links has the target of each link "current" that does not point to the release that the holding names.
	Links map[rollout.Subject]string `json:"links,omitempty"`
}

func (d *driver) status(ctx context.Context, _ struct{}) status {
	findings := d.verifyDisk()
	s := status{Saved: d.snapshot().Saved, Differs: map[rollout.Subject]string{}, Links: map[rollout.Subject]string{}}
	for subject, h := range s.Holdings {
		f := findings[subject]
		s.Differs[subject] = cmp.Or(h.Behind, f.missing, f.changed)
		if f.link != "" {
			s.Links[subject] = f.link
		}
	}
	for _, k := range d.kinds {
		k.describe(caller.From(ctx), &s)
	}
	return s
}

// census is the status of all nodes.
type census struct {
	members
	nodes    map[string]status
	missing  map[string]error
	rollouts []rollout.Rollout // as the Master knows them
}

func (d *driver) census(ctx context.Context) census {
	ctx, cancel := context.WithTimeout(ctx, peerPatience)
	defer cancel()
	c := census{members: d.members(d.view())}
	self := d.base.NodeName()
	c.nodes, c.missing = askAll(ctx, d, append([]string{self}, c.up...), statusPath, d.status, struct{}{})
	for _, node := range c.down {
		c.missing[node] = errors.New("it is down")
	}
	for _, node := range d.snapshot().strangers {
		delete(c.nodes, node)
		c.missing[node] = errStranger
	}
	c.rollouts = c.nodes[c.master].Rollouts
	if c.rollouts == nil {
		c.rollouts = c.nodes[self].Rollouts
	}
	return c
}

// latest returns the roll-out of a subject; the zero value for none.
func latest(all []rollout.Rollout, subject rollout.Subject) rollout.Rollout {
	if i := slices.IndexFunc(all, func(r rollout.Rollout) bool { return r.Subject == subject }); i >= 0 {
		return all[i]
	}
	return rollout.Rollout{}
}

// earlier returns a version that a node keeps; with the number 0, the one that the complete version has replaced.
func (c census) earlier(subject rollout.Subject, number int) (rollout.Version, error) {
	r := latest(c.rollouts, subject)
	number = cmp.Or(number, r.Complete().Replaces)
	if number == 0 {
		return rollout.Version{}, failure("there is no %s before this one", subject.Kind())
	}
	for _, node := range slices.Sorted(maps.Keys(c.nodes)) {
		for _, v := range c.nodes[node].Holdings[subject].Kept {
			if v.Number == number {
				return v, nil
			}
		}
	}
	return rollout.Version{}, failure("no node keeps %s", subject.Title(rollout.Version{Number: number}))
}
