package api

import (
	"context"
	"errors"

	"github.com/supvisors/supvisors/internal/api/faults"
	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/api/param"
	"github.com/supvisors/supvisors/internal/lib/safepath"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/event"
	"github.com/supvisors/supvisors/internal/supervisor/logfile"
	"github.com/supvisors/supvisors/rpc"
)

// These parameters and results are shared by the methods that read a byte range of a log. The bytes are read
// while the response is written, and characters that XML cannot represent are replaced at that point.
var (
	offsetParam = rpc.Param{Name: "offset", Kind: rpc.Int, Doc: "first byte; negative: how many bytes before the end"}
	lengthParam = rpc.Param{Name: "length", Kind: rpc.Int, Doc: "number of bytes; 0: all"}
	mainWindow  = []rpc.Param{offsetParam, lengthParam}
	logWindow   = []rpc.Param{nameParam, offsetParam, lengthParam}
	logText     = rpc.Result{Kind: rpc.String, Doc: "the text of the log", Type: ""}
	logEnd      = rpc.Result{
		Kind: rpc.Array,
		Doc:  "the text, the next offset, and whether there was more than length bytes",
		Type: []any(nil),
	}
	tailWindow = []rpc.Param{
		nameParam,
		{Name: "offset", Kind: rpc.Int, Doc: "the next offset from the previous result, or 0"},
		{Name: "length", Kind: rpc.Int, Doc: "how many bytes to return from the end, if the log has grown past offset"},
	}
)

// logMethods returns the RPC methods that read and clear logs.
func (p *programs) logMethods() []rpc.Method {
	readMain := rpc.Method{
		Name:   "supervisor.readLog",
		Doc:    "Read a part of the activity log.",
		Access: rpc.Read,
		Params: mainWindow,
		Result: logText,
		Fn:     p.readMainLog,
	}
	readStdout := rpc.Method{
		Name:   "supervisor.readProcessStdoutLog",
		Doc:    "Read a part of the stdout log of a process.",
		Access: rpc.Read,
		Params: logWindow,
		Result: logText,
		Fn:     p.readLog(event.Stdout),
	}
	tailStdout := rpc.Method{
		Name:   "supervisor.tailProcessStdoutLog",
		Doc:    "Read what is new at the end of the stdout log of a process.",
		Access: rpc.Read,
		Params: tailWindow,
		Result: logEnd,
		Fn:     p.tailLog(event.Stdout),
	}
	clearBoth := rpc.Method{
		Name:   "supervisor.clearProcessLogs",
		Doc:    "Empty both logs of a process.",
		Access: rpc.Act,
		Params: []rpc.Param{nameParam},
		Result: param.AlwaysTrue,
		Fn:     p.clearLogs,
	}
	return []rpc.Method{
		readMain, param.Alias("supervisor.readMainLog", readMain),
		readStdout, param.Alias("supervisor.readProcessLog", readStdout),
		tailStdout, param.Alias("supervisor.tailProcessLog", tailStdout),
		clearBoth, param.Alias("supervisor.clearProcessLog", clearBoth),
		{
			Name:   "supervisor.readProcessStderrLog",
			Doc:    "Read a part of the stderr log of a process.",
			Access: rpc.Read,
			Params: logWindow,
			Result: logText,
			Fn:     p.readLog(event.Stderr),
		},
		{
			Name:   "supervisor.tailProcessStderrLog",
			Doc:    "Read what is new at the end of the stderr log of a process.",
			Access: rpc.Read,
			Params: tailWindow,
			Result: logEnd,
			Fn:     p.tailLog(event.Stderr),
		},
		{
			Name:   "supervisor.clearLog",
			Doc:    "Empty the daemon's activity log.",
			Access: rpc.Admin,
			Result: param.AlwaysTrue,
			Fn:     p.clearMainLog,
		},
		{
			Name:   "supervisor.clearAllProcessLogs",
			Doc:    "Empty the logs of all processes.",
			Access: rpc.Act,
			Result: results,
			Fn: func(ctx context.Context, _ rpc.Args) (any, error) {
				list, err := p.sup.ClearAllLogs(ctx)
				return p.convertResults("", list, err)
			},
		},
	}
}

func (p *programs) readMainLog(_ context.Context, a rpc.Args) (any, error) {
	return p.sup.ReadMainLog(a.Int64(0), a.Int64(1))
}

// clearMainLog clears the daemon's own log. Unlike the other methods, it returns a NO_FILE fault without the
// file name.
func (p *programs) clearMainLog(context.Context, rpc.Args) (any, error) {
	err := p.sup.ClearMainLog()
	var none *logfile.NoFileError
	if errors.As(err, &none) {
		err = &logfile.NoFileError{}
	}
	return true, err
}

func (p *programs) readLog(c event.Channel) handlerFunc {
	return func(ctx context.Context, a rpc.Args) (any, error) {
		ns := process.ParseNamespec(a.String(0))
		if err := p.deps.logAccess().AuthorizeRawRead(ctx, ns, c); err != nil {
			return nil, err
		}
		part, err := p.sup.ReadLog(ns, c, a.Int64(1), a.Int64(2))
		if refused := safepath.AsRefused(err); refused != nil {
			return nil, rpc.NewFault(rpc.Failed, ops.WithHint(a.String(0), refused.Error()))
		}
		if errors.Is(err, logfile.ErrFailed) {
			if path, err := p.sup.LogPath(ns, c); err == nil && !logfile.IsPersistent(path) {
				return nil, rpc.NewFault(rpc.Failed, ops.WithHint(a.String(0), describeUnreadableLog(path)))
			}
		}
		return part, faults.WithSubject(a.String(0), err)
	}
}

// describeUnreadableLog returns the message for output that goes to a device or pipe and therefore cannot be
// read back.
func describeUnreadableLog(path string) string {
	return "its output goes to " + path +

		", which cannot be read back: check the output of supervisord or of that device, " +
		"or name a file in stdout_logfile or stderr_logfile"
}

func (p *programs) tailLog(c event.Channel) handlerFunc {
	return func(ctx context.Context, a rpc.Args) (any, error) {
		ns := process.ParseNamespec(a.String(0))
		if err := p.deps.logAccess().AuthorizeRawRead(ctx, ns, c); err != nil {
			return nil, err
		}
		part, next, overflow, err := p.sup.TailLog(ns, c, a.Int64(1), a.Int64(2))
		if refused := safepath.AsRefused(err); refused != nil {
			return nil, rpc.NewFault(rpc.Failed, ops.WithHint(a.String(0), refused.Error()))
		}
		end := []any{"", rpc.Integer(next), overflow}
		if part != nil {
			end[0] = part
		}
		return end, faults.WithSubject(a.String(0), err)
	}
}

func (p *programs) clearLogs(ctx context.Context, a rpc.Args) (any, error) {
	return true, faults.WithSubject(a.String(0), p.sup.ClearLogs(ctx, process.ParseNamespec(a.String(0))))
}
