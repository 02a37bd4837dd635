package metrics

import (
	"github.com/supvisors/supvisors/internal/api"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/cluster/node"
	"github.com/supvisors/supvisors/internal/cluster/node/gossip"
)

// percent converts the loads in rules files and statistics to ratios.
const percent = 100

func (s sink) cluster(v *cluster.View) {
	self := v.Self
	s.put(nodeInfo, 1, self.Identifier, self.Nick)
	s.put(fsmState, float64(self.Modes.State))
	s.flag(degraded, self.Modes.Degraded)
	s.put(term, float64(self.Modes.Term))
	s.put(jobs, float64(v.Starts), "start")
	s.put(jobs, float64(v.Stops), "stop")
	s.put(conflicts, float64(len(v.Conflicts())))
	in := map[cluster.InstanceState]int{}
	for _, i := range v.Instances {
		in[i.State]++
		s.put(instanceInfo, 1, i.Identifier, i.Nick)
		if !expectsNode(v, i) {
			continue
		}
		s.put(instanceState, float64(i.State), i.Identifier)
		s.flag(instanceMaster, i.Identifier == self.Modes.Master, i.Identifier)
		s.put(instanceLoad, float64(i.Load)/percent, i.Identifier)
		if i.TickAt.IsZero() {
			continue
		}
		s.put(instanceTick, seconds(i.TickAt), i.Identifier)
		if i.DownReason.IsPlanned() {
			s.put(instanceShutdown, seconds(i.TickAt), i.Identifier)
		}
	}
	for state := cluster.InstanceStopped; state <= cluster.InstanceIsolated; state++ {
		s.put(instances, float64(in[state]), state.String())
	}
}

// expectsNode reports whether this node and node i belong to the same cluster. Otherwise the state of node i is not
// exported, because alerting rules treat every state except RUNNING as a failure.
func expectsNode(v *cluster.View, i *cluster.InstanceView) bool {
	hasRetired := i.DownReason.Kind == cluster.WasRevoked || !i.Availability.IsMember()
	return v.Self.Availability.IsMember() && !v.IsSuspended() && !hasRetired
}

func (s sink) applications(v *cluster.View) {
	for _, a := range v.ListedApplications() {
		s.put(applicationState, float64(a.State), a.Name)
		s.flag(applicationFailure, a.Major, a.Name, "major")
		s.flag(applicationFailure, a.Minor, a.Name, "minor")
	}
}

func (s sink) replicas(programs []*cluster.ProgramView) {
	for _, p := range programs {
		desired := p.Desired
		if p.Options.IsJob {
			s.flag(jobFailed, api.HasFailedRun(p), p.Name.Group, p.Name.Process)
			if p.IsDegraded() { // The job lacks a replica, so that one comparison finds every degraded program.
				desired = 1
			}
		}
		s.put(replicasDesired, float64(desired), p.Name.Group, p.Name.Process)
		s.put(replicasRunning, float64(p.Running), p.Name.Group, p.Name.Process)
		s.put(replicasUnhealthy, float64(p.Unhealthy), p.Name.Group, p.Name.Process)
	}
}

// health reports the state of this node's connections to the other nodes.
func (s sink) health(v *cluster.View, h node.Health) {
	s.put(orders, float64(h.Orders))
	s.put(gossipHealth, float64(h.Score))
	known := map[string]bool{}
	members := map[string]gossip.Member{}
	for _, m := range h.Members {
		members[m.Name] = m
	}
	for _, i := range v.Instances {
		if i == v.Self || !expectsNode(v, i) {
			continue
		}
		known[i.Identifier] = true
		s.flag(memberUp, members[i.Identifier].Joined, i.Identifier)
		s.flag(streamUp, members[i.Identifier].StreamUp, i.Identifier)
	}
	for _, r := range h.Readers {
		// Gossip learns of a new node before the View does, so skip unknown nodes.
		if known[r.Name] {
			s.put(streamLag, float64(r.Behind), r.Name)
		}
	}
}
