package deploy

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net/url"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/apps/rollout"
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

// contentID names an archive, a manifest or the files of a set.
type contentID struct {
	subject rollout.Subject
	sum     string
}

// url returns the URL of the content at an endpoint.
func (id contentID) url(path string) string {
	return path + "?" + url.Values{"subject": {string(id.subject)}, "sum": {id.sum}}.Encode()
}

// transfer describes content that this node needs.
type transfer struct {
	contentID
	// source is the node that had the content first, and relay is a node to ask before it. Both may be "".
	source, relay string
	// store receives the whole content, and must verify the checksum.
	store func(io.Reader) error
	// fetchFrom gets and stores the content of another node.
	fetchFrom func(ctx context.Context, node string) error
}

// fetcher gets the content of versions from this node or from others.
type fetcher struct {
	peers     peerClient
	snapshot  func() *snapshot
	openLocal func(subject rollout.Subject, sum string) (io.ReadCloser, error)
	arrivals  arrivals
}

// fetch finds the content of a version on any node and passes it to store, which must verify the checksum.
func (f *fetcher) fetch(
	ctx context.Context, subject rollout.Subject, sum, source string, store func(io.Reader) error,
) error {
	id := contentID{subject: subject, sum: sum}
	fetchFrom := func(ctx context.Context, node string) error {
		return f.peers.contentClient().getWhole(ctx, node, id, store)
	}
	return f.runTransfer(ctx, transfer{contentID: id, source: source, store: store, fetchFrom: fetchFrom})
}

// runTransfer tries all nodes, and does so repeatedly while the source of a new version is up.
func (f *fetcher) runTransfer(ctx context.Context, t transfer) error {
	for attempt := 0; ; attempt++ {
		err := f.tryTransfer(ctx, t)
		r := rolloutFor(f.snapshot().Rollouts, t.subject)
		isOffered := r.Phase == rollout.Preparing && slices.Contains(contentSums(r.To), t.sum) &&
			slices.Contains(f.peers.members(f.peers.view()).up, t.source)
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

// tryTransfer tries this node, the relay, the source, and then the other running nodes in random order.
func (f *fetcher) tryTransfer(ctx context.Context, t transfer) error {
	if local, err := f.openLocal(t.subject, t.sum); err == nil {
		defer local.Close()
		if err = t.store(local); !errors.Is(err, errWrongSum) {
			return err
		}
	}
	nodes := slices.Clone(f.peers.members(f.peers.view()).up)
	rand.Shuffle(len(nodes), func(i, j int) { nodes[i], nodes[j] = nodes[j], nodes[i] })
	for _, first := range []string{t.source, t.relay} {
		if f.peers.canBePeer(first) {
			nodes = append([]string{first}, slices.DeleteFunc(nodes, func(node string) bool { return node == first })...)
		}
	}
	failures := map[string]error{}
	for _, node := range nodes {
		err := t.fetchFrom(ctx, node)
		// After a local error, such as a full disk, trying another node would not help.
		if !isPeerError(err) && !errors.Is(err, errWrongSum) || ctx.Err() != nil {
			return err
		}
		failures[node] = err
	}
	if len(nodes) == 0 {
		return rollout.ErrNoSource
	}
	// The message does not depend on the random order, so that a lasting problem keeps its text.
	example := t.source
	if failures[example] == nil {
		example = slices.Min(nodes)
	}
	return fmt.Errorf("%w; %s: %w", rollout.ErrNoSource, example, failures[example])
}

var errWrongSum = errors.New("the content does not have the right SHA-256 checksum, so it is damaged or incomplete")
