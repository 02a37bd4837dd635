package run

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"time"

	"github.com/coder/websocket"

	"github.com/supvisors/supvisors/internal/apps/runstream"
	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/internal/supervisor/child"
	"github.com/supvisors/supvisors/rest"
	"github.com/supvisors/supvisors/rpc"
)

// peerPath is like runstream.Path, for a command that another node relays.
const peerPath = "/cluster/run/"

// closeTimeout is how long a client has, after its command was interrupted, to read the last output and the result.
const closeTimeout = (child.AttachedGraceSecs + 2) * time.Second

// A stream is the connection of one command to its client, or to the node that relays it.
type stream struct {
	*runstream.Conn
	app     string
	request runstream.Request
	// frames delivers the client's frames after Start. It is closed when the connection ends.
	frames chan runstream.Frame
	// interrupt ends the command for the given reason.
	interrupt context.CancelCauseFunc
	// done is closed when the handler returns.
	done chan struct{}
	// stopDeadline is set once, under Part.mu, so that repeated pauses do not each wait for a command that hangs.
	stopDeadline time.Time
}

// An executor carries out the request of a stream, and returns when the command has ended.
type executor func(context.Context, *stream) runstream.Result

func (p *Part) serveClient(w http.ResponseWriter, r *http.Request) {
	// The usual cross-site check lets a GET pass. No page needs this route, and browsers always name their origin.
	if r.Header.Get("Origin") != "" || r.Header.Get("Sec-Fetch-Site") != "" {
		rest.Forbidden(w, "a web page must not run commands: use supervisorctl run")
		return
	}
	p.serve(w, r, strings.TrimPrefix(r.URL.Path, runstream.Path), runstream.Ciphers{}, p.runOrRelay)
}

func (p *Part) servePeer(w http.ResponseWriter, r *http.Request) {
	toServer, toClient, err := p.deps.Cluster.StreamCiphers(r.Header, w.Header())
	if err != nil {
		rest.Forbidden(w, err.Error())
		return
	}
	ciphers := runstream.Ciphers{Send: toClient, Receive: toServer}
	p.serve(w, r, strings.TrimPrefix(r.URL.Path, peerPath), ciphers, p.runLocally)
}

func (p *Part) serve(w http.ResponseWriter, r *http.Request, app string, ciphers runstream.Ciphers, execute executor) {
	ctx, interrupt := context.WithCancelCause(context.WithoutCancel(r.Context()))
	defer interrupt(nil)
	s := &stream{app: app, frames: make(chan runstream.Frame), interrupt: interrupt, done: make(chan struct{})}
	if err := authorize(r.Context(), app); err != nil {
		rest.Forbidden(w, p.recordFailure(r.Context(), s, err).Error)
		return
	}
	err := p.addStream(s)
	if err != nil {
		w.Header().Set("Retry-After", "5")
		rest.TooManyRequests(w, p.recordFailure(r.Context(), s, err).Error)
		return
	}
	defer p.removeStream(s)
	socket, err := websocket.Accept(w, r, nil)
	if err != nil {
		return // Accept has responded.
	}
	s.Conn = runstream.NewConn(socket, ciphers)
	defer s.Close()

	defer context.AfterFunc(r.Context(), func() { interrupt(errClientGone) })()
	defer context.AfterFunc(ctx, func() { time.AfterFunc(closeTimeout, s.Close) })()

	err = s.readRequest(ctx)
	go s.receiveFrames()
	var result runstream.Result
	if err != nil {
		result = p.recordFailure(ctx, s, err)
	} else {
		result = execute(ctx, s)
	}
	// The client closes first. Closing with unread input would reset the connection, and could discard the result.
	go s.Send(runstream.Encode(runstream.Exit, result))
	for range s.frames {
	}
}

var errClientGone = errors.New("the client has disconnected or lost its login")

// authorize returns a FORBIDDEN fault unless the caller may run commands of the app.
func authorize(ctx context.Context, app string) error {
	if fault := rpc.Permit(ctx, rpc.Act); fault != nil {
		return fault
	}
	if !caller.From(ctx).MayAccessAll(app) {
		return rpc.NewFault(rpc.Forbidden, fmt.Sprintf("this user needs access to all programs of %.100q", app))
	}
	if !caller.IsAuthenticated(ctx) {
		return rpc.NewFault(rpc.Forbidden, "run needs a login, or root or the daemon's user on the Unix socket. "+
			"Between hosts, it also needs cluster_secret or TLS")
	}
	return nil
}

func (s *stream) readRequest(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, runstream.HandshakeTimeout)
	defer cancel()
	frame, err := s.Receive(ctx)
	if err != nil {
		return fmt.Errorf("cannot read the request: %w", err)
	}
	err = json.Unmarshal(frame.Data, &s.request)
	if err != nil || frame.Kind != runstream.Start {
		return errors.New("the stream does not begin with a request")
	}
	return s.request.Validate()
}

func (s *stream) receiveFrames() {
	defer close(s.frames)
	for {
		frame, err := s.Receive(context.Background())
		if err != nil {
			s.interrupt(errClientGone)
			return
		}
		s.frames <- frame
	}
}
