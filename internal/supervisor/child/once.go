package child

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"syscall"
	"time"

	"github.com/supvisors/supvisors/internal/process"
)

// Once is a command of an option outside the sections of programs. It runs as the user of the daemon, without a shell.
type Once struct {
	Section, Option string
	Line            string   // the command line
	Env             []string // beside the environment of the daemon
	Stdin           *os.File // nil for an empty input
	Limit           time.Duration
}

// keptOutput is how much of the end of the output is kept, in bytes.
const keptOutput = 1024

// RunOnce runs a command to its end. An error says how it failed, with the last line of its output.
func (s *System) RunOnce(ctx context.Context, o Once) error {
	words, err := process.SplitCommand(o.Line)
	if err != nil || len(words) == 0 {
		return errors.New("it is no command")
	}
	path, err := s.Lookup(words[0], filepath.SplitList(cmp.Or(os.Getenv("PATH"), process.DefaultPath)))
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeoutCause(ctx, o.Limit, fmt.Errorf("no end within %v", o.Limit))
	defer cancel()
	run := &onceRun{ready: make(chan struct{}, 1), ended: make(chan syscall.WaitStatus, 1)}
	c, err := s.Spawn(ctx, Command{Path: path, Args: words, Env: append(os.Environ(), o.Env...), UID: -1, Umask: -1, Stdin: o.Stdin, MergeStderr: true,
		Record: CommandRecord(o.Section, o.Option)}, run)
	if err != nil {
		return err
	}
	c.Close(Stdin)
	defer c.Close(Stdout)
	for {
		run.read(c)
		select {
		case <-run.ready:
		case status := <-run.ended:
			run.read(c)
			if code, text := process.ExitText(status); code != 0 {
				return run.failure(errors.New(text))
			}
			return nil
		case <-ctx.Done():
			_ = c.Kill(syscall.SIGKILL, true) // an error means that it has just ended
			return run.failure(context.Cause(ctx))
		}
	}
}

// onceRun is the Sink of a Once.
type onceRun struct {
	ready  chan struct{}
	ended  chan syscall.WaitStatus
	output []byte
}

func (r *onceRun) Ready(Stream) {
	select {
	case r.ready <- struct{}{}:
	default:
	}
}

func (r *onceRun) Exited(status syscall.WaitStatus) { r.ended <- status }

// read takes what a pipe can hold, and has the rest read in the next turn.
func (r *onceRun) read(c Child) {
	more, _ := c.Read(Stdout, 1<<20, func(piece []byte) { // an error is the end of the output
		r.output = append(r.output, piece...)
		r.output = slices.Delete(r.output, 0, max(0, len(r.output)-keptOutput))
	})
	if more {
		r.Ready(Stdout)
	}
}

func (r *onceRun) failure(how error) error {
	text := bytes.TrimSpace(r.output)
	if len(text) == 0 {
		return how
	}
	return fmt.Errorf("%w: %s", how, bytes.ToValidUTF8(text[bytes.LastIndexByte(text, '\n')+1:], []byte("?")))
}
