package appdata

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/apps/appdata/snapshot"
	"github.com/supvisors/supvisors/internal/apps/appdata/survey"
	"github.com/supvisors/supvisors/internal/cluster/sticky"
)

// chooseSaveNode returns the only node with data of an app. It does not ask the user to choose among empty folders.
func (p *Part) chooseSaveNode(ctx context.Context, app string) (string, error) {
	v := p.local.Scheduler.View()
	mayHaveData := func(d ops.Data) bool { return d.Size != 0 || len(d.Warnings) > 0 }
	if nodes := listDataNodes(v, app); len(nodes) > 1 && !slices.ContainsFunc(p.measureApp(ctx, app), mayHaveData) {
		return "", fmt.Errorf("%s has no data to save on %s: its data folders are empty", app, strings.Join(nodes, ", "))
	}
	return findDataNode(v, app)
}

// SaveData implements api.AppData.
func (p *Part) SaveData(
	ctx context.Context, app, node string, willConfirm bool, w io.Writer,
) (_ ops.DataResult, err error) {
	if node == "" {
		node, err = p.chooseSaveNode(ctx, app)
	}
	if err != nil {
		return ops.DataResult{}, err
	}
	r, err := p.local.peers.call(ctx, node, call{request: request{Op: opSave, App: app, WillConfirm: willConfirm}, out: w})
	if nodes := listDataNodes(p.local.Scheduler.View(), app); err == nil && !slices.Contains(nodes, node) {
		r.Result.Warnings = append(r.Result.Warnings, fmt.Sprintf("%s does not run on %s, so the archive lacks what it "+
			"has written on %s", app, node, strings.Join(nodes, ", ")))
	}
	return r.Result, err
}

// serveSave writes a snapshot as an archive. A slow client delays no other work on the data.
func serveSave(ctx context.Context, k *keeper, c call) (r response, err error) {
	var taken *snapshot.Snapshot
	err = k.readLive(ctx, reading, func(ctx context.Context, source snapshot.Source, claim sticky.Claim) (err error) {
		taken, err = snapshot.Take(ctx, source)
		if err == nil && claim.Node != "" {
			err = k.checkLive(claim)
		}
		return err
	})
	if taken != nil {
		defer taken.Close()
	}
	if err != nil {
		return r, err
	}
	k.record(ctx, "data save exports the data of %s on %s, after a pause of %v", k.app, k.NodeName,
		taken.Paused.Round(time.Millisecond))
	r.Result = ops.DataResult{Node: k.NodeName, Size: taken.Bytes, Warnings: k.describeWritten(ctx, survey.DataSave, survey.Warn)}
	r.Result.Warnings = append(r.Result.Warnings, k.describeMissingFolders()...)
	if err := k.checkShrinkage(); err != nil {
		r.Result.Warnings = append(r.Result.Warnings, err.Error())
	}
	if err := taken.WriteArchive(ctx, c.out, k.app, k.NodeName, func(int64) {}); err != nil || c.WillConfirm {
		return r, err
	}
	if err := k.recordExport(taken.Time); err != nil { // The archive is good all the same.
		r.Result.Warnings = append(r.Result.Warnings, err.Error())
	}
	return r, nil
}

// readLive waits until no other work uses the app's data. It then calls read, provided that the node has the live data
// or the app is not sticky.
func (k *keeper) readLive(
	ctx context.Context, kind workKind, read func(context.Context, snapshot.Source, sticky.Claim) error,
) error {
	ctx, end, err := k.turns.take(ctx, kind)
	if err != nil {
		return err
	}
	defer end()
	app, err := k.loadApp()
	claim := k.bestClaim()
	if err := cmp.Or(err, k.checkLive(claim)); err != nil {
		return err
	}
	work, err := k.dir.OpenWorkspace()
	if err != nil {
		return err
	}
	defer work.Close()
	if err := read(ctx, k.source(app, work.Path), claim); err != nil {
		return cmp.Or(context.Cause(ctx), err)
	}
	return nil
}
