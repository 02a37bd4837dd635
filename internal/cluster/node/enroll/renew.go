package enroll

import (
	"context"
	"errors"
	"time"

	"github.com/supvisors/supvisors/internal/cluster/node/certs"
	"github.com/supvisors/supvisors/internal/lib/wakeup"
)

// A failed renewal is retried after the certificate's lifetime divided by retryDivisor. A peer that comes back
// online is asked immediately.
const retryDivisor = 60

// minRetry is the minimum pause between two renewal attempts.
const minRetry = time.Second

func (k *Manager) isRenewalDue() bool { return !time.Now().Before(k.Node.RenewAt()) }

// runRenewals renews the certificate whenever it is due, locally or through a peer, until ctx ends.
func (k *Manager) runRenewals(ctx context.Context) {
	timer := time.NewTimer(time.Until(k.Node.RenewAt()))
	defer timer.Stop()
	for {
		select {
		case <-timer.C:
		case <-k.clockChanged:
		case <-ctx.Done():
			return
		}
		if k.isRenewalDue() && k.ExclusionReason() == nil && !k.renewLocally() {
			k.syncAll(ctx, k.Others())
		}
		pause := time.Until(k.Node.RenewAt())
		if pause <= 0 {
			pause = max(k.Node.Lifetime()/retryDivisor, minRetry)
			k.log.Warn("certificate of this node is not renewed yet: no node with "+certs.AuthorityKey+" is in reach",
				"ends", k.Node.ExpiresAt())
		}
		timer.Reset(pause)
	}
}

// ClockSet reschedules the next renewal after the wall clock has jumped. Certificates expire by the wall clock,
// whereas timers use the monotonic clock.
func (k *Manager) ClockSet() {
	wakeup.Send(k.clockChanged)
}

// renewLocally renews the certificate if this node has the CA key, and reports whether it succeeded.
func (k *Manager) renewLocally() bool {
	request, err := k.Node.RenewalRequest()
	var cert []byte
	if err == nil {
		cert, err = k.sign(request, k.Node.Key(), k.Node.Nick())
	}
	if err == nil {
		err = k.installCertificate(cert)
	}
	if err != nil && !errors.Is(err, certs.ErrNoAuthority) {
		k.log.Error("certificate of this node is not renewed, "+
			"because requesting or installing the new one failed", "error", err)
	}
	return err == nil
}

// sign issues a renewed certificate. The request must have the given key and nick, so that a node cannot change
// its identity by renewing.
func (k *Manager) sign(request []byte, key, nick string) ([]byte, error) {
	// A removed node renews certificates only until a member has the key, so that its removal causes no outage.
	if k.IsRemoved() && len(k.Shared().Holders()) > 0 {
		return nil, certs.ErrNoAuthority
	}
	authority, err := certs.OpenAuthority(k.folder.Path(""))
	if err != nil {
		return nil, err
	}
	name, requested, err := certs.NameOf(request)
	if err == nil && (name != nick || requested != key) {
		err = errors.New("the certificate request belongs to another node")
	}
	if err == nil && k.Node.IsRotating() {
		err = k.checkMayRotate(key)
	}
	if err != nil {
		return nil, err
	}
	return authority.Sign(request, k.Node.Lifetime())
}

// installCertificate starts using a renewed certificate and saves it to disk.
func (k *Manager) installCertificate(cert []byte) error {
	k.mu.Lock()
	defer k.mu.Unlock()
	if err := k.Node.Use(cert); err != nil {
		return err
	}
	k.log.Info("certificate of this node was renewed", "ends", k.Node.ExpiresAt())
	if err := k.folder.Write(certs.NodeCert, cert); err != nil {
		k.log.Error("cannot save the certificate of this node", "error", err)
	}
	return nil
}
