package appdata

import (
	"cmp"
	"context"
	"crypto/rand"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/supvisors/supvisors/internal/apps/appdata/datadir"
	"github.com/supvisors/supvisors/internal/apps/appdata/survey"
	"github.com/supvisors/supvisors/internal/cluster/sticky"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/daemon/actionlog"
	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/internal/lib/shellword"
	"github.com/supvisors/supvisors/internal/state/history"
)

// A keeper is the state that the commands and the background work share for one app on this node.
type keeper struct {
	*localNode
	app   string
	dir   *datadir.Dir
	turns turns
	// users counts the requests and steps that use the keeper. Part.mu guards it.
	users int
	// changes runs the follower, and activity runs the claimer, the leftFinder and the copier.
	changes, activity worker
	// claimMu is held while the node makes or releases the first claim.
	claimMu sync.Mutex

	// mu guards findings.
	mu       sync.Mutex
	findings findings
}

// findings holds the results of slow work for readers that must not block.
type findings struct {
	// size is -1 until the data has been measured.
	size int64
	// dutyErr and copyErr are the errors of the last attempts.
	dutyErr, copyErr error
	// copyingSince is when this daemon became responsible for the copy. It is zero while it is not.
	copyingSince time.Time
	// isCopyLost is true if the node that received the last copy has none any more.
	isCopyLost bool
	// aloneAt is when this node last found that it was the only member. It is zero once another node can keep a copy.
	aloneAt time.Time
	// shrinkage says what the live data has lost since the last copy, or is "".
	shrinkage string
	// missing has a sentence for each database that the last copy lacks.
	missing []string
	// lostHint says how to replace a lost data node. It is "" until the other nodes have been asked for their copies.
	lostHint string
	// asides has the data that was set aside with writes of its own, and still exists.
	asides []datadir.Aside
	// copiesAhead has the copies on this node that are kept because the data node has returned with older data.
	copiesAhead []datadir.Copy
	// unmarked has the written files in this node's data that no claim protects.
	unmarked []survey.Finding
	// unmarkedOn has the other nodes that have reported such files, each with the app's option disposable at that time.
	// The map is replaced, and never changed.
	unmarkedOn map[string][]string
}

func newKeeper(local *localNode, app string) *keeper {
	return &keeper{
		localNode: local,
		app:       app,
		dir:       local.Marks.store.Dir(app),
		findings:  findings{size: -1},
	}
}

func (k *keeper) note(change func(*findings)) {
	k.mu.Lock()
	defer k.mu.Unlock()
	change(&k.findings)
}

func (k *keeper) found() findings {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.findings
}

func (k *keeper) placement() sticky.Placement { return k.Scheduler.View().DataPlacement(k.app) }

// bestClaim returns the best claim that the node knows. The view lags behind the node's own mark.
func (k *keeper) bestClaim() sticky.Claim {
	known, p := k.dir.Mark().Known, k.placement()
	if known.Beats(p.Claim) {
		return known
	}
	return p.Claim
}

func (k *keeper) nextClaim(previous sticky.Claim, node string) sticky.Claim {
	return sticky.NextClaim(sticky.Placement{Claim: previous}, k.Scheduler.View().DataMarks(k.app), node, rand.Text())
}

// loadApp returns the version of the app that the node uses, and points k.dir at its folders.
func (k *keeper) loadApp() (config.App, error) {
	app, isHere := k.Supervisor.Loaded().App(k.app)
	if !isHere && !slices.Contains(k.rollouts.DeployedApps(), k.app) {
		return app, fmt.Errorf("%s is not deployed: deploy it again to use the data that it has left", k.app)
	}
	if !isHere {
		return app, fmt.Errorf("%s has no version of %s: choose a node that the app's option nodes admits, "+
			"or deploy the app to %[1]s first", k.NodeName, k.app)
	}
	return app, k.setFolders(app)
}

// checkLive returns an error unless the folders have the data of a claim, and that is the best one.
func (k *keeper) checkLive(c sticky.Claim) error {
	err := k.dir.Check()
	k.Marks.publish(k.app)
	if err == nil && (!k.bestClaim().Is(c) || c.Node != "" && !k.dir.Mark().Live.Is(c)) {
		return fmt.Errorf("%s does not have the live data of %s: see supervisorctl data %[2]s", k.NodeName, k.app)
	}
	return err
}

// checkShrinkage returns an error if the live data has lost so much that it must not replace the last copy.
func (k *keeper) checkShrinkage() error {
	var what string
	if app, _ := k.rollouts.LoadedApp(k.app); app.CopyEvery > 0 {
		what = k.dir.DescribeShrinkage()
	}
	k.note(func(f *findings) { f.shrinkage = what })
	if what == "" {
		return nil
	}
	return fmt.Errorf("%s has lost %s since its last copy: %s", k.app, what, k.adviseOnShrinkage())
}

func (k *keeper) adviseOnShrinkage() string {
	return fmt.Sprintf("if that was an accident, return to that copy with supervisorctl data restore %s, and lose the "+
		"writes since then. Otherwise accept the data as it is with supervisorctl data move %[1]s %s, "+
		"after which new copies overwrite that copy", k.app, shellword.Quote(k.NodeName))
}

// beginChange takes the turn for a move or a restore. From then on, roll-outs of the app are refused.
func (k *keeper) beginChange(ctx context.Context) (app config.App, end func(), err error) {
	_, endTurn, err := k.turns.take(ctx, changing)
	if err != nil {
		return app, nil, err
	}
	end = sync.OnceFunc(func() {
		k.Marks.setHeld(k.app, false)
		endTurn()
		k.changes.wake()
		k.activity.wake()
	})
	app, err = k.loadApp()
	if err == nil {
		err = cmp.Or(k.checkNoRollout(k.app), k.dir.Record().Folders.CheckReplaceable(),
			checkSoleUser(app, k.Supervisor.Loaded().Groups))
	}
	if err != nil {
		end()
	}
	return app, end, err
}

func (k *keeper) removeLeftovers() {
	if _, end, err := k.turns.take(k.lifetime, background); err == nil {
		defer end()
		k.dir.RemoveLeftovers()
	}
}

func (l *localNode) checkNoRollout(app string) error {
	if l.rollouts.IsRollingOut(app) {
		return fmt.Errorf("a roll-out of %s is under way: try again when it has ended", app)
	}
	return nil
}

func (k *keeper) record(ctx context.Context, format string, args ...any) {
	k.recordFor(ctx, k.app, format, args...)
}

// recordFor adds a sentence about an app to the log and the history.
func (l *localNode) recordFor(ctx context.Context, app, format string, args ...any) {
	text := fmt.Sprintf(format, args...)
	l.Env.Log.Info(text)
	r := history.Record{Kind: history.Config, Name: app + ":*", Text: text}
	l.History.Add(actionlog.CausedBy(caller.From(ctx), r))
}
