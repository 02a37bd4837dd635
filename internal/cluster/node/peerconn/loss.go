package peerconn

import (
	"context"
	"errors"
	"io"
	"net/http"
)

// ErrPeerLost is the error of a request that [Pool.CancelRequests] has ended, and of the body of its response.
var ErrPeerLost = errors.New("the node was lost during the request, so the result is unknown")

// An openRequest tracks a request until the request fails or the body of its response is closed.
type openRequest struct {
	pool *Pool
	peer string
	// loss is cancelled when the peer is lost. It is separate from the request's context, because an upgraded
	// connection outlives that context.
	loss       context.Context
	reportLoss context.CancelFunc
	cancel     context.CancelCauseFunc
}

// CancelRequests ends the open requests to a lost peer with [ErrPeerLost], including streams and upgraded connections.
// TCP would notice a silent peer only after minutes. Later requests are not affected.
func (p *Pool) CancelRequests(peer string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for o := range p.open {
		if o.peer == peer {
			o.reportLoss()
		}
	}
}

// beginRequest registers a request, and returns a copy of it that the loss of its peer cancels.
func (p *Pool) beginRequest(r *http.Request) (*openRequest, *http.Request) {
	ctx, cancel := context.WithCancelCause(r.Context())
	o := &openRequest{pool: p, peer: r.URL.Host, cancel: cancel}
	o.loss, o.reportLoss = context.WithCancel(context.Background())
	context.AfterFunc(o.loss, func() { cancel(ErrPeerLost) })
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.open == nil {
		p.open = map[*openRequest]struct{}{}
	}
	p.open[o] = struct{}{}
	return o, r.WithContext(ctx)
}

func (o *openRequest) end() {
	o.cancel(nil)
	o.pool.mu.Lock()
	defer o.pool.mu.Unlock()
	delete(o.pool.open, o)
}

// explain replaces an error by ErrPeerLost if the peer is lost. The regular end of a body stays io.EOF.
func (o *openRequest) explain(err error) error {
	if err != nil && err != io.EOF && o.loss.Err() != nil {
		return ErrPeerLost
	}
	return err
}

// watchBody returns the body of a response, whose Close ends the request.
func (o *openRequest) watchBody(resp *http.Response) io.ReadCloser {
	body := &responseBody{body: resp.Body, request: o}
	conn, isUpgraded := resp.Body.(io.ReadWriteCloser)
	if !isUpgraded {
		return body
	}
	context.AfterFunc(o.loss, func() { conn.Close() })
	return &upgradedBody{responseBody: body, conn: conn}
}

// A responseBody is the body of the response to an openRequest.
type responseBody struct {
	body    io.ReadCloser
	request *openRequest
}

func (b *responseBody) Read(p []byte) (int, error) {
	n, err := b.body.Read(p)
	return n, b.request.explain(err)
}

func (b *responseBody) Close() error {
	defer b.request.end()
	return b.body.Close()
}

// An upgradedBody is the body of a response with status 101, which is the connection itself.
type upgradedBody struct {
	*responseBody
	conn io.Writer
}

func (b *upgradedBody) Write(p []byte) (int, error) {
	n, err := b.conn.Write(p)
	return n, b.request.explain(err)
}
