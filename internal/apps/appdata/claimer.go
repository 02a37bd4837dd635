package appdata

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/supvisors/supvisors/internal/apps/appdata/datadir"
	"github.com/supvisors/supvisors/internal/apps/appdata/survey"
	"github.com/supvisors/supvisors/internal/cluster/sticky"
	"github.com/supvisors/supvisors/internal/config"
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
// behind. From then on, it keeps the sticky.Cause current. A deploy makes an app with declared data sticky at once, so
// the claimer is for files in HOME, and for the stored versions that do not follow the rules for declared data.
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
	if !c.mayClaim(app) && !c.isAutomatic() {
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
	} else if c.isAutomatic() {
		change = c.reviseCause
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

// isAutomatic reports whether plain files on this node have made the app sticky.
func (c *claimer) isAutomatic() bool {
	claim := c.dir.Record().Automatic
	return !claim.IsZero() && claim.Is(c.bestClaim())
}

// mayRelease reports whether plain files have made the app sticky, and its option disposable has changed since.
func (c *claimer) mayRelease(app config.App) bool {
	hasChanged := c.reviewed != app.Version && !slices.Equal(c.dir.Record().Disposable, app.Disposable)
	return app.Sticky == config.StickyAuto && c.isAutomatic() && hasChanged && !c.rollouts.MustStaySticky(app)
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
	files, err := c.search(ctx) // The files that were found before an error still count.
	switch {
	case len(files) == 0 || !c.isSoleHolder() || !c.mayClaim(app):
		return nil
	case slices.ContainsFunc(files, survey.Finding.IsSQLiteData):
		return c.claim(ctx, app, "its data has a SQLite database")
	}
	var cause sticky.Cause
	if err == nil {
		cause = c.describeCause(app, files)
	}
	return c.claimWithCause(ctx, app, "it has written "+survey.Describe(files[:1]), &cause)
}

// describeCause returns a cause for the files, without a ClaimID. files must not be empty.
func (c *claimer) describeCause(app config.App, files []survey.Finding) sticky.Cause {
	declaresData := len(app.StateDirectories) > 0 || len(c.rollouts.ListLastingShared(app)) > 0
	cause := sticky.Cause{
		Example: survey.Printable(files[0].Path),
		HasData: declaresData || slices.ContainsFunc(files, survey.Finding.IsData),
	}
	cause.SetNames(survey.ListNames(files))
	return cause
}

// reviseCause publishes the current list of the files that keep the app sticky. A claim that an older release has
// stored may have no such list.
func (c *claimer) reviseCause(ctx context.Context, app config.App) error {
	var cause sticky.Cause
	if app.Sticky == config.StickyAuto && app.WrittenFiles == config.RefuseWritten {
		switch files, err := c.search(ctx); {
		case ctx.Err() != nil, err == nil && len(files) == 0: // The last list still says why the app is sticky.
			return nil
		case err == nil && !slices.ContainsFunc(files, survey.Finding.IsSQLiteData):
			cause = c.describeCause(app, files)
		}
	}
	r := c.dir.Record()
	cause.ClaimID, cause.Revision = r.Automatic.ID, r.Mark.Cause.Revision
	if cause == r.Mark.Cause || !c.dir.Mark().Live.Is(r.Automatic) {
		return nil
	}
	cause.Revision++
	return c.storeCause(cause)
}

// storeCause stores and publishes a cause of the best claim, unless the node has a later one.
func (k *keeper) storeCause(cause sticky.Cause) error {
	if !cause.Supersedes(k.dir.Mark().Cause) {
		return nil
	}
	defer k.Marks.publish(k.app)
	return k.dir.Update(func(r *datadir.Record) {
		if cause.Supersedes(r.Mark.Cause) {
			r.Mark.Cause = cause
		}
	})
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
