package daemon

import (
	"bytes"
	"encoding/json"
	"os"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/daemon/parts/clustering"
	"github.com/supvisors/supvisors/internal/supervisor"
)

// TestStateOfBefore reads a state with every field set, as saved by the first release that had in-place
// upgrades. A change that renames or drops a field needs a new stateFormat, and must still read this file.
func TestStateOfBefore(t *testing.T) {
	text, err := os.ReadFile("testdata/state-1.json")
	if err != nil {
		t.Fatal(err)
	}
	// The folders that a configuration names must exist.
	text = bytes.ReplaceAll(text, []byte("/srv/demo"), []byte(t.TempDir()))
	strictly := func(data []byte, into any) {
		in := json.NewDecoder(bytes.NewReader(data))
		in.DisallowUnknownFields()
		if err := in.Decode(into); err != nil {
			t.Fatal(err)
		}
	}
	var s savedState
	strictly(text, &s)
	var sup supervisor.Saved
	strictly(s.parts["supervisor"], &sup)
	var node clustering.SavedCluster
	strictly(s.parts["cluster"], &node)
	own, err := json.Marshal(&savedState{})
	if err != nil {
		t.Fatal(err)
	}
	known := map[string]any{"supervisor": nil, "cluster": nil, "held": nil}
	strictly(own, &known)
	for name := range s.parts {
		if _, found := known[name]; !found {
			t.Errorf("nobody takes up %s", name)
		}
	}
	if s.Format != stateFormat {
		t.Errorf("format %d, and this daemon reads %d", s.Format, stateFormat)
	}
	cfg, err := config.Restore(s.Config, s.Path, config.Flags{})
	if err != nil {
		t.Fatal(err)
	}
	if len(cfg.Groups) != len(sup.Groups) {
		t.Errorf("%d groups are configured, and %d were active", len(cfg.Groups), len(sup.Groups))
	}
	self := node.Node.Core.Nodes[0].Identity
	core, err := cluster.Restore(time.Now(), cluster.Config{
		Self:      self.Identifier,
		Epoch:     node.Node.Epoch,
		Instances: []cluster.Identity{self},
	}, node.Node.Core)
	if err != nil {
		t.Fatal(err)
	}
	if v := core.View(); v.Self.Modes.State != cluster.Operation || v.Master() != v.Self ||
		len(v.Applications) != len(cfg.Groups) {
		t.Errorf("the cluster is in %s with %d applications", v.Self.Modes.State, len(v.Applications))
	}
}
