package catalog

import (
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"testing"

	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/output"
)

var discard = slog.New(slog.DiscardHandler)

func recordReplica(c *Catalog, index int, path string) {
	c.Record(&process.Info{Group: "shop", Name: "web_" + strconv.Itoa(index), StdoutLog: path},
		&process.Spec{Program: "web", Replica: &process.Replica{}, App: process.App{Name: "shop"}})
}

func TestCatalogSurvivesRestart(t *testing.T) {
	path := filepath.Join(t.TempDir(), "catalog.json")
	if err := os.WriteFile(path, []byte("damaged"), 0o600); err != nil {
		t.Fatal(err)
	}
	c := Open(path, discard)
	recordReplica(c, 0, "/old")
	recordReplica(c, 0, "/new")
	recordReplica(c, 1, "/shared")
	recordReplica(c, 2, "/shared")
	recordReplica(c, 3, "/taken")
	c.Record(&process.Info{Group: "bank", Name: "bank", StdoutLog: "/taken"}, &process.Spec{Program: "bank"})
	c.Close()

	c = Open(path, discard)
	defer c.Close()
	var got []string
	for _, source := range c.AppendFormer([]output.Source{{Name: "shop:web_0", Stream: "stdout", Path: "/new"}}) {
		got = append(got, source.Name+" "+source.Path)
	}
	want := []string{"shop:web_0 /new", "shop:web_2 /shared", "shop:web_1 /shared", "shop:web_0 /old"}
	if !slices.Equal(got, want) {
		t.Errorf("got the logs %q, want %q", got, want)
	}
	for name, want := range map[string]bool{
		"shop": true, "shop:web": true, "shop:web_3": true, "shop:web_4": false, "web": false, "bank": false,
	} {
		if got := c.Has(process.ParseNamespec(name)); got != want {
			t.Errorf("Has(%s) = %v, want %v", name, got, want)
		}
	}
}

func TestCatalogDropsLeastRecentlyUsed(t *testing.T) {
	c := Open("", discard)
	defer c.Close()
	for i := range maxEntries / 2 {
		recordReplica(c, i, "")
	}
	recordReplica(c, 0, "")
	recordReplica(c, maxEntries, "")
	for name, want := range map[string]bool{"shop:web_0": true, "shop:web_1": false, "shop:web_2": true} {
		if got := c.Has(process.ParseNamespec(name)); got != want {
			t.Errorf("Has(%s) = %v, want %v", name, got, want)
		}
	}
}
