package leases

import (
	"context"
	"errors"
	"maps"
	"os"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/api/doctor"
	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/cluster/lease"
	"github.com/supvisors/supvisors/internal/intent"
	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/internal/lib/shellword"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/child"
	"github.com/supvisors/supvisors/internal/supervisor/fence"
	"github.com/supvisors/supvisors/rpc"
)

// majorityWait is how long a starting node waits for the voters before it reports that there is no majority.
const majorityWait = 10 * time.Second

// NoMajority implements api.Owners. It does not report the short interruption that a leader election causes.
func (p *Part) NoMajority() string {
	v := p.view.Load()
	if v == nil || v.Majority || !p.usesLeases() {
		return ""
	}
	timeout := p.cutOffTimeout()
	if !v.Joined && v.Obstacle != lease.Unconfirmed {
		timeout = majorityWait + lease.LeaderTimeout(p.duration()) // A new core backdates LeaderSeenAt.
	}
	if fence.Now()-v.LeaderSeenAt < timeout {
		return ""
	}
	configured, _ := p.configuredVoters()
	return describeObstacle(v.Obstacle, p.Voters(), configured)
}

// Refusal implements child.Leases.
func (p *Part) Refusal(ns process.Namespec) string {
	v := p.view.Load()
	if v == nil || !p.Ownership(ns).Leased {
		return ""
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if c := p.claims[ns.String()]; c != nil && c.seized {
		return ""
	}
	if reason := p.NoMajority(); reason != "" {
		return reason
	}
	return p.describeLiveOwner(v, ns)
}

// List implements api.Owners.
func (p *Part) List() (all []ops.Owner) {
	v, now := p.view.Load(), fence.Now()
	if v == nil {
		return nil
	}
	for _, name := range slices.Sorted(maps.Keys(v.Owners)) {
		o := v.Owners[name]
		if held, own := v.Held[name]; own {
			o.Until = held.Until
		}
		if o.Node != "" && o.Until > now {
			all = append(all, ops.Owner{
				Name:  name,
				Node:  o.Node,
				Token: o.Token,
				Until: (o.Until - now).Truncate(time.Millisecond).Seconds(),
			})
		}
	}
	return all
}

// Seize implements api.Owners.
func (p *Part) Seize(ctx context.Context, ns process.Namespec) error {
	sup, name := p.deps.supervisor, ns.String()
	found, err := sup.Process(ns)
	switch v := p.view.Load(); {
	case err != nil:
		return err
	case !p.LocalOwnership(found.Spec).Leased:
		return rpc.NewFault(rpc.NotApplicable, name+" is not exclusive: use supervisorctl start instead")
	case v == nil || v.Majority:
		return rpc.NewFault(rpc.NotApplicable, "there is a majority of the voters, so use supervisorctl start "+
			shellword.Quote(name))
	case found.Info.PID != 0:
		return process.ErrAlreadyStarted
	}
	if err := p.markSeized(found.Spec); err != nil {
		return err
	}
	sup.CheckLease(ns)
	err = sup.StartProcess(caller.WithReason(ctx, caller.ReasonOther, "it was seized"), intent.Command{}, ns, false)
	if errors.Is(err, process.ErrAlreadyStarted) { // The process was already waiting for the lease.
		return nil
	} else if err != nil {
		p.Release(ns)
	}
	return err
}

func (p *Part) markSeized(spec *process.Spec) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	name := spec.Namespec().String()
	folders := openFolders(p.deps)
	c := p.claims[name]
	if c == nil {
		c = &claim{Claim: child.Claim{Spec: spec}}
	} else if c.folder != "" {
		return rpc.NewFault(rpc.StillRunning, "the last lease of "+name+" ends in a moment: try again")
	}
	if _, err := folders.create(name); err != nil {
		return err
	}
	c.seized = true
	c.released = false
	p.claims[name] = c
	return os.WriteFile(folders.seizedFile(name), nil, 0o600)
}

// problems reports a missing or fragile majority of the voters to the doctor command.
func (p *Part) problems() (found []doctor.Problem) {
	if !p.usesLeases() {
		return nil
	}
	if reason := p.NoMajority(); reason != "" {
		found = append(found, doctor.Problem{
			Severity: doctor.Error,
			Check:    doctor.Majority,
			Problem:  reason + ", so no exclusive process runs here",
			Hint:     "bring the voters back; supervisorctl seize starts a process without a majority",
			Instance: "none",
			Shared:   true,
		})
	} else if v := p.view.Load(); v != nil && v.Majority {
		configured, _ := p.configuredVoters()
		found = voterWarnings(p.deps.Cluster.View(), v.Voters, configured, p.absentVoters(v.Voters))
	}
	if reason := p.voterCountWarning(p.Voters()); reason != "" {
		found = append(found, doctor.Problem{
			Severity: doctor.Warning,
			Check:    doctor.Majority,
			Problem:  reason,
			Hint:     "name three or five voters in core_identifiers",
			Instance: "count",
			Shared:   true,
		})
	}
	return found
}
