package auth

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"errors"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/supvisors/supvisors/internal/config"
)

// tokenPrefix begins each token, so that it is known for what it is wherever it turns up.
const tokenPrefix = "svt_"

var tokenText = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(tokenPrefix + `[A-Za-z0-9_-]{20,}`) })

// Hide blanks the tokens in a text: people take one for a name, of a user or of the token itself.
func Hide(text string) string {
	if !strings.Contains(text, tokenPrefix) {
		return text
	}
	return tokenText().ReplaceAllLiteralString(text, "***")
}

// buriedFor is how long a token that is gone is remembered, for nodes that were away.
const buriedFor = 90 * 24 * time.Hour

// Token is what is kept of a token: not the token.
type Token struct {
	Name     string    `json:"name"`
	Sum      string    `json:"sum"` // SHA-256 in hexadecimal digits; "" for one that was revoked
	Role     string    `json:"role"`
	Programs []string  `json:"programs,omitempty"`
	Expires  time.Time `json:"expires,omitzero"`
	Created  time.Time `json:"created"`
	By       string    `json:"by,omitempty"`
	Node     string    `json:"node,omitempty"` // the node that made it; "" if an earlier release made it or passed it on
	Changed  time.Time `json:"changed"`        // of two nodes, the one with the later change is right
}

// Valid reports whether the token is neither revoked nor expired.
func (t *Token) Valid(now time.Time) bool { return !t.over(now) }

// Revoked returns the entry that takes the place of a token when it is revoked.
func (t Token) Revoked() Token {
	t.Sum = ""
	t.Programs = nil
	return t
}

// isForgotten reports whether a revoked or expired token has been remembered for long enough.
func (t *Token) isForgotten(now time.Time) bool {
	return t.over(now) && now.Sub(t.Changed) >= buriedFor
}

func (t *Token) over(now time.Time) bool {
	return t.Sum == "" || !t.Expires.IsZero() && !now.Before(t.Expires)
}

// The errors of Tokens.
var (
	ErrTokenExists   = errors.New("there is a token of that name")
	ErrNoToken       = errors.New("there is no token of that name")
	ErrTooManyTokens = errors.New("the list of tokens has reached its limit of 3 MiB, about 10,000 tokens: " +
		"reuse the name of a revoked or expired token, which stays in the list for 90 days")
)

// Tokens are those of a cluster. Each node has all of them.
type Tokens struct {
	save func([]Token) error
	// Share tells the other nodes; nil without any.
	Share func([]Token)

	changing sync.Mutex // while one is made or revoked, with its file
	mu       sync.Mutex // never held while anything waits
	all      map[string]Token
	holders  map[string]holder // by sum
}

// holder is who has a token.
type holder struct {
	Token
	*member
	timer *time.Timer // ends a token that expires
}

// NewTokens returns those that were kept. save keeps them.
func NewTokens(kept []Token, save func([]Token) error) *Tokens {
	t := &Tokens{save: save, all: map[string]Token{}, holders: map[string]holder{}}
	t.merge(kept)
	return t
}

// find returns who has a token; nil for nobody.
func (t *Tokens) find(secret string) *member {
	if t == nil || !strings.HasPrefix(secret, tokenPrefix) {
		return nil
	}
	sum := sha256.Sum256([]byte(secret))
	t.mu.Lock()
	defer t.mu.Unlock()
	h := t.holders[hex.EncodeToString(sum[:])]
	if h.member == nil || h.over(time.Now()) {
		return nil
	}
	return h.member
}

