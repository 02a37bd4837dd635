package state

import (
	"os"
	"path/filepath"
	"testing"
)

func TestKeepCompactParsesOnlyWhatOthersHaveWritten(t *testing.T) {
	const name = "large.json"
	for _, c := range []struct {
		foreign, want string
		isParsed      bool
	}{
		{foreign: `{"version":1}`, want: `{"owner":{"name":""},"state":"new","version":1}`},
		{foreign: `{"x":2,"version":1}`, want: `{"owner":{"name":""},"state":"new","version":1,"x":2}`, isParsed: true},
		{foreign: `{"owner":{"x":2},"version":1}`, want: `{"owner":{"name":"","x":2},"state":"new","version":1}`, isParsed: true},
		{foreign: `{"version":99}`, want: `{"version":99}`, isParsed: true},
	} {
		f, err := OpenFolder(filepath.Join(t.TempDir(), "state"))
		if err != nil {
			t.Fatal(err)
		}
		f.KeepCompact(name, registration{})
		if err := os.WriteFile(f.Path(name), []byte(c.foreign+"\n"), 0o600); err != nil {
			t.Fatal(err)
		}
		f.KeepCompact(name, registration{State: "old"})
		f.KeepCompact(name, registration{State: "new"})
		if got, err := os.ReadFile(f.Path(name)); string(got) != c.want+"\n" {
			t.Errorf("after %s, the file has %s (%v), want %s", c.foreign, got, err, c.want)
		}
		if got := !f.isLastCompact(name, registration{}); got != c.isParsed {
			t.Errorf("after %s, the next save parses the file: %t, want %t", c.foreign, got, c.isParsed)
		}
	}
}
