// Package lint finds mistakes in a configuration that the daemon accepts: commands that cannot start, shell syntax without a shell, programs that
// go into the background, a wrong address for supervisorctl, and the like.
//
// Each check is a function in one of two tables. A check that is not certain reports nothing, because a false alarm is worse. The checks read the machine
// through a Machine, which starts, writes and connects to nothing.
package lint

import (
	"context"
	"io/fs"
	"log/slog"
	"net"
	"os"
	"strings"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/config/ini"
)

// Machine is where the daemon is to run.
type Machine struct {
	Name    string   // its host name
	Environ []string // of the daemon, each NAME=value
	Files   fs.FS    // all of them, from the root
	Lookup  func(ctx context.Context, host string) ([]net.IP, error)
}

// ThisMachine is the one on which the check runs.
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

// Finding is one thing that is wrong or doubtful. Its text says what is wrong and, after a colon, the cure.
type Finding struct {
	config.Problem
	Level slog.Level // an error when the daemon would not start, info for a note
}

// programChecks look at one process of a program, event listener or FastCGI program.
var programChecks = []func(*program){checkCommand, checkDirectory, checkLogs, checkEnvironment, checkAround,
	checkCompanions, checkFiles, checkPython, checkHome, checkKept,
	checkAddress, checkProtection, checkEnvFiles, checkSocketFolders}

// fileChecks look at the configuration as a whole.
var fileChecks = []func(context.Context, *source){
	checkSockets, checkControl, checkCertificates, checkLogins, checkCluster, checkDefaults, checkIndentation,
	checkWebhooks,
}

// Check returns all findings for a configuration; here is the directory of its main file, absolute.
func Check(ctx context.Context, doc *ini.Document, here string, m Machine) []Finding {
	s := newSource(doc, here, m)
	s.checkPrograms(func(string) bool { return true })
	for _, check := range fileChecks {
		check(ctx, s)
	}
	return s.found
}

// CheckSection returns the findings for the program of one section. The document has the draft in place of the files on the disk.
func CheckSection(doc *ini.Document, here string, m Machine, draft ini.Draft, section string) []Finding {
	s := newSource(doc, here, m)
	for file, data := range draft {
		s.files[file] = strings.Split(string(data), "\n")
	}
	s.checkPrograms(func(name string) bool { return name == section })
	s.section(section).checkIndentation()
	return s.found
}

func (s *source) checkPrograms(wanted func(section string) bool) {
	s.addPrograms()
	for _, p := range s.programs {
		if wanted(p.section.name) {
			for _, check := range programChecks {
				check(p)
			}
		}
	}
}
