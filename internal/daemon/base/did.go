package base

import (
	"context"
	"strings"

	"github.com/supvisors/supvisors/internal/auth"
	"github.com/supvisors/supvisors/internal/caller"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/history"
	"github.com/supvisors/supvisors/rpc"
)

// CausedBy returns the record with the caller that caused it.
func CausedBy(by caller.Caller, r history.Record) history.Record {
	r.User, r.Address, r.Door = by.User, by.Address, string(by.Door)
	return r
}

// maxArgument bounds what is kept of one argument, in bytes.
const maxArgument = 2000

// shownArgs returns the arguments of a call as a list in JSON, without what is secret.
func shownArgs(m *rpc.Method, args rpc.Args) []byte {
	list := []byte{'['}
	for i, arg := range args {
		if i > 0 {
			list = append(list, ',')
		}
		one, err := rpc.AppendJSON(nil, arg)
		switch {
		case m.Params[i].Secret && arg != "":
			one = []byte(`"***"`)
		case err != nil || len(one) > maxArgument:
			one = []byte(`"…"`)
		}
		list = append(list, one...)
	}
	return append(list, ']')
}

// Did adds a record of something that the caller of a context has done.
func (b *Base) Did(ctx context.Context, r history.Record, m *rpc.Method, args rpc.Args) {
	by := caller.From(ctx)
	caller.Note(ctx)
	by.User = auth.Hide(by.User)
	r.Name, r.Method, r.Result = auth.Hide(r.Name), auth.Hide(r.Method), auth.Hide(r.Result)
	r = CausedBy(by, r)
	r.Text = r.Method
	if r.Name != "" {
		r.Text += " " + r.Name
	}
	if who := by.String(); who != "" {
		r.Text += " by " + who
	}
	r.Text += ": " + r.Result
	if r.Kind == history.Refused && !b.refusals.counterFor(by).Admit(&r) {
		return
	}
	b.store(r, m, args)
}

// store adds a record to the history, and passes it to the callbacks of OnAct.
func (b *Base) store(r history.Record, m *rpc.Method, args rpc.Args) {
	r = b.History.Add(r)
	for _, f := range b.acts {
		shown := auth.Hide(string(shownArgs(m, args)))
		if r.Kind == history.Refused && len(shown) > maxArgument {
			shown = `["…"]`
		}
		f(r, []byte(shown))
	}
}

// Acted puts into the history what no row of the method table knows of: a login that was wrong, or a request that was refused or has acted.
func (b *Base) Acted(ctx context.Context, what, result string, refused bool) {
	one := history.Record{Kind: history.Command, Method: what, Result: result}
	if refused {
		one.Kind, one.Alarm = history.Refused, config.NotifyRefused
	}
	b.Did(ctx, one, nil, nil)
}

// UseUsers has the users of a configuration count at once.
func (b *Base) UseUsers(cfg *config.Config) { b.Gate.Use(cfg.Users, b.NodeName()) }

// NodeName is what the node is called: its nick, or the identifier of a lone one.
func (b *Base) NodeName() string {
	if b.Cluster != nil {
		return b.Cluster.Nick()
	}
	return b.Config.Supervisord.Identifier
}

// OneLine keeps a text from breaking the lines of the log.
func OneLine(text string) string { return strings.ReplaceAll(text, "\n", " ") }

// SupervisorVersion is what clients of Supervisor are told: the version whose behaviour this daemon has.
const SupervisorVersion = "4.3.0"
