package acme

import "context"

// accounts holds what the concurrent orders of a node share.
type accounts struct {
	// turn is a lock, with which only one order creates the account. It also guards refusals.
	turn chan struct{}
	// refusals holds, by authority, the last refusal that applies to all names. Each order that it fails stores it.
	refusals map[string]refusal
}

// shareRefusal applies the refusal of one session to the later orders of all names.
func (a *accounts) shareRefusal(s *session) {
	a.turn <- struct{}{}
	a.refusals[s.client.Directory] = s.refusal
	<-a.turn
}

// ensureAccount returns the cluster's account. It creates one if there is none other than rejected, which may be zero.
func (o *Orderer) ensureAccount(ctx context.Context, s *session, deploy int64, rejected record) (record, error) {
	select {
	case o.accounts.turn <- struct{}{}:
		defer func() { <-o.accounts.turn }()
	case <-ctx.Done():
		return record{}, ctx.Err()
	}
	authority := s.client.Directory
	s.refusal = o.accounts.refusals[authority]
	if s.isRefused() {
		return record{}, s.refusal
	}
	stored := o.cluster.State().Records.get(accountKind, authority, "")
	if stored.PEM != "" && stored.PEM != rejected.PEM {
		return stored.record, nil
	}
	account, err := s.register(ctx)
	if err != nil {
		o.accounts.refusals[authority] = s.refusal
		return record{}, err
	}
	account.Deploy = deploy
	account.Time = o.cluster.State().Records.keyTime()
	o.log.Info("accepted the terms of the certificate authority", "authority", authority, "terms", account.Terms)
	return account, o.keep(ctx, account)
}
