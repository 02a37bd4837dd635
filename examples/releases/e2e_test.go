package releases

import (
	"testing"

	"github.com/supvisors/supvisors/examples/internal/story"
)

func TestReadme(t *testing.T) {
	s := story.Open(t)
	for _, title := range []string{"Start", "The first release", "Nine more under load", "Back", "From a pipeline",
		"Stop"} {
		s.Play(t, title)
	}
	s.End(t)
}
