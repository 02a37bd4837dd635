package node

import (
	"context"
	"net"
)

// UseNetwork makes a node that has not started open all its connections with dial.
func (n *Node) UseNetwork(dial func(ctx context.Context, network, address string) (net.Conn, error)) error {
	n.pool.Dial = dial
	n.cfg.Gossip.Dial = dial
	n.membership.Load().stop()
	s, err := n.newMembership(0, nil)
	n.membership.Store(s)
	return err
}
