package leases

import (
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/cluster/lease"
	"github.com/supvisors/supvisors/internal/cluster/node/certs"
	"github.com/supvisors/supvisors/internal/daemon/clusternode"
	"github.com/supvisors/supvisors/internal/state"
)

func TestOldestMembersSkipsRemovedNodes(t *testing.T) {
	nicks, first := oldestMembers(map[string]certs.Member{
		"a": {Nick: "n1", Removed: true},
		"b": {Nick: "n4", Joined: 1},
		"c": {Nick: "n3", Joined: 2},
		"d": {Nick: "n2", Joined: 3},
		"e": {Nick: "n0", Joined: 4},
	})
	if want := []string{"n2", "n3", "n4"}; !slices.Equal(nicks, want) || first != "n4" {
		t.Errorf("got %v with the oldest %s, want %v with n4", nicks, first, want)
	}
}

func TestVoterWarnings(t *testing.T) {
	for _, tc := range []struct{ name, voters, configured, absent, want string }{
		{name: "all are up", voters: "a b c", configured: "a b c"},
		{name: "one of five is lost", voters: "a b c d e", configured: "a b c d e", absent: "e"},
		{name: "one of three is lost", voters: "a b c", configured: "a b c", absent: "c", want: "one more voter"},
		{name: "a change waits", voters: "a b c", configured: "a b d", want: "still a, b, c, not a, b, d"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			got := ""
			for _, p := range voterWarnings(&cluster.View{}, strings.Fields(tc.voters), strings.Fields(tc.configured),
				strings.Fields(tc.absent)) {
				got += p.Problem
			}
			if !strings.Contains(got, tc.want) || tc.want == "" && got != "" {
				t.Errorf("got %q, want %q", got, tc.want)
			}
		})
	}
}

func TestRestoredNodeNamesTheWayOut(t *testing.T) {
	got := describeObstacle(lease.Unconfirmed, []string{"n1"}, []string{"n1"})
	if want := "supervisorctl confirm-voters"; !strings.Contains(got, want) {
		t.Errorf("got %q, want it to contain %q", got, want)
	}
}

// TestWriteReportsOnlyDurableVoters checks that voters which are merely held in memory do not count as synced.
func TestWriteReportsOnlyDurableVoters(t *testing.T) {
	file := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(file, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	for _, tc := range []struct {
		name, dir string
		want      bool
	}{
		{name: "good disk", dir: filepath.Join(t.TempDir(), "state"), want: true},
		{name: "no folder", dir: filepath.Join(file, "state")},
	} {
		t.Run(tc.name, func(t *testing.T) {
			folder := state.NewFolder(state.FolderConfig{Dir: tc.dir, Logger: slog.New(slog.DiscardHandler)})
			defer folder.Close()
			d := &driver{Part: &Part{deps: &Deps{State: folder, Cluster: &clusternode.Cluster{}}}}
			voters := lease.VoterSet{Nicks: []string{"n1", "n2", "n3"}, Version: 2, Reserved: 3}
			if got := d.write(lease.Saved{Voters: voters}); got != tc.want {
				t.Errorf("write() = %v, want %v", got, tc.want)
			}
			if got := d.loadSaved().Voters; tc.want && !slices.Equal(got.Nicks, voters.Nicks) {
				t.Errorf("loaded %v, want %v", got, voters)
			}
		})
	}
}

func TestVoterWarningNamesPlannedShutdown(t *testing.T) {
	n3 := &cluster.InstanceView{Identity: cluster.Identity{Nick: "n3"}}
	view := &cluster.View{Instances: []*cluster.InstanceView{n3}}
	for kind, want := range map[cluster.DownKind]string{
		cluster.WasShutDown: "majority; n3 was shut down",
		cluster.WasLost:     "majority; out of reach: n3",
	} {
		n3.DownReason.Kind = kind
		p := voterWarnings(view, []string{"n1", "n2", "n3"}, nil, []string{"n3"})[0]
		if !strings.HasSuffix(p.Problem, want) || strings.Contains(p.Hint, "remove-node") != (kind == cluster.WasLost) {
			t.Errorf("got %q with the hint %q, want %q", p.Problem, p.Hint, want)
		}
	}
}
