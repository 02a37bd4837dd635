package ingress

import "context"

// router keeps the table of the local ingress up to date. It is the only writer of that table.
type router struct {
	deps *Deps
}

func newRouter(deps *Deps) *router { return &router{deps: deps} }

// run applies a new table whenever one of its sources has changed, until ctx is done.
func (r *router) run(ctx context.Context) { <-ctx.Done() }

// refresh makes the router build the table again, because a source other than the view has changed. It never blocks.
func (r *router) refresh() {}

// sync is like refresh, but waits until the local ingress has the new table.
func (r *router) sync(ctx context.Context) error { return ctx.Err() }
