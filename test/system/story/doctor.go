package story

import (
	"slices"
	"testing"
)

// CheckDoctorAcceptsFiles fails the test if doctor objects to the configuration or the rules of any node.
func (s *Story) CheckDoctorAcceptsFiles(t *testing.T, port string) {
	t.Helper()
	var problems []struct {
		Check string `xmlrpc:"check"`
		Text  string `xmlrpc:"problem"`
	}
	if err := s.Call(t, port, "ops.doctor", &problems, map[string]any{"merged": true}); err != nil {
		t.Fatal(err)
	}
	for _, p := range problems {
		if slices.Contains([]string{"rules", "placement", "replicas", "typo"}, p.Check) {
			t.Errorf("doctor objects to a deliberate set-up: %s", p.Text)
		}
	}
}
