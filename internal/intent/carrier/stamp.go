package carrier

import (
	"context"
	"math/rand/v2"
	"time"

	"github.com/supvisors/supvisors/internal/intent"
)

// Stamped returns a command with a stamp. If it has none yet, the command begins now.
func Stamped(cmd intent.Command) intent.Command {
	if cmd.Stamp.IsZero() {
		cmd.Stamp = intent.Stamp{ID: rand.Uint64(), Began: time.Now()}
	}
	return cmd
}

// Forwarded is the part of a command that goes along with a call to another node.
type Forwarded struct {
	ID uint64 `json:"id"`
	// Age is the time since the command began. Unlike a point in time, it means the same on hosts whose clocks differ.
	Age       time.Duration `json:"age"`
	IsRestart bool          `json:"restart,omitempty"`
	// IsForEveryCopy is as in intent.Command.
	IsForEveryCopy bool `json:"every_copy,omitempty"`
}

// Forward returns what a call that is sent now has to carry. That is the zero value if its command has no stamp.
func Forward(ctx context.Context) Forwarded {
	cmd := Command(ctx)
	if cmd.Stamp.IsZero() {
		return Forwarded{}
	}
	return Forwarded{
		ID: cmd.Stamp.ID, Age: time.Since(cmd.Stamp.Began), IsRestart: cmd.IsRestart, IsForEveryCopy: cmd.IsForEveryCopy,
	}
}

// WithForwarded returns the context for a call that has just arrived from another node.
func WithForwarded(ctx context.Context, f Forwarded) context.Context {
	if f == (Forwarded{}) {
		return ctx
	}
	stamp := intent.Stamp{ID: f.ID, Began: time.Now().Add(-max(f.Age, 0))}
	return With(ctx, intent.Command{Stamp: stamp, IsRestart: f.IsRestart, IsForEveryCopy: f.IsForEveryCopy})
}
