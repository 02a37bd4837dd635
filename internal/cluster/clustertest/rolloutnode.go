package clustertest

import (
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/cluster"
)

// rolloutNode connects a node's roll-out core to its cluster core, its disk and its peers.
type rolloutNode struct {
	*Node
	driver subjectDriver
	// saved models the node's disk, so it survives a power cut.
	saved []byte

	// rollouts is nil while the node is down.
	rollouts *rollout.Core
	latest   rollout.Rollout
	master   string
	// peers lists the other nodes that are up.
	peers []string
	// tasks holds at most one running task for each subject.
	tasks routines
	// isCancelled is true if the roll-out core has cancelled the running task.
	isCancelled bool
	// trial is nil unless the node is monitoring its processes after a version change.
	trial *trial
}

// subjectDriver is the behavior that differs between the simulations of sets and apps.
type subjectDriver interface {
	peer(nick string) *rolloutNode
	runTask(*routine, rollout.Task) rollout.Outcome
	// handleSaved is called after the node has saved a state that includes a roll-out.
	handleSaved(rollout.Saved)
}

func newRolloutNode(n *Node, driver subjectDriver) rolloutNode {
	return rolloutNode{Node: n, driver: driver, saved: []byte("{}")}
}

// startCores boots the node with the roll-out state on its disk.
func (d *rolloutNode) startCores() {
	w := d.w
	d.Start()
	cfg := rollout.Config{
		Self:    d.label,
		Clock:   d.cfg.Clock,
		Peers:   d.expectedPeers(),
		Accepts: func(rollout.Subject) bool { return true },
		NewID:   func() string { return fmt.Sprint(w.rnd.Uint64()) },
	}
	cfg.IsStandalone = func() bool { return d.cfg.IsStandalone }
	var saved rollout.Saved
	if err := json.Unmarshal(d.saved, &saved); err != nil {
		panic(err)
	}
	d.rollouts = rollout.New(cfg, saved)
	d.save()
	d.afterInRun(10*time.Second, func() { d.dispatch((*rollout.Core).StopWaiting) })
}

// expectedPeers returns the other nodes in supvisors_list or in the stored list of members.
func (d *rolloutNode) expectedPeers() (nicks []string) {
	for _, id := range slices.Concat(d.cfg.Instances, d.cfg.Members) {
		if id.Nick != d.label {
			nicks = append(nicks, id.Nick)
		}
	}
	return nicks
}

// stopRollouts ends the running tasks, and discards all roll-out state that is not on disk.
func (d *rolloutNode) stopRollouts() {
	d.tasks.kill()
	*d = rolloutNode{Node: d.Node, driver: d.driver, saved: d.saved}
}

// poll lets the driver react to the latest simulation event, and reports whether its task has made progress.
func (d *rolloutNode) poll() bool {
	if d.rollouts == nil {
		return false
	}
	d.syncMembers()
	d.watchTrial()
	return d.tasks.poll()
}

// syncMembers passes the Master and the live peers from the cluster core to the roll-out core.
func (d *rolloutNode) syncMembers() {
	var master string
	var peers []string
	for _, n := range d.w.nodes {
		if n.id.Identifier == d.modes.Master {
			master = n.label
		}
		state := d.modes.Instances[n.id.Identifier]
		if n != d.Node && (state == cluster.InstanceRunning || state == cluster.InstanceChecked) {
			peers = append(peers, n.label)
		}
	}
	if master != d.master || !slices.Equal(peers, d.peers) {
		d.master = master
		d.peers = peers
		d.dispatch(func(c *rollout.Core) { c.SetMembers(master, peers) })
	}
}

// dispatch passes an event to the roll-out core, and performs the resulting effects.
func (d *rolloutNode) dispatch(event func(*rollout.Core)) {
	if d.rollouts == nil {
		return
	}
	event(d.rollouts)
	effects := d.rollouts.Effects()
	if effects.Save {
		d.save()
	}
	for _, nick := range slices.Concat(effects.Notify, effects.NotifyLater) {
		d.sendUpdate(d.driver.peer(nick))
	}
	for _, task := range effects.Start {
		d.startTask(task)
	}
	if len(effects.Cancel) > 0 {
		d.isCancelled = true
	}
}

func (d *rolloutNode) save() {
	saved := d.rollouts.Saved()
	data, err := json.Marshal(saved)
	if err != nil {
		panic(err)
	}
	d.saved = data
	if len(d.cfg.Members) > 0 { // In the other scenarios, no node meets another cluster.
		d.step(cluster.LocalAppSummary{AppSummary: saved.AppSummary()})
	}
	if len(saved.Rollouts) == 0 {
		return
	}
	d.latest = saved.Rollouts[0]
	d.step(rollout.Affected(saved.Rollouts))
	d.driver.handleSaved(saved)
}

// sendUpdate sends the roll-out state to another node, and retries for as long as that node appears to be up.
func (d *rolloutNode) sendUpdate(to *rolloutNode) {
	if d.rollouts == nil {
		return
	}
	news := d.rollouts.UpdateFor(to.label)
	d.afterInRun(d.w.delay(), func() {
		if to.rollouts != nil && d.w.linked(d.Node, to.Node) && !d.isCutFrom(to.Node) {
			to.dispatch(func(c *rollout.Core) { c.Receive(news) })
		} else if slices.Contains(d.peers, to.label) {
			d.afterInRun(200*time.Millisecond, func() { d.sendUpdate(to) })
		}
	})
}

func (d *rolloutNode) startTask(task rollout.Task) {
	d.w.logf(d.Node, "begins action %d with %s", task.Action, task.Rollout.Subject.Title(task.Version))
	d.isCancelled = false
	d.tasks.start(d.w, func(r *routine) {
		r.sleep(d.w.delay())
		outcome := d.driver.runTask(r, task)
		d.w.logf(d.Node, "ends action %d: error %v, failing %q", task.Action, outcome.Err, outcome.Failing)
		d.dispatch(func(c *rollout.Core) { c.Finished(task.Rollout.Subject, outcome) })
	})
}

// ask sends a request to the cluster core, and waits for the reply.
func (d *rolloutNode) ask(r *routine, request cluster.Request) error {
	var reply *cluster.Reply
	d.requestWithCallback(request, func(got cluster.Reply) { reply = &got })
	r.await(func() bool { return reply != nil })
	return reply.Err
}

func (d *rolloutNode) dropReplicas(r *routine, s *section) {
	s.isDropping = true
	for _, ch := range d.copiesOf(s.Name()) {
		d.setReplacing(ch, true)
		ch.isLeaving = true
		d.stopReplica(ch)
	}
	r.await(func() bool { return len(d.copiesOf(s.Name())) == 0 })
}
