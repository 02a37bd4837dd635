package fallback

import (
	"context"
	"errors"

	"github.com/supvisors/supvisors/internal/api/control"
	"github.com/supvisors/supvisors/rpc"
)

// NewRunner returns a runner that works with any server.
func NewRunner(call control.CallFunc) control.Runner {
	return control.Runner{Call: func(ctx context.Context, node, method string, out any, args ...any) error {
		err := call(ctx, node, method, out, args...)
		if list, isLocate := out.(*[]control.Location); isLocate && isFault(err, rpc.UnknownMethod) {
			*list, err = locateBySupvisors(ctx, call)
		}
		return err
	}}
}

func isFault(err error, code int) bool {
	fault, ok := errors.AsType[*rpc.Fault](err)
	return ok && fault.Code == code
}
