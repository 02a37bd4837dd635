package main

import (
	"archive/zip"
	"errors"
	"fmt"
	"os"
	"path/filepath"
)

// clientPlatform is a system for which only supervisorctl is built, because the daemon needs Linux.
type clientPlatform struct{ goos, goarch string }

var clientPlatforms = []clientPlatform{
	{goos: "darwin", goarch: "arm64"},
	{goos: "darwin", goarch: "amd64"},
	{goos: "windows", goarch: "amd64"},
}

func (p clientPlatform) String() string { return p.goos + "-" + p.goarch }

// compile fills folder with the client and the licences of its modules.
func (p clientPlatform) compile(root, folder string) error {
	client := []string{"./supervisorctl"}
	env := []string{"GOOS=" + p.goos, "GOARCH=" + p.goarch}
	if err := compile(root, folder, env, client); err != nil {
		return err
	}
	return copyLicences(root, filepath.Join(folder, "licences"), env, client)
}

// pack adds the client's files from the Linux tree to folder, and writes the archive to out.
func (p clientPlatform) pack(out, folder, tree string, r release) error {
	files := []string{"LICENSE", "docs/reference/commands.md", "man/man1/supervisorctl.1"}
	for _, name := range completions {
		files = append(files, "completion/"+name)
	}
	for _, name := range files {
		if err := copyFile(filepath.Join(tree, name), filepath.Join(folder, name)); err != nil {
			return err
		}
	}
	if err := normalizeMetadata(folder, r.time); err != nil {
		return err
	}
	name := fmt.Sprintf("supervisorctl-%s-%s", r.version, p)
	if p.goos == "windows" {
		return writeZip(filepath.Join(out, name+".zip"), folder)
	}
	return writeArchive(filepath.Join(out, name+".tar.gz"), name, folder)
}

// writeZip writes folder to a .zip file. It adds no top-level folder, because Windows creates one when it extracts.
func writeZip(name, folder string) error {
	file, err := os.Create(name)
	if err != nil {
		return err
	}
	archive := zip.NewWriter(file)
	err = archive.AddFS(os.DirFS(folder))
	return errors.Join(err, archive.Close(), file.Close())
}
