package clustertest

import (
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/testutil/storytest"
)

// TestSimulationOdd runs the Misconfigured scenario with many seeds. A failure message shows how to replay the
// seed.
func TestSimulationOdd(t *testing.T) {
	t.Parallel()
	for n := range uint64(*seeds) {
		story := Misconfigured{Story: &storytest.Choices{Seed: *first + n}, Rules: simRules(t), Quiet: true}
		if _, err := story.Run(); err != nil {
			story.Quiet = false
			w, _ := story.Run()
			lines := strings.Split(w.Transcript(), "\n")
			t.Fatalf("-run Odd -seeds 1 -first %d: %v\nThe story, for testdata/stories/odd:\n%s%s", *first+n, err,
				story.Story, strings.Join(lines[max(0, len(lines)-80):], "\n"))
		}
	}
}

// TestRegressionsOdd plays the stored stories, which once revealed bugs.
func TestRegressionsOdd(t *testing.T) {
	storytest.Replay(t, "testdata/stories/odd", func(t *testing.T, story *storytest.Choices) error {
		_, err := Misconfigured{Story: story, Rules: simRules(t), Quiet: true}.Run()
		return err
	})
}
