package moving

import (
	"os"
	"os/exec"
	"testing"

	"github.com/supvisors/supvisors/test/system/story"
)

// TestReadme runs the commands of the example's README.
func TestReadme(t *testing.T) {
	s := story.Open(t, "examples/moving")
	s.Play(t, "ochinchina/supervisord")
	if _, err := os.Stat(s.Path("run/prepared")); err != nil {
		t.Errorf("the hook of api: %v", err)
	}
	t.Run("superlance", func(t *testing.T) {
		if _, err := exec.LookPath("memmon"); err != nil {
			t.Skip("needs superlance: pip install superlance")
		}
		s.Play(t, "superlance")
		s.End(t)
	})
}
