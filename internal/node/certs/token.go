package certs

import (
	"crypto/rand"
	"encoding/base64"
	"encoding/json"
	"errors"
	"strings"
	"time"
)

// tokenPrefix lets people and programs that look for secrets know a token.
const tokenPrefix = "svj_"

// Token lets one host, or some, join: it tells where, and by what to know the cluster.
type Token struct {
	Address string `json:"a"` // host:port
	CA      string `json:"ca"`
	Secret  string `json:"s"`
}

// String returns the token as it is handed over.
func (t Token) String() string {
	text, _ := json.Marshal(t) // strings always can
	return tokenPrefix + base64.RawURLEncoding.EncodeToString(text)
}

// ParseToken reads a token.
func ParseToken(text string) (t Token, err error) {
	coded, ok := strings.CutPrefix(strings.TrimSpace(text), tokenPrefix)
	if !ok {
		return t, errors.New("this is no join token: supervisorctl join-token prints one, which begins with " + tokenPrefix)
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

// The ways in which a token is refused.
var (
	ErrToken     = errors.New("the join token is not known here, or it was used")
	ErrTokenOver = errors.New("the join token is over")
)

// Tokens are those that a node has given, by the SHA-256 of their secrets.
type Tokens map[string]Grant

// Grant is what a token allows.
type Grant struct {
	Until time.Time `json:"until"`
	Uses  int       `json:"uses"`
}

// maxTokens bounds the tokens that hold at a time.
const maxTokens = 1000

// Add returns the secret of a new token.
func (t Tokens) Add(g Grant, now time.Time) (string, error) {
	for id, known := range t {
		if now.After(known.Until) {
			delete(t, id)
		}
	}
	if len(t) >= maxTokens {
		return "", errors.New("there are 1000 join tokens that hold: wait until some end")
	}
	secret := rand.Text()
	t[fingerprint([]byte(secret))] = g
	return secret, nil
}

// Knows returns nil if the secret belongs to a valid token, and otherwise the reason.
func (t Tokens) Knows(secret string, now time.Time) error {
	g, known := t[fingerprint([]byte(secret))]
	switch {
	case !known:
		return ErrToken
	case now.After(g.Until):
		return ErrTokenOver
	}
	return nil
}

// Use takes one use of the token with a secret.
func (t Tokens) Use(secret string, now time.Time) error {
	id := fingerprint([]byte(secret))
	if err := t.Knows(secret, now); err != nil {
		return err
	}
	g := t[id]
	if g.Uses--; g.Uses > 0 {
		t[id] = g
	} else {
		delete(t, id)
	}
	return nil
}
