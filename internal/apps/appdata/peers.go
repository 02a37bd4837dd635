package appdata

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"sync/atomic"
	"time"

	"github.com/coder/websocket"

	"github.com/supvisors/supvisors/internal/api"
	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/apps/runstream"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/daemon/clusternode"
	"github.com/supvisors/supvisors/rest"
	"github.com/supvisors/supvisors/rpc"
)

// peerPath serves calls over the encrypted streams of package runstream. Start has the request and Exit the response.
// Input and Stdout carry the streams of the call, and Stderr its progress.
const peerPath = "/cluster/data"

// progressInterval limits how often the progress within a step is sent.
const progressInterval = 200 * time.Millisecond

var (
	errNoSecret   = errors.New("the data of apps travels only between nodes that have cluster_secret or TLS: set one up")
	errCutOff     = errors.New("cut off")
	errCallerGone = errors.New("the node that made the request has disconnected")
)

// peers carries calls between nodes.
type peers struct {
	self      string
	cluster   *clusternode.Cluster
	scheduler clusternode.Scheduler
	serve     func(context.Context, call) (response, error)
}

// findRunning returns the reachable node with a nick, or nil.
func findRunning(v *cluster.View, nick string) *cluster.InstanceView {
	for _, n := range v.InstancesWithNick(nick) {
		isUp := n == v.Self || n.State == cluster.InstanceRunning || n.State == cluster.InstanceChecked
		if n.NickOwner == "" && isUp {
			return n
		}
	}
	return nil
}

// listKeepingNodes returns the nicks of the reachable nodes that have reported their marks.
func listKeepingNodes(v *cluster.View) (nicks []string) {
	for _, n := range v.Instances {
		if n == v.Self || n.HasReported && findRunning(v, n.Nick) == n {
			nicks = append(nicks, n.Nick)
		}
	}
	return nicks
}

func checkReachable(v *cluster.View, nick string) error {
	switch n := findRunning(v, nick); {
	case n == nil:
		return fmt.Errorf("the node %s is not running", nick)
	case n != v.Self && !n.HasReported:
		return fmt.Errorf("the node %s has not reported its data yet: try again in a moment", nick)
	}
	return nil
}

// call carries out a call on a node, which may be the local one. It ends when that node is lost.
func (p peers) call(ctx context.Context, nick string, c call) (response, error) {
	if nick == p.self {
		return p.serve(ctx, c)
	}
	v := p.scheduler.View()
	if err := checkReachable(v, nick); err != nil {
		return response{}, err
	}
	if (c.in != nil || c.out != nil) && p.cluster.WithholdsSecrets() {
		return response{}, errNoSecret
	}
	ctx, cancel := p.whileRunning(ctx, nick)
	defer cancel(nil)
	conn, err := p.dial(ctx, findRunning(v, nick).Identifier)
	if err != nil {
		return response{}, fmt.Errorf("connect to %s: %w", nick, err)
	}
	defer conn.Close()
	go func() {
		sendJSON(conn, runstream.Start, c.request)
		if c.in == nil {
			return
		}
		if _, err := io.Copy(frameWriter{ctx: ctx, conn: conn, kind: runstream.Input}, c.in); err != nil {
			cancel(err)
			return
		}
		conn.Send(runstream.Frame{Kind: runstream.Input})
	}()
	r, err := receiveResponse(ctx, conn, c)
	switch {
	case err != nil:
		return r, fmt.Errorf("the request to %s was %w: %w", nick, errCutOff, err)
	case r.Fault != 0:
		return r, &rpc.Fault{Code: r.Fault, Text: r.Error + " (on " + nick + ")"}
	case r.Error != "":
		return r, fmt.Errorf("%s: %s", nick, r.Error)
	}
	return r, nil
}

// callForChange calls the node that decides a move or a restore. Without its response, the result is unknown.
func (p peers) callForChange(ctx context.Context, nick string, c call) (response, error) {
	r, err := p.call(ctx, nick, c)
	if nick != p.self && errors.Is(err, errCutOff) {
		err = fmt.Errorf("%w, because %w", api.ErrUnknownDataResult, err)
	}
	return r, err
}

// whileRunning returns a context that ends when a node is lost.
func (p peers) whileRunning(ctx context.Context, nick string) (context.Context, context.CancelCauseFunc) {
	ctx, cancel := context.WithCancelCause(ctx)
	go func() {
		if awaitView(ctx, p.scheduler, never, func(v *cluster.View) bool { return findRunning(v, nick) == nil }) {
			cancel(fmt.Errorf("the node %s is lost", nick))
		}
	}()
	return ctx, cancel
}

