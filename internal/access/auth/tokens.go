package auth

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"errors"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/internal/lib/secret"
)

// tokenPrefix begins every token, so that tokens can be recognized in any text.
const tokenPrefix = secret.TokenPrefix

// tombstoneRetention is how long a revoked or expired token stays in the list after its last change, so that
// nodes that were offline still learn of the revocation.
const tombstoneRetention = 90 * 24 * time.Hour

// expiryReminder is how long users are reminded of a token that has expired, unless they revoke or replace it.
const expiryReminder = 7 * 24 * time.Hour

// A Token is the stored record of an access token. It holds a hash of the secret, never the secret itself.
type Token struct {
	Name string `json:"name"`
	// Sum is the hexadecimal SHA-256 digest of the secret. It is empty if the token was revoked.
	Sum      string    `json:"sum"`
	Role     string    `json:"role"`
	Programs []string  `json:"programs,omitempty"`
	Expires  time.Time `json:"expires,omitzero"`
	Created  time.Time `json:"created"`
	By       string    `json:"by,omitempty"`
	// Node is the node that created the token. A token that an earlier release has stored may lack it.
	Node string `json:"node,omitempty"`
	// Lineage lists the tokens that this one descends from. Like Node, it may be missing from a stored token.
	Lineage caller.Lineage `json:"lineage,omitempty"`
	// Requested has the patterns as the user gave them, if Programs has more. It grants nothing.
	Requested []string `json:"requested,omitempty"`
	// Changed is the time of the last change. If two nodes disagree about a token, the later change wins.
	Changed time.Time `json:"changed"`
}

// Valid reports whether the token is neither revoked nor expired.
func (t *Token) Valid(now time.Time) bool { return !t.isRevokedOrExpired(now) }

// Revoked returns the tombstone that replaces the token's record when the token is revoked.
func (t Token) Revoked() Token {
	t.Sum = ""
	t.Programs = nil
	t.Requested = nil
	return t
}

// lacksFieldsOf reports whether t is a copy of other that an earlier release has stored without some fields.
func (t *Token) lacksFieldsOf(other Token) bool {
	return t.Node == "" && other.Node != "" || len(t.Lineage) < len(other.Lineage) ||
		len(t.Requested) < len(other.Requested)
}

// MayBeInUse reports whether the token is valid, or has expired so recently that its users may not have noticed.
// A token with a short lifetime was meant to expire.
func (t *Token) MayBeInUse(now time.Time) bool {
	return t.Valid(now) || t.Expires.Sub(t.Created) >= expiryReminder && t.Valid(now.Add(-expiryReminder))
}

// isForgotten reports whether the token is out of use, and older than tombstoneRetention.
func (t *Token) isForgotten(now time.Time) bool {
	return !t.MayBeInUse(now) && now.Sub(t.Changed) >= tombstoneRetention
}

func (t *Token) isRevokedOrExpired(now time.Time) bool {
	return t.Sum == "" || !t.Expires.IsZero() && !now.Before(t.Expires)
}

// These errors are returned by [Tokens.Create] and [Tokens.Revoke].
var (
	ErrTokenExists   = errors.New("a token with that name already exists")
	ErrNoToken       = errors.New("there is no token of that name")
	ErrTooManyTokens = errors.New("the list of tokens has reached its limit of 3 MiB, about 10,000 tokens: " +
		"reuse the name of a revoked or expired token, which stays in the list for 90 days")
)

// Tokens is a node's replica of all access tokens of the cluster. It is safe for concurrent use.
type Tokens struct {
	save func([]Token) error
	// Share sends the token list to the other nodes after a local change. It is nil on a standalone node.
	Share func([]Token)
	// OnChange, if not nil, is called after each change, whether it was made here or on another node.
	OnChange func()

	// changeMu serializes changes, including saving them to disk. It is locked before mu.
	changeMu sync.Mutex
	// mu guards all and active. It is never held during I/O.
	mu  sync.Mutex
	all map[string]Token
	// active holds the tokens that clients can log in with, by Token.Sum.
	active map[string]activeToken
}

