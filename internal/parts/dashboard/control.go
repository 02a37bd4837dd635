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
	request := ops.Request{Names: []string{name}, IsLocal: len(identifiers) > 0}
	byNick := map[string]string{}
	for _, identifier := range identifiers {
		nick := d.nick(cmp.Or(identifier, d.current().Self.Identifier))
		request.Nodes = append(request.Nodes, nick)
		byNick[nick] = identifier
	}
	runner := api.NewRunner(func(ctx context.Context, nick, method string, args []any) (any, error) {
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
	var failures []string
	var fault error // fault is the first failure of the name as a whole.
	runner.Observe = func(e ops.Event) error {
		switch {
		case e.Status == rpc.Success, verb == ops.Restart && !e.IsFailure():
		case e.Kind == ops.EventNoGroup:
			fault = rpc.NewFault(rpc.BadName, e.Name)
		case control.IsSelection(name):
			failures = append(failures, process.ParseNamespec(e.Name).Process+": "+e.Text)
		case fault == nil:
			fault = e.Fault()
		}
		return nil
	}
	if err := runner.Run(ctx, verb, request); err != nil || len(failures) == 0 {
		return cmp.Or(err, fault)
	}
	return errors.New(strings.Join(failures, "; "))
}
