package deploy

import (
	"context"
	"fmt"
	"net/http"

	"github.com/supvisors/supvisors/internal/apps/deploy/peercall"
	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/daemon/base"
	"github.com/supvisors/supvisors/internal/daemon/configfiles"
	"github.com/supvisors/supvisors/internal/daemon/statedir"
)

// Part implements the apply and deploy commands. Every node runs it, because any node may receive a request or
// become the Master. It stays idle until the node is configured for roll-outs or learns of one.
type Part struct {
	base.Idle
	driver
	sets     sets
	releases releases
	apps     apps
	uploads  uploadSlots
	copier   *keptCopier
	// signatureReaders is a semaphore of the size maxSignatureReaders.
	signatureReaders chan struct{}
	// pauses counts the in-place upgrades that currently hold back new tasks. It is guarded by driver.mu.
	pauses int
}

// Open implements base.Part.
func (p *Part) Open() error {
	deps := p.deps
	noDelay := make(chan struct{})
	close(noDelay)
	deps.startGate = noDelay
	p.stored = stateStore{folder: deps.State}
	saved, err := p.stored.load()
	if err != nil {
		deps.Log.Warn("cannot read the saved state of earlier roll-outs", "error", err)
	}
	p.open(saved)
	deps.Supervisor.SetRollouts(&p.driver)
	deps.Handle(soleAccessPath, base.Peer, peercall.Handler(p.publishSoleAccess))
	p.signatureReaders = make(chan struct{}, maxSignatureReaders)
	p.copier = newKeptCopier(&p.driver)
	p.sets.withdrawLeftoverRules(saved)
	if deps.Config.Supervisord.Fleet || len(deps.Config.Releases) > 0 || len(saved.Rollouts) > 0 {
		p.wake()
		if deps.PreviousVersion == "" {
			deps.startGate = p.caughtUp
		}
	}
	p.openDisk(saved)
	deps.Loader.BeforeRead(p.sets.restoreAll)
	if cfg := deps.Config; len(cfg.Apps) > 0 && len(cfg.Credentials) > 0 {
		deps.Log.Info("apps do not inherit the variables that hold the node's credentials: " + listNames(cfg.Credentials))
	}
	deps.OnTick(func(bool) {
		// No event announces the exit of an orphan that has held an old folder.
		for _, subject := range append(p.releases.findReleased(), p.apps.findReleased()...) {
			p.dispatch(func(c *rollout.Core) { c.RequestPrune(subject) })
		}
		p.retrySpared()
	})
	deps.OnRestart(p.checkReload)
	deps.SetPageGate(p.pages.JudgeStart)
	deps.AddDrain(p.pages.RecordFinalPage)
	deps.Handle(uploadPath+"*", base.REST|base.SelfAuthorizing, http.HandlerFunc(p.serveUpload))
	deps.Handle(appUploadPath+"*", base.REST|base.SelfAuthorizing, http.HandlerFunc(p.serveUpload))
	deps.AddProblems(p.problems)
	deps.AddProblems(p.apps.unprotectedHost)
	deps.AddProblems(p.apps.sharedUsers)
	deps.AddProblems(p.apps.exposedCredentials)
	deps.AddProblems(p.apps.loadProblems)
	deps.AddProblems(p.apps.clashProblems)
	deps.AddDiskSearch(p.apps.writtenProblems)
	deps.AddDiskSearch(p.releases.unsharedProblems)
	deps.AddProblems(p.displacedProblems)
	deps.AddProblems(p.clockProblems)
	deps.AddProblems(p.unusedVersions)
	deps.AddProblems(p.identityProblems)
	deps.AddProblems(p.asideApps().problems)
	deps.AddEnvironment(p.releases.environment)
	deps.OnReread(p.verifyAfterReread)
	if deps.Enrollment != nil {
		deps.Enrollment.SetAppCheck(p.checkNewcomerApps)
	}
	if deps.Cluster != nil {
		p.servePeers()
		deps.Handle(keptPath, base.Peer, peercall.Handler(p.copier.receiveOffer))
		deps.Handle(failedPath, base.Peer, peercall.Handler(p.apps.serveFailed))
		deps.Handle(outputPath, base.Peer, peercall.Handler(p.serveOutput))
	}
	return nil
}

// verifyAfterReread repairs missing files and retries failed catch-ups in the background. The reread in the roll-out of
// an app does not inspect the other apps.
func (p *Part) verifyAfterReread(*config.Config) {
	if len(p.snapshot().Rollouts) == 0 {
		return
	}
	var q statusRequest
	if name := p.apps.rereading.Load(); name != nil {
		q.App = *name
	}
	go func() {
		p.verifyDisk(q)
		p.dispatch((*rollout.Core).Retry)
	}()
}

