package slowtest

import "testing"

// SkipIfShort skips the test under the flag -short. "make test-system" then runs the test without that flag.
func SkipIfShort(t testing.TB) {
	t.Helper()
	if testing.Short() {
		t.Skip("for make test-system")
	}
}
