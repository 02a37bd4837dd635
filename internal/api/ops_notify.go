package api

import (
	"context"
	"errors"
	"fmt"

	"github.com/supvisors/supvisors/internal/api/doctor"
	"github.com/supvisors/supvisors/internal/api/param"
	"github.com/supvisors/supvisors/rpc"
)

// Receivers tests the notification receivers that the [notify:x] sections of this node configure.
type Receivers interface {
	// SendTest sends a test message to one receiver. It returns nil only if the receiver has accepted the message.
	// The error contains no secrets.
	SendTest(ctx context.Context, name string) error
	// Probe returns a problem for each receiver that accepts no connection. It sends no message.
	Probe(ctx context.Context) []doctor.Problem
}

// ErrNoReceiver is the error of [Receivers.SendTest] for an unknown name.
var ErrNoReceiver = errors.New("no such receiver")

// notifyMethods returns the RPC method that sends a test notification. It requires the admin role, because it
// can run a command as the daemon's user and can page the person on call.
func notifyMethods(receivers Receivers) []rpc.Method {
	return []rpc.Method{{
		Name:   "ops.notify_test",
		Doc:    "Send a test notification. True means that the receiver accepted it.",
		Access: rpc.Admin,
		Params: []rpc.Param{{Name: "receiver", Kind: rpc.String, Doc: "the NAME of a section [notify:NAME]"}},
		Result: param.AlwaysTrue,
		Fn: func(ctx context.Context, a rpc.Args) (any, error) {
			name := a.String(0)
			err := receivers.SendTest(ctx, name)
			switch {
			case errors.Is(err, ErrNoReceiver):
				return nil, rpc.NewFault(rpc.BadName,
					fmt.Sprintf("this node has no section [notify:%s]; if it is new, run supervisorctl reread", name))
			case err != nil:
				return nil, rpc.NewFault(rpc.Failed,
					fmt.Sprintf("[notify:%s] did not accept the message: %v", name, err))
			}
			return true, nil
		},
	}}
}
