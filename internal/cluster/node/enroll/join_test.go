package enroll

import (
	"errors"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/cluster/node/certs"
)

func TestJoinNeedsTLS(t *testing.T) {
	w := httptest.NewRecorder()
	founder(t).JoinHandler().ServeHTTP(w, httptest.NewRequestWithContext(t.Context(), http.MethodPost, JoinPath, nil))
	if w.Code != http.StatusForbidden {
		t.Errorf("got %d %q, want the status 403", w.Code, w.Body)
	}
}

func TestNewcomerRefusesIdentityOfAnotherAuthority(t *testing.T) {
	files, err := CreateCluster(Newcomer{Nick: "two"}, time.Hour)
	mustSucceed(t, err)
	one := founder(t)
	response := joinResponse{
		Authority:   string(files[certs.AuthorityCert]),
		Certificate: string(files[certs.NodeCert]),
		Shared:      one.Shared(),
	}
	_, err = response.identityFiles(one.singleUseToken(), files[certs.NodeKey])
	expectRefusal(t, err, "another authority")
}

// The issuer has been renamed, and has not yet claimed its new identifier in the list of members.
func TestIdentifierOfIssuerIsAConflict(t *testing.T) {
	one := founder(t)
	renamed := one.self()
	renamed.Identifier = "two:1"
	one.me.Store(&renamed)
	_, err := one.join("two", listen(t))
	if _, isConflict := errors.AsType[ConflictError](err); !isConflict {
		t.Errorf("got %v, want a ConflictError", err)
	}
}

func TestTokenFileWithoutTokens(t *testing.T) {
	one := founder(t)
	mustSucceed(t, one.dir.Save(TokensFile, tokensRecord{}))
	if _, err := one.JoinToken(time.Minute, 1); err != nil {
		t.Errorf("got %v, want a token", err)
	}
}

func TestRequestJoinToken(t *testing.T) {
	hosts := threeMembers(t)
	one, two, three := hosts[0], hosts[1], hosts[2]
	three.ln.Close()
	if token, err := two.RequestJoinToken(t.Context(), time.Minute, 1); err != nil || token == "" {
		t.Errorf("got %q and %v, want a token from the node with the key", token, err)
	}
	for _, useless := range []tokenRequest{{Expires: time.Minute}, {Uses: 1}} {
		_, err := two.RequestJoinToken(t.Context(), useless.Expires, useless.Uses)
		expectRefusal(t, err, "needs a lifetime and at least one use")
	}
	two.revokeUnnoticed(one)
	if _, err := two.RequestJoinToken(t.Context(), time.Minute, 1); !errors.Is(err, certs.ErrNoAuthority) {
		t.Errorf("without a holder: got %v, want %v", err, certs.ErrNoAuthority)
	}
}
