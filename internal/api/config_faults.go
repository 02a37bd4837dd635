package api

import (
	"context"
	"errors"

	"github.com/supvisors/supvisors/internal/caller"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/rpc"
)

// MaySeeSecrets reports whether the response to a call may quote secrets of the configuration. That takes an admin
// who gets the response directly: the dashboard shows the results of its jobs to all users, and an assistant passes
// what it reads to a model.
func MaySeeSecrets(ctx context.Context) bool {
	who := caller.From(ctx)
	isAdmin := rpc.Permit(ctx, rpc.Admin) == nil && (who.Role == "" || who.Role == rpc.Admin.Role())
	return isAdmin && who.Door != caller.Page && who.Door != caller.MCP
}

// sensitiveFault is a fault whose text may quote a secret. The client gets the fault that it wraps. Its own text, and
// [RedactedFault], have no secret.
type sensitiveFault struct {
	revealed, redacted *rpc.Fault
}

func (f *sensitiveFault) Error() string { return f.redacted.Error() }
func (f *sensitiveFault) Unwrap() error { return f.revealed }

// SensitiveFault returns a fault that has the text revealed for a caller who may see secrets. Every other caller, and
// the history, get the text redacted.
func SensitiveFault(ctx context.Context, code int, revealed, redacted string) error {
	if !MaySeeSecrets(ctx) {
		return rpc.NewFault(code, redacted)
	}
	return &sensitiveFault{revealed: rpc.NewFault(code, revealed), redacted: rpc.NewFault(code, redacted)}
}

// RedactedFault is [rpc.AsFault] for code that records the fault of a call, where other users can read it.
func RedactedFault(err error) *rpc.Fault {
	if sensitive, ok := errors.AsType[*sensitiveFault](err); ok {
		return sensitive.redacted
	}
	return rpc.AsFault(err)
}

// faultFor is asFault for the caller of ctx, whose rights decide how much an error of the configuration says.
func faultFor(ctx context.Context, err error) error {
	if sensitive, ok := errors.AsType[*sensitiveFault](err); ok {
		return sensitive
	}
	if bad, ok := errors.AsType[*config.Error](err); ok {
		return configFault(ctx, bad, (*config.Error).Explained)
	}
	return asFault(err)
}

// configFault returns the CANT_REREAD fault for the caller of ctx. The function describe formats the problems.
func configFault(ctx context.Context, bad *config.Error, describe func(*config.Error) string) error {
	if who := caller.From(ctx); who.Programs != "" {
		return rpc.NewFault(rpc.CantReread, describe(ownProblems(bad, who)))
	}
	return SensitiveFault(ctx, rpc.CantReread, describe(bad.Reveal()), describe(bad))
}

// ownProblems returns the problems that a user with programs= may know of: the places of those in the user's own
// programs. Their texts are withheld, because a text can name other programs.
func ownProblems(bad *config.Error, who caller.Caller) *config.Error {
	var own []config.Problem
	for _, p := range bad.Problems {
		if program := config.ProgramOf(p.Section); program != "" && who.May(program) {
			p.Sensitive = true
			own = append(own, p)
		}
	}
	if len(own) < len(bad.Problems) {
		own = append(own, config.Problem{Text: "another part of the configuration has a mistake; ask an admin"})
	}
	return &config.Error{Problems: own}
}
