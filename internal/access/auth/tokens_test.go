package auth

import (
	"encoding/json"
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

// The saved file contains no usable secret, and the tokens are still valid after a restart.
func TestTokensAreKept(t *testing.T) {
	var file []byte
	save := func(all []Token) (err error) { file, err = json.Marshal(all); return err }
	tokens := NewTokens(nil, save)
	kept, err := tokens.Create(Token{Name: "kept", Role: "read"})
	gone, err2 := tokens.Create(Token{Name: "gone", Role: "read"})
	if err != nil || err2 != nil || revoke(tokens, "gone") != nil {
		t.Fatal(err, err2)
	}
	if strings.Contains(string(file), kept[len(tokenPrefix):]) ||
		strings.Contains(string(file), gone[len(tokenPrefix):]) {
		t.Errorf("a token is in %s", file)
	}
	var again []Token
	if err := json.Unmarshal(file, &again); err != nil {
		t.Fatal(err)
	}
	tokens = NewTokens(again, save)
	if m := tokens.find(kept); m == nil || m.Name != "token:kept" || tokens.find(gone) != nil {
		t.Errorf("after a restart: %v, %v", tokens.find(kept), tokens.find(gone))
	}
	if _, err := tokens.Create(Token{Name: "kept"}); !errors.Is(err, ErrTokenExists) {
		t.Error(err)
	}
	if err := revoke(tokens, "none"); !errors.Is(err, ErrNoToken) {
		t.Error(err)
	}
}

// If saving fails, Create adds no token, but Revoke still invalidates the token.
func TestTokenThatIsNotKept(t *testing.T) {
	var full error
	tokens := NewTokens(nil, func([]Token) error { return full })
	secret, err := tokens.Create(Token{Name: "a"})
	if err != nil {
		t.Fatal(err)
	}
	full = errors.New("no space left on device")
	if other, err := tokens.Create(Token{Name: "b"}); err == nil || other != "" || len(tokens.List()) != 1 {
		t.Errorf("%q, %v, %v", other, err, tokens.List())
	}
	if err := revoke(tokens, "a"); err == nil || tokens.find(secret) != nil {
		t.Errorf("%v, %v", err, tokens.find(secret))
	}
	full = nil
	if _, err := tokens.Create(Token{Name: "b"}); err != nil {
		t.Error(err)
	}
}

func TestTokensExpire(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		tokens := NewTokens(nil, func([]Token) error { return nil })
		secret, err := tokens.Create(Token{Name: "a", Expires: time.Now().Add(time.Hour)})
		if err != nil {
			t.Fatal(err)
		}
		m := tokens.find(secret)
		time.Sleep(time.Hour - 1)
		if m.ctx.Err() != nil || tokens.find(secret) == nil {
			t.Error("it is over too early")
		}
		time.Sleep(time.Nanosecond)
		synctest.Wait()
		if m.ctx.Err() == nil || tokens.find(secret) != nil || len(tokens.List()) != 0 {
			t.Error("it is still good")
		}
		if _, err := tokens.Create(Token{Name: "a"}); err != nil {
			t.Error(err)
		}
	})
}

// Tokens expire by the wall clock, whether the clock is set forward or back.
func TestClockSet(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		tokens := NewTokens(nil, func([]Token) error { return nil })
		secret, err := tokens.Create(Token{Name: "a", Expires: time.Now().Add(time.Hour)})
		if err != nil {
			t.Fatal(err)
		}
		// set simulates a clock change by moving the token's expiry in the opposite direction.
		set := func(by time.Duration) {
			one := tokens.all["a"]
			one.Expires = one.Expires.Add(-by)
			h := tokens.active[one.Sum]
			h.Token = one
			tokens.all["a"], tokens.active[one.Sum] = one, h
			tokens.HandleClockChange()
			synctest.Wait()
		}
		m := tokens.find(secret)
		if set(2 * time.Hour); m.ctx.Err() == nil {
			t.Error("the clock is past its end, and its streams go on")
		}
		if set(-2 * time.Hour); tokens.find(secret) == nil || tokens.find(secret).ctx.Err() != nil {
			t.Error("the clock is before its end again, and it opens nothing")
		}
		m = tokens.find(secret)
		if set(-time.Hour); m.ctx.Err() != nil {
			t.Error("the clock was set back, and its streams have ended")
		}
		time.Sleep(time.Hour)
		if synctest.Wait(); m.ctx.Err() != nil {
			t.Error("it ends too early by the clock that was set back")
		}
	})
}

// The latest change of a token wins on all nodes, in whatever order they receive the changes.
func TestTokensOfNodes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var nodes [3]*Tokens
		for i := range nodes {
			nodes[i] = NewTokens(nil, func([]Token) error { return nil })
		}
		secret, err := nodes[0].Create(Token{Name: "a"})
		if err != nil {
			t.Fatal(err)
		}
		made := nodes[0].All()
		for _, n := range nodes[1:] {
			if err := n.Merge(made); err != nil || n.find(secret) == nil {
				t.Fatal(err, "it is not known everywhere")
			}
		}
		if err := revoke(nodes[1], "a"); err != nil { // The fake clock has not advanced since Create.
			t.Fatal(err)
		}
		for _, all := range [][]Token{nodes[1].All(), made} {
			for i, n := range nodes {
				if err := n.Merge(all); err != nil {
					t.Error(i, err)
				}
			}
		}
		for i, n := range nodes {
			if n.find(secret) != nil {
				t.Errorf("node %d takes it still", i)
			}
		}
		time.Sleep(tombstoneRetention + 1)
		if nodes[0].merge(made); nodes[0].find(secret) != nil {
			t.Error("it has come back")
		}
	})
}

// Join tokens are revoked with their makers, so each local or merged change must be reported.
func TestChangesOfTokensAreReported(t *testing.T) {
	local, remote := NewTokens(nil, saveNowhere), NewTokens(nil, saveNowhere)
	changes := 0
	local.OnChange = func() { changes++ }
	mustCreate(t, local, Token{Name: "here"})
	mustCreate(t, remote, Token{Name: "there"})
	if err := errors.Join(local.Merge(remote.All()), local.Merge(remote.All())); err != nil || changes != 2 {
		t.Errorf("got %d reports and the error %v, want 2 reports", changes, err)
	}
}
