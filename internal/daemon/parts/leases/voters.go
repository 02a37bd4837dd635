package leases

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/supvisors/supvisors/internal/api/doctor"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/cluster/lease"
	"github.com/supvisors/supvisors/internal/cluster/node/certs"
	"github.com/supvisors/supvisors/internal/daemon/clusternode"
	"github.com/supvisors/supvisors/internal/supervisor/fence"
	"github.com/supvisors/supvisors/rpc"
)

// Voters implements api.Owners. It returns the voters in effect, which lag behind the configuration during a
// change.
func (p *Part) Voters() []string {
	if v := p.view.Load(); v != nil && v.Voters != nil {
		return v.Voters
	}
	voters, _ := p.configuredVoters()
	return voters
}

// configuredVoters returns the voters named in the most recently read configuration. If it names none, the
// voters are the first three or five nodes that joined; only in that case first is set, to the oldest node.
// Nodes that have left the cluster are excluded.
func (p *Part) configuredVoters() (voters []string, first string) {
	deps := p.deps
	cfg := deps.supervisor.Loaded()
	options := deps.Cluster.Options
	view := deps.Cluster.View()
	if cfg.Supvisors == nil {
		cfg = deps.Config
	}
	var known []cluster.Identity
	var departed []string
	for _, i := range view.Instances {
		known = append(known, i.Identity)
		if i.DownReason.Kind == cluster.HasLeft {
			departed = append(departed, i.Nick)
		}
	}
	// core_identifiers may name stereotypes or discovered nodes, so resolve them against all known nodes.
	if len(cfg.Supvisors.CoreIdentifiers) > 0 {
		options.Instances = known
	}
	voters = clusternode.Voters(cfg, options)
	if voters == nil && deps.Identity != nil && len(cfg.Supvisors.CoreIdentifiers) == 0 {
		return oldestMembers(deps.Identity.Shared().Nodes)
	}
	return slices.DeleteFunc(voters, func(nick string) bool { return slices.Contains(departed, nick) }), ""
}

// oldestMembers returns the sorted nicknames of the three or five oldest members that were not removed, and the
// nickname of the oldest member.
func oldestMembers(nodes map[string]certs.Member) (nicks []string, first string) {
	members := slices.SortedFunc(maps.Values(nodes), func(a, b certs.Member) int {
		return cmp.Or(cmp.Compare(a.Joined, b.Joined), cmp.Compare(a.Nick, b.Nick))
	})
	members = slices.DeleteFunc(members, func(m certs.Member) bool { return m.Removed })
	limit := 3
	if len(members) >= 5 {
		limit = 5
	}
	for _, m := range members[:min(limit, len(members))] {
		nicks = append(nicks, m.Nick)
		first = cmp.Or(first, m.Nick)
	}
	slices.Sort(nicks)
	return nicks, first
}

// followVoters passes the configured voters to the core, and logs when the voters in effect change.
func (d *driver) followVoters() {
	d.votersCheckedAt = fence.Now()
	d.core.SetVoters(d.configuredVoters())
	voters := d.Voters()
	if slices.Equal(voters, d.voters) {
		return
	}
	d.voters = voters
	d.deps.Cluster.SetVoters(voters)
	d.deps.Cluster.Log.Info("the voters are " + strings.Join(voters, ", "))
	if warning := d.voterCountWarning(voters); warning != "" {
		d.deps.Cluster.Log.Warn(warning)
	}
}

// voterCountWarning returns advice on the number of voters, or "". A cluster of one server needs none, because no
// other node could vote or take over.
func (p *Part) voterCountWarning(voters []string) string {
	view := p.deps.Cluster.View()
	hasPeers := slices.ContainsFunc(view.Instances, func(i *cluster.InstanceView) bool {
		return i != view.Self && i.DownReason.Kind != cluster.WasRevoked
	})
	if view.MembersKnown && !hasPeers && slices.Equal(voters, []string{view.Self.Nick}) {
		return ""
	}
	return clusternode.VotersWarning(voters)
}

// describeObstacle explains why the node has no majority.
func describeObstacle(obstacle lease.Obstacle, voters, configured []string) string {
	const confirm = "run supervisorctl confirm-voters"
	list := func(nicks []string) string { return strings.Join(nicks, ", ") }
	switch {
	case obstacle == lease.Unconfirmed:
		return "no majority, because this node was restored from a backup and reaches no node that has kept its " +
			"state (if no such node is left, " + confirm + ")"
	case len(voters) == 0:
		return "no majority, because there are no voters: set core_identifiers to the nicks of three nodes"
	case obstacle == lease.FirstNodeAbsent:
		return "no majority, because the first vote needs the oldest node (if it is gone, " + confirm + ")"
	case obstacle == lease.TooFewConfigured:
		return "no majority of the configured voters " + list(configured) + " is in reach"
	case len(configured) > 0 && !slices.Equal(voters, configured):
		return "no majority of the voters " + list(voters) + " is in reach, and the change to " + list(configured) +
			" needs one (if they are gone for good, " + confirm + ")"
	}
	return "no majority of the voters " + list(voters) + " is in reach"
}

// ConfirmVoters implements api.Owners.
func (p *Part) ConfirmVoters() ([]string, error) {
	d, v := p.driver.Load(), p.view.Load()
	voters, _ := p.configuredVoters()
	switch {
	case d == nil || v == nil:
		return nil, rpc.NewFault(rpc.NotApplicable, "no program is exclusive, so there is nothing to confirm")
	case v.Majority:
		return nil, rpc.NewFault(rpc.NotApplicable, "there is a majority of the voters, so there is nothing to confirm")
	case len(voters) == 0:
		return nil, rpc.NewFault(rpc.NotApplicable, "there are no voters: set core_identifiers to three nicks")
	}
	d.step(func() {
		d.followVoters()
		d.core.ConfirmVoters()
	})
	return voters, nil
}

