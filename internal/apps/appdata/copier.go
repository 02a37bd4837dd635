package appdata

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/api/doctor"
	"github.com/supvisors/supvisors/internal/apps/appdata/datadir"
	"github.com/supvisors/supvisors/internal/apps/appdata/snapshot"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/cluster/sticky"
	"github.com/supvisors/supvisors/rpc"
)

const (
	// After a failed copy, the delay doubles from firstRetry up to lastRetry or the period, whichever is longer.
	firstRetry, lastRetry = 10 * time.Second, 10 * time.Minute
	// measureInterval is the longest time for which summaries show an old size.
	measureInterval = 10 * time.Minute
)

// A copier sends the copies of an app's data while this node is its data node, and keeps its size up to date.
type copier struct {
	*keeper
	// attempted is the start of the last copy, or its end if it has failed. It has monotonic time, unlike the record.
	attempted time.Time
	// failures counts the failed attempts since the last copy. refusals counts only the failures on the receiving node.
	failures, refusals int
	measured           time.Time
	// version is the app's version at the last step.
	version int
	// copied is the claim to which the fields above apply.
	copied sticky.Claim
}

func (c *copier) step(ctx context.Context) time.Duration {
	app, isHere := c.rollouts.LoadedApp(c.app)
	p := c.placement()
	isDataNode := isHere && p.State == sticky.Ready && p.Node == c.NodeName
	c.note(func(f *findings) {
		if !isDataNode || app.CopyEvery == 0 {
			f.copyingSince, f.copyErr, f.missing, f.shrinkage = time.Time{}, nil, nil, ""
		} else if f.copyingSince.IsZero() {
			f.copyingSince = time.Now()
		}
	})
	if !isDataNode {
		return never
	}
	v := c.Scheduler.View()
	c.note(func(f *findings) { f.trackMembers(v, c.app) })
	if !c.copied.Is(p.Claim) {
		if c.turns.isChanging() || c.rollouts.IsRollingOut(c.app) { // The app may not have created its files yet.
			return firstSearch
		}
		*c = copier{keeper: c.keeper, copied: p.Claim}
		if last := c.dir.Record().CopyTime; last.Before(time.Now()) {
			c.attempted = last
		}
	}
	if time.Since(c.measured) >= measureInterval {
		_, _ = c.measure(ctx, app) // The command data reports the error.
		c.measured = time.Now()
	}
	if app.CopyEvery == 0 || c.Cluster == nil {
		return measureInterval
	}
	if c.version != app.Version && len(c.found().missing) > 0 { // The new version may share what the last copy lacks.
		if c.rollouts.IsRollingOut(c.app) {
			return firstSearch
		}
		c.attempted = time.Time{}
	}
	c.version = app.Version
	return min(c.copyIfDue(ctx, app.CopyEvery), measureInterval)
}

// copyIfDue sends a copy of the data to another node if a copy is due. It returns the delay until the next call.
func (c *copier) copyIfDue(ctx context.Context, period time.Duration) time.Duration {
	if wait := time.Until(c.attempted.Add(copyDelay(period, c.failures))); wait > 0 {
		if err := c.checkLastCopy(ctx); err != nil {
			return min(wait, checkInterval)
		}
		if c.failures > 0 || !c.found().isCopyLost {
			return wait
		}
	}
	nodes := listCopyNodes(c.Scheduler.View(), c.app)
	if len(nodes) == 0 {
		return checkInterval
	}
	node := c.chooseNode(nodes, c.dir.Record().CopyNode)
	begin := time.Now()
	err := c.readLive(ctx, background, func(ctx context.Context, source snapshot.Source, claim sticky.Claim) error {
		return c.send(ctx, node, source, claim)
	})
	switch {
	case errors.Is(err, errBusy), ctx.Err() != nil:
		return checkInterval
	case err != nil:
		c.Env.Log.Warn("cannot copy the data of an app", "app", c.app, "node", node, "error", err)
		c.attempted = time.Now()
		c.failures++
	default:
		c.attempted, c.failures, c.refusals = begin, 0, 0
	}
	missing := c.describeMissing(ctx)
	c.note(func(f *findings) { f.copyErr, f.missing = err, missing })
	return time.Second // A copy that takes longer than its period must not keep a save from its turn.
}

