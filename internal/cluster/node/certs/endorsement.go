package certs

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/rand"
	"crypto/sha256"
	"crypto/x509"
	"errors"
	"maps"
)

// ErrUnlisted rejects a certificate that a revoked holder of the CA key may have signed.
var ErrUnlisted = errors.New("a node with the key of the authority was revoked, " +
	"and no remaining member is known to have enrolled this host: run supvisors join there with a new token")

// maxEndorsementChain limits the signatures that are verified for one key.
const maxEndorsementChain = 32

// An Endorsement proves which member has enrolled a node. The member signs it with its own key, so it still means
// something after the CA key was stolen.
type Endorsement struct {
	// Signer is the member's public key in DER.
	Signer    []byte `json:"signer"`
	Signature []byte `json:"signature"`
}

// Endorse returns the proof that n has enrolled the node with the given key fingerprint.
func (n *Node) Endorse(key string) (Endorsement, error) {
	signature, err := n.signer.Sign(rand.Reader, endorsementDigest(key), crypto.SHA256)
	return Endorsement{Signer: n.cert.Load().Leaf.RawSubjectPublicKeyInfo, Signature: signature}, err
}

func endorsementDigest(key string) []byte {
	sum := sha256.Sum256([]byte("supvisors endorsement of " + key))
	return sum[:]
}

func (e Endorsement) isValidFor(key string) bool {
	parsed, _ := x509.ParsePKIXPublicKey(e.Signer) // After an error, the type assertion fails.
	public, ok := parsed.(*ecdsa.PublicKey)
	return ok && ecdsa.VerifyASN1(public, endorsementDigest(key), e.Signature)
}

// WithEndorsements returns a copy of s with the valid endorsements that s lacks for its nodes, and reports whether
// there were any.
func (s Shared) WithEndorsements(offered map[string]Endorsement) (merged Shared, changed bool) {
	added := map[string]Endorsement{}
	for key, e := range offered {
		if _, exists := s.Endorsements[key]; !exists && s.knows(key) && e.isValidFor(key) {
			added[key] = e
		}
	}
	if len(added) == 0 {
		return s, false
	}
	maps.Copy(added, s.Endorsements)
	s.Endorsements = added
	return s, true
}

// knows reports whether key belongs to a member or to a revoked node.
func (s Shared) knows(key string) bool {
	_, isMember := s.Nodes[key]
	_, isRevoked := s.Revoked[key]
	return isMember || isRevoked
}

// hasEnrolled reports whether the node with the given key has enrolled another node, for which it needed the CA key.
func (s Shared) hasEnrolled(key string) bool {
	for _, e := range s.Endorsements {
		if fingerprint(e.Signer) == key {
			return true
		}
	}
	return false
}

// IsUnlisted reports whether key must be refused although the CA has signed it. After a holder of the CA key was
// revoked, that applies to every key that s does not know.
func (s Shared) IsUnlisted(key string) bool { return !s.knows(key) && len(s.RevokedHolders()) > 0 }

func (n *Node) isUnlisted(cert *x509.Certificate) bool {
	return n.Unlisted != nil && n.Unlisted(KeyOf(cert))
}

// sponsorOf follows endorsements from key to the first node that s knows, and returns that node's key, or "".
func (s Shared) sponsorOf(key string, endorsements map[string]Endorsement) string {
	for range maxEndorsementChain {
		e := endorsements[key]
		if !e.isValidFor(key) {
			break
		}
		key = fingerprint(e.Signer)
		if s.knows(key) {
			return key
		}
	}
	return ""
}

// IsEndorsed reports whether the endorsements prove that a remaining member has enrolled key, directly or through
// nodes that s does not know yet.
func (s Shared) IsEndorsed(key string, endorsements map[string]Endorsement) bool {
	sponsor, isMember := s.Nodes[s.sponsorOf(key, endorsements)]
	return isMember && !sponsor.Removed
}

// RevokeLateEnrollments returns a copy of a peer's state that revokes the hosts that a revoked node has
// enrolled and that s does not list. The peer may have met such a host before it learned of the revocation.
func (s Shared) RevokeLateEnrollments(peer Shared) Shared {
	for key, m := range peer.Nodes {
		if !s.IsUnlisted(key) {
			continue
		}
		if _, isRevoked := s.Revoked[s.sponsorOf(key, peer.Endorsements)]; isRevoked {
			peer = peer.Revoke(key, m)
		}
	}
	return peer
}
