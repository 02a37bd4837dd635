package clustertest

import "github.com/supvisors/supvisors/internal/apps/rollout"

// rolloutDriver imitates what the real driver in internal/apps/deploy does for a set. Its tasks are in
// rollouttasks.go.
type rolloutDriver struct {
	rolloutNode
	scenario *rolloutRun
	// inUse models the node's disk, so it survives a power cut.
	inUse *version
	// ran marks the processes that were RUNNING before the trial.
	ran map[string]bool
}

func (d *rolloutDriver) boot() {
	if d.rollouts != nil {
		return
	}
	d.w.cfg.Programs = d.inUse.programs()
	d.startCores()
}

func (d *rolloutDriver) powerOff() {
	d.stopRollouts()
	d.Kill()
	d.ran = nil
}

func (d *rolloutDriver) peer(nick string) *rolloutNode { return &d.scenario.driver(nick).rolloutNode }

func (d *rolloutDriver) handleSaved(rollout.Saved) { d.scenario.observeRollout(d) }
