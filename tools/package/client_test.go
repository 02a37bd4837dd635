package main

import (
	"archive/zip"
	"io/fs"
	"os/exec"
	"path/filepath"
	"testing"
	"time"
)

// TestClientArchives packs a text file in place of the client, because compiling for three systems takes minutes.
func TestClientArchives(t *testing.T) {
	const commandPage = "docs/reference/commands.md"
	tree, out := t.TempDir(), t.TempDir()
	for _, name := range []string{"LICENSE", commandPage, "man/man1/supervisorctl.1",
		"completion/supervisorctl.bash", "completion/_supervisorctl", "completion/supervisorctl.fish"} {
		if err := writeFile(filepath.Join(tree, name), nil); err != nil {
			t.Fatal(err)
		}
	}
	for _, p := range clientPlatforms {
		folder := t.TempDir()
		if err := writeFile(filepath.Join(folder, "bin", "client"), []byte(p.String())); err != nil {
			t.Fatal(err)
		}
		if err := p.pack(out, folder, tree, release{version: "1.0", time: time.Unix(1e9, 0)}); err != nil {
			t.Fatal(err)
		}
	}
	for _, platform := range []string{"darwin-arm64", "darwin-amd64"} {
		name := "supervisorctl-1.0-" + platform
		got, err := runCommand(exec.Command("tar", "xzOf", filepath.Join(out, name+".tar.gz"), name+"/bin/client"))
		if err != nil || string(got) != platform {
			t.Errorf("%s: got %q, %v", name, got, err)
		}
	}
	archive, err := zip.OpenReader(filepath.Join(out, "supervisorctl-1.0-windows-amd64.zip"))
	if err != nil {
		t.Fatal(err)
	}
	defer archive.Close()
	if _, err := fs.Stat(archive, commandPage); err != nil {
		t.Errorf("the zip file lacks the page of commands: %v", err)
	}
	if got, err := fs.ReadFile(archive, "bin/client"); err != nil || string(got) != "windows-amd64" {
		t.Errorf("the zip file has %q, %v", got, err)
	}
}
