package discovery

import (
	"os"
	"testing"

	"github.com/supvisors/supvisors/test/system/story"
)

// TestReadme runs the example with real nginx and HAProxy servers.
func TestReadme(t *testing.T) {
	for _, program := range []string{"/usr/sbin/nginx", "/usr/sbin/haproxy", "/usr/bin/curl"} {
		if _, err := os.Stat(program); err != nil {
			t.Skip("needs nginx, HAProxy and curl: sudo apt-get install nginx-light haproxy curl")
		}
	}
	s := story.Open(t, "examples/discovery")
	for _, section := range []string{"Start", "Lose a node", "Stop"} {
		s.Play(t, section)
	}
	s.End(t)
}
