package remote

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/apps/runstream"
)

// blockedTimeout is how long the start or one write of output may block after a signal to end. The client then gives
// up, because it cannot see the command's exit.
const blockedTimeout = 5 * time.Second

// A forwardedSignal is a signal that the client passes to the command.
type forwardedSignal struct {
	signal os.Signal
	name   string
	// asksToEnd is true if the sender expects the client to exit.
	asksToEnd bool
}

// catchSignals subscribes to the forwarded signals. Those that are ignored, as under nohup, stay ignored.
func catchSignals() chan os.Signal {
	signals := make(chan os.Signal, len(forwardedSignals))
	for _, f := range forwardedSignals {
		if !signal.Ignored(f.signal) {
			signal.Notify(signals, f.signal)
		}
	}
	return signals
}

func (s *session) forwardSignals(ctx context.Context, signals <-chan os.Signal, fail func(error)) {
	for {
		var f forwardedSignal
		select {
		case sig := <-signals:
			f = forwardedSignals[slices.IndexFunc(forwardedSignals, func(f forwardedSignal) bool { return f.signal == sig })]
		case <-ctx.Done():
			return
		}
		if since := s.waitingSince.Load(); f.asksToEnd && since != nil {
			time.AfterFunc(blockedTimeout, func() {
				if s.waitingSince.Load() == since {
					fail(fmt.Errorf("interrupted by %s", f.name))
				}
			})
		}
		switch {
		case f.name == "SIGHUP" && s.terminal != nil:
			fail(errors.New("the terminal was closed"))
		case f.name != "SIGWINCH":
			s.conn.Send(runstream.Frame{Kind: runstream.Signal, Data: []byte(f.name)})
		case s.terminal != nil:
			s.conn.Send(runstream.Encode(runstream.Resize, s.terminal.size()))
		}
	}
}
