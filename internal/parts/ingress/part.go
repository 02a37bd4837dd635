package ingress

import (
	"context"
	"sync"
)

// Part runs the ingress of this node. It only connects its components, each of which has a file of its own.
type Part struct {
	deps   *Deps
	router *router
}

// NewPart returns a part that is ready to be opened.
func NewPart(deps Deps) *Part { return &Part{deps: &deps} }

// Open implements base.Part.
func (p *Part) Open() error {
	p.router = newRouter(p.deps)
	return nil
}

// Run implements base.Part.
func (p *Part) Run(ctx context.Context) {
	var work sync.WaitGroup
	defer work.Wait()
	work.Go(func() { p.router.run(ctx) })
}

// Close implements base.Part.
func (p *Part) Close() error { return nil }
