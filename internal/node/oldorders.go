package node

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strconv"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rpc"
	"github.com/supvisors/supvisors/rules"
)

// This file supports peers of earlier releases, which do not advertise gossip.Meta.Orders. Those peers send and
// accept orders by XML-RPC.

const (
	oldOrdersPath = "/cluster/rpc"
	orderMethod   = "cluster.order"
	maxOldAnswer  = 64 << 10 // The limit is in bytes.
)

// oldOrder is the XML-RPC encoding of a cluster.Order.
type oldOrder struct {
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

func toOld(o cluster.Order) oldOrder {
	return oldOrder{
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
func (w oldOrder) order(self string) (cluster.Order, error) {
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

// oldOrders returns the handler for XML-RPC orders from peers of earlier releases.
func (n *Node) oldOrders() http.Handler {
	table, err := rpc.NewTable(rpc.Method{
		Name: orderMethod, Doc: "Carry out an order of another node.", Access: rpc.Admin,
		Params: []rpc.Param{{Name: "order", Kind: rpc.Struct, Doc: "sender, term, action and process"}},
		Result: rpc.Result{Kind: rpc.Boolean, Doc: "always true unless error", Type: false},
		Fn: func(_ context.Context, args rpc.Args) (any, error) {
			var wire oldOrder
			if err := rpc.Assign(&wire, args.Struct(0)); err != nil {
				return nil, rpc.NewFault(rpc.IncorrectParameters, err.Error())
			}
			o, err := wire.order(n.cfg.Core.Self)
			if err != nil {
				return nil, rpc.NewFault(rpc.IncorrectParameters, err.Error())
			}
			err = n.handleOrder(o)
			if refused, ok := errors.AsType[refusal](err); ok {
				return nil, rpc.NewFault(rpc.BadSupvisorsState, refused.Text)
			}
			return true, err
		},
	})
	if err != nil {
		// The method definition is constant, so an error is a programming mistake.
		panic(err)
	}
	return &rpc.Handler{Table: table}
}

// deliverOldOrder sends an order by XML-RPC to a peer of an earlier release, and returns the result.
func (n *Node) deliverOldOrder(ctx context.Context, o cluster.Order) error {
	body, err := rpc.EncodeCall(orderMethod, toOld(o))
	if err != nil {
		return err
	}
	resp, err := n.sendSigned(ctx, n.orderClient, http.MethodPost, o.To, oldOrdersPath, body)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	answer, err := io.ReadAll(io.LimitReader(resp.Body, maxOldAnswer))
	switch {
	case err != nil:
		return err
	case resp.StatusCode != http.StatusOK:
		return errors.New(resp.Status)
	}
	_, err = rpc.DecodeReply(answer)
	if fault, failed := errors.AsType[*rpc.Fault](err); failed {
		return legacyRefusal(fault.Text)
	}
	return err
}
