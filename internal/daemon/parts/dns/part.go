package dns

import (
	"context"
	"sync"

	"github.com/supvisors/supvisors/internal/api/doctor"
)

// Part runs the DNS server of the [dns_server] section, and generates the files of the [template:x] sections.
type Part struct {
	deps      *Deps
	dns       nameServer
	templates Templates
	announcer announcer
}

// Open implements base.Part.
func (p *Part) Open() error {
	deps := p.deps
	if deps.Config.DNS != nil {
		p.dns.open(deps)
	}
	p.announcer.open(deps)
	deps.AddProblems(func() []doctor.Problem {
		if deps.Config.DNS == nil && !p.templates.active.Load() {
			return nil
		}
		return unresponsivePeerProblems(deps.Directory.Snapshot())
	})
	return p.templates.open(deps)
}

// Run implements base.Part.
func (p *Part) Run(ctx context.Context) {
	p.templates.start()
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
	p.templates.shutdown()
	p.dns.close()
	return nil
}
