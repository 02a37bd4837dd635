package login

import (
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/lib/hostport"
	"github.com/supvisors/supvisors/internal/lib/secret"
)

// Prefix makes login strings recognizable to people and to secret scanners.
const Prefix = secret.LoginPrefix

// Login is the content of a login string.
type Login struct {
	Nodes []Node `json:"nodes"`
	Trust Trust  `json:"trust"`
	// TokenName is the name under which an admin can revoke Token.
	TokenName string `json:"token_name"`
	Token     string `json:"token"`
	// Addresses lists the addresses that the creator of the login string had added to their context, such as the public
	// address of a server behind NAT. The field is encoded only in a login string. A context stores the addresses
	// outside its Login.
	Addresses []string `json:"-"`
}

// loginString is the JSON form of a login in a string. Clients that do not know the addresses ignore them.
type loginString struct {
	Login
	Addresses []string `json:"addresses,omitempty"`
}

// Node is the name and the address of a daemon.
type Node struct {
	Name string `json:"name" xmlrpc:"name"`
	// Address has the form "host:port".
	Address string `json:"address" xmlrpc:"address"`
}

// Trust says how a client recognizes the nodes. The zero value requires a certificate that is valid for the host name,
// from an authority that the client's system knows.
type Trust struct {
	// Authority is the fingerprint of the cluster's own authority. If it is set, no other authority counts.
	Authority string `json:"authority,omitempty"`
	// Successors has the fingerprints of the authorities of unfinished rotations that this client has started, oldest
	// first. The client trusts them in addition to Authority.
	Successors []string `json:"successors,omitempty"`
	// Revoked has the fingerprints of the public keys of revoked nodes.
	Revoked []string `json:"revoked,omitempty"`
	// Certificate is the fingerprint of the certificate in the option certfile, which needs no known authority.
	Certificate string `json:"certificate,omitempty"`
	// PlainHTTP is true if the nodes have no TLS. The token then goes only to loopback addresses, unless Insecure is set.
	PlainHTTP bool `json:"plain_http,omitempty"`
	Insecure  bool `json:"insecure,omitempty"`
}

// Allows reports whether the token may be sent to an address, provided that the certificate is accepted.
func (t Trust) Allows(address string) bool {
	host, _, _ := net.SplitHostPort(address)
	ip, _ := netip.ParseAddr(host) // A name yields the zero Addr, which is no loopback address.
	return !t.PlainHTTP || t.Insecure || ip.IsLoopback() || strings.EqualFold(host, "localhost")
}

// WithRevoked returns a copy of t that also refuses the given keys.
func (t Trust) WithRevoked(keys []string) Trust {
	all := slices.Concat(t.Revoked, keys)
	slices.Sort(all)
	t.Revoked = slices.Compact(all)
	return t
}

// Directory is the result of the method ops.directory, from which clients learn how the cluster has changed.
type Directory struct {
	// Nodes begins with the node that responds. It includes nodes that are down, but no removed or revoked ones.
	Nodes []Node `xmlrpc:"nodes"`
	// Revoked has the fingerprints of the public keys of revoked nodes.
	Revoked []string `xmlrpc:"revoked"`
	// Authority is the fingerprint of the cluster's authority. It is "" if there is none, and during a rotation.
	Authority string `xmlrpc:"authority,omitempty"`
	// Holders has the nicks of the members that have the key of the authority.
	Holders []string `xmlrpc:"holders,omitempty"`
	// RevokedHolders has the nicks of the revoked nodes that have had such a key.
	RevokedHolders []string `xmlrpc:"revoked_holders,omitempty"`
	// HasDomainKeys is true if the nodes store private keys of domains.
	HasDomainKeys bool `xmlrpc:"has_domain_keys,omitempty"`
}

// Fingerprint returns the fingerprint of a certificate or a public key in DER.
func Fingerprint(der []byte) string {
	sum := sha256.Sum256(der)
	return hex.EncodeToString(sum[:])
}

// Encode returns the login string, which is a secret.
func (l Login) Encode() string {
	// Marshaling strings and booleans cannot fail.
	data, _ := json.Marshal(loginString{Login: l, Addresses: l.Addresses})
	return Prefix + base64.RawURLEncoding.EncodeToString(data)
}

// Parse decodes a login string. Its errors never contain the text.
func Parse(text string) (Login, error) {
	encoded, ok := strings.CutPrefix(strings.TrimSpace(text), Prefix)
	if !ok {
		return Login{}, errors.New("this is not a login string, which begins with " + Prefix +
			": supervisorctl token create NAME --login prints one")
	}
	var decoded loginString
	data, err := base64.RawURLEncoding.DecodeString(encoded)
	if err == nil {
		err = json.Unmarshal(data, &decoded)
	}
	l := decoded.Login
	l.Addresses = decoded.Addresses
	if err != nil || !l.IsValid() {
		return Login{}, errors.New("the login string is damaged: copy the whole line")
	}
	return l, nil
}

// IsValid reports whether the login is complete and does not contradict itself.
func (l Login) IsValid() bool {
	for _, node := range l.Nodes {
		if CheckAddress(node.Address) != nil {
			return false
		}
	}
	hasFingerprint := l.Trust.Authority != "" || l.Trust.Certificate != ""
	return len(l.Nodes) > 0 && l.Token != "" && !(l.Trust.PlainHTTP && hasFingerprint)
}

// CheckAddress returns an error unless address has the form "host:port".
func CheckAddress(address string) error {
	host, port, err := net.SplitHostPort(address)
	if err == nil {
		_, err = hostport.ParsePort(port)
	}
	if err != nil || host == "" || strings.ContainsAny(host, "/@?# ") {
		return fmt.Errorf("%q does not have the form HOST:PORT", address)
	}
	return nil
}