func (p peers) dial(ctx context.Context, identifier string) (*runstream.Conn, error) {
	socket, resp, err := runstream.Dial(ctx, func(ctx context.Context, h http.Header) (*http.Response, error) {
		return p.cluster.RequestUpgrade(ctx, identifier, peerPath, h)
	})
	if err != nil {
		return nil, err
	}
	toServer, toClient, err := p.cluster.StreamCiphers(resp.Request.Header, resp.Header)
	if err != nil {
		_ = socket.CloseNow()
		return nil, err
	}
	return runstream.NewConn(socket, runstream.Ciphers{Send: toServer, Receive: toClient}), nil
}

func receiveResponse(ctx context.Context, conn *runstream.Conn, c call) (r response, err error) {
	for err == nil {
		var frame runstream.Frame
		var progress ops.DataProgress
		frame, err = conn.Receive(ctx)
		switch {
		case frame.Kind == runstream.Exit:
			err = json.Unmarshal(frame.Data, &r)
			return r, err
		case frame.Kind == runstream.Stdout && c.out != nil:
			_, err = c.out.Write(frame.Data)
		case frame.Kind == runstream.Stderr && json.Unmarshal(frame.Data, &progress) == nil:
			c.report(progress.Step, progress.Done, progress.Total)
		}
	}
	return r, err
}

// ServeHTTP serves the call of another node.
func (p peers) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	toServer, toClient, err := p.cluster.StreamCiphers(r.Header, w.Header())
	if err != nil {
		rest.Forbidden(w, err.Error())
		return
	}
	socket, err := websocket.Accept(w, r, nil)
	if err != nil {
		return // Accept has responded.
	}
	conn := runstream.NewConn(socket, runstream.Ciphers{Send: toClient, Receive: toServer})
	defer conn.Close()
	ctx, cancel := context.WithCancelCause(r.Context())
	defer cancel(nil)
	var q request
	frame, err := conn.Receive(ctx)
	if err != nil || json.Unmarshal(frame.Data, &q) != nil {
		return
	}
	in, input := io.Pipe()
	go func() {
		receiveInput(ctx, conn, input)
		cancel(errCallerGone)
	}()
	var answer response
	if p.cluster.WithholdsSecrets() && q.Op != opStatus && q.Op != opYield {
		err = errNoSecret
	} else {
		out := frameWriter{ctx: ctx, conn: conn, kind: runstream.Stdout}
		answer, err = p.serve(ctx, call{request: q, in: in, out: out, progress: relayProgress(ctx, conn)})
	}
	in.Close()
	if fault, isFault := errors.AsType[*rpc.Fault](err); isFault {
		answer.Fault, answer.Error = fault.Code, fault.Text
	} else if err != nil {
		answer.Error = err.Error()
	}
	sendJSON(conn, runstream.Exit, answer)
	<-ctx.Done() // The caller closes first, because closing with unread input could discard the response.
}

// receiveInput returns when the connection ends.
func receiveInput(ctx context.Context, conn *runstream.Conn, input *io.PipeWriter) {
	defer input.CloseWithError(errCallerGone)
	for {
		switch frame, err := conn.Receive(ctx); {
		case err != nil:
			return
		case frame.Kind != runstream.Input:
		case len(frame.Data) == 0:
			input.Close()
		default:
			_, _ = input.Write(frame.Data) // The input is dropped once the handler has returned.
		}
	}
}

// relayProgress returns a function that never blocks. A report replaces the one that has not been sent yet.
func relayProgress(ctx context.Context, conn *runstream.Conn) func(ops.DataProgress) {
	var latest atomic.Pointer[ops.DataProgress]
	pending := make(signal, 1)
	go func() {
		for {
			select {
			case <-pending:
				sendJSON(conn, runstream.Stderr, *latest.Load())
				time.Sleep(progressInterval)
			case <-ctx.Done():
				return
			}
		}
	}()
	return func(progress ops.DataProgress) {
		latest.Store(&progress)
		pending.send()
	}
}

func sendJSON[T request | response | ops.DataProgress](conn *runstream.Conn, kind runstream.Kind, value T) {
	data, _ := json.Marshal(value) // Encoding these types cannot fail.
	conn.Send(runstream.Frame{Kind: kind, Data: data})
}

// A frameWriter sends bytes as frames of one kind. ctx ends when the connection has failed.
type frameWriter struct {
	ctx  context.Context
	conn *runstream.Conn
	kind runstream.Kind
}

func (w frameWriter) Write(p []byte) (int, error) {
	for chunk := range slices.Chunk(p, runstream.ChunkSize) {
		w.conn.Send(runstream.Frame{Kind: w.kind, Data: chunk})
	}
	return len(p), context.Cause(w.ctx)
}
