package node

import (
	"context"
	"errors"
	"io"
	"net/http"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/cluster/node/rpcorder"
	"github.com/supvisors/supvisors/internal/lib/legacy"
	"github.com/supvisors/supvisors/rpc"
)

// This file supports peers of earlier releases, which do not advertise gossip.Meta.Orders. Those peers send and
// accept orders by XML-RPC.

// maxOldAnswer limits the size of the response to such an order, in bytes.
const maxOldAnswer = 64 << 10

// oldOrders returns the handler for XML-RPC orders from peers of earlier releases.
func (n *Node) oldOrders() http.Handler {
	return rpcorder.NewHandler(n.cfg.Core.Self, func(o cluster.Order) error {
		err := n.handleOrder(o)
		if refused, ok := errors.AsType[refusal](err); ok {
			return rpc.NewFault(rpc.BadSupvisorsState, refused.Text)
		}
		return err
	})
}

// deliverOldOrder sends an order by XML-RPC to a peer of an earlier release, and returns the result.
func (n *Node) deliverOldOrder(ctx context.Context, o cluster.Order) error {
	body, err := rpcorder.Encode(o)
	if err != nil {
		return err
	}
	resp, err := n.sendSigned(ctx, n.client, http.MethodPost, o.To, rpcorder.Path, body)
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

// legacyRefusal classifies the refusal of a peer that runs an earlier release and sends only a text.
func legacyRefusal(text string) refusal {
	if legacy.IsAlreadyStarted(text) {
		return refusal{Text: text, Kind: refusedAlreadyStarted}
	}
	return refusal{Text: text, Kind: refusedOther}
}
