package main

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"
)

// completions maps each shell to the file name under which it looks for the completion script.
var completions = map[string]string{"bash": "supervisorctl.bash", "zsh": "_supervisorctl", "fish": "supervisorctl.fish"}

// sourceDir returns the folder of this tool in the checkout at root.
func sourceDir(root string) string { return filepath.Join(root, "tools", "package") }

// writeCommonFiles fills tree with the files that are the same for all architectures. They keep their paths
// from the checkout, so that paths in the manual and the examples are valid in both places.
func writeCommonFiles(root, tree string) error {
	list, err := runCommand(exec.Command("git", "-C", root, "ls-files", "-z", "--", "LICENSE", "README.md",
		"CHANGELOG.md", "ARCHITECTURE.md", "CONTRIBUTING.md", "SECURITY.md", "STYLE.md", "contributing", "docs",
		"examples"))
	if err != nil {
		return err
	}
	for _, name := range strings.Split(strings.TrimRight(string(list), "\x00"), "\x00") {
		// Go files need the repository's module, except those of the example app, which has its own.
		if strings.HasSuffix(name, ".go") && !strings.HasPrefix(name, "examples/apps/go/") {
			continue
		}
		if err := copyFile(filepath.Join(root, name), filepath.Join(tree, name)); err != nil {
			return err
		}
	}
	if err := os.CopyFS(filepath.Join(tree, "man", "man1"),
		os.DirFS(filepath.Join(sourceDir(root), "man"))); err != nil {
		return err
	}
	// The JavaScript libraries are not Go modules, so their licences are kept in this repository.
	if err := os.CopyFS(filepath.Join(tree, "licences"),
		os.DirFS(filepath.Join(sourceDir(root), "licences"))); err != nil {
		return err
	}
	for _, arch := range architectures {
		if err := copyLicences(root, filepath.Join(tree, "licences"), arch.goEnv(), programs); err != nil {
			return err
		}
	}
	for shell, name := range completions {
		template, err := os.ReadFile(filepath.Join(root, "internal", "lib", "cmdline", "completion", "scripts", shell))
		if err != nil {
			return err
		}
		script := bytes.ReplaceAll(template, []byte("PROGRAM"), []byte("supervisorctl"))
		if err := writeFile(filepath.Join(tree, "completion", name), script); err != nil {
			return err
		}
	}
	return nil
}

var licenceFilePattern = regexp.MustCompile(`(?i)^(licen[sc]e|copying|copyright|notice|patents|authors)`)

// copyLicences collects the licence files of every module that is linked into a program. It searches the folder
// of each package and its parents up to the module root.
func copyLicences(root, to string, env, programs []string) error {
	list, err := goTool(root, env, append([]string{"list", "-deps", "-json=Dir,Standard,Module"}, programs...)...)
	if err != nil {
		return err
	}
	goroot, err := goTool(root, nil, "env", "GOROOT")
	if err != nil {
		return err
	}
	if err := copyGoLicence(strings.TrimSpace(string(goroot)), filepath.Join(to, "go", "LICENSE")); err != nil {
		return err
	}
	seen := map[string]bool{}
	var modules []string
	for packages := json.NewDecoder(strings.NewReader(string(list))); ; {
		var p struct {
			Dir      string
			Standard bool
			Module   struct {
				Path, Version, Dir string
				Main               bool
			}
		}
		if err := packages.Decode(&p); errors.Is(err, io.EOF) {
			return addSources(filepath.Join(to, "SOURCES"), modules)
		} else if err != nil {
			return err
		}
		if p.Standard || p.Module.Main {
			continue
		}
		modules = append(modules, p.Module.Path+"@"+p.Module.Version)
		for dir := p.Dir; !seen[dir]; dir = filepath.Dir(dir) {
			seen[dir] = true
			below := strings.TrimPrefix(dir, p.Module.Dir)
			if err := copyLicenceFiles(dir, filepath.Join(to, p.Module.Path, below)); err != nil {
				return err
			}
			if below == "" {
				break
			}
		}
	}
}

// sourcesNotice begins the file SOURCES. Section 3.2 of the Mozilla Public License requires it.
const sourcesNotice = `The programs contain the Go modules below, without changes. Most of those from
github.com/hashicorp are under the Mozilla Public License 2.0, whose text is in their folders.
The source code of each module is at https://pkg.go.dev/MODULE@VERSION, and
"go mod download -json MODULE@VERSION" fetches it.

`

// addSources adds modules to the file that says where their source code is. Each architecture may link other modules.
func addSources(path string, modules []string) error {
	before, err := os.ReadFile(path)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	modules = append(modules, strings.Fields(strings.TrimPrefix(string(before), sourcesNotice))...)
	slices.Sort(modules)
	return os.WriteFile(path, []byte(sourcesNotice+strings.Join(slices.Compact(modules), "\n")+"\n"), 0o644)
}

// copyGoLicence copies the licence of the standard library. Homebrew moves that file into the parent of GOROOT.
func copyGoLicence(goroot, to string) error {
	err := copyFile(filepath.Join(goroot, "LICENSE"), to)
	if errors.Is(err, fs.ErrNotExist) {
		return copyFile(filepath.Join(filepath.Dir(goroot), "LICENSE"), to)
	}
	return err
}

// copyLicenceFiles copies the licence files of one folder.
func copyLicenceFiles(from, to string) error {
	entries, err := os.ReadDir(from)
	if err != nil {
		return err
	}
	for _, e := range entries {
		if e.Type().IsRegular() && licenceFilePattern.MatchString(e.Name()) && !strings.HasSuffix(e.Name(), ".go") {
			if err := copyFile(filepath.Join(from, e.Name()), filepath.Join(to, e.Name())); err != nil {
				return err
			}
		}
	}
	return nil
}

func copyFile(from, to string) error {
	data, err := os.ReadFile(from)
	if err != nil {
		return err
	}
	info, err := os.Stat(from)
	if err != nil {
		return err
	}
	if err := writeFile(to, data); err != nil {
		return err
	}
	return os.Chmod(to, info.Mode())
}

func writeFile(name string, data []byte) error {
	if err := os.MkdirAll(filepath.Dir(name), 0o755); err != nil {
		return err
	}
	return os.WriteFile(name, data, 0o644)
}

// normalizeMetadata makes the files below dir reproducible. It sets their times to that of the commit, and
// their permissions to 0644 or 0755 regardless of the checkout's umask.
func normalizeMetadata(dir string, commit time.Time) error {
	return filepath.WalkDir(dir, func(name string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		info, err := entry.Info()
		if err != nil {
			return err
		}
		mode := fs.FileMode(0o644)
		if entry.IsDir() || info.Mode()&0o100 != 0 {
			mode = 0o755
		}
		return errors.Join(os.Chmod(name, mode), os.Chtimes(name, commit, commit))
	})
}
