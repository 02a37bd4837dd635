package listener

import (
	"log/slog"
	"os"
	"testing"
)

func TestListenRemovesAbandonedSocket(t *testing.T) {
	t.Chdir(t.TempDir())
	// No pid is as large as the first, and pid 1 always exists.
	wantsKept := map[string]bool{".99999999.sock": false, ".1.sock": true}
	for name := range wantsKept {
		ln, err := Bind(t.Context(), name, 0o600)
		if err != nil {
			t.Fatal(err)
		}
		ln.Close()
	}
	ln, err := Unix{Path: "sock", Mode: 0o600, UID: -1, GID: -1}.Listen(t.Context(), slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	defer ln.Close()
	for name, want := range wantsKept {
		if _, err := os.Lstat(name); (err == nil) != want {
			t.Errorf("%s: %v, want it kept: %t", name, err, want)
		}
	}
}
