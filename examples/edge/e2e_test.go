package edge

import (
	"testing"

	"github.com/supvisors/supvisors/examples/internal/story"
)

// TestReadme plays the example: the camera is restarted, but not while it records.
func TestReadme(t *testing.T) {
	s := story.Open(t)
	for _, title := range []string{"Start the box", "Restart the camera", "Record, and be left alone",
		"Read what happened", "Stop the box"} {
		s.Play(t, title)
	}
	s.End(t)
}
