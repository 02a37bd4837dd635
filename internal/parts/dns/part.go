// Package dns tells clients where programs run: by DNS, by files that follow the endpoints, and by announcing
// moving addresses after a split.
package dns

import (
	"context"
	"sync"

	"github.com/supvisors/supvisors/internal/api/doctor"
	"github.com/supvisors/supvisors/internal/daemon/base"
)

// Part serves [dns_server] and writes the files of [template:x].
type Part struct {
	dns       nameServer
	templates templates
	announcer announcer
}

// Open implements base.Part.
func (p *Part) Open(b *base.Base) error {
	if b.Config.DNS != nil {
		p.dns.open(b)
	}
	p.announcer.open(b)
	b.AddProblems(func() []doctor.Problem {
		if b.Config.DNS == nil && !p.templates.active.Load() {
			return nil
		}
		return unheardProblems(b.Service.Directory.Snapshot())
	})
	return p.templates.open(b)
}

// Run implements base.Part.
func (p *Part) Run(ctx context.Context) {
	p.templates.begin()
	var work sync.WaitGroup
	defer work.Wait()
	if p.announcer.needed != nil {
		work.Go(func() { p.announcer.run(ctx) })
	}
	if p.dns.udp != nil {
		p.dns.serve(ctx)
	}
}

// Close implements base.Part.
func (p *Part) Close() error {
	p.templates.end()
	p.dns.close()
	return nil
}
