package clustertest

import (
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/cluster/rollout"
)

// rolloutDriver connects a node's roll-out core to its cluster core and its child processes. It imitates the
// real driver in internal/parts/deploy. Its tasks are in rollouttasks.go.
type rolloutDriver struct {
	*Node
	scenario *rolloutRun

	// saved and inUse model the node's disk, so they survive a power cut.
	saved []byte
	inUse *version

	// rollouts is nil while the node is down.
	rollouts *rollout.Core
	latest   rollout.Rollout
	master   string
	// peers lists the other nodes that are up.
	peers []string
	task  *routine
	// isCancelled is true if the roll-out core has cancelled the running task.
	isCancelled bool
	// trial is nil unless the node is monitoring its processes after a version change.
	trial *trial
	// ran marks the processes that were RUNNING before the trial.
	ran map[string]bool
}

func (d *rolloutDriver) boot() {
	if d.rollouts != nil {
		return
	}
	w := d.w
	w.cfg.Programs = d.inUse.programs()
	d.Start()
	cfg := rollout.Config{
		Self:    d.label,
		Peers:   slices.DeleteFunc(slices.Clone(w.cfg.Nodes), func(nick string) bool { return nick == d.label }),
		Accepts: func(rollout.Subject) bool { return true },
		NewID:   func() string { return fmt.Sprint(w.rnd.Uint64()) },
	}
	var saved rollout.Saved
	if err := json.Unmarshal(d.saved, &saved); err != nil {
		panic(err)
	}
	d.rollouts = rollout.New(cfg, saved)
	d.save()
	d.afterInRun(10*time.Second, func() { d.dispatch((*rollout.Core).StopWaiting) })
}

func (d *rolloutDriver) powerOff() {
	d.task.kill()
	d.Kill()
	*d = rolloutDriver{Node: d.Node, scenario: d.scenario, saved: d.saved, inUse: d.inUse}
}

// poll lets the driver react to the latest simulation event, and reports whether its task has made progress.
func (d *rolloutDriver) poll() bool {
	if d.rollouts == nil {
		return false
	}
	d.syncMembers()
	d.watchTrial()
	return d.task.poll()
}

// syncMembers passes the Master and the live peers from the cluster core to the roll-out core.
func (d *rolloutDriver) syncMembers() {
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
func (d *rolloutDriver) dispatch(event func(*rollout.Core)) {
	event(d.rollouts)
	effects := d.rollouts.Effects()
	if effects.Save {
		d.save()
	}
	for _, nick := range effects.Notify {
		d.sendUpdate(d.scenario.driver(nick))
	}
	for _, task := range effects.Start {
		d.startTask(task)
	}
	if len(effects.Cancel) > 0 {
		d.isCancelled = true
	}
}

func (d *rolloutDriver) save() {
	saved := d.rollouts.Saved()
	data, err := json.Marshal(saved)
	if err != nil {
		panic(err)
	}
	d.saved = data
	if len(saved.Rollouts) == 0 {
		return
	}
	d.latest = saved.Rollouts[0]
	var affected cluster.LocalRollouts
	if !d.latest.Phase.Ended() {
		affected.Scope = d.latest.Scope
	}
	d.step(affected)
	d.scenario.observeRollout(d)
}

// sendUpdate sends the roll-out state to another node, and retries for as long as that node appears to be up.
func (d *rolloutDriver) sendUpdate(to *rolloutDriver) {
	news := d.rollouts.UpdateFor(to.label)
	d.afterInRun(d.w.delay(), func() {
		if to.rollouts != nil {
			to.dispatch(func(c *rollout.Core) { c.Receive(news) })
		} else if slices.Contains(d.peers, to.label) {
			d.afterInRun(200*time.Millisecond, func() { d.sendUpdate(to) })
		}
	})
}

func (d *rolloutDriver) startTask(task rollout.Task) {
	d.w.logf(d.Node, "begins action %d with %s", task.Action, task.Rollout.Subject.Title(task.Version))
	d.isCancelled = false
	d.task = newRoutine(d.w, func(r *routine) {
		r.sleep(d.w.delay())
		outcome := d.runTask(r, task)
		d.w.logf(d.Node, "ends action %d: error %v, failing %q", task.Action, outcome.Err, outcome.Failing)
		d.dispatch(func(c *rollout.Core) { c.Finished(task.Rollout.Subject, outcome) })
	})
}