// none reports whether there has been no token for long.
func (t *Tokens) none() bool {
	if t == nil {
		return true
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	return len(t.all) == 0
}

// merge takes what is newer, and reports whether there was anything.
func (t *Tokens) merge(others []Token) (changed bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	now := time.Now()
	for _, o := range others {
		known, there := t.all[o.Name]
		if there && known.Node == "" && o.Node != "" && o.Changed.Equal(known.Changed) {
			known.Node = o.Node // A node of an earlier release has passed the token on without this field.
			t.all[o.Name], changed = known, true
		}
		if there && !o.Changed.After(known.Changed) || !there && o.isForgotten(now) {
			continue
		}
		changed = true
		if h := t.holders[known.Sum]; there && h.member != nil {
			h.end()
			delete(t.holders, known.Sum)
		}
		t.all[o.Name] = o
		if !o.over(now) {
			t.admit(o, now)
		}
	}
	t.forgetOld(now)
	return changed
}

// forgetOld frees the memory of tokens that need not be remembered any more. The caller holds mu.
func (t *Tokens) forgetOld(now time.Time) {
	for name, one := range t.all {
		if !one.isForgotten(now) {
			continue
		}
		if h := t.holders[one.Sum]; h.member != nil {
			h.end()
		}
		delete(t.holders, one.Sum)
		delete(t.all, name)
	}
}

// admit lets in the holder of a token; the caller holds mu.
func (t *Tokens) admit(one Token, now time.Time) {
	h := holder{
		Token:  one,
		member: newMember(config.User{Name: config.TokenUser + ":" + one.Name, Role: one.Role, Programs: one.Programs}),
	}
	if !one.Expires.IsZero() {
		timer := time.AfterFunc(one.Expires.Sub(now), h.end)
		context.AfterFunc(h.ctx, func() { timer.Stop() })
		h.timer = timer
	}
	t.holders[one.Sum] = h
}

// ClockSet applies a wall clock that was set: it may have passed the end of a token, or gone back to before it.
func (t *Tokens) ClockSet() {
	t.mu.Lock()
	defer t.mu.Unlock()
	now := time.Now()
	for _, one := range t.all {
		h := t.holders[one.Sum]
		switch {
		case one.Expires.IsZero():
		case h.member != nil && h.ctx.Err() == nil:
			h.timer.Reset(one.Expires.Sub(now))
		case !one.over(now):
			t.admit(one, now)
		}
	}
}

// Merge takes what another node knows.
func (t *Tokens) Merge(others []Token) error {
	t.changing.Lock()
	defer t.changing.Unlock()
	if !t.merge(others) {
		return nil
	}
	return t.save(t.All())
}

// All returns what the other nodes are to know, by name.
func (t *Tokens) All() []Token {
	t.mu.Lock()
	defer t.mu.Unlock()
	all := []Token{}
	for _, one := range t.all {
		if !one.isForgotten(time.Now()) {
			all = append(all, one)
		}
	}
	slices.SortFunc(all, func(a, b Token) int { return strings.Compare(a.Name, b.Name) })
	return all
}

// List returns the tokens that are good, by name.
func (t *Tokens) List() []Token {
	return slices.DeleteFunc(t.All(), func(one Token) bool { return one.over(time.Now()) })
}

// Create makes a token, and returns it: it is kept nowhere.
func (t *Tokens) Create(one Token) (secret string, err error) {
	random := make([]byte, 32)
	_, _ = rand.Read(random) // which never fails
	secret = tokenPrefix + base64.RawURLEncoding.EncodeToString(random)
	sum := sha256.Sum256([]byte(secret))
	one.Sum = hex.EncodeToString(sum[:])
	if err := t.change(one.Name, func(_ Token, there bool) (Token, error) {
		if there {
			return one, ErrTokenExists
		}
		if !fitsInList(one, t.All()) {
			return one, ErrTooManyTokens
		}
		return one, nil
	}); err != nil {
		return "", err
	}
	return secret, nil
}

// Revoke has a token be good for nothing any more, even if that cannot be kept.
func (t *Tokens) Revoke(name string) error {
	return t.change(name, func(known Token, there bool) (Token, error) {
		if !there {
			return known, ErrNoToken
		}
		return known.Revoked(), nil
	})
}

// change replaces a token, and tells the others.
func (t *Tokens) change(name string, f func(known Token, there bool) (Token, error)) error {
	err := t.replace(name, f)
	if t.Share != nil && err != ErrTokenExists && err != ErrNoToken && err != ErrTooManyTokens {
		t.Share(t.All())
	}
	return err
}

func (t *Tokens) replace(name string, f func(known Token, there bool) (Token, error)) error {
	t.changing.Lock()
	defer t.changing.Unlock()
	t.mu.Lock()
	known, there := t.all[name]
	t.mu.Unlock()
	now := time.Now().Round(0)
	one, err := f(known, there && !known.over(now))
	if err != nil {
		return err
	}
	one.Changed = now
	if !now.After(known.Changed) { // a clock that was set back
		one.Changed = known.Changed.Add(time.Microsecond)
	}
	t.merge([]Token{one})
	if err := t.save(t.All()); err != nil {
		if one.Sum != "" { // nobody gets to know it
			one.Sum, one.Changed = "", one.Changed.Add(time.Microsecond)
			t.merge([]Token{one})
		}
		return err
	}
	return nil
}
