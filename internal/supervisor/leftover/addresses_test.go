package leftover

import "testing"

// TestReadAddresses checks that the last complete record applies, even in another container, but not after a
// reboot.
func TestReadAddresses(t *testing.T) {
	data := []byte(`{"format":1,"place":"boot pid:[1]"}
{"format":1,"place":"boot pid:[1]","addresses":[{"ip":"10.0.0.50","bits":24,"interface":"eth0"}]}
{"format":1,"place":"boot pid:[1]","addr`)
	for scope, want := range map[string]int{"boot pid:[1]": 1, "boot pid:[2]": 1, "later pid:[1]": 0} {
		if got := readAddresses(data, scope); len(got) != want {
			t.Errorf("%s: %v", scope, got)
		}
	}
}
