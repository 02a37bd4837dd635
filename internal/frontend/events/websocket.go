package events

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/url"
	"strings"
	"sync"
	"time"

	"github.com/coder/websocket"
)

// These are the limits of the WebSocket server. The ping and read limits match the defaults of Python's
// websockets, which Supvisors uses.
const (
	maxHandshakeBytes = 16 << 10
	maxRefused        = 100 // connections beyond maxClients that still get a 503 response
	maxIncoming       = 1 << 20
	pingInterval      = 20 * time.Second
	pingTimeout       = 20 * time.Second
	closeTimeout      = 5 * time.Second
)

// WebSocket is the server for event_link = WS. It accepts any path: the segments name the headers to subscribe
// to, "all" selects every header, and unknown names are ignored. Incoming messages are discarded. A browser
// whose Origin is another host is rejected, so that foreign pages cannot read the events.
type WebSocket struct {
	hub      *Hub
	logger   *slog.Logger
	conns    *connSet
	warnings warnLimiter

	// Require is middleware that authenticates clients; nil admits all. Visible returns the message filter of a
	// client; nil allows all messages.
	Require func(http.Handler) http.Handler
	Visible func(r *http.Request) func(body []byte) bool
}

// NewWebSocket returns a WebSocket server for the messages of hub.
func NewWebSocket(hub *Hub, logger *slog.Logger) *WebSocket {
	return &WebSocket{hub: hub, logger: logger, conns: newConnSet(), warnings: warnLimiter{logger: logger}}
}

// connKey is the key of the net.Conn in the context of its requests.
type connKey struct{}

// Serve accepts clients on ln until ctx is done or ln fails, closes ln, and waits for all clients to
// disconnect. It returns nil if ctx is done. It must be called only once.
func (d *WebSocket) Serve(ctx context.Context, ln net.Listener) error {
	open, cancel := context.WithCancel(ctx)
	defer cancel()
	var admit http.Handler = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		d.serveClient(open, w,
			r)
	})
	if d.Require != nil {
		admit = d.Require(admit)
	}
	srv := &http.Server{
		Handler:           admit,
		ReadHeaderTimeout: handshakeTimeout,
		ReadTimeout:       handshakeTimeout,
		WriteTimeout:      handshakeTimeout,
		MaxHeaderBytes:    maxHandshakeBytes,
		ConnState:         d.trackConn,
		ConnContext: func(ctx context.Context, c net.Conn) context.Context {
			return context.WithValue(ctx, connKey{}, c)
		},
		ErrorLog: slog.NewLogLogger(d.logger.Handler(), slog.LevelDebug),
	}
	context.AfterFunc(open, func() { srv.Close() })
	err := srv.Serve(ln)
	cancel()
	d.conns.shutdown()
	if ctx.Err() != nil {
		return nil
	}
	return fmt.Errorf("serve websocket clients: %w", err)
}

// trackConn counts connections from the moment they are accepted. Upgraded connections are hijacked, so
// serveClient removes those itself.
func (d *WebSocket) trackConn(conn net.Conn, state http.ConnState) {
	switch state {
	case http.StateNew:
		if !d.conns.add(conn, maxClients+maxRefused) {
			d.warnings.warn("too many websocket connections: closing the new connection", "client", conn.RemoteAddr())
			conn.Close()
		}
	case http.StateClosed:
		d.conns.remove(conn)
	}
}

// serveClient performs the handshake and serves the client until it disconnects.
func (d *WebSocket) serveClient(open context.Context, w http.ResponseWriter, r *http.Request) {
	if d.conns.size() > maxClients {
		d.refuse(w, r, http.StatusServiceUnavailable, "too many websocket clients, one is refused")
		return
	}
	if !sameHost(r) {
		d.refuse(w, r, http.StatusForbidden, "websocket client from a page of another host is refused")
		return
	}
	// sameHost has checked the origin
	ws, err := websocket.Accept(w, r, &websocket.AcceptOptions{InsecureSkipVerify: true})
	if err != nil {
		d.logger.Debug("websocket handshake failed", "client", r.RemoteAddr, "error", err)
		return
	}
	var visible func([]byte) bool
	if d.Visible != nil {
		visible = d.Visible(r)
	}
	conn := r.Context().Value(connKey{}).(net.Conn)
	defer d.conns.remove(conn)
	ws.SetReadLimit(maxIncoming)
	c := &wsClient{
		hub:    d.hub,
		logger: d.logger.With("client", r.RemoteAddr),
		conn:   conn,
		ws:     ws,
		sub:    d.hub.joinFor(text, requested(r.URL.Path), visible),
	}
	open, end := context.WithCancel(open)
	defer end()
	defer context.AfterFunc(r.Context(), end)() // disconnect a client whose access is revoked
	c.run(open)
}

