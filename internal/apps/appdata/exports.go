package appdata

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/apps/appdata/datadir"
	"github.com/supvisors/supvisors/internal/cluster/sticky"
	"github.com/supvisors/supvisors/internal/lib/transit"
)

// A lastExport describes a datadir.Export without relying on the clock of its node.
type lastExport struct {
	// State is a value of ops.Data.ExportState. It is "" if the node does not respond.
	State string        `json:"state"`
	Age   time.Duration `json:"age,omitempty"`
}

func (k *keeper) lastExport() lastExport {
	r, p := k.dir.Record(), k.placement()
	hasLostRecord := p.State == sticky.Lost && !r.Mark.Live.Is(p.Claim)
	switch e := r.Export; {
	case e.IsUnknown, e.Time.IsZero() && hasLostRecord:
		return lastExport{State: ops.ExportUnknown}
	case e.Time.IsZero():
		return lastExport{State: ops.ExportNever}
	default:
		return lastExport{State: ops.ExportDone, Age: max(time.Since(e.Time), 0)}
	}
}

// toRecord converts the age to a time on this node's clock, so it must be called as soon as e has arrived.
func (e lastExport) toRecord() datadir.Export {
	if e.State == ops.ExportDone {
		return datadir.Export{Time: time.Now().Add(-e.Age)}
	}
	return datadir.Export{IsUnknown: e.State != ops.ExportNever}
}

// describe returns the values of ops.Data.ExportState and ExportAge.
func (e lastExport) describe() (state string, age int64) {
	if e.State == ops.ExportDone {
		return e.State, int64(e.Age.Seconds())
	}
	return cmp.Or(e.State, ops.ExportUnknown), -1
}

// ConfirmSave implements api.AppData.
func (p *Part) ConfirmSave(ctx context.Context, app, node string, taken time.Time) error {
	node = cmp.Or(p.local.Scheduler.View().DataPlacement(app).Node, node) // The data may have moved during the download.
	ctx, cancel := transit.WithTimeout(ctx, fullSurvey)
	defer cancel()
	_, err := p.local.peers.call(ctx, node, call{request: request{Op: opConfirmSave, App: app, Taken: taken}})
	return err
}

func serveConfirmSave(_ context.Context, k *keeper, c call) (response, error) {
	return response{}, k.recordExport(c.Taken)
}

func (k *keeper) recordExport(taken time.Time) error {
	if err := k.dir.Update(func(r *datadir.Record) { r.Export.Add(taken) }); err != nil {
		return fmt.Errorf("record the export: %w", err)
	}
	return nil
}

// beginRecordingExports runs when the node has its first app, so that a daemon without apps writes no file.
func (p *Part) beginRecordingExports() {
	if p.beginRequest() != nil {
		return
	}
	defer p.work.Done()
	_ = p.local.Marks.store.BeginRecordingExports() // If this fails, "never exported" becomes "unknown" at a restart.
}
