package control

import (
	"strings"
	"testing"
)

func TestWithoutLocalNames(t *testing.T) {
	all := Programs{
		{Group: "shop", Name: "agent", HasBareName: true, IsOnAllNodes: true, Replicas: []Replica{{Name: "agent"}}},
		{Group: "shop", Name: "web", HasBareName: true, Replicas: []Replica{{Name: "web_0"}}},
		{Group: "blog", Name: "web", HasBareName: true},
	}
	all[0].Replicas[0].Program = &all[0]
	all[1].Replicas[0].Program = &all[1]
	for words, want := range map[string]string{
		"shop:agent":        "shop:web blog:web",
		"sh*":               "shop:web blog:web",
		"all":               "shop:web blog:web",
		"shop:*":            "blog:web",
		"shop:":             "blog:web",
		"shop":              "shop:agent shop:web blog:web",
		"shop:web_0 blog:*": "shop:agent shop:web blog:web",
	} {
		var kept []string
		for _, p := range all.WithoutLocalNames(strings.Fields(words)) {
			kept = append(kept, p.Namespec())
		}
		if got := strings.Join(kept, " "); got != want {
			t.Errorf("%s: got %q, want %q", words, got, want)
		}
	}
}
