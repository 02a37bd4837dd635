package carrier

import (
	"context"

	"github.com/supvisors/supvisors/internal/intent"
)

type key struct{}

// With returns a context whose RPC calls belong to a command.
func With(ctx context.Context, cmd intent.Command) context.Context {
	return context.WithValue(ctx, key{}, cmd)
}

// Command returns the command to which an RPC call belongs. It is the zero Command for a client's own call.
func Command(ctx context.Context) intent.Command {
	cmd, _ := ctx.Value(key{}).(intent.Command)
	return cmd
}
