package config

import (
	"os"
	"path/filepath"
	"testing"
)

func TestAppCache(t *testing.T) {
	app := func(name, options string) string {
		return "[app:" + name + "]\nuser=1234\n[program:web]\ncommand=web %(ENV_COLOR)s\n" + options
	}
	const shopFile, blogFile = "apps/shop/" + AppFile, "apps/blog/" + AppFile
	t.Setenv("COLOR", "red")
	dir := folder(t, map[string]string{conf: takesSets, shopFile: app("shop", "port=8000"), blogFile: app("blog", "")})
	flags := Flags{Site: appSite{version: 1}, AppCache: new(AppCache)}
	// shopAfter replaces a file, and returns the program of the app shop, or nil if that app is broken.
	shopAfter := func(name, text string) *ReplicaTemplate {
		t.Helper()
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
		c, err := LoadPartly(filepath.Join(dir, conf), flags, nil)
		if err != nil {
			t.Fatal(err)
		}
		if c.AppError("shop") != nil {
			return nil
		}
		g, _ := c.Group("shop")
		return g.Replicated[0]
	}

	first := shopAfter(conf, takesSets)
	for range 2 {
		if shopAfter(blogFile, app("blog", "port=8000")) != nil {
			t.Error("the cache hides a conflict of ports")
		}
		if got := shopAfter(blogFile, app("blog", "port=9000")); got != first {
			t.Errorf("after a change of another app, the program is %p, want the cached %p", got, first)
		}
		if shopAfter(conf, takesSets+"[program:shop]\ncommand=own\n") != nil {
			t.Error("the cache hides a conflict of names")
		}
		if got := shopAfter(conf, takesSets); got != first {
			t.Errorf("after a conflict of names, the program is %p, want the cached %p", got, first)
		}
	}
	if got := shopAfter(shopFile, app("shop", "port=7000")).Port; got != 7000 {
		t.Errorf("after a change of the file, port = %d, want 7000", got)
	}
	t.Setenv("COLOR", "blue")
	if got := shopAfter(conf, takesSets).First.Command; got != "web blue" {
		t.Errorf("after a change of a variable, command = %q, want web blue", got)
	}
	flags.Site = appSite{version: 2}
	if got := shopAfter(conf, takesSets).Version; got != 2 {
		t.Errorf("after a deploy of the same file, version = %d, want 2", got)
	}
}
