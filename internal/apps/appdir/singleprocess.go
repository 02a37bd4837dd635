package appdir

import (
	"io"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"sync"

	"golang.org/x/sys/unix"
)

// These tables recognize the stacks that are built for several processes: Django, Rails, Flask, FastAPI and PHP.
var (
	multiProcessCommand = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`(^|[\s/])(gunicorn|uvicorn|daphne|flask|fastapi|rails|php(-fpm)?[\d.]*)(\s|$)|` +
			`supvisors-php/`)
	})
	multiProcessPackage = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`(?im)(^|["'])(django|flask|fastapi|rails)([^\w-]|$)`)
	})
	multiProcessFiles = []string{"manage.py", "bin/rails", "index.php", "public/index.php"}
	packageLists      = []string{"requirements.txt", "pyproject.toml", "Pipfile", "Gemfile"}
)

// maxPackageListBytes limits how much of each of the packageLists is read.
const maxPackageListBytes = 1 << 20

// adviseSingleProcess returns a clause that recommends max_per_node=1, or "". The caller appends it to the advice to
// share an app's first path. Once a path is shared, a spare process uses the same files as the process that it
// replaces, and a server that keeps its state in memory would overwrite those files.
func (d Dir) adviseSingleProcess() string {
	var sections []string
	for _, p := range d.App.DoubledPrograms {
		if !multiProcessCommand().MatchString(p.Command) {
			sections = append(sections, "[program:"+p.Name+"]")
		}
	}
	if len(d.Shared) > 0 || len(sections) == 0 || d.hasMultiProcessStack(d.CurrentFolder()) {
		return ""
	}
	return ", with max_per_node=1 in " + strings.Join(sections, " and ") + " so that no second process overwrites it"
}

func (d Dir) hasMultiProcessStack(folder string) bool {
	exists := func(name string) bool { return d.Exists(path.Join(folder, name)) }
	namesStack := func(name string) bool {
		file, err := d.root.OpenFile(path.Join(folder, name), os.O_RDONLY|unix.O_NONBLOCK, 0)
		if err != nil {
			return false
		}
		defer file.Close()
		text, _ := io.ReadAll(io.NewSectionReader(file, 0, maxPackageListBytes)) // An unreadable list names nothing.
		return multiProcessPackage().Match(text)
	}
	return slices.ContainsFunc(multiProcessFiles, exists) || slices.ContainsFunc(packageLists, namesStack)
}
