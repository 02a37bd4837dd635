package appdata

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/api/doctor"
	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/apps/appdata/datadir"
	"github.com/supvisors/supvisors/internal/apps/appdata/snapshot"
	"github.com/supvisors/supvisors/internal/apps/appdata/survey"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/cluster/sticky"
	"github.com/supvisors/supvisors/internal/config"
)

// jobTimeout is how long a move waits for the running jobs of an app.
const jobTimeout = time.Hour

// MoveData implements api.AppData.
func (p *Part) MoveData(
	ctx context.Context, app, node string, progress func(ops.DataProgress),
) (ops.DataResult, error) {
	end, err := p.delayUpgrades(ctx, app, true)
	if err != nil {
		return ops.DataResult{}, err
	}
	defer end()
	v := p.local.Scheduler.View()
	if err := cmp.Or(p.local.checkNoRollout(app), checkEligible(v, app, node), checkMaster(v)); err != nil {
		return ops.DataResult{}, err
	}
	if nodes := listDataNodes(v, app); len(nodes) > 1 {
		return p.gather(ctx, app, node, nodes)
	}
	source := node
	if older, _ := v.FindOlderData(app); older != node {
		if source, err = findDataNode(v, app); err != nil {
			return ops.DataResult{}, err
		}
	}
	c := call{request: request{Op: opMove, App: app, Node: node}, progress: progress}
	r, err := p.local.peers.callForChange(ctx, source, c)
	if n := findRunning(v, node); n.Availability == cluster.Draining || n.Availability == cluster.Reserved {
		r.Result.Warnings = append(r.Result.Warnings, fmt.Sprintf("%s is drained, but has the data of %s now: "+
			"run supervisorctl undrain %[1]s, or move the app again before you stop that node", node, app))
	}
	return r.Result, err
}

// checkMaster returns an error if the Master would start a stopped app on any node.
func checkMaster(v *cluster.View) error {
	if master := v.Master(); master != nil {
		return checkReachable(v, master.Nick)
	}
	return nil
}

func refuseMissing(sentences []string) error {
	if len(sentences) == 0 {
		return nil
	}
	return errors.New(strings.Join(sentences, "; "))
}

// A move sends the data of an app from this node to the node that its call names.
type move struct {
	*keeper
	call call
	// isReturn is true if the move undoes one after which the app did not start.
	isReturn bool
}

func serveMove(ctx context.Context, k *keeper, c call) (response, error) {
	return move{keeper: k, call: c}.run(ctx)
}

func (m move) run(ctx context.Context) (response, error) {
	target, aside := m.call.Node, m.lastAside()
	next, warnings, err := m.handOver(ctx)
	if err != nil {
		return response{}, fmt.Errorf("%s stays on %s: %w", m.app, m.NodeName, err)
	}
	ctx, cancel := m.detach(ctx)
	defer cancel()
	confirm := call{request: request{Op: opConfirm, App: m.app, Claim: next}, progress: m.call.progress}
	if !m.isReturn && target != m.NodeName {
		confirm.Node = m.NodeName
	}
	r, err := m.peers.call(ctx, target, confirm)
	switch {
	case target == m.NodeName:
		r.Result.Notes = []string{"nothing was copied, because the data was already on " + target}
	case err == nil:
		m.awaitSetAside(ctx)
		r.Result.Notes = append(m.describeAsideSince(aside), r.Result.Notes...)
		warnings = append(warnings, m.describeWritten(ctx, survey.DataMove, survey.Warn)...)
	case r.Error == "":
		err = fmt.Errorf("%s has the data now, but %s was not seen to start there: %w", target, m.app, err)
	}
	r.Result.Warnings = warnings
	return response{Result: r.Result}, err
}

