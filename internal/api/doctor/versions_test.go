package doctor

import (
	"testing"
	"time"
)

func TestBuildsWithOneVersion(t *testing.T) {
	const prefix = "warning versions: the nodes have different versions: "
	const unknown = "unknown commit"
	tests := []struct {
		name, first, second string
		want                []string
	}{
		{name: "the same commit", first: "abc", second: "abc"},
		{name: "an unknown commit", first: "abc", second: unknown},
		{
			name: "two commits", first: "abc", second: "def",
			want: []string{prefix + "1.0 (commit abc) on n1; 1.0 (commit def) on n2"},
		},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			peers := Peers{
				Versions: map[string]string{"h1:61000": "1.0", "h2:61000": "1.0"},
				Commits:  map[string]string{"h1:61000": tt.first, "h2:61000": tt.second},

				UnknownCommit: unknown,
			}
			want(t, Nodes(nodes(), peers, time.Now()), tt.want...)
		})
	}
}
