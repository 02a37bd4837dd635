package rules

import (
	"testing"

	"github.com/supvisors/supvisors/test/system/story"
)

// TestReadme runs the example, in which a program moves after the loss of its node.
func TestReadme(t *testing.T) {
	s := story.Open(t, "examples/rules")
	for _, title := range []string{"Start", "Lose a node", "Stop"} {
		s.Play(t, title)
	}
	s.End(t)
}
