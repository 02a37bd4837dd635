package probe

import (
	"context"
	"fmt"
	"strings"

	"github.com/supvisors/supvisors/internal/process"
)

// ways returns how a check is asked: by a look, and by waiting if that says errLater.
func ways(q Question) (look func() error, wait func(context.Context) error) {
	_, address, _ := strings.Cut(q.Check.Target, "://")
	switch q.Check.Kind {
	case process.CheckTCP:
		return connecting(address)
	case process.CheckUnix:
		if q.HostPath != nil {
			return connectingPrivate(address, q.HostPath), nil
		}
		return connectingUnix(address), nil
	case process.CheckHTTP:
		return later, getting(q.Check.Target)
	case process.CheckCommand:
		return later, (&command{run: q.Run}).wait
	}
	return func() error { return fmt.Errorf("%w: %s", ErrUnasked, q.Check) }, nil
}
