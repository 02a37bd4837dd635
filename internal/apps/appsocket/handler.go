package appsocket

import (
	"fmt"
	"net/http"
	"strings"

	"github.com/supvisors/supvisors/internal/access/auth"
	"github.com/supvisors/supvisors/internal/access/listener/peercred"
	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rpc"
)

// handler serves each listener as an operator who is limited to the listener's app.
type handler struct {
	deps   *Deps
	xmlrpc *rpc.Handler
}

// newHandler takes only Supervisor's methods from the table, because the others let an operator deploy and scale.
func newHandler(deps *Deps) (*handler, error) {
	var methods []rpc.Method
	for _, name := range deps.Table.Names() {
		if m, ok := deps.Table.Lookup(name); ok && strings.HasPrefix(name, "supervisor.") {
			methods = append(methods, *m)
		}
	}
	table, err := rpc.NewTable(methods...)
	if err != nil {
		return nil, fmt.Errorf("select the methods for event listeners: %w", err)
	}
	table.Guard = deps.Table.Guard
	table.Done = deps.Table.Done
	table.Log = deps.Table.Log
	return &handler{deps: deps, xmlrpc: &rpc.Handler{Table: table, Observe: deps.CallObserver("xmlrpc")}}, nil
}

// ServeHTTP identifies the client by its process and not by its user, because apps often share a user.
func (h *handler) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	name := h.deps.Gate.ProgramOf(peercred.Process(r))
	proc, err := h.deps.Supervisor.Process(process.ParseNamespec(name))
	if err != nil || !needsSocket(proc.Spec) {
		http.Error(w, "only the event listeners of an app may use this socket", http.StatusForbidden)
		return
	}
	// The caller has no user name, so that other nodes do not give it the rights of a [user:NAME] section.
	ctx := caller.WithRequest(r.Context(), caller.Caller{
		Address:  caller.Unix,
		API:      caller.XMLRPC,
		Program:  name,
		Role:     rpc.Act.Role(),
		Programs: proc.Spec.App.Name + ":*",
	})
	ctx = caller.WithVerifier(auth.WithRoleLimit(ctx), func() bool { return false })
	h.xmlrpc.ServeHTTP(w, r.WithContext(ctx))
}