func (d *WebSocket) refuse(w http.ResponseWriter, r *http.Request, status int, msg string) {
	d.warnings.warn(msg, "client", r.RemoteAddr, "origin", r.Header.Get("Origin"))
	w.Header().Set("Connection", "close")
	http.Error(w, http.StatusText(status), status)
}

// sameHost reports whether the Origin header is absent or names the requested host. Ports are ignored, because
// pages are never served from the event port.
func sameHost(r *http.Request) bool {
	origins := r.Header.Values("Origin")
	if len(origins) == 0 {
		return true // the client is not a browser
	}
	origin, err := url.Parse(origins[0])
	host := (&url.URL{Host: r.Host}).Hostname()
	return err == nil && len(origins) == 1 && host != "" && strings.EqualFold(origin.Hostname(), host)
}

// requested returns the headers that a URL path subscribes to.
func requested(path string) headerSet {
	var wants headerSet
	for name := range strings.SplitSeq(path, "/") {
		if name == "all" {
			return all
		}
		if h, err := ParseHeader(name); err == nil {
			wants |= 1 << h
		}
	}
	return wants
}

// wsClient is one WebSocket connection. To end it, any goroutine closes its queue; writeQueue then sends the
// close frame.
type wsClient struct {
	hub    *Hub
	logger *slog.Logger
	conn   net.Conn // the connection underlying ws
	ws     *websocket.Conn
	sub    *subscriber
}

func (c *wsClient) run(open context.Context) {
	done := make(chan struct{})
	stop := context.AfterFunc(open, func() { c.hub.leave(c.sub) })
	defer stop()
	var others sync.WaitGroup
	others.Go(c.readLoop)
	others.Go(func() { c.pingLoop(done) })
	c.writeQueue(open)
	close(done)
	others.Wait()
}

// writeQueue writes the queue until it is closed, then closes the connection.
func (c *wsClient) writeQueue(open context.Context) {
	for next := c.sub.queue.take(1); len(next) > 0; next = c.sub.queue.take(1) {
		if err := c.write(next[0]); err != nil {
			c.logger.Debug("websocket client cannot be written to", "error", err)
			c.hub.leave(c.sub)
			c.ws.CloseNow()
			return
		}
	}
	switch {
	case c.sub.overflowed:
		c.logger.Warn("websocket client was too slow and is closed", "queued_bytes", maxQueuedBytes)
		c.close(websocket.StatusTryAgainLater, "too slow")
	case open.Err() != nil:
		c.close(websocket.StatusGoingAway, "")
	default:
		c.close(websocket.StatusNormalClosure, "")
	}
}

func (c *wsClient) write(wire []byte) error {
	ctx, cancel := context.WithTimeout(context.Background(), writeTimeout)
	defer cancel()
	return c.ws.Write(ctx, websocket.MessageText, wire)
}

// close performs the closing handshake unless it has already happened. The deadline also aborts a read in
// progress.
func (c *wsClient) close(code websocket.StatusCode, reason string) {
	c.conn.SetDeadline(time.Now().Add(closeTimeout))
	c.ws.Close(code, reason)
}

// readLoop discards incoming messages until the client disconnects or violates the protocol. Reading also
// responds to pings.
func (c *wsClient) readLoop() {
	defer c.hub.leave(c.sub)
	for {
		_, r, err := c.ws.Reader(context.Background())
		if err == nil {
			_, err = io.Copy(io.Discard, r)
		}
		if err != nil {
			c.logger.Debug("websocket client is gone", "reason", err)
			return
		}
	}
}

// pingLoop detects dead clients by sending periodic pings.
func (c *wsClient) pingLoop(done <-chan struct{}) {
	ticker := time.NewTicker(pingInterval)
	defer ticker.Stop()
	for {
		select {
		case <-done:
			return
		case <-ticker.C:
		}
		switch err := c.ping(); {
		case err == nil:
		case errors.Is(err, net.ErrClosed):
			return
		case errors.Is(err, errNoPong):
			c.logger.Debug("websocket client does not respond")
			// The queue must stay open until the close frame is sent, or writeQueue could send a normal closure first.
			c.close(websocket.StatusInternalError, "keepalive ping timeout")
			c.hub.leave(c.sub)
			return
		}
		// Any other error is caused by a blocked write, which has its own timeout.
	}
}

var errNoPong = errors.New("no pong")

func (c *wsClient) ping() error {
	ctx, cancel := context.WithTimeout(context.Background(), pingTimeout)
	defer cancel()
	err := c.ws.Ping(ctx)
	if err != nil && ctx.Err() != nil {
		return errNoPong
	}
	return err
}
