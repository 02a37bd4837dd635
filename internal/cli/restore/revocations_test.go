package restore

import (
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/access/auth"
	"github.com/supvisors/supvisors/internal/access/auth/key"
	"github.com/supvisors/supvisors/internal/cluster/node/certs"
)

// stateWith returns a state folder with files. A string is the content itself, and anything else is stored as JSON.
func stateWith(t *testing.T, files map[string]any) string {
	t.Helper()
	dir := t.TempDir()
	for name, content := range files {
		err := os.MkdirAll(filepath.Dir(filepath.Join(dir, name)), 0o700)
		if text, ok := content.(string); err == nil && ok {
			err = os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600)
		} else if err == nil {
			err = store(dir, name, content)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

// restoreOver carries the revocations of replaced over to backup, and returns the resulting folder and the report.
func restoreOver(t *testing.T, backup, replaced map[string]any) (dir, report string) {
	t.Helper()
	dir = stateWith(t, backup)
	r := revocations{replaced: stateWith(t, replaced)}
	if err := r.carryOver(dir); err != nil {
		t.Fatal(err)
	}
	return dir, strings.Join(r.report, "\n")
}

func TestTokensStayRevoked(t *testing.T) {
	now := time.Now()
	list := func(sum string, changed time.Time) tokenList {
		return tokenList{Tokens: []auth.Token{{Name: "ci", Sum: sum, Role: "admin", Changed: changed}}}
	}
	saved := list("1", now.Add(-time.Hour))
	const kept, revived = "stay revoked: ci", "valid again, even if they were revoked after the backup: ci (admin)"
	for _, tt := range []struct {
		name     string
		replaced map[string]any
		valid    bool
		report   string
	}{
		{name: "unchanged", replaced: map[string]any{tokensFile: saved}, valid: true},
		{name: "revoked", replaced: map[string]any{tokensFile: list("", now)}, report: kept},
		{name: "made anew", replaced: map[string]any{tokensFile: list("2", now)}, report: kept},
		{
			name:     "damaged",
			replaced: map[string]any{tokensFile: "{", "copies/" + tokensFile: list("", now)},
			report:   kept,
		},
		{name: "empty host", valid: true, report: revived},
		{name: "older state", replaced: map[string]any{tokensFile: list("", now.Add(-2*time.Hour))}, valid: true,
			report: revived},
	} {
		t.Run(tt.name, func(t *testing.T) {
			dir, report := restoreOver(t, map[string]any{tokensFile: saved}, tt.replaced)
			got, _ := load[tokenList](dir, tokensFile)
			if len(got.Tokens) != 1 || got.Tokens[0].Valid(now) != tt.valid {
				t.Errorf("got %+v, want one token with valid = %v", got.Tokens, tt.valid)
			}
			if !strings.Contains(report, tt.report) || tt.report == "" && report != "" {
				t.Errorf("got the report %q, want %q", report, tt.report)
			}
		})
	}
}

func TestNodesStayRevoked(t *testing.T) {
	n2 := certs.Member{Nick: "n2", Identifier: "b:9001"}
	before := certs.Shared{}.WithSecrets("old").With("key2", n2)
	after := before.Revoke("key2", n2).WithSecrets("new")
	for _, tt := range []struct {
		name, authority, secret, report string
		revoked                         bool
	}{
		{name: "same cluster", authority: "A", revoked: true, secret: "new", report: "stay revoked: n2"},
		{name: "other cluster", authority: "B", secret: "old", report: "accepts nodes that were revoked"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			dir, report := restoreOver(t, map[string]any{certs.SharedFile: before, certs.AuthorityCert: "A"},
				map[string]any{certs.SharedFile: after, certs.AuthorityCert: tt.authority})
			got, _ := load[certs.Shared](dir, certs.SharedFile)
			_, revoked := got.Revoked["key2"]
			if revoked != tt.revoked || !slices.Equal(got.Secrets.List, []string{tt.secret}) {
				t.Errorf("got %+v, want revoked = %v and the secret %q", got, tt.revoked, tt.secret)
			}
			if !strings.Contains(report, tt.report) {
				t.Errorf("got the report %q, want %q in it", report, tt.report)
			}
		})
	}
}

func TestUsedJoinTokenStaysUsed(t *testing.T) {
	grant := certs.Grant{Until: time.Now().Add(time.Hour), Uses: 1}
	dir, _ := restoreOver(t,
		map[string]any{joinTokensFile: joinTokenList{Tokens: certs.Tokens{"used": grant, "unused": grant}}},
		map[string]any{joinTokensFile: joinTokenList{Tokens: certs.Tokens{"unused": grant}}})
	if got, _ := load[joinTokenList](dir, joinTokensFile); len(got.Tokens) != 1 || got.Tokens["unused"].Uses != 1 {
		t.Errorf("got %v, want only the unused token", got.Tokens)
	}
}

// keyFolder is a state folder as the package key needs it.
type keyFolder string

func (f keyFolder) Save(name string, from any) error { return store(string(f), name, from) }

func (f keyFolder) Load(name string, into any) error {
	data, err := os.ReadFile(filepath.Join(string(f), name))
	if err != nil {
		return err
	}
	return json.Unmarshal(data, into)
}

func TestReplacedAPIKeysStayInvalid(t *testing.T) {
	open := func(dir string) *key.Keys {
		keys, err := key.Open(keyFolder(dir), "")
		if err != nil {
			t.Fatal(err)
		}
		return keys
	}
	saved := func(dir string) map[string]any {
		content, _ := load[apiKeys](dir, apiKeysFile)
		return map[string]any{apiKeysFile: content}
	}
	node, newHost := t.TempDir(), t.TempDir()
	open(newHost)
	first, before := open(node).Key(key.Global), saved(node)
	second, err := open(node).Regenerate(key.Global)
	if err != nil {
		t.Fatal(err)
	}
	after := saved(node)

	const warning = "have the keys of the backup again"
	for _, tt := range []struct {
		name             string
		backup, replaced map[string]any
		want             string
		warns            bool
	}{
		{"replaced after the backup", before, after, second, false},
		{"older state", after, before, second, false},
		{"new host", before, saved(newHost), first, true},
		{"empty host", before, nil, first, true},
	} {
		dir, report := restoreOver(t, tt.backup, tt.replaced)
		if got := open(dir).Key(key.Global); got != tt.want {
			t.Errorf("%s: got the key %s, want %s", tt.name, got, tt.want)
		}
		if strings.Contains(report, warning) != tt.warns {
			t.Errorf("%s: got the report %q, want the warning: %v", tt.name, report, tt.warns)
		}
	}
}
