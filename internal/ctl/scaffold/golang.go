package scaffold

import (
	"cmp"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/lib/shellword"
)

const elfMagic = "\x7fELF"

// configureGo runs a binary that the user builds, so that the hosts need no compiler.
func configureGo(d *draft) {
	p := d.project
	build := "CGO_ENABLED=0 GOOS=linux go build"
	if p.mentions(`mattn/go-sqlite3`, "go.mod") { // Without cgo, this driver compiles but cannot open a database.
		build = "CGO_ENABLED=1 GOOS=linux go build"
	}
	if p.mentions(`gin-gonic/gin\s`, "go.mod") {
		d.environment = append(d.environment, `GIN_MODE="release"`)
	}
	source, name := findMainPackage(p)
	binary := findGoBinary(p, name)
	if !d.needsProgram(webProgram) {
		for i, line := range d.procfile {
			// Heroku has the built binaries in PATH.
			if strings.Fields(line.command)[0] == name {
				d.procfile[i].command = shellword.Quote("./"+binary) + strings.TrimPrefix(line.command, name)
			}
		}
		d.addTask("Build the Procfile's binaries for the hosts before each deploy, with %s.", build)
		return
	}
	d.proposeProgram(webProgram, shellword.Quote("./"+binary))
	if !p.mentions(`"PORT\b`, "*.go", "*/*.go", "*/*/*.go") {
		d.addTask("%s does not seem to read PORT. In the option command, add a flag to listen on $PORT.", name)
	}
	d.restored = append(d.restored, makePattern(binary))
	d.addTask("Build the binary before each deploy, with GOARCH if the hosts have another processor: %s -o %s %s",
		build, shellword.Quote(binary), shellword.Quote(source))
}

// findMainPackage returns the package that most likely is the server, and the name that go build gives its binary.
func findMainPackage(p *project) (source, name string) {
	module := cmp.Or(p.search(`^module\s+"?([\w./~-]+)`, "go.mod"), "server")
	name = path.Base(regexp.MustCompile(`/v\d+$`).ReplaceAllString(module, ""))
	if p.mentions(`^package main\b`, "*.go") {
		return ".", name
	}
	for _, file := range p.glob("cmd/"+name+"/*.go", "cmd/serve*/*.go", "cmd/web/*.go", "cmd/api/*.go", "cmd/*/*.go",
		"*/main.go") {
		if p.mentions(`^package main\b`, file) {
			return "./" + path.Dir(file), path.Base(path.Dir(file))
		}
	}
	return ".", name
}

// findGoBinary returns the path of the built server, or else the path at which the user should build it.
func findGoBinary(p *project, name string) string {
	if binary := p.find(name, "bin/"+name, "build/"+name, "out/"+name, "dist/"+name); binary != "" {
		return binary
	}
	binaries := slices.DeleteFunc(p.glob("*", "bin/*"), func(file string) bool { return !p.startsWith(file, elfMagic) })
	switch {
	case len(binaries) == 1:
		return binaries[0]
	case p.isFolder(name):
		return "bin/" + name
	}
	return name
}
