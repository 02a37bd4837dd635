package auth

import (
	"errors"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/lib/caller"
)

// maxLineage bounds the record of a token, because a script may forever use each token to make the next one.
const maxLineage = 16

// ID returns the identity of a token that is not revoked.
func (t *Token) ID() caller.TokenID {
	return caller.TokenID{Name: t.Name, Issued: t.Changed.UnixNano()}
}

// Lookup returns the token with the given name or secret. It finds an expired token, but not a revoked one.
func (t *Tokens) Lookup(nameOrSecret string) (Token, bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if token := t.all[nameOrSecret]; token.Sum != "" {
		return token, true
	}
	sum := sumOf(nameOrSecret)
	for _, token := range t.all {
		if token.Sum == sum {
			return token, true
		}
	}
	return Token{}, false
}

// LineageFor returns the lineage of a credential that client makes now.
func (t *Tokens) LineageFor(client caller.Caller) (caller.Lineage, error) {
	name, isToken := strings.CutPrefix(client.User, tokenUserPrefix)
	if !isToken {
		return nil, nil
	}
	maker, ok := t.Lookup(name)
	if !ok {
		return nil, errors.New("the token " + name + " is revoked, or this node does not know it yet")
	}
	lineage := append(caller.Lineage{maker.ID()}, maker.Lineage...)
	return lineage[:min(len(lineage), maxLineage)], nil
}

// IsRevoked reports whether a token was revoked, or has lost its name to a later token.
func (t *Tokens) IsRevoked(id caller.TokenID) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	known, exists := t.all[id.Name]
	return exists && known.Changed.UnixNano() > id.Issued
}

// Descendants returns the tokens that root has made, directly or through other tokens. It includes revoked and
// expired tokens.
func (t *Tokens) Descendants(root Token) []Token {
	family, others := []Token{root}, t.All()
	for i := 0; i < len(family); i++ {
		others = slices.DeleteFunc(others, func(token Token) bool {
			isDescendant := token.Name != root.Name && token.descendsFrom(&family[i])
			if isDescendant {
				family = append(family, token)
			}
			return isDescendant
		})
	}
	return family[1:]
}

func (t *Token) descendsFrom(maker *Token) bool {
	if slices.Contains(t.Lineage, maker.ID()) {
		return true
	}
	// A stored token may have no lineage, and a revoked maker has lost its ID. The name and the time then decide.
	return (t.Lineage == nil || maker.Sum == "") && t.By == tokenUserPrefix+maker.Name && !t.Created.Before(maker.Created)
}
