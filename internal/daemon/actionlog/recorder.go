package actionlog

import (
	"cmp"
	"context"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/internal/lib/secret"
	"github.com/supvisors/supvisors/internal/state/history"
	"github.com/supvisors/supvisors/rpc"
)

// maxArgumentBytes is the largest JSON encoding of one argument that is recorded.
const maxArgumentBytes = 2000

// A Recorder adds the actions of clients to the history, and passes them on to its subscribers.
type Recorder struct {
	history     *history.Log
	subscribers []func(r history.Record, args []byte)

	// The two counters limit how many rejected requests are recorded. Authenticated callers are counted separately,
	// so that a flood of failed logins does not hide the calls that a known user has tried.
	anonymousRefusals *history.RefusalCounter
	userRefusals      *history.RefusalCounter
}

// NewRecorder returns a Recorder that writes to the given history.
func NewRecorder(log *history.Log) *Recorder {
	rec := &Recorder{history: log}
	storeSummary := func(summary history.Record) { rec.store(summary, nil, nil) }
	rec.anonymousRefusals = history.NewRefusalCounter("request", storeSummary)
	rec.userRefusals = history.NewRefusalCounter("call", storeSummary)
	return rec
}

// Subscribe registers f to be called with each record and the call's arguments as JSON. The function must not block.
// Subscribe must be called before the daemon serves requests.
func (rec *Recorder) Subscribe(f func(r history.Record, args []byte)) {
	rec.subscribers = append(rec.subscribers, f)
}

// RecordCall records an RPC method call by the caller that is stored in ctx. It composes the text of the record,
// and appends any given r.Text in parentheses.
func (rec *Recorder) RecordCall(ctx context.Context, r history.Record, m *rpc.Method, args rpc.Args) {
	by := caller.From(ctx)
	caller.MarkAudited(ctx)
	by.User = secret.RedactCredentials(by.User)
	r.Name = secret.RedactCredentials(r.Name)
	r.Method = secret.RedactCredentials(r.Method)
	r.Result = secret.RedactCredentials(r.Result)
	r = CausedBy(by, r)
	detail := r.Text
	r.Text = r.Method
	if r.Name != "" {
		r.Text += " " + r.Name
	}
	if callerName := by.String(); callerName != "" {
		r.Text += " by " + callerName
	}
	r.Text += ": " + r.Result
	if detail != "" {
		r.Text += " (" + secret.RedactCredentials(detail) + ")"
	}
	if r.Kind == history.Refused && !rec.refusalCounter(by).Admit(&r) {
		return
	}
	rec.store(r, m, args)
}

// RecordAction records an action that is not an RPC method call, such as a failed login, a signal or an upload.
func (rec *Recorder) RecordAction(ctx context.Context, action, result string, refused bool) {
	r := history.Record{Kind: history.Command, Method: action, Result: result}
	if refused {
		r.Kind = history.Refused
		r.Alarm = config.NotifyRefused
	}
	rec.RecordCall(ctx, r, nil, nil)
}

// FlushRefusals records a summary of the rejected requests that have only been counted so far. A part calls it before
// closing a file that stores the records.
func (rec *Recorder) FlushRefusals() {
	rec.anonymousRefusals.Flush()
	rec.userRefusals.Flush()
}

func (rec *Recorder) refusalCounter(by caller.Caller) *history.RefusalCounter {
	if by.Role == "" {
		return rec.anonymousRefusals
	}
	return rec.userRefusals
}

// store adds a record to the history, and passes it to the subscribers.
func (rec *Recorder) store(r history.Record, m *rpc.Method, args rpc.Args) {
	r = rec.history.Add(r)
	for _, f := range rec.subscribers {
		encoded := secret.RedactCredentials(string(encodeArgs(m, args)))
		if r.Kind == history.Refused && len(encoded) > maxArgumentBytes {
			encoded = `["…"]`
		}
		f(r, []byte(encoded))
	}
}

// CausedBy returns r with its user, address, API and roll-out set to those of the caller.
func CausedBy(by caller.Caller, r history.Record) history.Record {
	r.User = by.User
	r.Address = by.Address
	r.API = string(by.API)
	r.Rollout = cmp.Or(by.Rollout, r.Rollout)
	return r
}

// encodeArgs returns the arguments of a call as a JSON array. Placeholders replace secret and oversized arguments.
func encodeArgs(m *rpc.Method, args rpc.Args) []byte {
	list := []byte{'['}
	for i, arg := range args {
		if i > 0 {
			list = append(list, ',')
		}
		encoded, err := rpc.AppendJSON(nil, arg)
		switch {
		case m.Params[i].Secret && arg != "":
			encoded = []byte(`"***"`)
		case err != nil || len(encoded) > maxArgumentBytes:
			encoded = []byte(`"…"`)
		}
		list = append(list, encoded...)
	}
	return append(list, ']')
}
