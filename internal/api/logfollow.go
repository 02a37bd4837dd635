package api

import (
	"context"
	"errors"
	"time"

	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/internal/lib/wakeup"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/event"
	"github.com/supvisors/supvisors/internal/supervisor/logfile"
	"github.com/supvisors/supvisors/internal/supervisor/output"
	"github.com/supvisors/supvisors/rpc"
)

// follow yields the existing log lines, calls live, and then yields new lines as they are written. If the
// server is being replaced, as in an upgrade, it records the time from which the client should resume.
func (s *logStream) follow(
	ctx context.Context, q output.Query, yield func(*output.Line) error, live func() error,
) error {
	f, logs := output.NewFollower(q), s.logs(ctx)
	stop := s.sup.Tap(s.tap(caller.From(ctx), logs, f))
	defer stop()
	// Output before this time is read from the files. Later output arrives through the tap callback.
	f.After = s.marks.Cutoff()
	before := q
	if q.Until.IsZero() || q.Until.After(f.After) {
		before.Until = f.After
	}
	before.OnPartial = func(l *output.Line) bool {
		p, err := s.sup.Process(process.ParseNamespec(l.Name))
		writes := err == nil && l.PID != 0 && p.Info.PID == l.PID
		if writes {
			f.AddPartial(l)
		}
		return writes
	}
	// Wait briefly so that output with an earlier timestamp has reached the files.
	wakeup.Sleep(ctx, output.DeliveryDelay)
	if err := logs.Each(ctx, before, yield); err != nil {
		return err
	}
	s.positions.advance(logs.Node, timestampAfter(f.After))
	if err := live(); err != nil {
		return err
	}
	err := f.Each(ctx, logs.Node, yield)
	if errors.Is(err, context.Canceled) && context.Cause(ctx) == rpc.ErrTryAgain {
		end := s.marks.Cutoff()
		err = f.Drain(end, logs.Node, yield)
		if err == nil && f.HasYieldedAll(end) {
			s.positions.advance(logs.Node, timestampAfter(end))
		}
	}
	return err
}

// tap returns a callback that passes process output to f, if the caller may read the output of that process.
func (s *logStream) tap(
	client caller.Caller, logs *output.Logs, f *output.Follower,
) func(process.Namespec, event.Channel, int, time.Time, []byte) {
	type stream struct{ name, stream string }
	marks := map[stream]*logfile.LogIndex{}
	for _, source := range logs.Sources {
		// The current log of a process precedes its former logs.
		key := stream{name: source.Name, stream: source.Stream}
		if !source.Formatted && source.Path != "" && marks[key] == nil {
			marks[key] = s.marks.ForLog(source.Path)
		}
	}
	return func(ns process.Namespec, c event.Channel, pid int, stamp time.Time, data []byte) {
		name := ns.String()
		if !client.MayAccess(name) {
			return
		}
		p := output.Chunk{Name: name, Stream: "stdout", PID: pid, At: stamp, IsFormatted: !stamp.IsZero(), Data: data}
		if c == event.Stderr {
			p.Stream = "stderr"
		}
		if !p.IsFormatted {
			p.At = marks[stream{name: name, stream: p.Stream}].Time(pid)
		}
		f.Add(p)
	}
}
