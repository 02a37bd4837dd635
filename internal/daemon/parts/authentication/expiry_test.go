package authentication

import (
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/access/auth"
)

func TestTokenIsReportedAfterItsExpiry(t *testing.T) {
	expired := func(name string, lifetimeDays, daysAgo int) auth.Token {
		expires := time.Now().AddDate(0, 0, -daysAgo)
		created := expires.AddDate(0, 0, -lifetimeDays)
		return auth.Token{Name: name, Sum: name, Created: created, Changed: created, Expires: expires}
	}
	tokens := auth.NewTokens([]auth.Token{
		expired("recent", 365, 1),
		expired("old", 30, 8),
		expired("brief", 2, 1),
		expired("revoked", 30, 1).Revoked(),
	}, nil)
	got := NewPart(Deps{gate: &auth.Gate{Tokens: tokens}}).credentials()
	if len(got) != 1 || got[0].Name != "recent" {
		t.Errorf("got %+v, want only the token recent", got)
	}
}
