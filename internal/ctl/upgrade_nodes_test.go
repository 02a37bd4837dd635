package ctl

import (
	"strings"
	"testing"
)

func TestDescribeMixedVersions(t *testing.T) {
	nodes := map[string][]string{"0.2.0": {"n1", "n2"}}
	if got := describeMixedVersions(nodes); got != "" {
		t.Errorf("one version causes the warning %q", got)
	}
	nodes["0.1.0"] = []string{"n3"}
	if got, want := describeMixedVersions(nodes), "(0.1.0 on n3; 0.2.0 on n1, n2)"; !strings.Contains(got, want) {
		t.Errorf("the warning %q lacks %q", got, want)
	}
}

func TestUpgradeBeginsWithTheMaster(t *testing.T) {
	var nodes []record
	for _, nick := range []string{"c", "b", "a"} {
		nodes = append(nodes, record{
			{Name: "identifier", Value: nick + ":9001"}, {Name: "nick_identifier", Value: nick},
		})
	}
	sortForUpgrade(nodes, "b:9001")
	var got string
	for _, node := range nodes {
		got += node.text("nick_identifier")
	}
	if want := "bac"; got != want {
		t.Errorf("order of the nodes: got %s, want %s", got, want)
	}
}

func TestUpgradeIsNotRepeatedWhenItInterruptsItsOwnRequest(t *testing.T) {
	server := newFake(t, map[string]any{
		"ops.info":    map[string]any{"version": "1", "last_error": "the new binary does not start"},
		"ops.upgrade": map[string]any{"http": 503},
	})
	got := runWith(t, "", "-s", server.url, "upgrade")
	server.mu.Lock()
	defer server.mu.Unlock()
	requests := strings.Count(strings.Join(server.calls, "\n"), "ops.upgrade")
	if requests != 1 || !strings.Contains(got.out, "the new binary does not start") {
		t.Errorf("after %d requests, got %+v; want one request, and the result from ops.info", requests, got)
	}
}
