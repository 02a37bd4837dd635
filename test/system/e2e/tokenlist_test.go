package e2e

import (
	"encoding/json"
	"fmt"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/access/auth"
	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/testutil/daemontest"
)

// awaitTokens waits until the valid tokens of a node have these names.
func awaitTokens(h *daemontest.Host, names ...string) {
	h.T.Helper()
	h.Until(fmt.Sprint("the tokens are ", names), func() bool {
		var tokens []ops.TokenInfo
		return h.Call(&tokens, "ops.token_list") == nil &&
			slices.EqualFunc(tokens, names, func(t ops.TokenInfo, name string) bool { return t.Name == name })
	})
}

// TestRevocationSpreadsWithOversizedList starts from a list that no node accepts in one request, as an earlier release
// may have left it.
func TestRevocationSpreadsWithOversizedList(t *testing.T) {
	t.Parallel()
	c, _ := newFleet(t, 2, "")
	defer c.Stop()
	c.Nodes[0].Stop()
	past := time.Now().Add(-time.Hour)
	tokens := []auth.Token{{Name: "leaked", Sum: "1", Role: "admin", Changed: past}}
	for i := range 50 {
		tokens = append(tokens, auth.Token{Name: fmt.Sprint("old", i), Sum: "2", Expires: past, Changed: past,
			Programs: []string{strings.Repeat("x", 90<<10)}})
	}
	data, err := json.Marshal(map[string]any{"version": 1, "tokens": tokens})
	if err != nil {
		t.Fatal(err)
	}
	c.Nodes[0].Write("state/tokens.json", string(data))
	c.Start(0)
	c.AwaitAgreement(0, 1)
	awaitTokens(c.Nodes[1].Host, "leaked")
	has(t, "a new token", fmt.Sprint(c.Nodes[0].Call(nil, "ops.token_create", "new")), "limit of 3 MiB")
	c.Nodes[0].MustCall(nil, "ops.token_revoke", "leaked")
	awaitTokens(c.Nodes[1].Host)
}

func TestRevokeNamesTokensOfNode(t *testing.T) {
	t.Parallel()
	control := buildControl(t)
	one, two := fleetNode(t, "one"), fleetNode(t, "two")
	one.MustRun("cluster", "init", "-c", one.Path("conf"), "--yes")
	one = one.Host.Start()
	defer one.Stop()
	two.MustRun("join", newJoinToken(one.Host, 1), "-c", two.Path("conf"), "--yes")
	two = two.Host.Start()
	defer two.Stop()
	together(t, one, two)
	one.MustCall(nil, "ops.token_create", "a")
	two.MustCall(nil, "ops.token_create", "b")
	awaitTokens(one.Host, "a", "b")
	run := func(args ...string) string {
		out, err := exec.Command(control, append([]string{"-s", "unix://" + one.Path("sock")}, args...)...).CombinedOutput()
		if err != nil {
			t.Fatalf("%q: %v: %s", args, err, out)
		}
		return string(out)
	}
	has(t, "token list", run("token", "list"), " NODE\n", " one\n", " two\n")
	has(t, "revoke", run("revoke", "two"), "were made on two, and stay valid until you run token revoke: b\n")
}
