package doctor

import (
	"fmt"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/lib/shellword"
	"github.com/supvisors/supvisors/internal/process"
)

// Losses has the last few times at which one node has lost each of the others, by identifier and oldest first.
type Losses map[string][]time.Time

// cutSpread is the time within which a node that is cut off notices the loss of all its peers.
const cutSpread = 10 * time.Second

// LossesIn returns the losses that the node with the given view has seen, except while it was cut off itself. The result
// is never nil.
func LossesIn(v *cluster.View) Losses {
	losses := Losses{}
	for _, i := range v.Instances {
		for _, at := range i.Losses {
			if !wasCutOff(v, at) {
				losses[i.Identifier] = append(losses[i.Identifier], at)
			}
		}
	}
	return losses
}

// wasCutOff reports whether the node with the given view has lost most of its cluster at about that time.
func wasCutOff(v *cluster.View, at time.Time) bool {
	lost := 0
	for _, i := range v.Instances {
		if slices.ContainsFunc(i.Losses, func(loss time.Time) bool { return loss.Sub(at).Abs() < cutSpread }) {
			lost++
		}
	}
	return 2*lost > len(v.Instances)
}

// FlappingNodes reports the running nodes that most other nodes have lost as often as a flapping program is restarted.
// The count of a single node is not enough, because a node whose own network pauses loses its healthy peers.
//
// reported has an entry for each other node that has responded, by identifier. The entry is nil if the node's release
// does not report its losses.
func FlappingNodes(v *cluster.View, reported map[string]Losses, now time.Time) (found []Problem) {
	r := lossReports{view: v, own: LossesIn(v), others: reported}
	wasLost := r.findLostNodes()
	for _, i := range v.Instances {
		if !wasLost[i.Identifier] || i.State != cluster.InstanceRunning || i.KeepUnmovable {
			continue
		}
		p, isFlapping := r.judgeNode(i, now)
		if isFlapping && !slices.ContainsFunc(found, func(other Problem) bool { return other.Name == p.Name }) {
			found = append(found, p)
		}
	}
	return found
}

// lossReports holds the losses that each node has seen.
type lossReports struct {
	view   *cluster.View
	own    Losses
	others map[string]Losses
}

func (r lossReports) seenBy(i *cluster.InstanceView) (losses Losses, hasResponded bool) {
	if i == r.view.Self {
		return r.own, true
	}
	losses, hasResponded = r.others[i.Identifier]
	return losses, hasResponded
}

// findLostNodes returns the identifiers of the nodes that any node has lost.
func (r lossReports) findLostNodes() map[string]bool {
	wasLost := map[string]bool{}
	for _, i := range r.view.Instances {
		losses, _ := r.seenBy(i)
		for identifier := range losses {
			wasLost[identifier] = true
		}
	}
	return wasLost
}

// judgeNode returns the problem of the node i, if that node or the only link to it is flapping.
func (r lossReports) judgeNode(i *cluster.InstanceView, now time.Time) (p Problem, isFlapping bool) {
	// count is the number of nodes that have lost i repeatedly. The problem quotes the last of them.
	var count int
	var witness *cluster.InstanceView
	var times []time.Time
	for _, other := range r.view.Instances {
		if losses, _ := r.seenBy(other); now.Before(process.FlappingUntil(losses[i.Identifier], false)) {
			count++
			witness, times = other, losses[i.Identifier]
		}
	}
	if count == 0 || 2*count <= r.countWitnesses(i, times[0]) {
		return Problem{}, false
	}
	p = Problem{
		Severity: Warning,
		Name:     i.Nick,
		Check:    Lost,
		Instance: FlappingInstance,
		Problem:  i.Nick + " is flapping: it is lost again and again",
		Impact:   "each loss interrupts its programs and its visitors",
		Evidence: []string{describeLosses(witness.Nick, i.Nick, times)},
		Hint:     "look in its system log for reboots, a lack of memory or network faults, and drain it meanwhile",
		Command:  "supervisorctl drain " + shellword.Quote(i.Nick),
		Until:    process.FlappingUntil(times, false),
		Urgent:   true,
	}
	if count > 1 {
		return p, true
	}
	// If two nodes have each lost contact with the other, it takes a third node to determine which one is faulty.
	losses, hasResponded := r.seenBy(i)
	if slices.ContainsFunc(losses[witness.Identifier], times[0].Before) {
		a, b := min(i.Nick, witness.Nick), max(i.Nick, witness.Nick)
		p.Name = a + "," + b
		p.Problem = fmt.Sprintf("the link between %s and %s is flapping: they lose each other again and again", a, b)
		p.Impact = "each loss interrupts their programs and their visitors"
		p.Hint = "look in the system logs of both hosts for a lack of memory or network faults"
		p.Command = "supervisorctl history"
	}
	return p, hasResponded
}

// countWitnesses returns how many nodes could have reported losses of the node i since a time. That includes a node
// which has become unreachable meanwhile, because the local node may be the one that is cut off.
func (r lossReports) countWitnesses(i *cluster.InstanceView, since time.Time) (count int) {
	for _, other := range r.view.Instances {
		if other != i && (other.State == cluster.InstanceRunning || other.TickAt.After(since)) {
			count++
		}
	}
	return count
}

func describeLosses(witness, lost string, times []time.Time) string {
	first, last := times[0], times[len(times)-1]
	return fmt.Sprintf("%s has lost %s %d times within %v, last at %s", witness, lost, len(times),
		last.Sub(first).Round(time.Second), last.UTC().Format("15:04:05 MST"))
}
