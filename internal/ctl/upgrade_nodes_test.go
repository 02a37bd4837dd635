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
