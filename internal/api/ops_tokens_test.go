package api

import (
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/access/auth"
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
		{"boss", nil, "", "role: boss is not one of read, operate, admin"},
		{"admin", []any{"cat"}, "", "programs: a token with the admin role cannot be limited to some programs"},
		{"read", []any{""}, "", "programs: the value must be a list of strings"},
		{"read", []any{1}, "", "programs: the value must be a list of strings"},
		{"read", nil, "0s", "expires: 0s is not a duration such as 12h or 30d"},
		{"read", nil, "10:32", "expires: 10:32 is not a duration such as 12h or 30d"},
		{"read", nil, "2020-01-01", "expires: 2020-01-01 is not a duration such as 12h or 30d"},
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
