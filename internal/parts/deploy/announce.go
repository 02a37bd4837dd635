package deploy

import (
	"github.com/supvisors/supvisors/internal/api"
	"github.com/supvisors/supvisors/internal/cluster/rollout"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/daemon/base"
	"github.com/supvisors/supvisors/internal/history"
)

// announceResults begins to record the end of each roll-out in the history, from which notifications are sent. Only
// the Master records it, so a cluster sends one notification. It also keeps the cluster core informed.
func (d *driver) announceResults() {
	d.spawn(d.shareAffectedProcesses)
	known := d.snapshot().Rollouts
	d.spawn(func() {
		_, _ = d.await(d.ctx, func(now *snapshot) bool { // It ends only with the daemon.
			for _, r := range now.Rollouts {
				if now.leads && hasJustEnded(latest(known, r.Subject), r, d.base.NodeName()) {
					d.base.History.Add(resultRecord(r))
				}
			}
			known = now.Rollouts
			return false
		})
	})
}

// hasJustEnded reports whether a roll-out has come to an end since the node self saw the state before. It is false for
// a roll-out of another Master that had ended when self first heard of it.
func hasJustEnded(before, now rollout.Rollout, self string) bool {
	if !now.Phase.Ended() {
		return false
	}
	if before.ID == now.ID {
		return !before.Phase.Ended()
	}
	return now.ID.Master == self
}

// resultRecord returns the history record of a roll-out that has ended.
func resultRecord(r rollout.Rollout) history.Record {
	lines := r.Lines()
	record := history.Record{Kind: history.Config, Alarm: config.NotifyRolloutFailed}
	text := "the roll-out has ended: " + lines[len(lines)-1]
	if r.Text != "" {
		text += "; " + r.Cause()
	}
	if r.State() == rollout.Done.State() {
		record.Alarm = config.NotifyRolloutDone
	}
	record.Text = base.OneLine(text)
	return base.CausedBy(r.By, record)
}

// LocalVersions implements api.Rollouts.
func (d *driver) LocalVersions() (all []api.LocalVersion) {
	now := d.snapshot()
	for _, r := range now.Rollouts {
		v := api.LocalVersion{Subject: r.Subject, State: r.State(), Takes: d.refusal(r.Subject) == ""}
		if h := now.Holdings[r.Subject]; v.Takes {
			v.Number = h.InUse().Number
			v.Behind = h.Behind != "" || h.Repair || r.Phase.Ended() && !h.InUse().Is(r.Complete())
		}
		all = append(all, v)
	}
	return all
}
