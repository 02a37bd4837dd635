package doctor

import (
	"fmt"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
)

// maxAwaitedProcesses limits the processes that the problem of a waiting node names.
const maxAwaitedProcesses = 3

// hasEarlierRelease reports whether a connected node has release 0.5 or older. Only then does the admission of a node
// wait for the running sequences.
func hasEarlierRelease(v *cluster.View) bool {
	return slices.ContainsFunc(v.Instances, func(n *cluster.InstanceView) bool {
		isConnected := n.State == cluster.InstanceRunning || n.State == cluster.InstanceChecked
		return isConnected && n.Modes.Protocol < cluster.TicketsProtocol
	})
}

// findDelayingNodes returns the nodes whose starts or stops keep the node i in the state CHECKED. It uses what those
// nodes publish, because the waiting node sees itself as RUNNING.
func findDelayingNodes(v *cluster.View, i *cluster.InstanceView) (busy []*cluster.InstanceView) {
	if i.State != cluster.InstanceChecked && i.State != cluster.InstanceRunning {
		return nil
	}
	for _, n := range v.Instances {
		hasJobs := n.Modes.Starting || n.Modes.Stopping
		if hasJobs && n.State == cluster.InstanceRunning && n.Modes.Instances[i.Identifier] == cluster.InstanceChecked {
			busy = append(busy, n)
		}
	}
	return busy
}

// awaitsSequence reports whether a node is connected, and joins as soon as a start or stop sequence has ended.
func awaitsSequence(v *cluster.View, i *cluster.InstanceView) bool {
	return len(findDelayingNodes(v, i)) > 0 && hasEarlierRelease(v)
}

// describeWaitingNode returns the problem of a node for which awaitsSequence is true.
func describeWaitingNode(v *cluster.View, i *cluster.InstanceView) Problem {
	sequence := "the start sequence"
	var applications []string
	for _, n := range findDelayingNodes(v, i) {
		applications = append(applications, n.Modes.Jobs...)
		if n.Modes.Stopping {
			sequence = "the stop sequence"
		}
	}
	slices.Sort(applications)
	applications = slices.Compact(applications)
	if len(applications) > 0 { // Earlier releases do not name them.
		sequence += " of " + strings.Join(applications, ", ")
	}
	p := Problem{
		Severity: Warning,
		Name:     i.Nick,
		Check:    Sequence,
		Problem: fmt.Sprintf("%s is CHECKED, and joins the cluster when %s has ended, because a node runs release 0.5 "+
			"or older", i.Nick, sequence),
		Hint:     "wait for the sequence; supervisorctl sstatus shows its progress",
		Impact:   "the rules start nothing on " + i.Nick + " until then",
		Command:  "supervisorctl sstatus",
		Instance: AbsentInstance,
		Breaks:   NodeResources(i.Nick),
		Grace:    DefaultGrace,
		Shared:   true, // Earlier releases do not know that the check is cluster-wide.
	}
	if awaited := describeAwaited(v, applications); len(awaited) > 0 {
		p.Problem += "; the sequence waits for " + strings.Join(awaited[:min(len(awaited), maxAwaitedProcesses)], ", ")
	}
	return p
}

// describeAwaited returns a phrase such as "shop:migrate to exit" for each process that holds up its application.
func describeAwaited(v *cluster.View, applications []string) (awaited []string) {
	for _, app := range v.Applications {
		if !slices.Contains(applications, app.Name) {
			continue
		}
		for _, p := range app.Processes {
			switch {
			case !p.FollowsSequence():
			case p.State == process.Stopping:
				awaited = append(awaited, p.Namespec.String()+" to stop")
			case p.State.IsRunning() && p.Rules.WaitExit:
				awaited = append(awaited, p.Namespec.String()+" to exit (wait_exit)")
			case p.State == process.Starting, p.State == process.Backoff:
				awaited = append(awaited, p.Namespec.String()+" to start")
			}
		}
	}
	return awaited
}
