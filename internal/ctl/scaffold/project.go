package scaffold

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/supvisors/supvisors/internal/ctl/gitrepo"
	"github.com/supvisors/supvisors/internal/lib/textfile"
)

// maxFileBytes limits how much of a file is read.
const maxFileBytes = 1 << 20

// project reads the user's folder. Its methods take relative paths with slashes.
type project struct {
	folder string
	// name is the last element of the folder's absolute path.
	name  string
	files fs.FS
	git   gitrepo.Files
	// survey is the result of the one walk through the whole folder.
	survey *survey
	// err is the first problem that prevents a correct app file.
	err error
}

func openProject(ctx context.Context, folder string) (*project, error) {
	if _, err := os.ReadDir(folder); err != nil {
		return nil, fmt.Errorf("%w: name the folder that has the project's code", err)
	}
	absolute, err := filepath.Abs(folder)
	if err != nil {
		return nil, err
	}
	p := &project{
		folder: folder,
		name:   filepath.Base(absolute),
		files:  os.DirFS(folder),
		git:    gitrepo.ListFiles(ctx, folder), // If Git fails, deploy says so.
	}
	p.survey = surveyFiles(p)
	return p, nil
}

func (p *project) fail(err error) { p.err = cmp.Or(p.err, err) }

// pathOf returns the path of a file as the user would type it.
func (p *project) pathOf(name string) string { return filepath.Join(p.folder, name) }

func (p *project) isFile(name string) bool {
	info, err := fs.Stat(p.files, name)
	return err == nil && info.Mode().IsRegular()
}

func (p *project) isFolder(name string) bool {
	info, err := fs.Stat(p.files, name)
	return err == nil && info.IsDir()
}

// glob returns the regular files that match the patterns, in the order of the patterns.
func (p *project) glob(patterns ...string) (names []string) {
	for _, pattern := range patterns {
		matches, _ := fs.Glob(p.files, pattern) // An invalid pattern matches nothing.
		for _, name := range matches {
			if p.isFile(name) {
				names = append(names, name)
			}
		}
	}
	return names
}

// find returns the first file that matches a pattern, or "".
func (p *project) find(patterns ...string) string { return cmp.Or(p.glob(patterns...)...) }

func (p *project) has(patterns ...string) bool { return p.find(patterns...) != "" }

// readHead returns the start of a file, or "" if name is not a regular file.
func (p *project) readHead(name string, limit int64) (string, error) {
	if !p.isFile(name) {
		return "", nil
	}
	file, err := os.Open(p.pathOf(name))
	if err != nil {
		return "", err
	}
	defer file.Close()
	data, err := io.ReadAll(io.LimitReader(file, limit))
	return string(data), err
}

// startsWith reports whether a file is readable and begins with the given bytes.
func (p *project) startsWith(name, magic string) bool {
	head, _ := p.readHead(name, int64(len(magic)))
	return head == magic
}

// read returns the text of a file with Unix line ends and without a byte order mark, or "" if there is no such file.
func (p *project) read(name string) string {
	text, err := p.readHead(name, maxFileBytes)
	p.fail(err)
	text, _ = textfile.Decode(name, text) // Most callers only search for hints, and the others check what they use.
	return strings.NewReplacer("\r\n", "\n", "\r", "\n").Replace(text)
}

// readJSON decodes a file into value, if the file exists.
func (p *project) readJSON(name string, value any) {
	if text := p.read(name); text != "" {
		if err := json.Unmarshal([]byte(text), value); err != nil {
			p.fail(fmt.Errorf("%s: %w: correct that file, and run init again", p.pathOf(name), err))
		}
	}
}

// search returns the first match of a regular expression in the files that match the patterns, or "". If the
// expression has groups, it returns the last group.
func (p *project) search(expression string, patterns ...string) string {
	compiled := regexp.MustCompile("(?m)" + expression)
	for _, name := range p.glob(patterns...) {
		if match := compiled.FindStringSubmatch(p.read(name)); match != nil {
			return match[len(match)-1]
		}
	}
	return ""
}

// hasFile returns a test for the projects that have a file that matches a pattern.
func hasFile(patterns ...string) func(*project) bool {
	return func(p *project) bool { return p.has(patterns...) }
}

// hasText returns a test for the projects in whose files a regular expression matches.
func hasText(expression string, patterns ...string) func(*project) bool {
	return func(p *project) bool { return p.mentions(expression, patterns...) }
}

func (p *project) mentions(expression string, patterns ...string) bool {
	return p.search(expression, patterns...) != ""
}
