package deploy

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/cluster/rollout"
)

// stallLimit is how long a transfer may make no progress.
const stallLimit = 30 * time.Second

// sourceRetries is how often a node asks again for a new version, because an upgrade in place of the source breaks the
// transfer. The pauses add up to about 6 s.
const sourceRetries = 7

// fetch hands the content of a version to keep, which checks its sum.
func (d *driver) fetch(
	ctx context.Context, subject rollout.Subject, sum, source string, keep func(io.Reader) error,
) error {
	for attempt := 0; ; attempt++ {
		err := d.fetchOnce(ctx, subject, sum, source, keep)
		r := latest(d.snapshot().Rollouts, subject)
		isOffered := r.Phase == rollout.Preparing && r.To.Sum == sum && slices.Contains(d.members(d.view()).up, source)
		if !errors.Is(err, rollout.ErrNoSource) || !isOffered || attempt == sourceRetries {
			return err
		}
		select {
		case <-time.After(firstRetry << attempt):
		case <-ctx.Done():
			return err
		}
	}
}

// fetchOnce asks this node, the source, and then the other nodes that are up.
func (d *driver) fetchOnce(
	ctx context.Context, subject rollout.Subject, sum, source string, keep func(io.Reader) error,
) error {
	if own, err := d.openContent(subject, sum); err == nil {
		defer own.Close()
		if err = keep(own); !errors.Is(err, errWrongSum) {
			return err
		}
	}
	nodes := d.members(d.view()).up
	if source != "" && source != d.base.NodeName() && d.base.Cluster != nil {
		nodes = append([]string{source}, slices.DeleteFunc(nodes, func(node string) bool { return node == source })...)
	}
	failed := rollout.ErrNoSource
	for _, node := range nodes {
		from := &stallGuard{}
		err := from.open(ctx, d, node, contentPath+"?"+url.Values{"subject": {string(subject)}, "sum": {sum}}.Encode())
		if err == nil {
			err = keep(from)
		}
		from.close()
		if err == nil || from.err == nil && !errors.Is(err, errWrongSum) || ctx.Err() != nil { // another node would not help
			return err
		}
		if failed == rollout.ErrNoSource {
			failed = fmt.Errorf("%w; %s: %w", failed, node, err)
		}
	}
	return failed
}

var errWrongSum = errors.New("the content does not have the right SHA-256")

// stallGuard reads from a node, and gives up when it makes no progress.
type stallGuard struct {
	body  io.ReadCloser
	ctx   context.Context
	end   context.CancelCauseFunc
	timer *time.Timer
	err   error // of the node or the network
}

func (g *stallGuard) open(ctx context.Context, d *driver, node, path string) error {
	g.ctx, g.end = context.WithCancelCause(ctx)
	g.timer = time.AfterFunc(stallLimit, func() { g.end(fmt.Errorf("nothing came for %v", stallLimit)) })
	g.body, g.err = d.request(g.ctx, http.MethodGet, node, path, nil)
	return g.err
}

// Read implements io.Reader. The time between two calls does not count: it belongs to the disk.
func (g *stallGuard) Read(p []byte) (int, error) {
	g.timer.Reset(stallLimit)
	n, err := g.body.Read(p)
	g.timer.Stop()
	if err != nil && err != io.EOF {
		g.err = err
		if g.ctx.Err() != nil {
			g.err = context.Cause(g.ctx)
		}
		return n, g.err
	}
	return n, err
}

func (g *stallGuard) close() {
	g.timer.Stop()
	g.end(nil)
	if g.body != nil {
		g.body.Close()
	}
}

func (d *driver) sendContent(w http.ResponseWriter, r *http.Request) {
	subject := rollout.Subject(r.URL.Query().Get("subject"))
	if d.kinds[subject.Kind()] == nil {
		http.Error(w, "unknown kind", http.StatusBadRequest)
		return
	}
	content, err := d.openContent(subject, r.URL.Query().Get("sum"))
	if err != nil {
		http.Error(w, err.Error(), http.StatusGone)
		return
	}
	defer content.Close()
	rc := http.NewResponseController(w)
	_ = rc.SetReadDeadline(time.Time{}) // an error means that there is none
	for err == nil && d.ctx.Err() == nil {
		_ = rc.SetWriteDeadline(time.Now().Add(stallLimit))
		_, err = io.CopyN(w, content, 256<<10)
	}
	if err != io.EOF {
		panic(http.ErrAbortHandler) // the node sees that it is not complete
	}
}
