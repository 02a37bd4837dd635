package certs

import (
	"crypto/rand"
	"encoding/base64"
	"encoding/json"
	"errors"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/lib/secret"
)

// tokenPrefix makes join tokens recognizable to people and to secret scanners.
const tokenPrefix = secret.JoinTokenPrefix

// Token is a join token, which lets one or more hosts join a cluster. It holds the address of the issuing node,
// the fingerprint of the CA, and a secret.
type Token struct {
	Address string `json:"a"` // Address has the form "host:port".
	CA      string `json:"ca"`
	Secret  string `json:"s"`
	// Origin is the fingerprint of the cluster's first authority, if CA has replaced it.
	Origin string `json:"o,omitempty"`
}

// String returns the token in the encoded form that users copy to the joining host.
func (t Token) String() string {
	text, _ := json.Marshal(t) // Marshaling a struct of strings cannot fail.
	return tokenPrefix + base64.RawURLEncoding.EncodeToString(text)
}

// ParseToken decodes the result of [Token.String].
func ParseToken(text string) (t Token, err error) {
	coded, ok := strings.CutPrefix(strings.TrimSpace(text), tokenPrefix)
	if !ok {
		return t, errors.New("this is not a join token: supervisorctl join-token prints one, which begins with " +
			tokenPrefix)
	}
	data, err := base64.RawURLEncoding.DecodeString(coded)
	if err == nil {
		err = json.Unmarshal(data, &t)
	}
	if err != nil || t.Address == "" || t.CA == "" || t.Secret == "" {
		return Token{}, errors.New("the join token is damaged: copy the whole line")
	}
	return t, nil
}

// These errors explain why a join token is rejected.
var (
	ErrToken = errors.New("the join token is not known here, or it was used already: " +
		"supervisorctl join-token creates a new one")
	ErrTokenExpired = errors.New("the join token has expired: supervisorctl join-token creates a new one")
	ErrTokenRevoked = errors.New("the join token was revoked: supervisorctl join-token makes a new one")
)

// Tokens holds the join tokens that a node has issued, keyed by the SHA-256 hash of their secrets. It also has an
// entry without uses for each host that a token has admitted; see reservationID.
type Tokens map[string]Grant

// Grant holds the expiry time and the remaining number of uses of a join token.
type Grant struct {
	Until time.Time `json:"until"`
	Uses  int       `json:"uses"`
}

// maxTokens is the maximum number of join tokens that are valid at the same time.
const maxTokens = 1000

// Add creates a token and returns its secret. It also deletes the expired tokens.
func (t Tokens) Add(g Grant, now time.Time) (string, error) {
	valid := 0
	for id, known := range t {
		if now.After(known.Until) {
			delete(t, id)
		} else if known.Uses > 0 {
			valid++
		}
	}
	if valid >= maxTokens {
		return "", errors.New("there are already 1000 valid join tokens: wait until some expire")
	}
	secret := rand.Text()
	t[fingerprint([]byte(secret))] = g
	return secret, nil
}

// reservationID is the key in Tokens of the use that the host with the given key has made of a token. No secret has
// such a hash.
func reservationID(secret, key string) string { return fingerprint([]byte(secret)) + "/" + key }

// Validate returns an error unless the secret belongs to a token that is valid for the host with the given key.
func (t Tokens) Validate(secret, key string, now time.Time) error {
	g, known := t[fingerprint([]byte(secret))]
	if !known {
		g, known = t[reservationID(secret, key)]
	}
	switch {
	case !known:
		return ErrToken
	case now.After(g.Until):
		return ErrTokenExpired
	}
	return nil
}

// Use consumes one use of the token with the given secret. The host with the given key can repeat that use until the
// token expires.
func (t Tokens) Use(secret, key string, now time.Time) error {
	if err := t.Validate(secret, key, now); err != nil {
		return err
	}
	if _, isRepeated := t[reservationID(secret, key)]; isRepeated {
		return nil
	}
	id := fingerprint([]byte(secret))
	g := t[id]
	t[reservationID(secret, key)] = Grant{Until: g.Until}
	g.Uses--
	if g.Uses > 0 {
		t[id] = g
	} else {
		delete(t, id)
	}
	return nil
}
