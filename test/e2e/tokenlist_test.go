package e2e

import (
	"encoding/json"
	"fmt"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/auth"
	"github.com/supvisors/supvisors/internal/service"
)

// awaitTokens waits until the valid tokens of a node have these names.
func (p *place) awaitTokens(names ...string) {
	p.t.Helper()
	p.until(fmt.Sprint("the tokens are ", names), func() bool {
		var tokens []service.TokenInfo
		return p.call(&tokens, "ops.token_list") == nil &&
			slices.EqualFunc(tokens, names, func(t service.TokenInfo, name string) bool { return t.Name == name })
	})
}

// TestRevocationSpreadsWithOversizedList starts from a list that no node accepts in one request, as an earlier release
// may have left it.
func TestRevocationSpreadsWithOversizedList(t *testing.T) {
	t.Parallel()
	c, _ := newFleet(t, 2, "")
	defer c.stop()
	c.nodes[0].stop()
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
	c.nodes[0].write("state/tokens.json", string(data))
	c.start(0)
	c.agreed(0, 1)
	c.nodes[1].awaitTokens("leaked")
	has(t, "a new token", fmt.Sprint(c.nodes[0].call(nil, "ops.token_create", "new")), "limit of 3 MiB")
	c.nodes[0].mustCall(nil, "ops.token_revoke", "leaked")
	c.nodes[1].awaitTokens()
}

func TestRevokeNamesTokensOfNode(t *testing.T) {
	t.Parallel()
	control := buildControl(t)
	one, two := fleetNode(t, "one"), fleetNode(t, "two")
	one.must("cluster", "init", "-c", one.path("conf"), "--yes")
	one = one.place.start()
	defer one.stop()
	two.must("join", one.joinToken(1), "-c", two.path("conf"), "--yes")
	two = two.place.start()
	defer two.stop()
	together(t, one, two)
	one.mustCall(nil, "ops.token_create", "a")
	two.mustCall(nil, "ops.token_create", "b")
	one.awaitTokens("a", "b")
	run := func(args ...string) string {
		out, err := exec.Command(control, append([]string{"-s", "unix://" + one.path("sock")}, args...)...).CombinedOutput()
		if err != nil {
			t.Fatalf("%q: %v: %s", args, err, out)
		}
		return string(out)
	}
	has(t, "token list", run("token", "list"), " NODE\n", " one\n", " two\n")
	has(t, "revoke", run("revoke", "two"), "were made on two, and stay valid until token revoke: b\n")
}
