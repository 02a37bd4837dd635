package lint

import (
	"context"
	"io/fs"
	"log/slog"
	"net"
	"os"
	"slices"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/config/ini"
)

// Machine gives the checks read-only access to the host on which the daemon will run.
type Machine struct {
	Name    string   // Name is the host name.
	Environ []string // Environ is the daemon's environment, as NAME=value entries.
	Files   fs.FS    // Files is the root file system.
	Lookup  func(ctx context.Context, host string) ([]net.IP, error)

	// isForApp means that relative paths lie in the folder of a version that is not installed yet.
	isForApp bool
}

// ThisMachine returns the Machine for the local host.
func ThisMachine() Machine {
	name, _ := os.Hostname()
	return Machine{
		Name:    name,
		Environ: os.Environ(),
		Files:   os.DirFS("/"),
		Lookup: func(ctx context.Context, host string) ([]net.IP, error) {
			return net.DefaultResolver.LookupIP(ctx, "ip", host)
		},
	}
}

// Finding is one problem or doubt. Its text describes the problem and, after a colon, how to fix it.
type Finding struct {
	config.Problem
	Level slog.Level // Level is error if the daemon would not start, and info for a mere note.
}

// programChecks run once for each process of a program, event listener or FastCGI program.
var programChecks = []func(*program){checkCommand, checkDirectory, checkLogs, checkEnvironment, checkHooks,
	checkCompanions, checkFiles, checkPython, checkHome, checkLeftovers,
	checkAddress, checkProtection, checkEnvFiles, checkSocketFolders, checkFastCGISocketLength}

// fileChecks run once for the whole configuration.
var fileChecks = []func(context.Context, *source){
	checkSockets, checkControl, checkCertificates, checkLogins, checkCluster, checkDefaults, checkIndentation,
	checkWebhooks, checkServerSocketLengths,
}

// Check returns all findings for a configuration. here is the absolute directory of the main configuration
// file.
func Check(ctx context.Context, doc *ini.Document, here string, m Machine) []Finding {
	s := newSource(doc, here, m)
	s.checkPrograms(func(string) bool { return true })
	for _, check := range fileChecks {
		check(ctx, s)
	}
	return s.found
}

// CheckSection returns the findings for one program section. doc must have been parsed with the contents of
// draft in place of the files on disk.
func CheckSection(doc *ini.Document, here string, m Machine, draft ini.Draft, section string) []Finding {
	s := newSource(doc, here, m)
	for file, data := range draft {
		s.files[file] = splitLines(data)
	}
	s.checkPrograms(func(name string) bool { return name == section })
	s.section(section).checkIndentation()
	return s.found
}

// CheckProcesses is like [CheckSection] for the processes whose process_name isWanted accepts. The checks know only the
// first processes of a large program. If none of those is wanted, the first one stands in for its siblings.
func CheckProcesses(doc *ini.Document, here string, m Machine, section string, isWanted func(string) bool) []Finding {
	s := newSource(doc, here, m)
	s.addPrograms()
	all := slices.DeleteFunc(slices.Clone(s.programs), func(p *program) bool { return p.section.name != section })
	wanted := slices.DeleteFunc(slices.Clone(all), func(p *program) bool {
		name, isSet := p.option("process_name")
		return isSet && !isWanted(name.Text)
	})
	if len(wanted) == 0 {
		wanted = all[:min(len(all), 1)]
	}
	for _, p := range wanted {
		p.runChecks()
	}
	s.section(section).checkIndentation()
	return s.found
}

// CheckText returns findings that hold on any host. It serves files that are meant for other machines.
func CheckText(doc *ini.Document, here string, m Machine) []Finding {
	s := newSource(doc, here, m)
	s.addPrograms()
	for _, p := range s.programs {
		checkCompanions(p)
	}
	for _, name := range doc.Sections() {
		s.section(name).checkIndentation()
	}
	return s.found
}

func (s *source) checkPrograms(wanted func(section string) bool) {
	s.addPrograms()
	for _, p := range s.programs {
		if wanted(p.section.name) {
			p.runChecks()
		}
	}
}

func (p *program) runChecks() {
	for _, check := range programChecks {
		check(p)
	}
}
