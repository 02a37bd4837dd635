package edge

import (
	"testing"

	"github.com/supvisors/supvisors/test/system/story"
)

// TestReadme runs the example, in which the camera is restarted only while it is not recording.
func TestReadme(t *testing.T) {
	s := story.Open(t, "examples/edge")
	for _, title := range []string{"Start the box", "Restart the camera", "Hold the update lock",
		"Read what happened", "Stop the box"} {
		s.Play(t, title)
	}
	s.End(t)
}
