package auth

import (
	"slices"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/lib/caller"
)

func revoke(tokens *Tokens, name string) error {
	token, _ := tokens.Lookup(name)
	return tokens.Revoke(token.ID())
}

func TestDescendants(t *testing.T) {
	save := func([]Token) error { return nil }
	tokens := NewTokens(nil, save)
	clock := time.Now()
	// create replaces any token of the same name.
	create := func(name, by string) Token {
		t.Helper()
		_ = revoke(tokens, name)
		clock = clock.Add(time.Second)
		lineage, err := tokens.LineageFor(caller.Caller{User: by})
		if err == nil {
			_, err = tokens.Create(Token{Name: name, By: by, Created: clock, Lineage: lineage})
		}
		if err != nil {
			t.Fatal(err)
		}
		token, _ := tokens.Lookup(name)
		return token
	}
	former := create("ann", "root")
	create("of-former", "token:ann")
	ann := create("ann", "root")
	create("child", "token:ann")
	create("link", "token:child")
	create("far", "token:link")
	create("link", "root")
	if !tokens.IsRevoked(former.ID()) || tokens.IsRevoked(ann.ID()) {
		t.Error("the two tokens of one name are confused")
	}
	check := func(node *Tokens, want ...string) {
		t.Helper()
		var got []string
		for _, token := range node.Descendants(ann) {
			got = append(got, token.Name)
		}
		if !slices.Equal(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
	check(tokens, "child", "far")

	// A node has stored the tokens without their lineage, which a later exchange restores.
	relayed := tokens.All()
	for i := range relayed {
		relayed[i].Lineage = nil
	}
	peer := NewTokens(relayed, save)
	check(peer, "child")
	if err := peer.Merge(tokens.All()); err != nil {
		t.Fatal(err)
	}
	check(peer, "child", "far")
}

// A request that began before its token was revoked must not make a credential that outlives the revocation.
func TestRevokedTokenMakesNoCredential(t *testing.T) {
	tokens := NewTokens(nil, saveNowhere)
	mustCreate(t, tokens, Token{Name: "ci"})
	if err := revoke(tokens, "ci"); err != nil {
		t.Fatal(err)
	}
	if lineage, err := tokens.LineageFor(caller.Caller{User: "token:ci"}); err == nil {
		t.Errorf("got the lineage %v, want an error", lineage)
	}
}
