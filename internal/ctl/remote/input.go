package remote

import (
	"errors"
	"fmt"
	"io"
	"syscall"

	"github.com/muesli/cancelreader"

	"github.com/supvisors/supvisors/internal/apps/runstream"
)

// startInput sends stdin to the command in the background until stop is called. A read error goes to fail, so that the
// command does not take a part of its input for the whole.
func (s *session) startInput(fail func(error)) (stop func(), err error) {
	stopped := make(chan struct{})
	if !s.SharesStdin {
		go s.sendInput(s.Stdin, stopped, fail)
		return func() { close(stopped) }, nil
	}
	input, err := cancelreader.NewReader(s.Stdin)
	if err != nil {
		return nil, fmt.Errorf("read stdin: %w", err)
	}
	done := make(chan struct{})
	go func() {
		defer close(done)
		s.sendInput(input, stopped, fail)
	}()
	return func() {
		close(stopped)
		s.conn.Close()
		isCanceled := input.Cancel()
		if isCanceled {
			<-done
		}
		input.Close()
	}, nil
}

func (s *session) sendInput(input io.Reader, stopped <-chan struct{}, fail func(error)) {
	buffer := make([]byte, runstream.ChunkSize)
	for {
		select {
		case s.window <- struct{}{}:
		case <-stopped:
			return
		}
		n, err := io.ReadAtLeast(input, buffer, 1)
		// nohup replaces a terminal with a stdin that is not open for reading.
		if err != nil && !errors.Is(err, io.EOF) && !errors.Is(err, syscall.EBADF) {
			fail(err)
			return
		}
		s.conn.Send(runstream.Frame{Kind: runstream.Input, Data: buffer[:n]})
		if n == 0 {
			return
		}
	}
}
