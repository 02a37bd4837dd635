package leftover

import (
	"bytes"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"testing"
)

// TestInheritedStops lets a daemon record stops, and checks what the next one takes over.
func TestInheritedStops(t *testing.T) {
	if readInitStart() == "" {
		t.Skip("needs to see process 1 in /proc")
	}
	const all, none = `true true false true ["db"]`, "false false false false "
	for _, c := range []struct {
		name                     string
		hasEnded                 bool
		isSameProcess, isNewInit bool
		want                     string
	}{
		{name: "killed", want: all},
		{name: "killed during its shutdown", hasEnded: true, want: none},
		{name: "restarted container", isNewInit: true, want: none},
		{name: "same process", isSameProcess: true, want: none},
	} {
		t.Run(c.name, func(t *testing.T) {
			path := filepath.Join(t.TempDir(), "children")
			open := func() *File {
				f, _, err := Open(path, slog.New(slog.DiscardHandler))
				if err != nil {
					t.Fatal(err)
				}
				t.Cleanup(f.Close)
				return f
			}
			f := open()
			f.SetStopped("writer", true)
			f.SetStopped("web", true)
			f.SetStopped("web", false)
			f.SetStopOfAll(true)
			f.SetManagedStops([]byte(`["db"]`))
			if c.hasEnded {
				f.EndStops()
			}
			data, err := os.ReadFile(path)
			if err != nil {
				t.Fatal(err)
			}
			if !c.isSameProcess {
				data = bytes.Replace(data, []byte(`,"started":`), []byte(`,"started":1`), 1)
			}
			if c.isNewInit {
				data = bytes.Replace(data, []byte(`"init_started":"`), []byte(`"init_started":"1`), 1)
			}
			if err := os.WriteFile(path, data, 0o600); err != nil {
				t.Fatal(err)
			}
			next := open()
			got := fmt.Sprintf("%v %v %v %v %s", next.FollowsKill(), next.IsStopped("writer"), next.IsStopped("web"),
				next.HoldsStopOfAll(), []byte(next.ManagedStops()))
			if got != c.want {
				t.Errorf("the next daemon has %q, want %q", got, c.want)
			}
		})
	}
}
