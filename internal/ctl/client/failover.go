package client

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptrace"
	"sync"
	"sync/atomic"

	"github.com/supvisors/supvisors/rpc"
)

// ErrInterrupted means that the node failed during an upload or a stream. The caller may begin again, and then
// reaches another node.
var ErrInterrupted = errors.New("the connection to the node was lost")

// UnknownResultError means that a node failed after it had received a request that changes something.
type UnknownResultError struct {
	address string
	cause   error
}

// Error implements error.
func (e *UnknownResultError) Error() string {
	return fmt.Sprintf("the result is unknown, because %s failed after the request was sent (%v). "+
		"Check with status or history before you repeat the command", e.address, e.cause)
}

// UnknownResults returns how many requests have ended with an [UnknownResultError].
func (c *Cluster) UnknownResults() int64 { return c.unknownResults.Load() }

// RoundTrip implements http.RoundTripper. It ignores the scheme and the host of the URL. It repeats a request at
// another node only if the request reads, was not sent, or got status 503.
func (c *Cluster) RoundTrip(r *http.Request) (*http.Response, error) {
	if r.Body != nil {
		defer r.Body.Close()
	}
	failed := failures{}
	var unavailable *http.Response // This is the last response with status 503.
	for {
		address, err := c.chooseAddress(r.Context(), failed)
		if err != nil && unavailable != nil {
			return unavailable, nil
		}
		if err != nil {
			return nil, err
		}
		a := attempt{cluster: c, address: address, isRead: isReadRequest(r), isLastChoice: c.isLastChoice(address, failed)}
		response, err := a.send(r)
		if err == nil && response.StatusCode != http.StatusServiceUnavailable {
			return response, nil
		}
		if r.Context().Err() != nil {
			return nil, r.Context().Err()
		}
		c.avoid(address)
		switch body := a.body.detach(); {
		case body.err != nil:
			return nil, body.err
		case err == nil && body.isStarted && r.Method == http.MethodPut:
			return nil, fmt.Errorf("%w: %v", ErrInterrupted, readError(response))
		case err == nil && body.isStarted:
			return response, nil
		case err == nil:
			unavailable = response
			err = errors.New(response.Status)
		case !a.isRead && a.hasConnection.Load() && body.isComplete:
			c.unknownResults.Add(1)
			return nil, &UnknownResultError{address: address, cause: err}
		case body.isStarted:
			return nil, fmt.Errorf("%w: %v", ErrInterrupted, err)
		}
		failed[address] = err
	}
}

// attempt is the transmission of one request to one node.
type attempt struct {
	cluster       *Cluster
	address       string
	isRead        bool
	isLastChoice  bool
	hasConnection atomic.Bool
	// isStreaming is true once the caller has the response, and reads its body.
	isStreaming atomic.Bool
	// transferred counts the bytes of the upload and the response.
	transferred atomic.Int64
	// body is nil unless the request has a body that can be read only once.
	body *trackedBody
}

// send sends a copy of the request. It reads the whole response of an RPC call, an accepted upload and status
// 503, so that a failure in the middle of the response counts as a failure of the attempt. The response to a refused
// upload has no proper end, because the daemon aborts it after the reason.
func (a *attempt) send(original *http.Request) (response *http.Response, err error) {
	ctx, cancel := context.WithCancelCause(original.Context())
	trace := &httptrace.ClientTrace{GotConn: func(httptrace.GotConnInfo) { a.hasConnection.Store(true) }}
	r := original.Clone(httptrace.WithClientTrace(ctx, trace))
	if r.GetBody != nil {
		r.Body, err = r.GetBody()
	} else if r.Body != nil && r.Body != http.NoBody {
		a.body = &trackedBody{from: r.Body, remaining: r.ContentLength}
		r.Body = countedBody{ReadCloser: a.body, total: &a.transferred}
	}
	if err == nil {
		go a.watchNode(ctx, cancel)
		response, err = a.cluster.sendTo(a.address, r, a.isRead)
	}
	if err == nil && response.StatusCode != http.StatusSwitchingProtocols {
		response.Body = countedBody{ReadCloser: response.Body, total: &a.transferred}
	}
	switch {
	case err != nil:
	case a.cluster.isProxied(a.address) && isGatewayFailure(response):
		response.Body.Close()
		err = errors.New("the proxy responds with " + response.Status)
	case response.StatusCode == http.StatusSwitchingProtocols: // The caller owns the connection.
	case response.StatusCode == http.StatusServiceUnavailable, calledMethod(ctx) != "",
		r.Method == http.MethodPut && response.StatusCode == http.StatusOK && mediaType(response) != "application/x-ndjson":
		var data []byte
		data, err = io.ReadAll(http.MaxBytesReader(nil, response.Body, rpc.DefaultMaxReply))
		response.Body.Close()
		response.Body = io.NopCloser(bytes.NewReader(data))
	default:
		a.isStreaming.Store(true)
		response.Body = &streamBody{ReadCloser: response.Body, attempt: a, cancel: cancel}
		return response, nil
	}
	if err != nil {
		err = cmp.Or(context.Cause(ctx), err)
	}
	cancel(nil)
	return response, err
}

// streamBody is the body of a response whose node is watched until Close.
type streamBody struct {
	io.ReadCloser
	attempt *attempt
	cancel  context.CancelCauseFunc
}

func (b *streamBody) Read(p []byte) (int, error) {
	n, err := b.ReadCloser.Read(p)
	if err != nil && err != io.EOF && !errors.Is(err, context.Canceled) {
		b.attempt.cluster.avoid(b.attempt.address)
		err = fmt.Errorf("%w: %v", ErrInterrupted, err)
	}
	return n, err
}

func (b *streamBody) Close() error {
	defer b.cancel(nil)
	return b.ReadCloser.Close()
}

// bodyProgress says how much of a request's body the transport has read.
type bodyProgress struct {
	isStarted, isComplete bool
	err                   error // err is an error of the body's source.
}

// trackedBody is the body of a request that records its progress. Close leaves the source open for the next attempt.
type trackedBody struct {
	mu        sync.Mutex
	from      io.Reader // from is nil after detach.
	remaining int64     // remaining is not positive if the length is unknown.
	progress  bodyProgress
}

func (b *trackedBody) Read(p []byte) (int, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.from == nil {
		return 0, http.ErrBodyReadAfterClose
	}
	n, err := b.from.Read(p)
	b.remaining -= int64(n)
	b.progress = bodyProgress{isStarted: true, isComplete: err == io.EOF || b.remaining == 0}
	if err != io.EOF {
		b.progress.err = err
	}
	return n, err
}

func (b *trackedBody) Close() error { return nil }

// detach keeps the transport from reading further, and returns the final progress. A nil body counts as complete.
func (b *trackedBody) detach() bodyProgress {
	if b == nil {
		return bodyProgress{isComplete: true}
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	b.from = nil
	return b.progress
}
