package remote

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"os/signal"
	"sync"
	"sync/atomic"
	"time"

	"github.com/supvisors/supvisors/internal/apps/runstream"
	"github.com/supvisors/supvisors/internal/ctl/client"
	"github.com/supvisors/supvisors/rpc"
)

// A Command is a command to run on a node.
type Command struct {
	Server client.Endpoint
	App    string
	// Program and Node are optional.
	Program, Node string
	Args          []string

	// If Stdin and Stdout are a terminal, the command gets a terminal too.
	Stdin          io.Reader
	Stdout, Stderr io.Writer
	// SharesStdin is set if the caller reads from the terminal Stdin after Run, so that no read may stay pending.
	SharesStdin bool
}

// Run runs the command to its end. ctx applies only while Run connects. From then on, signals are passed to
// the command. An error means that the node has sent no result.
func (c Command) Run(ctx context.Context) (runstream.Result, error) {
	s := &session{Command: c, terminal: findTerminal(c), window: make(chan struct{}, runstream.InputWindow)}
	request := runstream.Request{Program: c.Program, Node: c.Node, Terminal: s.terminal.describe()}
	for _, arg := range c.Args {
		request.Args = append(request.Args, []byte(arg))
	}
	if err := request.Validate(); err != nil {
		return runstream.Result{}, err
	}
	socket, _, err := runstream.Dial(ctx, func(ctx context.Context, header http.Header) (*http.Response, error) {
		response, err := c.Server.RequestUpgrade(ctx, runstream.Path+url.PathEscape(c.App), header)
		if err == nil && response.StatusCode == http.StatusNotFound {
			response.Body.Close()
			return nil, rpc.NewFault(rpc.UnknownMethod)
		}
		return response, err
	})
	if err != nil {
		return runstream.Result{}, err
	}
	s.conn = runstream.NewConn(socket, runstream.Ciphers{})
	defer s.conn.Close()

	// Signals are caught before the request is sent, because the command runs before the client learns of it.
	signals := catchSignals()
	defer signal.Stop(signals)
	s.conn.Send(runstream.Encode(runstream.Start, request))
	return s.attach(signals)
}

// A session is the state of one call of Run.
type session struct {
	Command
	conn *runstream.Conn
	// terminal is nil if the command gets pipes.
	terminal *terminal
	// window holds a token for each frame of input that the node has not acknowledged.
	window chan struct{}
	// waitingSince is when the wait for the start, or the current write of output, began. It is nil otherwise.
	waitingSince atomic.Pointer[time.Time]
}

// attach serves the command until its result arrives.
func (s *session) attach(signals <-chan os.Signal) (runstream.Result, error) {
	ctx, fail := context.WithCancelCause(context.Background())
	defer fail(nil)
	started := make(chan struct{})
	results := make(chan runstream.Result, 1)
	s.waitingSince.Store(new(time.Now()))
	go func() {
		result, err := s.receive(ctx, started)
		if err != nil {
			fail(err)
			return
		}
		results <- result
	}()
	go s.forwardSignals(ctx, signals, fail)

	// The input stays untouched if the command does not start.
	select {
	case <-started:
	case result := <-results:
		return result, nil
	case <-ctx.Done():
		return runstream.Result{}, context.Cause(ctx)
	}
	restore, err := s.terminal.makeRaw()
	if err != nil {
		return runstream.Result{}, err
	}
	defer restore()
	stopInput, err := s.startInput(fail)
	if err != nil {
		return runstream.Result{}, err
	}
	defer stopInput()
	select {
	case result := <-results:
		return result, nil
	case <-ctx.Done():
		return runstream.Result{}, context.Cause(ctx)
	}
}

// receive handles the node's frames up to the result. It closes started when the command runs.
func (s *session) receive(ctx context.Context, started chan<- struct{}) (result runstream.Result, _ error) {
	reportStart := sync.OnceFunc(func() { close(started) })
	for {
		frame, err := s.conn.Receive(ctx)
		if err != nil {
			return result, fmt.Errorf("the connection was lost, so the command's status is unknown: %w", err)
		}
		s.waitingSince.Store(new(time.Now()))
		switch frame.Kind {
		case runstream.Started:
			reportStart()
		case runstream.Stdout:
			_, err = s.Stdout.Write(frame.Data)
		case runstream.Stderr:
			_, err = s.Stderr.Write(frame.Data)
		case runstream.InputAck:
			if len(s.window) > 0 {
				<-s.window
			}
		case runstream.Exit:
			err = json.Unmarshal(frame.Data, &result)
			return result, err
		}
		s.waitingSince.Store(nil)
		if err != nil {
			return result, err
		}
	}
}
