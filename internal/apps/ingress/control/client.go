package control

import (
	"context"
	"errors"
	"fmt"
	"net"
	"strings"
	"sync"
	"unicode"
)

// A Client is the daemon's end of a control connection. It is safe for concurrent use. It closes the connection if
// the ingress sends anything but a valid response to an open request.
type Client struct {
	conn *net.UnixConn
	// ctx ends with the connection, and its cause is the reason.
	ctx    context.Context
	cancel context.CancelCauseFunc

	writeMu sync.Mutex

	mu      sync.Mutex
	lastID  uint64
	pending map[uint64]pendingCall
}

type pendingCall struct {
	// reply is unbuffered, so that the sockets of a response always have one owner.
	reply     chan reply
	abandoned chan struct{}
}

type reply struct {
	Response
	sockets []Socket
}

// NewClient takes ownership of conn.
func NewClient(conn *net.UnixConn) *Client {
	c := &Client{conn: conn, pending: map[uint64]pendingCall{}}
	c.ctx, c.cancel = context.WithCancelCause(context.Background())
	go func() { c.Close(c.readResponses()) }()
	return c
}

// Close ends the connection and all calls. The first reason becomes the result of Err.
func (c *Client) Close(reason error) {
	c.cancel(reason)
	c.conn.Close()
}

// Done returns a channel that is closed when the connection has ended.
func (c *Client) Done() <-chan struct{} { return c.ctx.Done() }

// Err returns the reason why the connection has ended, or nil.
func (c *Client) Err() error { return context.Cause(c.ctx) }

// Call sends a request with copies of the sockets, and waits for the response. The end of ctx cancels the request. If
// the ingress has stopped reading, only Close interrupts the sending.
func (c *Client) Call(ctx context.Context, req Request, sockets ...Socket) (Response, error) {
	r, err := c.call(ctx, req, sockets)
	CloseSockets(r.sockets...)
	return r.Response, err
}

// GetPorts returns the descriptors that the ingress claims to listen on. The caller must check and close them.
func (c *Client) GetPorts(ctx context.Context) (map[Scheme]Socket, error) {
	r, err := c.call(ctx, Request{Op: GetPorts}, nil)
	if err == nil && len(r.Schemes) == len(r.sockets) {
		ports := map[Scheme]Socket{}
		for i, scheme := range r.Schemes {
			if scheme == HTTP || scheme == HTTPS {
				ports[scheme] = r.sockets[i]
			}
		}
		if len(ports) == len(r.sockets) {
			return ports, nil
		}
	}
	CloseSockets(r.sockets...)
	if err == nil {
		err = errors.New("the ingress sent an invalid list of its ports: the sockets do not match their schemes " +
			"(http or https)")
	}
	return nil, err
}

func (c *Client) call(ctx context.Context, req Request, sockets []Socket) (reply, error) {
	call := pendingCall{reply: make(chan reply), abandoned: make(chan struct{})}
	defer close(call.abandoned)
	c.mu.Lock()
	c.lastID++
	req.ID = c.lastID
	c.pending[req.ID] = call
	c.mu.Unlock()

	c.send(req, sockets)
	select {
	case r := <-call.reply:
		if r.Error != "" {
			return r, errors.New(CleanText(r.Error))
		}
		return r, nil
	case <-ctx.Done():
		go c.send(Request{ID: req.ID, Op: Cancel}, nil)
		return reply{}, context.Cause(ctx)
	case <-c.Done():
		return reply{}, c.Err()
	}
}

func (c *Client) send(req Request, sockets []Socket) {
	c.writeMu.Lock()
	defer c.writeMu.Unlock()
	if err := writeMessage(c.conn, req, sockets); err != nil {
		c.Close(err)
	}
}

func (c *Client) readResponses() error {
	for {
		var response Response
		sockets, err := readMessage(c.conn, responseLimit, &response)
		if err != nil {
			return err
		}
		c.mu.Lock()
		call, isPending := c.pending[response.ID]
		delete(c.pending, response.ID)
		c.mu.Unlock()
		if !isPending {
			CloseSockets(sockets...)
			return fmt.Errorf("the response %d has no request", response.ID)
		}
		select {
		case call.reply <- reply{Response: response, sockets: sockets}:
		case <-call.abandoned:
			CloseSockets(sockets...)
		}
	}
}

// MaxText is the number of bytes that CleanText keeps.
const MaxText = 1000

// CleanText makes text from an ingress safe for a log or a terminal: the result is one short, printable line.
func CleanText(text string) string {
	text = strings.Clone(text[:min(len(text), MaxText)])
	return strings.TrimSpace(strings.Map(func(r rune) rune {
		if r == unicode.ReplacementChar || !unicode.IsPrint(r) {
			return ' '
		}
		return r
	}, text))
}
