package doctor

import (
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/lib/shellword"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor"
	"github.com/supvisors/supvisors/internal/supervisor/sandbox"
)

// Protection reports the sandbox options of a process that this system rejects or enforces only in part.
func Protection(spec *process.Spec) (found []Problem) {
	name := spec.Namespec().String()
	for _, option := range spec.Protection.Options() {
		if reason := sandbox.ThisSystem().Refusal(option); reason != "" {
			found = append(found, Problem{
				Severity: Warning,
				Check:    Protected,
				Name:     name,
				Problem:  name + " cannot start with " + option,
				Hint:     reason,
			})
		} else if weak := sandbox.ThisSystem().Weakness(option); weak != "" {
			found = append(found, Problem{
				Severity: Warning,
				Check:    Protected,
				Name:     name,
				Problem:  option + " of " + name + " is incomplete: " + weak,
				Hint:     "use a later kernel",
			})
		}
	}
	return found
}

// ReplacedFiles reports files in the options writable and readable that were created after the process started.
// The sandbox of the running process does not grant access to them. If a file system hangs, ReplacedFiles
// returns the problems found so far.
func ReplacedFiles(all []supervisor.Counted, stateDir string) (found []Problem) {
	deadline := time.After(diskTimeout)
	for i := range all {
		spec, info := all[i].Spec, &all[i].Info
		if info.PID == 0 || spec.Protection.Writable == nil && spec.Protection.Readable == nil {
			continue
		}
		name := info.Namespec().String()
		for _, grant := range sandbox.ThisSystem().SoleGrants(&spec.Protection, spec.Directory, stateDir) {
			isNewer := make(chan bool, 1)
			go func() { isNewer <- fileCreated(grant.Path).After(info.Start) }()
			select {
			case <-deadline:
				return found
			case lost := <-isNewer:
				if lost {
					found = append(found, replacedFileProblem(name, grant))
				}
			}
		}
	}
	return found
}

func replacedFileProblem(name string, grant sandbox.Grant) Problem {
	return Problem{
		Severity: Warning,
		Check:    Protected,
		Name:     name,
		Problem:  grant.Path + " was created or replaced after its start, so " + grant.Option + " does not cover it",
		Hint: "supervisorctl restart " + shellword.Quote(name) +
			"; to prevent this, name the file's folder in " + grant.Option,
	}
}

// fileCreated returns the birth time of a regular file. It is zero for other files, and if the system does not know.
func fileCreated(path string) time.Time {
	var x unix.Statx_t
	err := unix.Statx(unix.AT_FDCWD, path, 0, unix.STATX_TYPE|unix.STATX_BTIME, &x)
	if err != nil || x.Mask&unix.STATX_BTIME == 0 || x.Mode&unix.S_IFMT != unix.S_IFREG {
		return time.Time{}
	}
	return time.Unix(x.Btime.Sec, int64(x.Btime.Nsec))
}

// denial matches the ways in which programs print the errors EACCES, EROFS and EPERM.
var denial = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`(?i)permission denied|read-?only (file ?system|database)|operation not permitted|` +
		`AccessDenied|\bE(ACCES|ROFS|PERM)\b`)
})

// DenialHint returns a hint that names the sandbox options of a process, if its output contains a permission
// error. It returns "" otherwise.
func DenialHint(p *process.Protection, output []string) string {
	var options []string
	for _, option := range p.Options() {
		switch option {
		case "protect", "no_new_privileges":
			options = append(options, option+"=true")
		case "writable":
			options = append(options, option+"="+strings.Join(p.Writable, ","))
		case "readable":
			options = append(options, option+"="+strings.Join(p.Readable, ","))
		case "capabilities":
			options = append(options, option)
		}
	}
	if options == nil || !slices.ContainsFunc(output, denial().MatchString) {
		return ""
	}
	hint := "it was denied access, and is limited by " + strings.Join(options, " and ")
	switch {
	case p.Readable != nil:
		return hint + ": if it needs another path, add that to readable or writable"
	case p.Protect || p.Writable != nil:
		return hint + ": if it must write another path, add that to writable"
	}
	return hint
}
