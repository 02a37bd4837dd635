package api

import (
	"time"

	"github.com/supvisors/supvisors/internal/cluster/settings"
	"github.com/supvisors/supvisors/internal/supervisor/output"
)

// withholdUndeployed removes from logs what apps have written before their last undeploy. The undeploy has deleted the
// secrets, so they can no longer be masked. The result has a notice if q selects a log that is withheld whole.
func (o *operations) withholdUndeployed(logs *output.Logs, q output.Query) (notices []output.Line) {
	stored := o.scheduler.View().Settings
	var kept []output.Source
	for _, source := range logs.Sources {
		reset, wasUndeployed := stored.Get(settings.Key{Application: source.App, Kind: settings.Reset})
		switch _, isDeployed := o.sup.Loaded().App(source.App); {
		case !wasUndeployed:
			kept = append(kept, source)
		case isDeployed: // A new app with the same name appends to the old files.
			source.NotBefore = o.redeployTime(reset).UTC().Format(output.TimeFormat)
			kept = append(kept, source)
		case q.Names.Has(source.Name):
			notices = []output.Line{{
				Node: logs.Node,
				Text: "(assistants cannot read the logs of undeployed apps, whose secrets can no longer be masked)",
			}}
		}
	}
	logs.Sources = kept
	return notices
}

// redeployTime returns a time from which the logs belong to the app that was deployed after a Reset. The Reset's own
// clock is too early, because the old programs still write while they stop.
func (o *operations) redeployTime(reset settings.Record) time.Time {
	oldest := time.Unix(o.rollouts.OldestAppVersionSince(reset.Application), 0)
	return time.UnixMicro(max(reset.Clock, oldest.UnixMicro()))
}
