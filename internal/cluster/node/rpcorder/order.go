package rpcorder

import (
	"context"
	"fmt"
	"net/http"
	"strconv"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rpc"
	"github.com/supvisors/supvisors/rules"
)

// Path is the URL path at which a node accepts the calls.
const Path = "/cluster/rpc"

const orderMethod = "cluster.order"

// wireOrder is the XML-RPC encoding of a cluster.Order.
type wireOrder struct {
	From string `xmlrpc:"from"`
	// Term is a decimal string, because XML-RPC integers have only 32 bits.
	Term      string  `xmlrpc:"term"`
	Action    int     `xmlrpc:"action"`
	Namespec  string  `xmlrpc:"namespec"`
	ExtraArgs string  `xmlrpc:"extra_args"`
	Until     float64 `xmlrpc:"until"`
	Again     bool    `xmlrpc:"again"`
	Cause     string  `xmlrpc:"cause"`
	Strategy  string  `xmlrpc:"strategy"`
}

func toWire(o cluster.Order) wireOrder {
	return wireOrder{
		From:      o.From,
		Term:      strconv.FormatUint(o.Term, 10),
		Action:    int(o.Action),
		Namespec:  o.Namespec.Group + ":" + o.Namespec.Process,
		ExtraArgs: o.ExtraArgs,
		Until:     o.Until,
		Again:     o.Again,
		Cause:     o.Cause.Kind.String(),
		Strategy:  o.Strategy.String(),
	}
}

// order converts w to a cluster.Order that is addressed to the node self.
func (w wireOrder) order(self string) (cluster.Order, error) {
	term, err := strconv.ParseUint(w.Term, 10, 64)
	if err != nil {
		return cluster.Order{}, fmt.Errorf("term: %w", err)
	}
	action := cluster.Action(w.Action)
	if action < cluster.StartProcess || action > cluster.ReadRules {
		return cluster.Order{}, fmt.Errorf("unknown action %d", w.Action)
	}
	why, err := cluster.ParseCauseKind(w.Cause)
	if err != nil {
		// Older nodes may send no known cause. The cause and the strategy are only recorded, so defaults are
		// safe.
		why = cluster.ByRequest
	}
	strategy, err := rules.ParseStartingStrategy(w.Strategy)
	if err != nil {
		strategy = rules.Config
	}
	return cluster.Order{
		From:      w.From,
		To:        self,
		Term:      term,
		Action:    action,
		Namespec:  process.ParseNamespec(w.Namespec),
		ExtraArgs: w.ExtraArgs,
		Until:     w.Until,
		Again:     w.Again,
		Cause:     cluster.Cause{Kind: why},
		Strategy:  strategy,
	}, nil
}

// Encode returns the body of the request that sends an order.
func Encode(o cluster.Order) ([]byte, error) { return rpc.EncodeCall(orderMethod, toWire(o)) }

// NewHandler returns a handler that decodes orders for the node self and passes them to handle. An error from handle
// becomes the fault of the call.
func NewHandler(self string, handle func(cluster.Order) error) http.Handler {
	table, err := rpc.NewTable(rpc.Method{
		Name: orderMethod, Doc: "Carry out an order of another node.", Access: rpc.Admin,
		Params: []rpc.Param{{Name: "order", Kind: rpc.Struct, Doc: "sender, term, action and process"}},
		Result: rpc.Result{Kind: rpc.Boolean, Doc: "always true unless error", Type: false},
		Fn: func(_ context.Context, args rpc.Args) (any, error) {
			var wire wireOrder
			if err := rpc.Assign(&wire, args.Struct(0)); err != nil {
				return nil, rpc.NewFault(rpc.IncorrectParameters, err.Error())
			}
			o, err := wire.order(self)
			if err != nil {
				return nil, rpc.NewFault(rpc.IncorrectParameters, err.Error())
			}
			return true, handle(o)
		},
	})
	if err != nil {
		// The method definition is constant, so an error is a programming mistake.
		panic(err)
	}
	return &rpc.Handler{Table: table}
}
