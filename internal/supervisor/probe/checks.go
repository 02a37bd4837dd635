package probe

import (
	"context"
	"fmt"
	"strings"

	"github.com/supvisors/supvisors/internal/process"
)

// newCheckFuncs returns the two implementations of a check. tryCheck never blocks. blockingCheck is needed only
// if tryCheck returns errWouldBlock.
func newCheckFuncs(q Request) (tryCheck func() error, blockingCheck func(context.Context) error) {
	_, address, _ := strings.Cut(q.Check.Target, "://")
	switch q.Check.Kind {
	case process.CheckTCP:
		return newTCPCheck(address)
	case process.CheckUnix:
		if q.HostPath != nil {
			return newPrivateUnixCheck(address, q.HostPath), nil
		}
		return newUnixCheck(address), nil
	case process.CheckHTTP:
		return alwaysWouldBlock, newHTTPCheckFunc(q.Check.Target, q.Headers)
	case process.CheckCommand:
		return alwaysWouldBlock, (&command{run: q.Run, execError: q.ExecError}).wait
	}
	return func() error { return fmt.Errorf("%w: %s", ErrNotPerformed, q.Check) }, nil
}
