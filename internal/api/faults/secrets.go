package faults

import (
	"context"
	"errors"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/internal/lib/secret"
	"github.com/supvisors/supvisors/rpc"
)

// MaySeeSecrets reports whether the response to a call may quote secrets from the configuration. Only an admin
// who receives the response directly may see them. The dashboard is excluded because it shows results to all
// users, and MCP is excluded because an AI assistant passes results to a model.
func MaySeeSecrets(ctx context.Context) bool {
	client := caller.From(ctx)
	isAdmin := rpc.Permit(ctx, rpc.Admin) == nil && (client.Role == "" || client.Role == rpc.Admin.Role())
	return isAdmin && client.API != caller.Page && client.API != caller.MCP
}

// sensitiveFault is an RPC fault whose text may quote a secret. The client receives the revealed fault, which
// Unwrap returns. The Error method and [Redacted] return the redacted text.
type sensitiveFault struct {
	revealed, redacted *rpc.Fault
}

func (f *sensitiveFault) Error() string { return f.redacted.Error() }
func (f *sensitiveFault) Unwrap() error { return f.revealed }

// Sensitive returns a fault with two texts. A caller who may see secrets receives revealed. All other
// callers, and the history, receive redacted.
func Sensitive(ctx context.Context, code int, revealed, redacted string) error {
	if !MaySeeSecrets(ctx) {
		return rpc.NewFault(code, redacted)
	}
	return &sensitiveFault{revealed: rpc.NewFault(code, revealed), redacted: rpc.NewFault(code, redacted)}
}

// Redacted is like [rpc.AsFault], but it omits secrets. Use it to record a fault where other users can
// read it.
func Redacted(err error) *rpc.Fault {
	if sensitive, ok := errors.AsType[*sensitiveFault](err); ok {
		return sensitive.redacted
	}
	return rpc.AsFault(err)
}

// ForCaller is like From, but the permissions of the caller of ctx determine how much a configuration error
// reveals.
func ForCaller(ctx context.Context, err error) error {
	if sensitive, ok := errors.AsType[*sensitiveFault](err); ok {
		return sensitive
	}
	if bad, ok := errors.AsType[*config.Error](err); ok {
		return FromConfig(ctx, bad, (*config.Error).Explained)
	}
	return From(err)
}

// FromConfig converts a configuration error to the CANT_REREAD fault that the caller of ctx may see. The
// function describe formats the problems.
func FromConfig(ctx context.Context, bad *config.Error, describe func(*config.Error) string) error {
	if client := caller.From(ctx); client.Programs != "" {
		return rpc.NewFault(rpc.CantReread, describe(visibleProblems(bad, client)))
	}
	return Sensitive(ctx, rpc.CantReread, describe(bad.Reveal()), describe(bad))
}

// visibleProblems filters configuration errors for a user who is restricted by the option programs. The user
// sees only the positions of errors in permitted programs. The error texts are withheld, because they can name
// other programs.
func visibleProblems(bad *config.Error, client caller.Caller) *config.Error {
	var visible []config.Problem
	for _, p := range bad.Problems {
		if program := config.ProgramOf(p.Section); program != "" && client.MayAccess(program) {
			p.Sensitive = true
			visible = append(visible, p)
		}
	}
	if len(visible) < len(bad.Problems) {
		visible = append(visible, config.Problem{Text: "another part of the configuration has an error; ask an admin"})
	}
	return &config.Error{Problems: visible}
}

// WithoutCredentials returns err, or a redacted fault if err quotes a credential that was given in place of a name.
func WithoutCredentials(err error) error {
	fault := Redacted(err)
	if !secret.HasCredential(fault.Text) {
		return err
	}
	return &rpc.Fault{Code: fault.Code, Text: secret.RedactCredentials(fault.Text)}
}
