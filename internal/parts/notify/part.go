package notify

import (
	"context"
	"log/slog"
	"reflect"
	"sync"
	"time"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/daemon/base"
	"github.com/supvisors/supvisors/internal/history"
)

// lookPause is how long records may come together before they are looked at.
const lookPause = 100 * time.Millisecond

// The pauses between attempts to reach a receiver double from the first to the last.
const firstRetry, lastRetry = 5 * time.Second, 10 * time.Minute

// Part tells the receivers of [notify:x].
type Part struct {
	base      *base.Base
	log       *slog.Logger
	delivered delivered
	reread    chan struct{} // has a token after the daemon has read its configuration again
}

// Open implements daemon.Part.
func (p *Part) Open(b *base.Base) error {
	p.base, p.log, p.reread = b, b.Log.Logger, make(chan struct{}, 1)
	p.delivered.open(b, b.Supervisor.Loaded().Notify)
	b.OnReread(func(*config.Config) {
		select {
		case p.reread <- struct{}{}:
		default:
		}
	})
	return nil
}

// Run implements daemon.Part. If a reread changes the receivers, all of them go on as after a restart of the daemon.
func (p *Part) Run(ctx context.Context) {
	for receivers := p.base.Supervisor.Loaded().Notify; ctx.Err() == nil; {
		serving, stop := context.WithCancel(ctx)
		var all sync.WaitGroup
		for _, n := range receivers {
			all.Go(func() { p.serve(serving, n) })
		}
		for served := receivers; ctx.Err() == nil && reflect.DeepEqual(served, receivers); {
			select {
			case <-p.reread:
				receivers = p.base.Supervisor.Loaded().Notify
			case <-ctx.Done():
			}
		}
		stop()
		if all.Wait(); ctx.Err() == nil {
			p.delivered.keepOnly(receivers)
		}
	}
}

// Close implements daemon.Part.
func (p *Part) Close() error { return nil }

// serve tells one receiver until ctx ends. What it was not told by then is for the next daemon.
func (p *Part) serve(ctx context.Context, n config.Notify) {
	h := p.base.History
	seen, told := p.delivered.to(n.Name)
	w := &watcher{when: n.When, names: n.Names, told: told}
	waiting := &backlog{
		deliver: func(b batch) error { return p.deliver(ctx, n, b) },
		drop: func(b batch, err error) {
			p.log.Error("notify:"+n.Name+" refuses a message, which is dropped", "error", err, "events", b.count)
		},
	}
	look := func() {
		last := h.Last() // a record that cannot be read is not waited for
		for _, r := range h.Select(history.Query{After: seen}) {
			last = max(last, r.ID)
			if w.wants(&r) {
				waiting.fresh.add(r)
			}
		}
		seen = last
	}
	for h.Wait(ctx, seen) == nil && rest(ctx, lookPause) {
		look()
		sent := !waiting.empty()
		if sent {
			if !rest(ctx, n.Gather) {
				return
			}
			look()
		}
		for pause := firstRetry; !waiting.empty(); pause = min(2*pause, lastRetry) {
			err := waiting.send()
			if err == nil {
				break
			}
			p.log.Warn("notify:"+n.Name+" cannot be reached", "error", err, "again", pause)
			if !rest(ctx, pause) {
				return
			}
			look()
		}
		p.delivered.keep(n.Name, seen, w.told, sent)
	}
}

func (p *Part) deliver(ctx context.Context, n config.Notify, b batch) error {
	node := p.base.History.Node()
	if n.URL != "" {
		return post(ctx, n.URL, newMessage(node, b, chatText))
	}
	return run(ctx, p.base.Children, n, newMessage(node, b, plainText))
}

// rest waits, and reports whether ctx goes on.
func rest(ctx context.Context, d time.Duration) bool {
	t := time.NewTimer(d)
	defer t.Stop()
	select {
	case <-t.C:
		return true
	case <-ctx.Done():
		return false
	}
}
