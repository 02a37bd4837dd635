package run

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"sync"
	"time"

	"github.com/supvisors/supvisors/internal/apps/runstream"
	"github.com/supvisors/supvisors/internal/lib/posix"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/child"
)

// startTimeout is how long the start of a command may wait for its files.
const startTimeout = time.Minute

// runLocally runs the command of a stream on this node.
func (p *Part) runLocally(ctx context.Context, s *stream) runstream.Result {
	spec, err := p.findSpec(ctx, s.app, s.request.Program)
	if err != nil {
		return p.recordFailure(ctx, s, err)
	}
	endObservation := p.observe(ctx, s.app)
	defer endObservation()
	files, err := openStdio(s.request.Terminal, spec.UID)
	if err != nil {
		return p.recordFailure(ctx, s, err)
	}
	defer closeFiles(files.daemon)
	command, err := p.startCommand(ctx, spec, s.request, files)
	closeFiles(files.child)
	if err != nil {
		return p.recordFailure(ctx, s, err)
	}
	p.record(ctx, s, fmt.Sprintf("pid %d started: %s", command.PID(), p.describeCommand(s)), false)
	s.Send(runstream.Frame{Kind: runstream.Started})

	go p.followData(ctx, s)
	go s.dispatchFrames(command, files)
	var output sync.WaitGroup
	output.Go(func() { s.sendOutput(runstream.Stdout, files.daemon[child.Stdout]) })
	if stderr := files.daemon[child.Stderr]; stderr != nil {
		output.Go(func() { s.sendOutput(runstream.Stderr, stderr) })
	}
	result := awaitResult(ctx, command)
	text := fmt.Sprintf("pid %d ended with status %d", command.PID(), result.Status)
	if result.Error != "" {
		text += ": " + result.Error
	}
	p.record(ctx, s, text, false)
	files.stopWaiting()
	output.Wait()
	return result
}

// followData interrupts a command when the data of its app leaves this node. It returns when ctx ends.
func (p *Part) followData(ctx context.Context, s *stream) {
	watch := p.deps.Scheduler.Watch(1)
	defer watch.Close()
	for {
		select {
		case view := <-watch.C:
			if err := view.CheckDataNode(s.app); err != nil {
				s.interrupt(err)
			}
		case <-ctx.Done():
			return
		}
	}
}

func (p *Part) startCommand(
	ctx context.Context, spec *process.Spec, request runstream.Request, files *stdio,
) (*child.Attached, error) {
	ctx, cancel := context.WithTimeout(ctx, startTimeout)
	defer cancel()
	cmd := child.AttachedCommand{Spec: *spec, Args: request.Words(), Files: files.child, HasTerminal: files.isTerminal}
	if files.isTerminal {
		cmd.Env = []string{"TERM=" + request.Terminal.Type}
	}
	return p.deps.Supervisor.StartAttached(ctx, cmd)
}

func awaitResult(ctx context.Context, command *child.Attached) runstream.Result {
	status, err := command.Wait(ctx)
	switch {
	case errors.Is(err, child.ErrNotExecutable):
		return describeFailure(err)
	case err != nil:
		return describeFailure(fmt.Errorf("the command was stopped, because %w", err))
	case status.Signaled():
		return runstream.Result{Status: runstream.StatusSignalBase + int(status.Signal())}
	}
	return runstream.Result{Status: status.ExitStatus()}
}

// dispatchFrames handles the client's frames until the connection ends. It never waits for the command.
func (s *stream) dispatchFrames(command *child.Attached, files *stdio) {
	input := make(chan []byte, runstream.InputWindow)
	defer close(input)
	go s.writeInput(input, files)
	for frame := range s.frames {
		switch frame.Kind {
		case runstream.Input:
			if len(input) == cap(input) || len(frame.Data) > runstream.ChunkSize {
				s.interrupt(errors.New("the client has sent more input than the protocol allows"))
				continue
			}
			input <- frame.Data
		case runstream.Signal:
			if sig := posix.SignalNum(string(frame.Data)); sig != 0 {
				command.Signal(sig)
			}
		case runstream.Resize:
			var size runstream.Size
			if json.Unmarshal(frame.Data, &size) == nil {
				files.resize(size)
			}
		}
	}
}

// writeInput passes input to the command. If the command closes its stdin, the missing acknowledgements stop the client
// from sending more.
func (s *stream) writeInput(input <-chan []byte, files *stdio) {
	stdin := files.daemon[child.Stdin]
	for data := range input {
		if len(data) == 0 && !files.isTerminal {
			stdin.Close()
			return
		}
		if _, err := stdin.Write(data); err != nil {
			return
		}
		s.Send(runstream.Frame{Kind: runstream.InputAck})
	}
}

// sendOutput sends one stream of the command. It keeps reading after the client has gone, so that output does not block
// the command's handler of SIGTERM.
func (s *stream) sendOutput(kind runstream.Kind, file *os.File) {
	readOutput(file, func(data []byte) { s.Send(runstream.Frame{Kind: kind, Data: data}) })
}