// An activeToken pairs a token's record with the principal that its clients log in as.
type activeToken struct {
	Token
	*principal
	// timer cancels the principal's context when the token expires. It is nil if the token never expires.
	timer *time.Timer
}

// NewTokens returns a token store that starts with the persisted tokens. It calls save after each change.
func NewTokens(persisted []Token, save func([]Token) error) *Tokens {
	t := &Tokens{save: save, all: map[string]Token{}, active: map[string]activeToken{}}
	t.merge(persisted)
	return t
}

// find returns the principal for a token's secret, or nil if the token is unknown, revoked or expired.
func (t *Tokens) find(secret string) *principal {
	if t == nil || !strings.HasPrefix(secret, tokenPrefix) {
		return nil
	}
	sum := sumOf(secret)
	t.mu.Lock()
	defer t.mu.Unlock()
	h := t.active[sum]
	if h.principal == nil || h.isRevokedOrExpired(time.Now()) {
		return nil
	}
	return h.principal
}

// describeExpiry returns a message with the expiry time if secret belongs to an expired token. Otherwise it returns "",
// so that only a holder of the token learns that the token has expired.
func (t *Tokens) describeExpiry(secret string) string {
	if t == nil || !strings.HasPrefix(secret, tokenPrefix) {
		return ""
	}
	token, ok := t.Lookup(secret)
	if !ok || token.Sum != sumOf(secret) || token.Valid(time.Now()) {
		return ""
	}
	return "the token " + token.Name + " expired on " + token.Expires.UTC().Format("2006-01-02 15:04 MST")
}

// sumOf returns the value of Token.Sum for a secret.
func sumOf(secret string) string {
	sum := sha256.Sum256([]byte(secret))
	return hex.EncodeToString(sum[:])
}

