package run

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"

	"github.com/supvisors/supvisors/internal/apps/runstream"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/lib/secret"
	"github.com/supvisors/supvisors/internal/state/history"
	"github.com/supvisors/supvisors/internal/supervisor/child"
	"github.com/supvisors/supvisors/rpc"
)

// record adds an event of a command to the history and the audit trail.
func (p *Part) record(ctx context.Context, s *stream, text string, isRefusal bool) {
	r := history.Record{
		Kind:   history.Command,
		Method: "run",
		Name:   fmt.Sprintf("%.100s:%.100s", s.app, cmp.Or(s.request.Program, "*")),
		Result: fmt.Sprintf("%.1000s", text),
	}
	if isRefusal {
		r.Kind = history.Refused
		r.Alarm = config.NotifyRefused
	}
	p.deps.Actions.RecordCall(ctx, r, nil, nil)
}

// recordFailure records why a command did not start, and returns the result for the client.
func (p *Part) recordFailure(ctx context.Context, s *stream, err error) runstream.Result {
	fault, isFault := errors.AsType[*rpc.Fault](err)
	result := describeFailure(err)
	if isFault && fault.Code == rpc.Forbidden {
		// Secrets are not masked in a refusal. Otherwise an unauthorized caller could put a guess in the request, and
		// learn from the mask in the history that the guess matches a secret.
		p.record(ctx, s, fault.Text, true)
	} else {
		p.record(ctx, s, p.hideSecrets(s.app, result.Error), false)
	}
	return result
}

func describeFailure(err error) runstream.Result {
	result := runstream.Result{Status: runstream.StatusFailed, Error: err.Error()}
	switch fault, isFault := errors.AsType[*rpc.Fault](err); {
	case isFault:
		result.Error = fault.Detail()
	case errors.Is(err, child.ErrNotFound):
		result.Status = runstream.StatusNotFound
	case errors.Is(err, child.ErrNotExecutable):
		result.Status = runstream.StatusNotExecutable
	}
	return result
}

// describeCommand returns the command line without the app's secrets, and without arguments that look like passwords.
func (p *Part) describeCommand(s *stream) string {
	// The words are masked in one pass. Validate has ensured that none has a zero byte.
	words := strings.Split(p.hideSecrets(s.app, strings.Join(s.request.Words(), "\x00")), "\x00")
	for i, word := range words {
		if quoted := strconv.Quote(word); word == "" || strings.ContainsAny(quoted, " '\\") {
			words[i] = quoted
		}
	}
	return secret.RedactCommand(strings.Join(words, " "))
}

func (p *Part) hideSecrets(app, text string) string {
	return secret.NewHider(p.deps.Scheduler.View().Settings.SecretValues(app)).Hide(text)
}