// handOver makes the target the data node, and returns its claim. After an error, the app runs on here.
func (m move) handOver(ctx context.Context) (next sticky.Claim, warnings []string, err error) {
	app, end, err := m.beginChange(ctx)
	if err != nil {
		return next, nil, err
	}
	defer end()
	if err := m.checkComplete(ctx); err != nil {
		return next, nil, err
	}
	if m.call.Node == m.NodeName && (m.Marks.hasOlderData(m.app) || m.dir.HasOutdatedData()) {
		if err := m.acceptOlderData(ctx); err != nil {
			return next, nil, err
		}
	}
	wasFree := m.bestClaim().Node == ""
	err = m.claim(ctx, app, "data move has chosen its node")
	previous := m.bestClaim()
	if err == nil && m.call.Node == m.NodeName { // The user accepts the data as it is.
		err = cmp.Or(m.dir.Update(func(r *datadir.Record) { r.SetCopied(datadir.Contents{}) }), m.checkShrinkage())
	} else if err == nil && !m.isReturn {
		err = m.checkShrinkage() // The target would replace the last good copy.
	}
	if err != nil || m.call.Node == m.NodeName {
		return previous, warnIfNeverSticky(app), err
	}
	next = m.nextClaim(previous, m.call.Node)
	err = m.send(ctx, app, next)
	if err == nil {
		err = cmp.Or(m.checkLive(previous), m.checkNoRollout(m.app), context.Cause(ctx))
	}
	if err == nil {
		err = m.dir.HandOver(previous, next)
	}
	if err == nil {
		m.record(ctx, "data move has handed the data of %s from %s to %s", m.app, m.NodeName, next.Node)
	} else if wasFree {
		err = errors.Join(err, m.undoClaim(previous))
	}
	return next, warnIfNeverSticky(app), err
}

// undoClaim releases the claim of a failed move, once the app is back beside its data.
func (m move) undoClaim(c sticky.Claim) error {
	m.Marks.setHeld(m.app, false)
	if m.awaitStart(m.lifetime, c) != nil {
		return nil
	}
	return m.release(m.lifetime)
}

// checkComplete returns an error if the app would leave a database behind.
func (m move) checkComplete(ctx context.Context) error {
	if m.isReturn || m.call.Node == m.NodeName {
		return nil
	}
	return refuseMissing(m.describeMissing(ctx))
}

// send returns nil once the target has staged all data, and the app is stopped.
func (m move) send(ctx context.Context, app config.App, next sticky.Claim) error {
	links, err := m.rollouts.FindUnlistedLinks(app)
	if err != nil {
		return err
	}
	if err := m.dir.MakeHome(); err != nil && !snapshot.IsNoSpace(err) { // The sender can work in memory.
		return err
	}
	q := request{Op: opReceiveMove, App: m.app, Node: m.NodeName, Claim: next, Links: links, Export: m.lastExport()}
	t := m.peers.beginTransfer(ctx, next.Node, q)
	defer t.close()
	size, _ := m.measure(ctx, app) // The sender reports files that cannot be read.
	source := m.source(app, "")
	source.Pause = nil
	sender := snapshot.Sender{Request: t.exchange, Cache: filepath.Join(m.dir.Home(), "move.index")}
	defer os.Remove(sender.Cache)
	sender.Progress = func(done int64) { m.call.report("copying to "+next.Node, done, max(size, done)) }
	if _, err := sender.Presend(ctx, source); err != nil {
		return err
	}
	if err := m.stopApp(ctx, t); err != nil {
		return err
	}
	sender.Progress = func(done int64) { m.call.report("sending the rest to "+next.Node, done, 0) }
	result, err := sender.SendStopped(ctx, source)
	if err != nil {
		return err
	}
	return t.finish(result, nil)
}

