package auth

import (
	"encoding/json"
	"errors"
	"fmt"
	"testing"
	"testing/synctest"
	"time"
)

func saveNowhere([]Token) error { return nil }

// expiredTokens returns a list of a little more than size bytes.
func expiredTokens(size int) (all []Token) {
	past := time.Now().Add(-time.Hour)
	for i := 0; size > 0; i++ {
		one := Token{Name: fmt.Sprint("old", i), Sum: fmt.Sprintf("%064d", i), Expires: past, Changed: past}
		all = append(all, one)
		size -= one.encodedSize()
	}
	return all
}

func TestFullTokenList(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		tokens := NewTokens(expiredTokens(maxListBytes), saveNowhere)
		if _, err := tokens.Create(Token{Name: "new"}); !errors.Is(err, ErrTooManyTokens) {
			t.Errorf("a new name: got %v, want %v", err, ErrTooManyTokens)
		}
		if _, err := tokens.Create(Token{Name: "old7"}); err != nil {
			t.Errorf("the name of an expired token: got %v, want no error", err)
		}
		time.Sleep(tombstoneRetention)
		if _, err := tokens.Create(Token{Name: "new"}); err != nil {
			t.Errorf("after 90 days: got %v, want no error", err)
		}
		if got := len(tokens.all); got != 2 {
			t.Errorf("got %d tokens in memory, want 2", got)
		}
	})
}

func TestRevocationLeadsTheBatches(t *testing.T) {
	leaked := Token{Name: "z", Sum: "1", Changed: time.Now().Add(-2 * time.Hour)}
	tokens := NewTokens(append(expiredTokens(5<<20), leaked), saveNowhere)
	if err := revoke(tokens, "z"); err != nil {
		t.Fatal(err)
	}
	batches, count := Batches(tokens.All()), 0
	if got := batches[0][0]; got.Name != "z" || got.Sum != "" {
		t.Errorf("got %+v first, want the revocation of z", got)
	}
	for _, batch := range batches {
		count += len(batch)
		if data, _ := json.Marshal(batch); len(data) > maxBatchBytes+1 {
			t.Errorf("got a batch of %d bytes, want at most %d", len(data), maxBatchBytes+1)
		}
	}
	if want := len(tokens.All()); count != want {
		t.Errorf("got %d tokens in the batches, want %d", count, want)
	}
}

// TestMergeRestoresNodeOfToken merges a token with a copy that was stored without the field Node.
func TestMergeRestoresNodeOfToken(t *testing.T) {
	whole := Token{Name: "ci", Sum: "1", Node: "n2", Changed: time.Now()}
	stripped := whole
	stripped.Node = ""
	for name, order := range map[string][]Token{"whole first": {whole, stripped}, "stripped first": {stripped, whole}} {
		t.Run(name, func(t *testing.T) {
			tokens := NewTokens(order[:1], saveNowhere)
			if err := tokens.Merge(order[1:]); err != nil {
				t.Fatal(err)
			}
			if got := tokens.List()[0].Node; got != "n2" {
				t.Errorf("got the node %q, want n2", got)
			}
		})
	}
}

// TestOldRevocationStillCounts covers a revocation that arrives when it is due to be forgotten.
func TestOldRevocationStillCounts(t *testing.T) {
	token := Token{Name: "ci", Sum: "1", Changed: time.Now().Add(-3 * tombstoneRetention)}
	revoked := token.Revoked()
	revoked.Changed = token.Changed.Add(tombstoneRetention)
	tokens := NewTokens([]Token{token}, saveNowhere)
	if err := tokens.Merge([]Token{revoked}); err != nil || len(tokens.List()) != 0 {
		t.Errorf("got %v, %v; want no valid token", tokens.List(), err)
	}
}
