package gossip

// memberlist gives a name to another address one second after it has declared the node dead, which a short network
// fault or an upgrade in place can cause. The run at that address, the successor, may be a clone. So this node keeps
// probing and following the run that it knows, and turns to the successor only when that run has left.

// deferSuccessor sets the latest gossip about a peer aside if it describes a successor, and reports whether it did.
func (p *peer) deferSuccessor(latest member) bool {
	p.successor = nil
	isOtherHost := latest.addr != p.addr && latest.meta.Epoch != p.meta.Epoch
	if p.IsJoined && p.isDeclaredDead && isOtherHost {
		p.successor = &latest
	}
	return p.successor != nil
}

// adoptSuccessor considers the gossip that deferSuccessor has set aside again, if there is any.
func (l *loop) adoptSuccessor(p *peer) {
	if successor := p.successor; successor != nil {
		p.successor = nil
		l.handleMemberJoined(*successor)
	}
}
