package methodtable

import (
	"context"
	"net/http"

	"github.com/supvisors/supvisors/internal/api"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/state/history"
)

// dataHandler returns the handler that saves, moves and restores the data of apps.
func (m *Part) dataHandler() http.Handler {
	hooks := api.DataHooks{RecordAction: m.recordDataAction, AwaitResult: m.deps.AwaitResult}
	handler := api.DataHandler(m.apiDeps, hooks)
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		m.deps.AwaitOpen(r.Context())
		m.deps.AwaitStart(r.Context())
		handler.ServeHTTP(w, r)
	})
}

func (m *Part) recordDataAction(ctx context.Context, action, app, result string, wasRefused bool) {
	r := history.Record{Kind: history.Command, Method: action, Name: app, Result: result}
	if wasRefused {
		r.Kind = history.Refused
		r.Alarm = config.NotifyRefused
	}
	m.deps.Actions.RecordCall(ctx, r, nil, nil)
}
