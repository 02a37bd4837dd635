package deploy

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"time"
)

// maxShortAnswer limits a response that consists of one word.
const maxShortAnswer = 64

// peerError marks an error that the other node or the network has caused.
type peerError struct{ error }

func (e peerError) Unwrap() error { return e.error }

func isPeerError(err error) bool { return errors.As(err, new(peerError)) }

// contentClient makes the requests that the contentServer of another node answers.
type contentClient struct {
	request func(ctx context.Context, method, node, path string, body []byte) (io.ReadCloser, error)
}

func (c peerClient) contentClient() contentClient { return contentClient{request: c.RequestPeer} }

func (c contentClient) getWhole(ctx context.Context, node string, id contentID, read func(io.Reader) error) error {
	return c.stream(ctx, http.MethodGet, node, id.url(contentPath), nil, read)
}

// getDelta passes read a delta that gives the content from an offset on.
func (c contentClient) getDelta(
	ctx context.Context, node string, id contentID, offset int64, signature []byte, read func(io.Reader) error,
) error {
	return c.stream(ctx, http.MethodPost, node, fmt.Sprintf("%s&offset=%d", id.url(deltaPath), offset), signature, read)
}

// getPresence asks whether a node has some content.
func (c contentClient) getPresence(ctx context.Context, node string, id contentID) (answer presence, err error) {
	err = c.stream(ctx, http.MethodGet, node, id.url(presencePath), nil, func(from io.Reader) error {
		text, err := io.ReadAll(io.LimitReader(from, maxShortAnswer))
		answer = presence(text)
		return err
	})
	return answer, err
}

// isPacked asks a node whether package archive has packed some content. It returns false if the node does not say.
func (c contentClient) isPacked(ctx context.Context, node string, id contentID) (answer bool) {
	err := c.stream(ctx, http.MethodGet, node, id.url(packedPath), nil, func(from io.Reader) error {
		return json.NewDecoder(io.LimitReader(from, maxShortAnswer)).Decode(&answer)
	})
	return err == nil && answer
}

// stream passes the response of a node to read, and aborts it if no data arrives for stallTimeout.
func (c contentClient) stream(
	ctx context.Context, method, node, path string, body []byte, read func(io.Reader) error,
) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	timer := time.AfterFunc(stallTimeout, func() { cancel(fmt.Errorf("no data arrived for %v", stallTimeout)) })
	defer timer.Stop()
	response, err := c.request(ctx, method, node, path, body)
	if err != nil {
		return peerError{error: err}
	}
	defer response.Close()
	guard := &stallGuard{body: response, ctx: ctx, timer: timer}
	err = read(guard)
	if err == nil {
		_, _ = guard.Read(make([]byte, 1)) // A connection is only used again if the end of its response was read.
	} else if guard.err != nil {
		return peerError{error: err}
	}
	return err
}

// stallGuard runs a timer while it waits for the response of another node.
type stallGuard struct {
	body  io.Reader
	ctx   context.Context
	timer *time.Timer // timer cancels ctx.
	err   error       // err is the last error caused by the other node or the network.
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
