package balena

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/config"
)

// TestCommitIsStable pins the values of "commit" that commit 6b3611c computes. Clients of the device API compare them
// to detect a new configuration, so an unchanged file must keep its value in every release.
// Never regenerate the golden file: change the code until the values match again.
func TestCommitIsStable(t *testing.T) {
	cfg, err := config.Load("../../../config/testdata/every_option.conf", config.Flags{}, nil)
	if err != nil {
		t.Fatal(err)
	}
	var got strings.Builder
	for _, group := range cfg.Groups {
		fmt.Fprintln(&got, group.Name, commit([]config.Group{group}))
	}
	fmt.Fprintln(&got, "*", commit(cfg.Groups))
	want, err := os.ReadFile("testdata/commits.golden")
	if err != nil {
		t.Fatal(err)
	}
	if got.String() != string(want) {
		t.Errorf("the commits have changed\ngot:\n%swant:\n%s", got.String(), want)
	}
}
