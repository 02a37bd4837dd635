package acme

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"time"

	"github.com/supvisors/supvisors/internal/apps/ingress/route"
	"github.com/supvisors/supvisors/internal/lib/wakeup"
)

// interruptedNode is the value of order.Node for an abandoned order. It never matches the name of a real node.
const interruptedNode = "(interrupted)"

// order places one order, and stores its result. The cluster learns of the order before the authority does, so that it
// counts even if this node is lost. Of two nodes that begin at the same time, only one keeps its record and continues.
func (o *Orderer) order(ctx context.Context, s State, n Need) error {
	current := s.Records.get(certificateKind, s.Authority, n.Name)
	attempt := s.Records.get(orderKind, s.Authority, n.Name).record
	attempt.beginAttempt(time.Now())
	attempt.Deploy = max(attempt.Deploy, n.Deploy)
	attempt.Order.Node = s.Self
	attempt.Order.Challenge = route.Challenge{}
	if err := o.store(ctx, attempt); err != nil {
		return err
	}
	result := record{recordID: attempt.recordID, Time: attempt.Time, Deploy: attempt.Deploy}
	if o.cluster.State().Records.get(certificateKind, s.Authority, n.Name).PEM != current.PEM {
		return o.store(ctx, result) // This node had been behind its peers.
	}

	session := newSession(s.Authority, o.transport)
	issued, err := o.obtain(ctx, session, attempt, current)
	result.Time = time.Now()
	switch {
	case err == nil:
		o.log.Info("certificate obtained", "domain", n.Name, "authority", s.Authority)
		return o.keep(ctx, issued, result)
	case ctx.Err() != nil, errors.Is(err, errOverwritten):
		return err
	}
	result.Order = order{
		Attempts:             attempt.Order.Attempts,
		Failure:              describeFailure(err),
		RetryAfter:           session.refusal.until,
		RenewAt:              attempt.Order.RenewAt,
		FirstAttempt:         attempt.Order.FirstAttempt,
		NeedsExternalAccount: errors.Is(err, errExternalAccount),
	}
	o.log.Warn("certificate order failed", "domain", n.Name, "reason", result.Order.Failure)
	return o.keep(ctx, result)
}

// keep stores the records from the authority's response. It always tries once, and retries until ctx is done.
func (o *Orderer) keep(ctx context.Context, records ...record) error {
	for {
		err := o.store(context.WithoutCancel(ctx), records...)
		if err == nil || ctx.Err() != nil {
			return err
		}
		wakeup.Sleep(ctx, storeRetry)
	}
}

// obtain returns the record of the certificate that follows current.
func (o *Orderer) obtain(ctx context.Context, s *session, attempt record, current storedRecord) (record, error) {
	if current.certificate == nil && o.cluster.State().Records.size() > maxStoredBytes {
		return record{}, fmt.Errorf("the certificates of the cluster exceed %d MiB: use fewer names", maxStoredBytes>>20)
	}
	ctx, cancel := context.WithTimeout(ctx, orderTimeout)
	defer cancel()
	present := func(ctx context.Context, c route.Challenge) error {
		attempt.Order.Challenge = c
		if err := o.store(ctx, attempt); err != nil {
			return err
		}
		o.cluster.SyncIngresses(ctx)
		return nil
	}
	var rejected record
	for {
		account, err := o.ensureAccount(ctx, s, attempt.Deploy, rejected)
		if err != nil {
			return record{}, err
		}
		// A later attempt names no predecessor, because that may be what the authority has refused.
		var replaced *Certificate
		if attempt.Order.Attempts == 1 && current.AccountURL == account.AccountURL {
			replaced = current.certificate
		}
		c, err := s.obtain(ctx, account, attempt.Name, replaced, present)
		switch {
		case err == nil:
			arrival := o.cluster.State().Records.keyTime()
			issued := record{recordID: current.recordID, Time: arrival, PEM: c.PEM.Reveal(), AccountURL: account.AccountURL}
			return issued, nil
		case rejected.PEM == "" && s.needsNewAccount(ctx, account, err):
			rejected = account
			continue
		case s.refusal.status == http.StatusServiceUnavailable:
			o.accounts.shareRefusal(s)
		}
		return record{}, err
	}
}