// stopApp lets running jobs end, and stops the app unless the transfer has failed meanwhile.
func (m move) stopApp(ctx context.Context, t *transfer) error {
	notice := time.AfterFunc(progressInterval, func() { m.call.report("waiting for the running jobs of "+m.app, 0, 0) })
	jobCtx, cancel := context.WithTimeout(ctx, jobTimeout)
	defer cancel()
	releaseJobs, err := m.Supervisor.HoldJobs(jobCtx, m.app)
	notice.Stop()
	if err != nil {
		return fmt.Errorf("wait for the running jobs: %w", err)
	}
	defer releaseJobs()
	if err := m.confirmStart(ctx, m.call.Node); err != nil {
		return err
	}
	select {
	case <-t.done:
		return cmp.Or(t.err, io.ErrUnexpectedEOF)
	default:
	}
	m.call.report("stopping "+m.app+" on "+m.NodeName, 0, 0)
	m.Marks.setHeld(m.app, true)
	if err := m.awaitStop(ctx); err != nil {
		return err
	}
	return cmp.Or(m.rollouts.CollectSaves(m.app), m.checkComplete(ctx))
}

// awaitSetAside gives the follower time to set outdated data aside.
func (k *keeper) awaitSetAside(ctx context.Context) {
	awaitView(ctx, k.Scheduler, spreadTimeout, func(*cluster.View) bool { return k.dir.Mark().Live.IsZero() })
}

// serveReceiveMove stages the data that the source of a move sends.
func serveReceiveMove(ctx context.Context, k *keeper, c call) (response, error) {
	export := c.Export.toRecord()
	ctx, cancel := k.peers.whileRunning(ctx, c.Node)
	defer cancel(nil)
	app, end, err := k.beginChange(ctx)
	if err != nil {
		return response{}, err
	}
	defer end()
	k.awaitSetAside(ctx)
	if best := k.bestClaim(); !c.Claim.Beats(best) || best.Node != c.Node {
		return response{}, datadir.ErrOvertaken
	}
	receive := func(dir string) ([]string, error) {
		receiver := &snapshot.Receiver{Dir: dir, Reserve: doctor.FullDiskLimit}
		defer receiver.Close()
		if _, err := receiveTransfer(ctx, c, receiver); err != nil {
			return nil, err
		}
		if err := k.rollouts.AddLinks(ctx, app, c.Links); err != nil {
			return nil, err
		}
		return snapshot.Finish(ctx, dir, accountsOf(app))
	}
	return response{}, k.stage(ctx, app, c.Claim, receive, func(r *datadir.Record) error {
		r.Export = export
		return context.Cause(ctx)
	})
}

// serveConfirm waits until the app runs on the data of a claim. If it does not start, it moves back to the call's node.
func serveConfirm(ctx context.Context, k *keeper, c call) (r response, err error) {
	ctx, cancel := k.detach(ctx)
	defer cancel()
	_, end, err := k.turns.take(ctx, changing)
	if err != nil {
		return r, err
	}
	defer end()
	c.report("starting "+k.app+" on "+k.NodeName, 0, 0)
	if err := k.awaitInstall(ctx, c.Claim); err != nil {
		return r, err
	}
	startErr := k.awaitStart(ctx, c.Claim)
	end()
	if startErr == nil {
		k.awaitSpread(ctx, c.Claim)
		app, err := k.loadApp()
		r.Result.Node = k.NodeName
		if asides := k.dir.Record().Asides; len(asides) > 0 && asides[len(asides)-1].Successor == c.Claim.ID {
			r.Result.Notes = k.describeAsideSince("")
		}
		r.Result.Size, _ = k.measure(ctx, app) // The move has succeeded even if the size is unknown.
		return r, err
	}
	startErr = fmt.Errorf("%s does not start on %s (%w)", k.app, k.NodeName, startErr)
	if c.Node == "" || ctx.Err() != nil {
		return r, startErr
	}
	k.record(ctx, "%v, so it moves back to %s", startErr, c.Node)
	if _, err := (move{keeper: k, call: c, isReturn: true}).run(ctx); err != nil {
		return r, fmt.Errorf("%w, and the move back has failed: %w", startErr, err)
	}
	return r, fmt.Errorf("%w, so it has moved back to %s with all its data: see supervisorctl logs %s",
		startErr, c.Node, k.app)
}
