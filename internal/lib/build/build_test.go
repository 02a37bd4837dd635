package build

import (
	"runtime/debug"
	"testing"
)

func TestOrigin(t *testing.T) {
	const commit = "b605269a1b2c3d4e5f60718293a4b5c6d7e8f901"
	settings := func(modified string) []debug.BuildSetting {
		return []debug.BuildSetting{
			{Key: "vcs", Value: "git"},
			{Key: "vcs.revision", Value: commit},
			{Key: "vcs.modified", Value: modified},
		}
	}
	for _, c := range []struct {
		name string
		info *debug.BuildInfo
		want string
	}{
		{"no module", nil, ""},
		{"an archive of the source", &debug.BuildInfo{Main: debug.Module{Version: "(devel)"}}, ""},
		{"a clone", &debug.BuildInfo{
			Main:     debug.Module{Version: "v0.0.0-20261223122625-b605269a1b2c"},
			Settings: settings("false"),
		}, "commit b605269a1b2c"},
		{"a clone that was changed", &debug.BuildInfo{
			Main:     debug.Module{Version: "v0.1.0+dirty"},
			Settings: settings("true"),
		}, "commit b605269a1b2c, modified"},
		{"go install @main", &debug.BuildInfo{Main: debug.Module{Version: "v0.0.0-20261223122625-b605269a1b2c"}},
			"commit b605269a1b2c"},
		{"go install @main after a release",
			&debug.BuildInfo{Main: debug.Module{Version: "v0.1.1-0.20261223122625-b605269a1b2c"}},
			"commit b605269a1b2c"},
		{"go install @v0.1.0", &debug.BuildInfo{Main: debug.Module{Version: "v0.1.0"}}, "v0.1.0"},
	} {
		if got := origin(c.info); got != c.want {
			t.Errorf("%s: %q, want %q", c.name, got, c.want)
		}
	}
}
