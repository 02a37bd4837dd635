package clients

import (
	"os/exec"
	"testing"

	"github.com/supvisors/supvisors/test/system/story"
)

// TestReadme runs the README's commands with real Python clients and curl.
func TestReadme(t *testing.T) {
	for _, needed := range [][]string{{"/usr/bin/python3", "-c", "import zmq, websockets"}, {"curl", "--version"}} {
		if err := exec.Command(needed[0], needed[1:]...).Run(); err != nil {
			t.Skip("needs curl and Python modules: sudo apt-get install curl python3-zmq python3-websockets")
		}
	}
	s := story.Open(t, "examples/clients")
	for _, title := range []string{"Start the two nodes", "Call methods", "Follow the events", "Stop"} {
		s.Play(t, title)
	}
	s.End(t)
}