// isEmpty reports whether the store has no tokens, not even revoked or expired ones.
func (t *Tokens) isEmpty() bool {
	if t == nil {
		return true
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	return len(t.all) == 0
}

// merge applies the records that are newer than the local ones, and reports whether anything changed.
func (t *Tokens) merge(others []Token) (changed bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	now := time.Now()
	for _, o := range others {
		known, exists := t.all[o.Name]
		if exists && o.Changed.Equal(known.Changed) && known.lacksFieldsOf(o) {
			known.Node, known.Lineage, known.Requested = o.Node, o.Lineage, o.Requested
			t.all[o.Name] = known
			changed = true
		}
		if exists && !o.Changed.After(known.Changed) || !exists && o.isForgotten(now) {
			continue
		}
		changed = true
		if h := t.active[known.Sum]; exists && h.principal != nil {
			h.cancel()
			delete(t.active, known.Sum)
		}
		t.all[o.Name] = o
		if !o.isRevokedOrExpired(now) {
			t.activate(o, now)
		}
	}
	t.forgetOld(now)
	return changed
}

// forgetOld deletes the revoked and expired tokens that are older than tombstoneRetention. The caller holds
// t.mu.
func (t *Tokens) forgetOld(now time.Time) {
	for name, token := range t.all {
		if !token.isForgotten(now) {
			continue
		}
		if h := t.active[token.Sum]; h.principal != nil {
			h.cancel()
		}
		delete(t.active, token.Sum)
		delete(t.all, name)
	}
}

// activate allows logins with a token until it expires. The caller holds t.mu.
func (t *Tokens) activate(token Token, now time.Time) {
	h := activeToken{
		Token: token,
		principal: newPrincipal(config.User{
			Name:     config.TokenUser + ":" + token.Name,
			Role:     token.Role,
			Programs: token.Programs,
		}),
	}
	if !token.Expires.IsZero() {
		timer := time.AfterFunc(token.Expires.Sub(now), h.cancel)
		context.AfterFunc(h.ctx, func() { timer.Stop() })
		h.timer = timer
	}
	t.active[token.Sum] = h
}

// HandleClockChange updates the expiry timers after the system clock was set. The clock may have jumped past
// the expiry of a token, or back to a time when an expired token was valid.
func (t *Tokens) HandleClockChange() {
	t.mu.Lock()
	defer t.mu.Unlock()
	now := time.Now()
	for _, token := range t.all {
		h := t.active[token.Sum]
		switch {
		case token.Expires.IsZero():
		case h.principal != nil && h.ctx.Err() == nil:
			h.timer.Reset(token.Expires.Sub(now))
		case !token.isRevokedOrExpired(now):
			t.activate(token, now)
		}
	}
}

// Merge applies the token records of another node, and saves the list if it changed.
func (t *Tokens) Merge(others []Token) error {
	t.changeMu.Lock()
	defer t.changeMu.Unlock()
	if !t.merge(others) {
		return nil
	}
	return t.commit()
}

// commit saves the list after a change, and calls OnChange. The caller holds t.changeMu.
func (t *Tokens) commit() error {
	err := t.save(t.All())
	if t.OnChange != nil {
		t.OnChange()
	}
	return err
}

// All returns the records to replicate to other nodes, including revoked and expired tokens, sorted by name.
func (t *Tokens) All() []Token {
	t.mu.Lock()
	defer t.mu.Unlock()
	all := []Token{}
	for _, token := range t.all {
		if !token.isForgotten(time.Now()) {
			all = append(all, token)
		}
	}
	slices.SortFunc(all, func(a, b Token) int { return strings.Compare(a.Name, b.Name) })
	return all
}

// List returns the valid tokens, sorted by name.
func (t *Tokens) List() []Token {
	return slices.DeleteFunc(t.All(), func(token Token) bool { return token.isRevokedOrExpired(time.Now()) })
}

// Create adds a token and returns its secret. The secret is not stored, so it cannot be retrieved later.
func (t *Tokens) Create(token Token) (secret string, err error) {
	random := make([]byte, 32)
	_, _ = rand.Read(random) // rand.Read never fails.
	secret = tokenPrefix + base64.RawURLEncoding.EncodeToString(random)
	token.Sum = sumOf(secret)
	if err := t.updateAndShare(token.Name, func(_ Token, exists bool) (Token, error) {
		if exists {
			return token, ErrTokenExists
		}
		if !fitsInList(token, t.All()) {
			return token, ErrTooManyTokens
		}
		return token, nil
	}); err != nil {
		return "", err
	}
	return secret, nil
}

// Revoke invalidates a token, which may have expired. The revocation takes effect even if saving it fails.
func (t *Tokens) Revoke(id caller.TokenID) error {
	return t.updateAndShare(id.Name, func(known Token, _ bool) (Token, error) {
		if known.Sum == "" || known.ID() != id {
			return known, ErrNoToken
		}
		return known.Revoked(), nil
	})
}

// updateAndShare replaces the named token with the result of f, and sends the new list to the other nodes.
func (t *Tokens) updateAndShare(name string, f func(known Token, exists bool) (Token, error)) error {
	err := t.update(name, f)
	if t.Share != nil && err != ErrTokenExists && err != ErrNoToken && err != ErrTooManyTokens {
		t.Share(t.All())
	}
	return err
}

func (t *Tokens) update(name string, f func(known Token, exists bool) (Token, error)) error {
	t.changeMu.Lock()
	defer t.changeMu.Unlock()
	t.mu.Lock()
	known, exists := t.all[name]
	t.mu.Unlock()
	now := time.Now().Round(0)
	token, err := f(known, exists && !known.isRevokedOrExpired(now))
	if err != nil {
		return err
	}
	token.Changed = now
	// The new record must be later than the old one, even if the clock was set back.
	if !now.After(known.Changed) {
		token.Changed = known.Changed.Add(time.Microsecond)
	}
	t.merge([]Token{token})
	if err := t.commit(); err != nil {
		if token.Sum != "" {
			// Revoke the new token, because Create will not return its secret.
			token.Sum = ""
			token.Changed = token.Changed.Add(time.Microsecond)
			t.merge([]Token{token})
		}
		return err
	}
	return nil
}