// connectKinds gives the three kinds of subjects their dependencies, and returns the kinds by name.
func (p *Part) connectKinds() map[string]subjectKind {
	newStore := func(kind, folder string, owner codeOwner) versionStore {
		return versionStore{
			local:         p.localNode,
			peers:         p.peerClient,
			rollouts:      &p.driver,
			fetcher:       &p.fetcher,
			commands:      &p.commands,
			owner:         owner,
			authorizeTask: p.authorizeTask,
			kind:          kind,
			folder:        folder,
		}
	}
	p.sets = sets{
		templateWriter: templateWriter{local: p.localNode, parent: configfiles.SetsFolder, owns: p.sets.ownsTemplate},
		peers:          p.topology,
		scheduler:      p.deps.Scheduler,
		rollouts:       &p.driver,
		fetcher:        &p.fetcher,
		commands:       &p.commands,
		remembered:     map[string]map[string]files{},
		undone:         map[string]string{},
	}
	p.releases = releases{
		versionStore:           newStore(rollout.Release, releasesFolder, &p.releases),
		scheduler:              p.deps.Scheduler,
		restartedBeforeUpgrade: p.restartedBeforeUpgrade,
	}
	p.apps = apps{
		versionStore:    newStore(rollout.App, configfiles.AppsFolder, &p.apps),
		templateWriter:  templateWriter{local: p.localNode, parent: configfiles.AppsFolder, owns: isTemplateOfApp},
		local:           p.localNode,
		accounts:        accountCreator{children: p.deps.Children, log: p.deps.Log},
		scheduler:       p.deps.Scheduler,
		data:            p.deps.Data,
		stopCommands:    p.deps.StopCommands,
		tryIngressPorts: p.deps.TryIngressPorts,
		expectApp:       p.deps.ExpectApp,
		checkWildcard:   p.deps.CheckWildcard,
	}
	return map[string]subjectKind{rollout.Set: &p.sets, rollout.Release: &p.releases, rollout.App: &p.apps}
}

// Run implements base.Part. A stopping daemon does no further work for a roll-out; its next start resumes from
// the saved state.
func (p *Part) Run(ctx context.Context) {
	p.resumeOffers()
	p.announceResults()
	p.spawn(p.followCluster)
	p.spawn(p.followSoaks)
	p.spawn(p.followSoleAccess)
	p.spawn(func() { p.pages.SiteCheck().FollowBadPages(p.ctx) })
	p.spawn(p.runRetries)
	select {
	case <-ctx.Done():
	case <-p.deps.Supervisor.Ending():
	}
	p.Yield(ctx)
}

// Yield implements base.Yielder.
func (p *Part) Yield(context.Context) {
	p.stop()
	p.commands.awaitMigrations()
	err := statedir.AwaitDisk(p.deps.State, func() {
		// Once the lock has been acquired, spawn and dispatch see the canceled context and start no more
		// goroutines.
		p.mu.Lock()
		defer p.work.Wait()
		defer p.mu.Unlock()
		p.stored.flush(p.snapshot().Saved)
	})
	if err != nil {
		p.deps.Log.Warn("a roll-out task did not stop in time", "error", err)
	}
}

// openDisk reads the files of earlier runs of the daemon, and compares them with the saved state.
func (p *Part) openDisk(saved rollout.Saved) {
	if len(saved.Inventories) == 0 {
		return
	}
	for subject := range saved.Inventories {
		if k, isKnown := p.kinds[subject.Kind()]; isKnown {
			k.recoverDisk(subject.Name())
		}
	}
	p.verifyDiskAtStart()
}

// runRetries waits until the node takes part in roll-outs, and then retries failed catch-ups and archive
// downloads.
func (p *Part) runRetries() {
	select {
	case <-p.awake:
		p.spawn(p.maintainArchives)
		p.spawn(p.copier.run)
		p.spawn(p.watchRecovery)
		p.retryCatchUps()
	case <-p.ctx.Done():
	}
}

// checkReload refuses a reload during a migration. The programs would be down until the migration ends.
func (p *Part) checkReload(context.Context, *config.Config) error {
	for _, t := range p.runningTasks() {
		section, _ := p.releases.section(t.Rollout.Subject.Name())
		hasCommand := t.Rollout.Migrator != "" ||
			t.Rollout.Subject.Kind() == rollout.Release && section.PrepareOnce != ""
		if t.Action == rollout.Migrate && hasCommand {
			return fmt.Errorf("%s: reload when it has ended", describeTask(t))
		}
	}
	return nil
}
