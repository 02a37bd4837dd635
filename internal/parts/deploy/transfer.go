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

// stallTimeout is how long a transfer may make no progress before it is aborted.
const stallTimeout = 30 * time.Second

// sourceRetries is how often a node retries the download of a new version, which an in-place upgrade of the
// source node interrupts. The delays add up to about 6 s.
const sourceRetries = 7

// contentSums returns the checksums of everything that the nodes fetch from the source of a version.
func contentSums(v rollout.Version) []string {
	if v.App.ManifestSum == "" {
		return []string{v.Sum}
	}
	return []string{v.Sum, v.App.ManifestSum}
}

// fetch finds the content of a version on any node and passes it to store, which must verify the checksum.
func (d *driver) fetch(
	ctx context.Context, subject rollout.Subject, sum, source string, store func(io.Reader) error,
) error {
	for attempt := 0; ; attempt++ {
		err := d.fetchOnce(ctx, subject, sum, source, store)
		r := rolloutFor(d.snapshot().Rollouts, subject)
		isOffered := r.Phase == rollout.Preparing && slices.Contains(contentSums(r.To), sum) &&
			slices.Contains(d.members(d.view()).up, source)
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

// fetchOnce tries to get the content from this node, then from the source node, and then from the other running
// nodes.
func (d *driver) fetchOnce(
	ctx context.Context, subject rollout.Subject, sum, source string, store func(io.Reader) error,
) error {
	if local, err := d.openAnyContent(subject, sum); err == nil {
		defer local.Close()
		if err = store(local); !errors.Is(err, errWrongSum) {
			return err
		}
	}
	nodes := d.members(d.view()).up
	if d.canBePeer(source) {
		nodes = append([]string{source}, slices.DeleteFunc(nodes, func(node string) bool { return node == source })...)
	}
	failed := rollout.ErrNoSource
	for _, node := range nodes {
		from := &stallGuard{}
		err := from.open(ctx, d, node, contentPath+"?"+url.Values{"subject": {string(subject)}, "sum": {sum}}.Encode())
		if err == nil {
			err = store(from)
		}
		from.close()
		// After a local error, such as a full disk, trying another node would not help.
		isLocalError := from.err == nil && !errors.Is(err, errWrongSum)
		if err == nil || isLocalError || ctx.Err() != nil {
			return err
		}
		if failed == rollout.ErrNoSource {
			failed = fmt.Errorf("%w; %s: %w", failed, node, err)
		}
	}
	return failed
}

var errWrongSum = errors.New("the content does not have the right SHA-256")

// stallGuard reads a response from another node, and fails if no data arrives for stallTimeout.
type stallGuard struct {
	body   io.ReadCloser
	ctx    context.Context
	cancel context.CancelCauseFunc
	timer  *time.Timer
	err    error // err is the last error caused by the other node or the network.
}

func (g *stallGuard) open(ctx context.Context, d *driver, node, path string) error {
	g.ctx, g.cancel = context.WithCancelCause(ctx)
	g.timer = time.AfterFunc(stallTimeout, func() { g.cancel(fmt.Errorf("nothing came for %v", stallTimeout)) })
	g.body, g.err = d.requestPeer(g.ctx, http.MethodGet, node, path, nil)
	return g.err
}

// Read implements io.Reader. The time between two calls does not count as a stall, because the caller spends it
// writing to disk.
func (g *stallGuard) Read(p []byte) (int, error) {
	g.timer.Reset(stallTimeout)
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
	g.cancel(nil)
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
	content, err := d.openAnyContent(subject, r.URL.Query().Get("sum"))
	if err != nil {
		http.Error(w, err.Error(), http.StatusGone)
		return
	}
	defer content.Close()
	rc := http.NewResponseController(w)
	_ = rc.SetReadDeadline(time.Time{}) // An error means that the connection has no deadline to clear.
	for err == nil && d.ctx.Err() == nil {
		_ = rc.SetWriteDeadline(time.Now().Add(stallTimeout))
		_, err = io.CopyN(w, content, 256<<10)
	}
	if err != io.EOF {
		// Abort the connection, so that the receiver notices that the content is incomplete.
		panic(http.ErrAbortHandler)
	}
}
