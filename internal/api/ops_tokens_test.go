package api

import (
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/auth"
	"github.com/supvisors/supvisors/rpc"
)

// TestTokenOptions checks that invalid options create no token, and in particular no unrestricted or
// non-expiring token.
func TestTokenOptions(t *testing.T) {
	o := &operations{tokens: auth.NewTokens(nil, func([]auth.Token) error { return nil })}
	for _, tt := range []struct {
		role    string
		list    []any
		expires string
		// text is the expected fault text, or "" if a token is expected.
		text string
	}{
		{"read", nil, "", ""},
		{"operate", []any{"web:*", " cat "}, "1h30m", ""},
		{"boss", nil, "", "role: boss is none of read, operate, admin"},
		{"admin", []any{"cat"}, "", "programs: an admin has all of them"},
		{"read", []any{""}, "", "programs: they are not all texts"},
		{"read", []any{1}, "", "programs: they are not all texts"},
		{"read", nil, "0s", "expires: 0s is no time such as 12h or 30d"},
		{"read", nil, "10:32", "expires: 10:32 is no time such as 12h or 30d"},
		{"read", nil, "2020-01-01", "expires: 2020-01-01 is no time such as 12h or 30d"},
	} {
		options := rpc.Map{
			{Name: "role", Value: tt.role},
			{Name: "programs", Value: tt.list},
			{Name: "expires", Value: tt.expires},
		}
		_, err := o.createToken(t.Context(), rpc.Args{"t", options})
		if tt.text == "" && err == nil {
			_, err = o.revokeToken("t")
		}
		got := ""
		if err != nil {
			got = strings.TrimPrefix(rpc.AsFault(err).Text, "INCORRECT_PARAMETERS: ")
		}
		if got != tt.text {
			t.Errorf("%v: %q, want %q", options, got, tt.text)
		}
	}
}
