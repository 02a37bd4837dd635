package nightly

import (
	"testing"

	"github.com/supvisors/supvisors/test/system/story"
)

// TestReadme runs the commands of the example's README.
func TestReadme(t *testing.T) {
	s := story.Open(t, "examples/nightly")
	for _, section := range []string{"Start", "Run a job now", "A run that hangs", "Stop a schedule", "End"} {
		s.Play(t, section)
	}
	s.End(t)
}
