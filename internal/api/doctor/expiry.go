package doctor

import (
	"cmp"
	"crypto/sha256"
	"crypto/x509"
	"fmt"
	"slices"
	"strings"
	"time"
)

const (
	oneDay = 24 * time.Hour
	// MinTokenLifetime is the shortest lifetime of a token that counts as a Credential. Shorter ones are meant to expire.
	MinTokenLifetime = 7 * oneDay
	// maxExpiringTokens limits the problems about tokens to those that expire first. Expired ones count separately.
	maxExpiringTokens = 20
	// authorityKey is the resource without which no certificate of a node is renewed.
	authorityKey Resource = "authority key"
)

// CredentialKind says what a Credential is. Its values are labels of metrics.
type CredentialKind string

// These are the kinds of a Credential.
const (
	NodeCertificate      CredentialKind = "node"
	AuthorityCertificate CredentialKind = "authority"
	PortCertificate      CredentialKind = "certfile"
	PortAuthority        CredentialKind = "ca_certs"
	SigningCertificate   CredentialKind = "trust"
	AccessToken          CredentialKind = "token"
)

// A Credential is a certificate or a token that stops working at a known time.
type Credential struct {
	Kind CredentialKind
	// Name is a nick, a file or the name of a token. On one node, it is unique within its kind.
	Name            string
	Issued, Expires time.Time
	// Holders has the nicks of the nodes that can renew a NodeCertificate.
	Holders []string
	// fingerprint identifies a certificate that several nodes may use.
	fingerprint string
}

// CertificateCredential describes a certificate in the named file.
func CertificateCredential(kind CredentialKind, file string, cert *x509.Certificate) Credential {
	return Credential{
		Kind:        kind,
		Name:        file,
		Issued:      cert.NotBefore,
		Expires:     cert.NotAfter,
		fingerprint: fmt.Sprintf("%.8x", sha256.Sum256(cert.Raw)),
	}
}

// notice returns how long before its expiry c becomes a problem. Nodes and ACME clients renew a certificate when a
// third of its lifetime remains, so it reaches the last quarter only if that has failed.
func (c Credential) notice() time.Duration {
	quarter := c.Expires.Sub(c.Issued) / 4
	switch c.Kind {
	case NodeCertificate:
		return quarter
	case AccessToken:
		return min(max(quarter, MinTokenLifetime), 14*oneDay)
	case AuthorityCertificate, PortAuthority:
		return min(quarter, 180*oneDay)
	default:
		return min(quarter, 30*oneDay)
	}
}

// IsDue reports whether c has expired, or expires so soon that a user must act.
func (c Credential) IsDue(now time.Time) bool { return c.Expires.Sub(now) < c.notice() }

// ExpiringCredentials returns one problem for each credential that is due.
func ExpiringCredentials(all []Credential, now time.Time) (found []Problem) {
	due := slices.DeleteFunc(slices.Clone(all), func(c Credential) bool { return !c.IsDue(now) })
	slices.SortStableFunc(due, func(a, b Credential) int { return a.Expires.Compare(b.Expires) })
	tokens := map[bool]int{}
	for _, c := range due {
		if c.Kind == AccessToken {
			isValid := now.Before(c.Expires)
			tokens[isValid]++
			if tokens[isValid] > maxExpiringTokens {
				continue
			}
		}
		p := c.problem(now)
		// A self-signed certificate may be in both certfile and ca_certs.
		if !slices.ContainsFunc(found, func(other Problem) bool { return other.Instance == p.Instance }) {
			found = append(found, p)
		}
	}
	return found
}

func (c Credential) problem(now time.Time) Problem {
	p := Problem{
		Severity: Warning,
		Check:    Expiry,
		Instance: cmp.Or(c.fingerprint, string(c.Kind)+" "+c.Name),
		Shared:   c.Kind != NodeCertificate,
	}
	verb := " expires on "
	if !now.Before(c.Expires) {
		verb = " expired on "
		p.Severity = Error
	}
	deadline := verb + c.Expires.UTC().Format("2006-01-02 15:04 MST")
	switch c.Kind {
	case NodeCertificate:
		p.Problem = "the certificate of " + c.Name + " was not renewed, and" + deadline
		p.Impact = "other nodes and clients refuse a node whose certificate has expired"
		p.Hint = "connect the node to one that has the key of the certificate authority (" +
			cmp.Or(strings.Join(c.Holders, ", "), "none") +
			"); if that key is lost, run supervisorctl rotate-authority"
		p.CausedBy = []Resource{authorityKey}
	case AuthorityCertificate:
		p.Problem = "the certificate of the cluster's authority" + deadline
		p.Impact = "without a valid authority, all nodes refuse each other"
		p.Hint = "replace it with supervisorctl rotate-authority"
		p.Command = "supervisorctl rotate-authority"
	case PortCertificate, PortAuthority:
		p.Problem = "the certificate that the daemon has loaded from " + c.Name + deadline
		p.Impact = "TLS connections fail with an expired certificate"
		p.Hint = "renew the file; supervisorctl upgrade then loads it without stopping a program"
	case SigningCertificate:
		p.Problem = "the certificate " + c.Name + " in the trust store" + deadline
		p.Impact = "the daemon refuses files that were signed with an expired certificate"
		p.Hint = "add a new certificate, sign the files with its key, and delete this one"
	case AccessToken:
		p.Problem = "the token " + c.Name + deadline
		p.Severity = Warning // An expired token may have no users left.
		p.Impact = "logins and scripts with an expired token are refused"
		p.Hint = "make another with supervisorctl token create (--login for a login), " +
			"then run supervisorctl token revoke " + c.Name
	}
	return p
}

// NoHolder reports that no member of the cluster has the CA key. That is an error once a renewal is overdue.
func NoHolder(isRenewalOverdue bool) Problem {
	p := Problem{
		Severity: Warning,
		Check:    Expiry,
		Problem:  "no member has the key of the authority, ca.key, so no certificate is renewed and no host can join",
		Impact:   "the cluster splits when the certificates of its nodes expire",
		Hint:     "run supervisorctl rotate-authority, or copy ca.key from a backup into the state folder of a member",
		Command:  "supervisorctl rotate-authority",
		Instance: string(authorityKey),
		Shared:   true,
		Breaks:   []Resource{authorityKey},
	}
	if isRenewalOverdue {
		p.Severity = Error
	}
	return p
}
