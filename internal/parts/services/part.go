// Package services tells clients where programs run: by DNS, and by files that follow the endpoints.
package services

import (
	"context"

	"github.com/supvisors/supvisors/internal/daemon/base"
)

// Part serves [dns_server] and writes the files of [template:x].
type Part struct {
	dns       nameServer
	templates templates
}

// Open implements base.Part.
func (p *Part) Open(b *base.Base) error {
	if b.Config.DNS != nil {
		p.dns.open(b)
	}
	return p.templates.open(b)
}

// Run implements base.Part.
func (p *Part) Run(ctx context.Context) {
	p.templates.begin()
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
