package dns

import (
	"context"
	"sync"

	"github.com/supvisors/supvisors/internal/api/doctor"
	"github.com/supvisors/supvisors/internal/daemon/base"
)

// Part runs the DNS server of the [dns_server] section, and generates the files of the [template:x] sections.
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
		return unresponsivePeerProblems(b.Service.Directory.Snapshot())
	})
	return p.templates.open(b)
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
