package deploy

import (
	"fmt"
	"time"

	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/daemon/actionlog"
	"github.com/supvisors/supvisors/internal/daemon/base"
	"github.com/supvisors/supvisors/internal/daemon/clusternode"
	"github.com/supvisors/supvisors/internal/lib/transit"
	"github.com/supvisors/supvisors/internal/state/history"
	"github.com/supvisors/supvisors/internal/state/history/crash"
)

// announceResults starts a goroutine that records the end of each roll-out in the history, which triggers
// notifications. Only the Master's record has an alarm, so a cluster sends one notification. If the Master lacks an
// app, one other node records a copy for the app's own receivers. Every node records the versions that are displaced.
// announceResults also starts shareAffectedProcesses.
func (d *driver) announceResults() {
	d.spawn(d.shareAffectedProcesses)
	known := d.snapshot().Rollouts
	d.spawn(func() {
		_, _ = d.await(d.ctx, func(now *snapshot) bool { // The wait ends only when the daemon stops.
			for _, r := range now.Rollouts {
				for _, record := range displacedRecords(rolloutFor(known, r.Subject), r) {
					d.deps.Log.Warn(record.Text)
					d.deps.History.Add(record)
				}
				switch {
				case !hasJustEnded(rolloutFor(known, r.Subject), r, d.deps.NodeName):
					if hasEndedUnseen(rolloutFor(known, r.Subject), r) {
						d.deps.History.Add(reportedResultRecord(r))
					}
				case now.isActiveMaster:
					record := d.deps.History.Add(resultRecord(r))
					if record.Span.HasFailed && !rollout.IsOfApp(r) {
						d.shareAlarm(record)
					}
					d.keepSettings(&r)
				case rollout.IsOfApp(r) && d.deps.Scheduler.View().StandsInForMaster(r.Subject.Name()):
					d.deps.History.Add(resultRecord(r).CopyForApp())
				default:
					d.deps.History.Add(reportedResultRecord(r))
				}
			}
			known = now.Rollouts
			return false
		})
	})
}

// shareAlarm sends the record of a failed set or release to the other nodes in the background. They may have receivers
// that the Master lacks, and the list of problems shows them only the failed roll-outs of apps.
func (d *driver) shareAlarm(record history.Record) {
	c := d.peerClient
	for _, nick := range c.members(c.view()).up {
		d.spawn(func() {
			ctx, cancel := transit.WithTimeout(d.ctx, peerTimeout)
			defer cancel()
			if err := c.cluster.PostJSON(ctx, c.identifier(nick), clusternode.AlarmPath, record); err != nil {
				d.deps.Log.Info("cannot pass the alarm of a roll-out to another node", "node", nick, "error", err)
			}
		})
	}
}

// hasJustEnded reports whether a roll-out has ended between the states before and now, as seen by the node
// self. It returns false for another Master's roll-out that had already ended when self first learned of it.
func hasJustEnded(before, now rollout.Rollout, self string) bool {
	if !now.Phase.Ended() {
		return false
	}
	if before.ID == now.ID {
		return !before.Phase.Ended()
	}
	return now.ID.Master == self
}

// hasEndedUnseen reports whether a roll-out was so short that this node has seen only its end. The result is false when
// a returning node learns of an old roll-out, because the history record would have the wrong time.
func hasEndedUnseen(before, now rollout.Rollout) bool {
	return now.Phase.Ended() && before.ID != now.ID && time.Since(time.UnixMilli(now.ID.StartedAt)) < time.Minute
}

// resultRecord returns the history record of a roll-out that has ended.
func resultRecord(r rollout.Rollout) history.Record {
	lines := r.ProgressLines()
	record := history.Record{Kind: history.Config, Event: history.EventRolloutEnded, Alarm: config.NotifyRolloutFailed}
	text := crash.RemoveQuotes(lines[len(lines)-1])
	if r.Reason != "" {
		text += "; " + crash.Summarize(r.DescribeFailure())
	}
	if r.State() == rollout.Done.State() {
		record.Alarm = config.NotifyRolloutDone
	}
	if r.IsCancelled() && r.Phase == rollout.RolledBack {
		record.Result = history.ResultCancelled
	}
	if rollout.IsOfApp(r) { // The app's own receivers select records by this name.
		record.Name = r.Subject.Name()
	}
	record.Outcome = base.OneLine(text)
	// The commit comes first, because the text may name the previous version too, and a long cause is cut off.
	record.Text = base.OneLine("the roll-out has ended" + r.To.Commit.Suffix() + ": " + text)
	record.Span = &history.RolloutSpan{
		ID:        fmt.Sprintf("%s/%d/%d", r.Subject, r.ID.Serial, r.ID.StartedAt),
		App:       record.Name,
		Began:     history.FormatTime(time.UnixMilli(r.ID.StartedAt)),
		Versions:  []string{titleWithFile(r.Subject, r.To)},
		HasFailed: record.Alarm == config.NotifyRolloutFailed && record.Result != history.ResultCancelled,

		IsRollback: r.IsRollback,
	}
	if r.Phase != rollout.Done {
		record.Span.Versions = append(record.Span.Versions, titleWithFile(r.Subject, r.From))
	}
	return actionlog.CausedBy(r.By, record)
}

// reportedResultRecord returns the record by which another node remembers a roll-out after the loss of the Master. It
// has no alarm and no name, so that notifications and explanations do not repeat the result.
func reportedResultRecord(r rollout.Rollout) history.Record {
	result := resultRecord(r)
	return actionlog.CausedBy(r.By, history.Record{
		Kind:    history.Config,
		Event:   history.EventRolloutReported,
		Text:    "the Master reports: " + result.Outcome,
		Result:  result.Result,
		Outcome: result.Outcome,
		Span:    result.Span,
	})
}

// OldestAppVersionSince implements api.Rollouts.
func (d *driver) OldestAppVersionSince(app string) int64 {
	for _, v := range d.LocalVersions() {
		if v.Subject == rollout.NewSubject(rollout.App, app) {
			return v.OldestSince
		}
	}
	return 0
}

// LocalVersions returns the state of each configuration set, release and app as this node knows it. It does not block.
func (d *driver) LocalVersions() (all []rollout.LocalVersion) {
	now := d.snapshot()
	for _, r := range now.Rollouts {
		if r.IsRemoval() && r.Phase.Ended() && now.Inventories[r.Subject].InUse().Number == 0 {
			continue
		}
		v := rollout.LocalVersion{Subject: r.Subject, State: r.State(), Participates: d.subjectSkipReason(r.Subject) == ""}
		if h := now.Inventories[r.Subject]; v.Participates {
			v.Number = h.InUse().Number
			v.OldestSince = h.InUse().Since
			for _, kept := range h.Retained {
				if kept.App.FirstNumber == h.InUse().App.FirstNumber {
					v.OldestSince = min(v.OldestSince, kept.Since)
				}
			}
			v.Behind = h.Behind != "" || h.Repair || r.Phase.Ended() && !h.InUse().Is(r.Complete())
		}
		all = append(all, v)
	}
	return all
}
