package appdata

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/parts/appdata/datadir"
	"github.com/supvisors/supvisors/internal/survey"
)

// The time between two searches for written files grows from firstSearch to lastSearch while an app is left alone.
const firstSearch, lastSearch = 500 * time.Millisecond, 5 * time.Minute

// deploySearchTimeout limits a search for which a deploy waits. The background search has no limit.
const deploySearchTimeout = 5 * time.Second

// A searchPace spaces out the searches of an app's folders.
type searchPace struct {
	lastActivity time.Time
	// notBefore keeps the searches of large folders to a small share of the time.
	notBefore time.Time
}

func (p *searchPace) restAfter(begin time.Time) {
	p.notBefore = time.Now().Add(min(20*time.Since(begin), lastSearch))
}

func (p *searchPace) nextDelay() time.Duration {
	return min(max(time.Since(p.lastActivity)/4, firstSearch), lastSearch)
}

// A claimer makes an app sticky if the app runs only on this node and has written files that a failover must not leave
// behind.
type claimer struct {
	*keeper
	searchPace
	// reviewed is the last version for which releaseIfDisposable has searched.
	reviewed int
}

func (c *claimer) step(ctx context.Context, isActive bool) time.Duration {
	if isActive {
		c.lastActivity = time.Now()
	}
	app, isHere := c.Supervisor.Loaded().App(c.app)
	if !isHere {
		return never
	}
	if !c.mayClaim(app) && !c.mayRelease(app) {
		return never
	}
	if c.rollouts.IsRollingOut(c.app) {
		c.lastActivity = time.Now()
		return firstSearch
	}
	if wait := time.Until(c.notBefore); wait > 0 {
		return wait
	}
	change := c.claimIfNeeded
	if c.mayRelease(app) {
		change = c.releaseIfDisposable
	}
	if err := change(ctx, app); err != nil {
		c.Env.Log.Error("cannot change whether an app is sticky", "app", c.app, "error", err)
		c.notBefore = time.Now().Add(time.Minute)
	}
	return c.nextDelay()
}

func (c *claimer) mayClaim(app config.App) bool {
	return c.bestClaim().Node == "" && (app.Sticky == config.StickyAlways || app.MayBecomeSticky())
}

// mayRelease reports whether plain files have made the app sticky, and its option disposable has changed since.
func (c *claimer) mayRelease(app config.App) bool {
	r := c.dir.Record()
	isAutomatic := app.Sticky == config.StickyAuto && !r.Automatic.IsZero() && r.Automatic.Is(c.bestClaim())
	return isAutomatic && c.reviewed != app.Version && !slices.Equal(r.Disposable, app.Disposable)
}

func (c *claimer) isSoleHolder() bool {
	return slices.Equal(listHolders(c.Scheduler.View(), c.app), []string{c.NodeName}) && !c.turns.isChanging()
}

// search returns the files that make the app sticky.
func (c *claimer) search(ctx context.Context) ([]survey.Finding, error) {
	defer c.restAfter(time.Now())
	found, err := c.rollouts.Survey(ctx, c.app, survey.Auto)
	return found.Select(survey.Auto, survey.Refuse), err
}

func (c *claimer) claimIfNeeded(ctx context.Context, app config.App) error {
	switch {
	case !c.isSoleHolder():
		return nil
	case app.Sticky == config.StickyAlways:
		return c.claim(ctx, app, "it has sticky=true")
	case isOnNetwork(foldersOf(app, c.State)):
		return nil
	}
	files, _ := c.search(ctx) // The files that were found before an error still count.
	switch {
	case len(files) == 0 || !c.isSoleHolder() || !c.mayClaim(app):
		return nil
	case slices.ContainsFunc(files, survey.Finding.IsSQLiteData):
		return c.claim(ctx, app, "its data has a SQLite database")
	}
	if err := c.claim(ctx, app, "it has written "+survey.Describe(files[:1])); err != nil {
		return err
	}
	return c.dir.Update(func(r *datadir.Record) { r.Automatic, r.Disposable = r.Mark.Live, app.Disposable })
}

// releaseIfDisposable ends the stickiness if the data is in place, and has no file that the app needs.
func (c *claimer) releaseIfDisposable(ctx context.Context, app config.App) error {
	c.reviewed = app.Version
	files, err := c.search(ctx)
	if err != nil || len(files) > 0 || app.WrittenFiles != config.RefuseWritten {
		return err
	}
	if c.turns.isChanging() || c.checkLive(c.dir.Record().Automatic) != nil {
		return nil
	}
	return c.release(ctx)
}

// ClaimIfWritten searches at once for files that make the version in use sticky.
func (p *Part) ClaimIfWritten(ctx context.Context, app string) {
	ctx, cancel := context.WithTimeout(ctx, deploySearchTimeout)
	defer cancel()
	c := &claimer{keeper: p.acquireKeeper(app)}
	defer p.releaseKeeper(c.keeper)
	c.step(ctx, false)
}

// ReleaseIfDisposable ends an app's stickiness at once if the version in use lists all its files as disposable.
func (p *Part) ReleaseIfDisposable(ctx context.Context, app config.App) {
	ctx, cancel := context.WithTimeout(ctx, deploySearchTimeout)
	defer cancel()
	c := &claimer{keeper: p.acquireKeeper(app.Name)}
	defer p.releaseKeeper(c.keeper)
	if c.mayRelease(app) {
		_ = c.releaseIfDisposable(ctx, app) // After an error, the background search tries again and logs its failure.
	}
}

// PrepareToLeave returns once the other nodes know which apps have files on this node, or after a short timeout.
func (p *Part) PrepareToLeave() { p.leaving.Do(p.searchBeforeStop) }

// searchBeforeStop searches once more when the daemon begins to stop, so that a reboot overlooks no files
// that are newer than the last search.
func (p *Part) searchBeforeStop() {
	ctx, cancel := context.WithTimeout(p.local.lifetime, quickSurvey)
	var searches sync.WaitGroup
	for _, k := range p.allKeepers() {
		claims, leftFiles := &claimer{keeper: k}, &leftFinder{keeper: k}
		if !hasOtherMembers(k.Scheduler.View()) || p.beginRequest() != nil {
			break
		}
		searches.Go(func() {
			defer p.work.Done()
			claims.step(ctx, false)
			leftFiles.step(ctx, false)
		})
	}
	go func() { // A disk may hang.
		searches.Wait()
		cancel()
	}()
	<-ctx.Done()
}
