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

func (m *Manager) isRenewalDue() bool { return !time.Now().Before(m.Node.RenewAt()) }

// runRenewals renews the certificate whenever it is due, locally or through a peer, until ctx ends.
func (m *Manager) runRenewals(ctx context.Context) {
	timer := time.NewTimer(time.Until(m.Node.RenewAt()))
	defer timer.Stop()
	for {
		select {
		case <-timer.C:
		case <-m.clockChanged:
		case <-ctx.Done():
			return
		}
		if m.isRenewalDue() && m.ExclusionReason() == nil && !m.renewLocally() {
			m.syncAll(ctx, m.Others())
		}
		pause := time.Until(m.Node.RenewAt())
		if pause <= 0 {
			pause = max(m.Node.Lifetime()/retryDivisor, minRetry)
			m.log.Warn("certificate of this node is not renewed yet: no node with "+certs.AuthorityKey+" is in reach",
				"ends", m.Node.ExpiresAt())
		}
		timer.Reset(pause)
	}
}

// ClockSet reschedules the next renewal after the wall clock has jumped. Certificates expire by the wall clock,
// whereas timers use the monotonic clock.
func (m *Manager) ClockSet() {
	wakeup.Send(m.clockChanged)
}

// renewLocally renews the certificate if this node has the CA key, and reports whether it succeeded.
func (m *Manager) renewLocally() bool {
	request, err := m.Node.RenewalRequest()
	var cert []byte
	if err == nil {
		cert, err = m.sign(request, m.Node.Key(), m.Node.Nick())
	}
	if err == nil {
		err = m.installCertificate(cert)
	}
	if err != nil && !errors.Is(err, certs.ErrNoAuthority) {
		m.log.Error("certificate of this node is not renewed, "+
			"because requesting or installing the new one failed", "error", err)
	}
	return err == nil
}

// sign issues a renewed certificate. The request must have the given key and nick, so that a node cannot change
// its identity by renewing.
func (m *Manager) sign(request []byte, key, nick string) ([]byte, error) {
	// A removed node renews certificates only until a member has the key, so that its removal causes no outage.
	if m.IsRemoved() && len(m.Shared().Holders()) > 0 {
		return nil, certs.ErrNoAuthority
	}
	authority, err := certs.OpenAuthority(m.folder.Path(""))
	if err != nil {
		return nil, err
	}
	name, requested, err := certs.NameOf(request)
	if err == nil && (name != nick || requested != key) {
		err = errors.New("the certificate request belongs to another node")
	}
	if err == nil && m.Node.IsRotating() {
		err = m.checkMayRotate(key)
	}
	if err != nil {
		return nil, err
	}
	return authority.Sign(request, m.Node.Lifetime())
}

// installCertificate starts using a renewed certificate and saves it to disk.
func (m *Manager) installCertificate(cert []byte) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	if err := m.Node.Use(cert); err != nil {
		return err
	}
	m.log.Info("certificate of this node was renewed", "ends", m.Node.ExpiresAt())
	if err := m.folder.Write(certs.NodeCert, cert); err != nil {
		m.log.Error("cannot save the certificate of this node", "error", err)
	}
	return nil
}