// checkLastCopy updates isCopyLost. A node that is down is expected to return with its copy.
func (c *copier) checkLastCopy(ctx context.Context) error {
	node := c.dir.Record().CopyNode
	if !slices.Contains(listKeepingNodes(c.Scheduler.View()), node) {
		return nil
	}
	s, err := c.peers.askStatus(ctx, node, c.app, quickSurvey)
	if err == nil {
		c.note(func(f *findings) { f.isCopyLost = len(s.Copies) == 0 })
	}
	return err
}

// chooseNode returns the receiver of the next copy. The node with the last copy gets a second chance after a refusal,
// because it may have made room. Then the nodes take turns until one accepts.
func (c *copier) chooseNode(nodes []string, last string) string {
	if i := slices.Index(nodes, last); i >= 0 {
		return nodes[(i+max(c.refusals-1, 0))%len(nodes)]
	}
	return nodes[c.failures%len(nodes)]
}

func copyDelay(period time.Duration, failures int) time.Duration {
	if failures == 0 {
		return period
	}
	return min(firstRetry<<min(failures-1, 16), max(period, lastRetry))
}

// listCopyNodes returns the other nodes that could take the place of the local one.
func listCopyNodes(v *cluster.View, app string) []string {
	return slices.DeleteFunc(listEligible(v, app), func(nick string) bool { return nick == v.Self.Nick })
}

// trackMembers updates aloneAt.
func (f *findings) trackMembers(v *cluster.View, app string) {
	if !hasOtherMembers(v) {
		f.aloneAt = time.Now()
	} else if len(listCopyNodes(v, app)) > 0 {
		f.aloneAt = time.Time{}
	}
}

// lacksCopyNode reports whether no node can keep a copy, although new members have had the time to install the app.
func lacksCopyNode(v *cluster.View, app string, f findings) bool {
	return len(listCopyNodes(v, app)) == 0 && time.Since(f.aloneAt) >= joinGrace
}

func (c *copier) send(ctx context.Context, node string, source snapshot.Source, claim sticky.Claim) (err error) {
	if err := c.checkShrinkage(); err != nil {
		return err
	}
	contents := c.dir.Record().Folders.ReadContents()
	if c.rollouts.HasSaves(c.app) { // The sender would miss files saved by renaming; a pause collects them.
		_, resume, err := c.pause(ctx)
		if err != nil {
			return err
		}
		_ = resume() // No file was read in this pause.
	}
	counter := c.dir.Counter(claim)
	q := request{Op: opReceiveCopy, App: c.app, Node: c.NodeName, Claim: claim, Counter: counter}
	t := c.peers.beginTransfer(ctx, node, q)
	defer func() {
		t.close()
		if fault, isFault := errors.AsType[*rpc.Fault](t.err); isFault && fault.Code == rpc.StillRunning {
			err = errBusy // The copy has not failed, so it is tried again soon.
		} else if t.wasRefused {
			c.refusals++
		}
	}()
	sender := snapshot.Sender{Request: t.exchange, Cache: filepath.Join(c.dir.Home(), "copy.index")}
	result, err := sender.Copy(ctx, source)
	if err == nil {
		// Data that has vanished meanwhile must not replace a good copy.
		err = cmp.Or(c.checkLive(claim), c.checkShrinkage())
	}
	if err == nil && (!result.Unchanged || counter == nil) {
		counter, err = c.dir.RaiseCounter(claim, counter, node)
		c.Marks.publish(c.app)
	}
	if err == nil {
		err = t.finish(result, counter)
	}
	if err != nil {
		return err
	}
	c.note(func(f *findings) { f.size, f.isCopyLost = result.Bytes, false })
	if c.dir.Record().CopyNode != node {
		c.record(ctx, "%s keeps the copy of the data of %s from now on", node, c.app)
	}
	return c.dir.Update(func(r *datadir.Record) {
		r.CopyNode, r.CopyTime = node, result.Time
		r.SetCopied(contents)
	})
}

