package dashboard

import (
	"cmp"
	"context"
	"errors"
	"strings"

	"github.com/supvisors/supvisors/internal/api"
	"github.com/supvisors/supvisors/internal/api/control"
	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rpc"
)

// operate runs a start, stop or restart through package control, and returns its failures. It acts only on the nodes
// with the given identifiers, of which "" is this node. Without any, it follows the process to its nodes.
func (d *Dashboard) operate(ctx context.Context, verb ops.Verb, name string, identifiers ...string) error {
	return d.newOperation(name, identifiers...).run(ctx, verb)
}

// An operation is a request for one name, with the runner that carries it out.
type operation struct {
	runner  control.Runner
	request ops.Request
	// messages receives, by process, the reason for each failure. It may be nil.
	messages map[string]string
}

// newOperation takes the same name and identifiers as operate.
func (d *Dashboard) newOperation(name string, identifiers ...string) operation {
	request := ops.Request{Names: []string{name}, IsLocal: len(identifiers) > 0}
	byNick := map[string]string{}
	for _, identifier := range identifiers {
		nick := d.nick(cmp.Or(identifier, d.current().Self.Identifier))
		request.Nodes = append(request.Nodes, nick)
		byNick[nick] = identifier
	}
	runner := api.NewRunner(d.cfg.Supervisor, d.current, func(
		ctx context.Context, nick, method string, args []any,
	) (any, error) {
		identifier, isChosen := byNick[nick]
		if !isChosen && nick != "" {
			found := d.current().Resolve(nick)
			if len(found) == 0 {
				return nil, rpc.NewUnknownNodeFault(nick)
			}
			identifier = found[0].Identifier
		}
		return d.call(ctx, identifier, method, args...)
	})
	return operation{runner: runner, request: request}
}

// run carries out the operation, and combines its failures.
func (o operation) run(ctx context.Context, verb ops.Verb) error {
	var failures []string
	var fault error // fault is the first failure of the name as a whole.
	o.runner.Observe = func(e ops.Event) error {
		if e.IsFailure() && o.messages != nil {
			_, hint := ops.CutHint(e.Text)
			o.messages[e.Name] = cmp.Or(hint, e.Text)
		}
		switch {
		case e.Kind == ops.EventWarning: // Shown as a failure, because a success notice might vanish unread.
			failures = append(failures, e.Text)
		case e.Status == rpc.Success, verb == ops.Restart && !e.IsFailure():
		case e.Kind == ops.EventNoGroup:
			fault = rpc.NewFault(rpc.BadName, e.Name)
		case control.IsSelection(o.request.Names[0]):
			failures = append(failures, process.ParseNamespec(e.Name).Process+": "+e.Text)
		case fault == nil:
			fault = e.Fault()
		}
		return nil
	}
	if err := o.runner.Run(ctx, verb, o.request); err != nil || len(failures) == 0 {
		return cmp.Or(err, fault)
	}
	return errors.New(strings.Join(failures, "; "))
}
