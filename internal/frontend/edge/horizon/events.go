package horizon

import (
	"context"
	"encoding/json"
	"iter"
	"net/url"
	"time"

	"github.com/supvisors/supvisors/internal/state/history/eventlog"
	"github.com/supvisors/supvisors/rest/agent"
)

// These event codes complement those of package eventlog. The source of both events is the node.
const (
	CodeTrustedWritten = "trusted_file_written"
	CodeTrustedRemoved = "trusted_file_removed"
)

// eventWriteTimeout limits the wait for an event to reach the disk.
const eventWriteTimeout = 10 * time.Second

// Source returns this node as the source of an event log record.
func (a *Agent) Source() eventlog.Node {
	n := a.Node()
	return eventlog.Node{ID: n.ID, Org: a.options.Organization, Pattern: n.Pattern, ConfigState: n.State.String()}
}

// record logs an event of the node and waits until it is on disk.
func (a *Agent) record(ctx context.Context, code, message string) {
	a.append(ctx, eventlog.Record{Code: code, Message: message, Source: a.Source()})
}

func (a *Agent) append(ctx context.Context, r eventlog.Record) {
	ctx, cancel := context.WithTimeout(ctx, eventWriteTimeout)
	defer cancel()
	if _, err := a.cfg.Log.AppendSync(ctx, r); err != nil {
		a.log.Error("cannot write an event to the event log", "event_code", r.Code, "error", err)
	}
}

// logConfigured records in the event log that the node's registration is complete.
func (a *Agent) logConfigured(ctx context.Context) {
	a.record(ctx, eventlog.CodeRegistered, "Complete node configuration/registration for node "+a.nick()+".")
}

// logStartup records in the event log that the node registered itself or completed an unregistration at
// startup.
func (a *Agent) logStartup(ctx context.Context) {
	switch m := a.cfg.Start.registration; {
	case m.isAutomatic:
		a.logConfigured(ctx)
	case m.unfinished:
		a.record(ctx, eventlog.CodeUnregistered, "Node unregistration complete for node "+a.nick()+".")
	}
}

// logServiceEvent adds an event about an application to the event log, without waiting for the disk.
func (a *Agent) logServiceEvent(code, message, group string) {
	app := a.application(group)
	work := app.Workload()
	s := eventlog.Service{URL: work.URL, Org: work.Organization, Version: work.Version, Arch: work.Arch}
	if id, ok := a.cfg.History.Agreement(group); ok {
		s.AgreementIDs = []string{id}
	}
	a.cfg.Log.Append(eventlog.Record{Code: code, Message: message, Source: s})
}

// InputRefused implements agent.Agent.
func (a *Agent) InputRefused(input string) {
	a.cfg.Log.Append(eventlog.Record{
		Severity: eventlog.Warning,
		Code:     eventlog.CodeUserInputRefused,
		Message:  "Wrong input in a request: " + input + ".",
		Source:   a.Source(),
	})
}

func parseSelection(query url.Values) (*eventlog.Selection, error) {
	selection, err := eventlog.ParseSelection(query)
	if err != nil {
		return nil, &agent.BadSelection{Text: err.Error()}
	}
	return selection, nil
}

// Events implements agent.Agent. It flushes the log first, so that a client finds the events of its completed
// requests.
func (a *Agent) Events(ctx context.Context, query url.Values, all bool) (iter.Seq2[json.Marshaler, error], error) {
	selection, err := parseSelection(query)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, eventWriteTimeout)
	defer cancel()
	// The event log reports its own write errors, and the records that were written can still be read.
	_ = a.cfg.Log.Flush(ctx)
	var since time.Time
	if !all {
		since = a.currentRegistration().Unregistered
	}
	return func(yield func(json.Marshaler, error) bool) {
		for r := range a.cfg.Log.Select(selection, since) {
			if !yield(r, nil) {
				return
			}
		}
	}, nil
}

// DeleteEvents implements agent.Agent.
func (a *Agent) DeleteEvents(ctx context.Context, query url.Values) (int, error) {
	selection, err := parseSelection(query)
	if err != nil {
		return 0, err
	}
	return a.cfg.Log.DeleteSelected(ctx, selection)
}

// PruneEvents implements agent.Agent. A node that was never unregistered has nothing to remove.
func (a *Agent) PruneEvents(ctx context.Context) (int, error) {
	before := a.currentRegistration().Unregistered
	if before.IsZero() {
		return 0, nil
	}
	return a.cfg.Log.Prune(ctx, before)
}

// Scope implements agent.Agent.
func (a *Agent) Scope(key string) agent.Scope {
	if a.cfg.Key == nil {
		return agent.Nothing
	}
	return a.cfg.Key(key)
}