// serveReceiveCopy keeps a copy for the data node.
func serveReceiveCopy(ctx context.Context, k *keeper, c call) (r response, err error) {
	ctx, cancel := k.peers.whileRunning(ctx, c.Node)
	defer cancel(nil)
	defer func() {
		if errors.Is(err, errBusy) { // Other work has the turn, such as the download of the last copy.
			err = rpc.NewFault(rpc.StillRunning, err.Error())
		}
	}()
	ctx, endTurn, err := k.turns.take(ctx, background)
	if err != nil {
		return r, err
	}
	defer endTurn()
	receiver := &snapshot.Receiver{Dir: k.dir.IncomingCopy(), Reserve: doctor.LowDiskLimit}
	defer snapshot.Remove(receiver.Dir)
	defer receiver.Close()
	var newest datadir.Copy
	if copies := k.dir.Copies(); len(copies) > 0 {
		newest = copies[0]
		receiver.Base = k.dir.CopyPath(newest.Number)
	}
	checkClaim := func() error {
		if k.bestClaim().Beats(c.Claim) || newest.Claim.Beats(c.Claim) {
			return fmt.Errorf("the generation %d of the data is outdated", c.Claim.Generation)
		}
		return nil
	}
	if err := cmp.Or(checkClaim(), k.dir.MakeHome()); err != nil {
		return r, err
	}
	// This precedes the first response, because the sender may raise its counter even if the transfer then fails.
	if newest.IsNewerThan(c.Claim, c.Counter) {
		if !k.runsOnOlderData07(c.Node) {
			k.publishCopyAge([]datadir.Copy{newest})
			return r, errors.New("the data is older than the last copy")
		}
		if err := k.keepCopyAhead(ctx, newest); err != nil {
			return r, err
		}
	}
	end, err := receiveTransfer(ctx, c, receiver)
	if snapshot.IsNoSpace(err) {
		return r, errors.Join(err, k.dir.DropOlderCopy())
	}
	if err := cmp.Or(err, checkClaim()); err != nil {
		return r, err
	}
	kept := datadir.Copy{
		Number:  newest.Number,
		Claim:   c.Claim,
		Origin:  datadir.Origin{Node: c.Node, Time: end.Time},
		Time:    time.Now().Add(-end.Age),
		Counter: end.Counter,
	}
	if end.IsUnchanged { // A copy that equals the live data is not ahead of it, whatever the counters were.
		return r, k.dir.RenewCopy(kept)
	}
	return r, k.dir.AddCopy(kept)
}

// serveExportCopy writes a copy as an archive, for the restore on the call's node.
func serveExportCopy(ctx context.Context, k *keeper, c call) (r response, err error) {
	if c.Node != k.NodeName { // A local restore has the turn already.
		_, end, err := k.turns.take(ctx, changing)
		if err != nil {
			return r, err
		}
		defer end()
	}
	copies := k.dir.Copies()
	i := slices.IndexFunc(copies, func(kept datadir.Copy) bool { return kept.Number == c.Copy })
	if i < 0 {
		return r, errors.New("a newer copy has just replaced the chosen one: try again")
	}
	s, err := snapshot.OpenCopy(k.dir.CopyPath(c.Copy))
	if err != nil {
		return r, err
	}
	defer s.Close()
	s.Time = copies[i].Origin.Time
	return r, s.WriteArchive(ctx, c.out, k.app, copies[i].Origin.Node, func(int64) {})
}