// retireTimeout is how long RetireVoter waits for the voters to change, in addition to the one lease duration
// that a new Raft group waits for old leases to expire.
const retireTimeout = 5 * time.Second

// RetireVoter implements api.Owners.
func (p *Part) RetireVoter(ctx context.Context, nick string) error {
	isVoter := func() bool { return p.usesLeases() && slices.Contains(p.Voters(), nick) }
	if identity := p.deps.Identity; identity != nil {
		identity.SetRemoved(ctx, nick, true)
	}
	ctx, cancel := context.WithTimeout(ctx, p.duration()+retireTimeout)
	defer cancel()
	ticker := time.NewTicker(lease.TickPeriod(p.duration()))
	defer ticker.Stop()
	configured, _ := p.configuredVoters()
	for isVoter() && len(configured) > 0 && !slices.Contains(configured, nick) && ctx.Err() == nil {
		<-ticker.C
	}
	voters := p.Voters()
	absent := p.absentVoters(voters)
	isNeeded := !slices.Contains(absent, nick) && spareVoters(len(voters), len(absent)) == 0
	if !isVoter() || !isNeeded {
		return nil
	}
	if len(voters) == 1 && len(p.deps.Cluster.View().Instances) == 1 {
		return nil
	}
	if identity := p.deps.Identity; identity != nil {
		identity.SetRemoved(context.WithoutCancel(ctx), nick, false)
	}
	return errors.New("it is not removed, because the voters " + strings.Join(voters, ", ") +
		" have no majority without it: bring the other voters back, or replace it in core_identifiers and run reread")
}

// absentVoters returns the voters with which this node has no completed handshake.
func (p *Part) absentVoters(voters []string) []string {
	view := p.deps.Cluster.View()
	return slices.DeleteFunc(slices.Clone(voters), func(nick string) bool {
		return nick == view.Self.Nick || slices.ContainsFunc(view.InstancesWithNick(nick), hasHandshake)
	})
}

func hasHandshake(i *cluster.InstanceView) bool {
	return i.State == cluster.InstanceRunning || i.State == cluster.InstanceChecked
}

// spareVoters returns how many more voters can be lost before the majority ends. It is negative without a majority.
func spareVoters(voters, absent int) int { return voters - absent - (voters/2 + 1) }

// describeAbsentVoters says which voters a user has taken down and which are out of reach, and what to do about it.
func describeAbsentVoters(view *cluster.View, absent []string) (text, hint string) {
	var clauses []string
	unreachable := slices.Clone(absent)
	for _, n := range view.Instances {
		kind := n.DownReason.Kind
		wasTakenDown := kind == cluster.WasShutDown || kind == cluster.WasRestarted
		if i := slices.Index(unreachable, n.Nick); i >= 0 && wasTakenDown {
			clauses = append(clauses, n.Nick+" "+n.DownReason.String())
			unreachable = slices.Delete(unreachable, i, i+1)
		}
	}
	hint = "take no other voter down until the daemon runs again on " + strings.Join(absent, ", ")
	if len(unreachable) > 0 {
		clauses = append(clauses, "out of reach: "+strings.Join(unreachable, ", "))
		hint = "bring the voters back. If they are gone for good, replace them: edit core_identifiers and run reread, " +
			"or use remove-node, which ends their membership"
	}
	return strings.Join(clauses, "; "), hint
}

// voterWarnings reports a majority that the next loss would end, and a change of the voters that is not complete.
func voterWarnings(view *cluster.View, voters, configured, absent []string) (found []doctor.Problem) {
	if len(absent) > 0 && spareVoters(len(voters), len(absent)) <= 0 {
		text, hint := describeAbsentVoters(view, absent)
		found = append(found, doctor.Problem{
			Severity: doctor.Warning,
			Check:    doctor.Majority,
			Problem:  "the loss of one more voter ends the majority; " + text,
			Hint:     hint,
			Instance: "spare",
			Shared:   true,
			CausedBy: doctor.NodeResources(absent...),
		})
	}
	if len(configured) > 0 && !slices.Equal(voters, configured) {
		found = append(found, doctor.Problem{
			Severity: doctor.Warning,
			Check:    doctor.Majority,
			Problem:  "the voters are still " + strings.Join(voters, ", ") + ", not " + strings.Join(configured, ", "),
			Hint: "run supervisorctl reread on all nodes, with the same voters in each file; " +
				"the new voters must be up, run this release and be able to write their state folders",
			Instance: "change",
			Shared:   true,
		})
	}
	return found
}

// voterMetrics exports how many more voters can be lost, as long as any program needs a lease.
type voterMetrics struct{ part *Part }

var spareVotersDesc = prometheus.NewDesc("supvisors_spare_voters",
	"How many more voters can be lost before the majority ends; -1 without a majority.", nil, nil)

// Describe implements prometheus.Collector.
func (voterMetrics) Describe(descs chan<- *prometheus.Desc) { descs <- spareVotersDesc }

// Collect implements prometheus.Collector.
func (m voterMetrics) Collect(metrics chan<- prometheus.Metric) {
	if !m.part.usesLeases() {
		return
	}
	voters := m.part.Voters()
	spare := max(0, spareVoters(len(voters), len(m.part.absentVoters(voters))))
	if m.part.NoMajority() != "" {
		spare = -1
	}
	metrics <- prometheus.MustNewConstMetric(spareVotersDesc, prometheus.GaugeValue, float64(spare))
}
