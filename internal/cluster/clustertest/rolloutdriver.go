package clustertest

import (
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/cluster/rollout"
)

// rolloutDriver connects the roll-out core of a node to its cluster core and its children. It follows the driver in
// internal/parts/fleet. The tasks are in rollouttasks.go.
type rolloutDriver struct {
	*Node
	story *rolloutStory

	// These fields are on the node's disk.
	saved []byte
	inUse *version

	rollouts    *rollout.Core // nil while the node is down
	latest      rollout.Rollout
	master      string
	peers       []string // the other nodes that are up
	task        *routine
	isCancelled bool            // the core has cancelled the task
	trial       *trial          // nil unless the node watches its processes
	ran         map[string]bool // the processes that were RUNNING before the trial
}

func (d *rolloutDriver) boot() {
	if d.rollouts != nil {
		return
	}
	w := d.w
	w.cfg.Programs = d.inUse.programs()
	d.Start()
	cfg := rollout.Config{
		Self:  d.label,
		Peers: slices.DeleteFunc(slices.Clone(w.cfg.Nodes), func(nick string) bool { return nick == d.label }),
		Takes: func(rollout.Subject) bool { return true },
		NewID: func() string { return fmt.Sprint(w.rnd.Uint64()) },
	}
	var saved rollout.Saved
	if err := json.Unmarshal(d.saved, &saved); err != nil {
		panic(err)
	}
	d.rollouts = rollout.New(cfg, saved)
	d.save()
	d.afterwards(10*time.Second, func() { d.do((*rollout.Core).StopWaiting) })
}

func (d *rolloutDriver) powerOff() {
	d.task.kill()
	d.Kill()
	*d = rolloutDriver{Node: d.Node, story: d.story, saved: d.saved, inUse: d.inUse}
}

// poll reacts to what the latest event of the world has changed, and reports whether the task has continued.
func (d *rolloutDriver) poll() bool {
	if d.rollouts == nil {
		return false
	}
	d.followMembers()
	d.watchTrial()
	return d.task.poll()
}

// followMembers tells the roll-out core about the Master and the peers that the cluster core sees.
func (d *rolloutDriver) followMembers() {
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
		d.do(func(c *rollout.Core) { c.See(master, peers) })
	}
}

// do gives the roll-out core an event, and carries out the effects.
func (d *rolloutDriver) do(event func(*rollout.Core)) {
	event(d.rollouts)
	effects := d.rollouts.Effects()
	if effects.Save {
		d.save()
	}
	for _, nick := range effects.Tell {
		d.sendNews(d.story.driver(nick))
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
	d.story.observeRollout(d)
}

// sendNews retries for as long as the receiver seems to be up.
func (d *rolloutDriver) sendNews(to *rolloutDriver) {
	news := d.rollouts.NewsFor(to.label)
	d.afterwards(d.w.delay(), func() {
		if to.rollouts != nil {
			to.do(func(c *rollout.Core) { c.Hear(news) })
		} else if slices.Contains(d.peers, to.label) {
			d.afterwards(200*time.Millisecond, func() { d.sendNews(to) })
		}
	})
}

func (d *rolloutDriver) startTask(task rollout.Task) {
	d.w.tell(d.Node, "begins action %d with %s", task.Action, task.Rollout.Subject.Title(task.Version))
	d.isCancelled = false
	d.task = newRoutine(d.w, func(r *routine) {
		r.sleep(d.w.delay())
		outcome := d.carryOutTask(r, task)
		d.w.tell(d.Node, "ends action %d: error %v, failing %q", task.Action, outcome.Err, outcome.Failing)
		d.do(func(c *rollout.Core) { c.Finished(task.Rollout.Subject, outcome) })
	})
}
