package ctl

import (
	"strings"
	"testing"

	"golang.org/x/crypto/bcrypt"
)

const keptSecrets = " keeps the secrets of the cluster and its apps on its disk: erase its state folder, or change them\n"

// TestFleetCommands covers the cluster commands that have a dash in their name, and checks that a rejection is
// printed as one line.
func TestFleetCommands(t *testing.T) {
	server := newFake(t, map[string]any{
		"ops.token_list": []any{},
		"ops.join_token": "svj_x",
		"ops.directory":  map[string]any{"holders": []any{"n1"}},
		"ops.revoke":     map[string]any{"fault": []any{10, "BAD_NAME: n9"}},
		"ops.rotate_secret": map[string]any{"fault": []any{30,
			"FAILED: this cluster is configured by hand"}},
		`ops.revoke ["n2"]`: true,
		"ops.join_token [[{expires soon}]]": map[string]any{"fault": []any{2,
			"INCORRECT_PARAMETERS: expires: no time"}},
	})
	for _, c := range []struct {
		words []string
		want  result
		asked string
	}{
		{[]string{"join-token"}, result{"svj_x\n", "", 0}, "ops.join_token [[]]"},
		{
			[]string{"join-token", "--expires", "2h", "--uses=3"},
			result{"svj_x\n", "", 0},
			"ops.join_token [[{expires 2h} {uses 3}]]",
		},
		{
			[]string{"join-token", "--expires", "soon"},
			result{"", "INCORRECT_PARAMETERS: expires: no time\n", 2},
			"ops.join_token [[{expires soon}]]; ops.info []",
		},
		{[]string{"join-token", "x"}, result{"", "join-token: takes no names\n", 2}, ""},
		{[]string{"join-token", "--what"}, result{"", "join-token: option --what not recognized\n", 2}, ""},
		{
			[]string{"revoke", "n2"},
			result{"n2: revoked\n", "warning: n2" + keptSecrets, 0},
			`ops.revoke ["n2"]; ops.directory []; ops.token_list []`,
		},
		{[]string{"revoke", "n9"}, result{"n9: ERROR (no such node)\n", "", 1}, `ops.revoke ["n9"]`},
		{[]string{"revoke"}, result{"", "revoke: takes one node\n", 2}, ""},
		{
			[]string{"token", "create", "x", "--programs", ","},
			result{"", "token create: --programs: the value is empty\n", 2},
			"",
		},
		{[]string{"token", "create", "x", "--expires="}, result{"", "token create: --expires: the value is empty\n", 2}, ""},
		{
			[]string{"rotate-secret"},
			result{"rotate-secret: ERROR (this cluster is configured by hand)\n", "", 1},
			"ops.rotate_secret []",
		},
	} {
		if got := runWith(t, "", append([]string{"-s", server.url}, c.words...)...); got != c.want {
			t.Errorf("%q: got %+v, want %+v", c.words, got, c.want)
		}
		asked := c.asked
		// After a change, the client asks which members it has missed.
		if asked != "" && c.want.exit != exitInvalidArgs && c.words[0] != "join-token" {
			asked += "; ops.nodes []"
		}
		if calls := server.takeCalls(); strings.Join(calls, "; ") != asked {
			t.Errorf("%q: asked %q", c.words, calls)
		}
	}
}

// TestRevokeNamesTokens revokes a node by its identifier. The token without a node was stored by an earlier release.
func TestRevokeNamesTokens(t *testing.T) {
	server := newFake(t, map[string]any{
		"ops.revoke":                       true,
		"ops.directory":                    map[string]any{"revoked_holders": []any{"n2"}},
		"supvisors.get_all_instances_info": []any{map[string]any{"identifier": "b:9001", "nick_identifier": "n2"}},
		"ops.token_list": []any{
			map[string]any{"name": "a", "node": "n1"},
			map[string]any{"name": "b", "node": "n2"},
			map[string]any{"name": "c"},
		},
	})
	want := "warning: b:9001" + keptSecrets +
		"warning: b:9001 had the only key of the authority, ca.key, so no certificate is renewed and no host can join: " +
		"run supervisorctl rotate-authority now\n" +
		"warning: these tokens were made on n2, and stay valid until you run token revoke: b\n" +
		"warning: these tokens may have been made on n2, and stay valid until you run token revoke: c\n"
	if got := runWith(t, "", "-s", server.url, "revoke", "b:9001"); got.errOut != want || got.exit != 0 {
		t.Errorf("got %+v, want status 0 and the warnings %q", got, want)
	}
}

func TestRevokeNamesKeysOfDomains(t *testing.T) {
	server := newFake(t, map[string]any{
		"ops.revoke":     true,
		"ops.directory":  map[string]any{"holders": []any{"n1"}, "has_domain_keys": true},
		"ops.token_list": []any{},
	})
	got := runWith(t, "", "-s", server.url, "revoke", "n2")
	if !strings.Contains(got.errOut, "n2 has the private keys of all domains") || !strings.Contains(got.errOut, "rotate-authority") {
		t.Errorf("got %+v, want a warning about the keys of domains", got)
	}
}

// TestPasswd checks that the line ending is not part of the hashed password.
func TestPasswd(t *testing.T) {
	for _, in := range []string{"a b ", "a b \n", "a b \r\nmore\n"} {
		r := runWith(t, in, "passwd")
		hash, ok := strings.CutPrefix(strings.TrimSuffix(r.out, "\n"), "password=")
		if err := bcrypt.CompareHashAndPassword([]byte(hash), []byte("a b ")); !ok || err != nil || r.exit != 0 {
			t.Errorf("%q: %+v, %v", in, r, err)
		}
	}
}
