package enroll

import (
	"errors"
	"fmt"
	"net/http"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/cluster/node/certs"
	"github.com/supvisors/supvisors/internal/lib/disk"
)

// These are the names of the steps of a rotation, in their order. The survey changes nothing.
const (
	stepSurvey = "survey"
	stepTrust  = "trust"
	stepUse    = "use"
	stepDrop   = "drop"
)

var errRotationUnfinished = errors.New("no host can join while the authority is being replaced: " +
	"let supervisorctl rotate-authority finish or run it again, and then create a join token")

// rotationStep asks a node to carry out one step of a rotation. Certificates and keys are in PEM.
type rotationStep struct {
	Name string `json:"name"`
	// Authority is the certificate of the new authority.
	Authority string `json:"authority,omitempty"`
	// Certificate is the node's new certificate, and Key is the CA key if the node is to have it. Both are for stepUse.
	Certificate string `json:"certificate,omitempty"`
	Key         string `json:"key,omitempty"`
	// Renewed has the keys of all participants, for stepDrop.
	Renewed []string `json:"renewed,omitempty"`
}

// rotationStatus describes a node after a step.
type rotationStatus struct {
	// Bundle has the authorities that the node trusts, and Request asks for its certificate. Both are in PEM.
	Bundle   string `json:"bundle"`
	Request  string `json:"request"`
	IsHolder bool   `json:"holder,omitempty"`
	// Members has the keys of the nodes that are neither removed nor revoked.
	Members []string `json:"members"`
}

// serveRotationStep carries out a step for the node with the given key, whose certificate may have expired.
func (m *Manager) serveRotationStep(w http.ResponseWriter, step rotationStep, from string) {
	status, err := m.applyStep(step, from)
	if err != nil {
		http.Error(w, err.Error(), http.StatusConflict)
		return
	}
	reply(w, message{RotationStatus: &status})
}

// checkMayRotate returns an error unless key belongs to a member. A certificate is not enough, because a thief of the
// old CA key can sign one.
func (m *Manager) checkMayRotate(key string) error {
	if member, isListed := m.Shared().Nodes[key]; !isListed || member.Removed {
		return errors.New("only members of the cluster take part in replacing its authority")
	}
	return m.ExclusionReason()
}

// applyStep carries out a step for the node with the given key. If it succeeds, the change is on disk.
func (m *Manager) applyStep(step rotationStep, from string) (rotationStatus, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	err := m.checkMayRotate(from)
	if err == nil && step.Name != stepSurvey {
		err = m.changeAuthority(step)
	}
	if err != nil {
		return rotationStatus{}, err
	}
	request, err := m.Node.RenewalRequest()
	status := rotationStatus{Bundle: string(m.Node.Bundle().PEM()), Request: string(request), IsHolder: m.hasAuthorityKey()}
	for key, member := range m.Shared().Nodes {
		if !member.Removed {
			status.Members = append(status.Members, key)
		}
	}
	return status, err
}

// changeAuthority carries out a step other than the survey. The caller must hold m.mu.
func (m *Manager) changeAuthority(step rotationStep) error {
	next, err := certs.ParseBundle([]byte(step.Authority))
	switch {
	case err != nil:
	case step.Name == stepTrust:
		err = m.Node.AddAuthority(next)
	case next.Fingerprint() != m.Node.Bundle().Fingerprint():
		err = certs.ErrSuperseded
	case step.Name == stepUse:
		return m.useAuthority(step)
	case step.Name == stepDrop:
		err = m.Node.DropOldAuthorities(step.Renewed)
		m.Conns.CloseDistrusted()
		if err == nil {
			m.unlistLeftOutHolders(step.Renewed)
		}
	default:
		err = fmt.Errorf("a rotation has no step %q in this release of supvisors: "+
			"run the same release on all nodes", step.Name)
	}
	if err != nil {
		return err
	}
	m.log.Info("trusted authorities have changed", "count", len(m.Node.Bundle()), "newest", next.Fingerprint())
	return m.folder.Write(certs.AuthorityCert, m.Node.Bundle().PEM())
}

// unlistLeftOutHolders records that only the renewed nodes can have the new CA key, so that the cluster replaces a holder
// that has missed the rotation. The caller must hold m.mu.
func (m *Manager) unlistLeftOutHolders(renewed []string) {
	for key, member := range m.Shared().Holders() {
		if !slices.Contains(renewed, key) {
			member.Authority = false
			member.Change++
			m.store(m.Shared().With(key, member))
		}
	}
	m.keyDeletedAt = time.Time{} // No user has deleted these keys, so the refill need not wait.
}

// useAuthority installs the node's new certificate, and replaces or deletes the CA key. The caller must hold m.mu.
func (m *Manager) useAuthority(step rotationStep) error {
	// The owner of an old join token could put the new fingerprint into it.
	err := m.folder.Save(TokensFile, tokensRecord{Tokens: certs.Tokens{}})
	if err != nil {
		return err
	}
	m.publishJoinRecords(certs.Tokens{}.Records(m.Node.Key(), m.Shared().JoinTokens))
	if path := m.folder.Path(certs.AuthorityKey); step.Key == "" {
		err = disk.Remove(path)
	} else {
		err = disk.Replace(path, []byte(step.Key), 0o600) // Folder.Write would keep a second copy.
	}
	if err != nil {
		return err
	}
	m.listAsHolder(step.Key != "")
	if err := m.Node.Use([]byte(step.Certificate)); err != nil {
		return err
	}
	return m.folder.Write(certs.NodeCert, []byte(step.Certificate))
}
