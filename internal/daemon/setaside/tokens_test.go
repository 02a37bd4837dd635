package setaside

import (
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/supvisors/supvisors/internal/cluster/node/enroll"
	"github.com/supvisors/supvisors/internal/daemon/configfiles"
	"github.com/supvisors/supvisors/internal/state"
)

// TestArrival lets a daemon store its tokens again between the join and its restart.
func TestArrival(t *testing.T) {
	folder, err := state.OpenFolder(filepath.Join(t.TempDir(), "state"))
	if err != nil {
		t.Fatal(err)
	}
	write := func(name, text string) {
		t.Helper()
		if err := folder.Write(name, []byte(text)); err != nil {
			t.Fatal(err)
		}
	}
	var kept []string
	keep := func(paths []string, err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
		kept = append(kept, paths...)
	}
	write(TokensFile, "before")
	write(enroll.TokensFile, "join tokens")
	write(ArrivalFile, "")
	keep(MoveTokens(folder.Path("")))
	write(TokensFile, "meanwhile")
	write(configfiles.LastValidRulesFile, "of the former cluster")
	write(AssignmentsFile, "of the former cluster")
	keep(Store{State: folder}.FinishArrival())
	for _, name := range append([]string{configfiles.LastValidRulesFile, AssignmentsFile}, tokenFiles...) {
		for _, path := range state.Locations(folder.Path(""), name) {
			if _, err := os.Stat(path); err == nil {
				t.Errorf("%s still exists", path)
			}
		}
	}
	write(TokensFile, "of the cluster")
	keep(Store{State: folder}.FinishArrival())

	var got []string
	for _, path := range kept {
		data, _ := os.ReadFile(path) // The comparison shows a failure.
		got = append(got, string(data))
	}
	if want := []string{"before", "join tokens", "meanwhile"}; !slices.Equal(got, want) {
		t.Errorf("got %q set aside, want %q", got, want)
	}
}
