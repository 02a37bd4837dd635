// Package deploy brings sets of configuration files and releases of programs to all nodes. Package rollout decides; this one acts.
package deploy

import (
	"context"
	"errors"
	"io/fs"
	"net/http"

	"github.com/supvisors/supvisors/internal/cluster/rollout"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/daemon/base"
)

// stateFile keeps the roll-outs that the node knows, and what it has of them.
const stateFile = "rollouts.json"

// Part serves apply and deploy. Every node has it, because any node may be asked or be the Master. It rests until it hears of a roll-out.
type Part struct {
	base.Idle
	driver
	sets     sets
	releases releases
	uploads  uploadSlots
	pauses   int // upgrades that hold back new tasks; driver.mu guards it
}

// Open implements base.Part.
func (p *Part) Open(b *base.Base) error {
	var saved rollout.Saved
	if err := b.State.Load(stateFile, &saved); err != nil && !errors.Is(err, fs.ErrNotExist) {
		b.Log.Warn("earlier roll-outs are not known", "error", err)
	}
	p.sets.driver, p.releases.driver = &p.driver, &p.driver
	p.open(b, saved, map[string]kind{rollout.Set: &p.sets, rollout.Release: &p.releases})
	p.sets.withdrawLeftoverRules(saved)
	if b.Config.Supervisord.Fleet || len(b.Config.Releases) > 0 || len(saved.Rollouts) > 0 {
		p.wake()
		if b.Before == "" {
			b.CaughtUp = p.caughtUp
		}
	}
	p.openDisk(saved)
	b.OnTick(func(bool) { p.releases.tidyAfterHolders() })
	b.Service.CatchUp = p.describeCatchUp
	b.Service.Rollouts = p
	b.OnRestart(p.releases.checkReload)
	b.Handle(uploadPath+"*", base.REST|base.Judges, http.HandlerFunc(p.serveUpload))
	b.AddProblems(p.problems)
	b.AddProblems(p.unusedVersions)
	b.AddProblems(p.identityProblems)
	b.AddEnvironment(p.releases.environment)
	b.OnReread(func(*config.Config) {
		if len(p.snapshot().Rollouts) > 0 {
			go func() {
				p.verifyDisk()
				p.do((*rollout.Core).Retry)
			}()
		}
	})
	if b.Cluster != nil {
		p.servePeers()
		b.Handle(outputPath, base.Peer, answering(p.releases.serveOutput))
	}
	return nil
}

// Run implements base.Part. A daemon that ends does no more for a roll-out; its next start goes on from the saved state.
func (p *Part) Run(ctx context.Context) {
	p.resumeOffers()
	p.announceResults()
	p.spawn(p.followCluster)
	p.spawn(p.maintain)
	select {
	case <-ctx.Done():
	case <-p.base.Supervisor.Ending():
	}
	p.Yield(ctx)
}

// Yield implements base.Yielder.
func (p *Part) Yield(context.Context) {
	p.stop()
	p.releases.awaitMigrations()
	err := p.base.InTime(func() {
		p.mu.Lock() // no goroutine is added after this
		defer p.work.Wait()
		defer p.mu.Unlock()
	})
	if err != nil {
		p.base.Log.Warn("a roll-out does not end", "error", err)
	}
}

// openDisk reads what an earlier daemon has left on the disk, and compares it with the saved state.
func (p *Part) openDisk(saved rollout.Saved) {
	if len(saved.Holdings) == 0 {
		return
	}
	for subject := range saved.Holdings {
		if subject.Kind() == rollout.Release {
			p.releases.removePartialArchives(subject.Name())
			p.releases.loadHolders(subject.Name())
		}
	}
	p.verifyDiskAtStart()
}

// maintain runs the retries from the moment when the node has something to do with roll-outs.
func (p *Part) maintain() {
	select {
	case <-p.awake:
		p.spawn(p.releases.keepArchives)
		p.retryCatchUps()
	case <-p.ctx.Done():
	}
}
