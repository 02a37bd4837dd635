package importer

import (
	"errors"
	"io/fs"
	"maps"
	"os"
	"strconv"
	"strings"

	"github.com/supvisors/supvisors/internal/config/ini"
)

// service translates the section [Service] of a unit.
type service struct {
	*unit
	settings  // of the section
	p         *program
	fromFiles map[string]string // the variables of the environment files that can be read now
}

// translateService sets the program of a unit, unless it cannot run.
func (t *translation) translateService(u *unit) {
	v := &service{unit: u, settings: u.section("Service"), fromFiles: map[string]string{}}
	v.p = &program{name: u.stem(), file: u.path, settings: u.settings, oneShot: v.last("Type").or("") == "oneshot"}
	v.p.set("command", "") // it comes first, but needs the environment
	v.setAccount()
	v.setEnvironment()
	if !v.setCommands() {
		u.settings.judge(leftOut, "the unit has no ExecStart, so it becomes no program. Remove it from the import")
		return
	}
	v.setType()
	v.setRestart()
	v.setTimeouts()
	v.setStop()
	v.setLogs()
	v.setResources()
	v.setProtection()
	u.program = v.p
	t.programs = append(t.programs, v.p)
}

func (v *service) setAccount() {
	s, dynamic := v.last("User"), v.last("DynamicUser")
	name := v.expand(s.or(""), s)
	if dynamic.isTrue() && lookupUser(name) == nil {
		name = "nobody"
		settings{s, dynamic}.judge(differs, "the daemon creates no users, so the program has the user nobody, without "+
			"the protections that DynamicUser implies. Create a user for it, and add protect=true")
		v.p.set("user", name, dynamic)
	}
	if name == "" && v.isPersonal() {
		name, _ = v.specifier('u')
	}
	home, _ := v.specifier('h')
	directory, account := "/", lookupUser(name)
	if name != "" {
		v.p.set("user", name, s)
	}
	if account != nil {
		v.p.setLogin(account)
		home = account.HomeDir
	}
	if v.isPersonal() {
		directory = home
	}
	if group := v.last("Group"); group.or("") != "" {
		groupName := v.expand(group.value, group)
		gid, err := ini.GID(groupName)
		if account == nil && groupName == name || account != nil && err == nil && strconv.Itoa(gid) == account.Gid {
			group.keep("the primary group of the user")
		} else {
			v.p.extend("groups", groupName, group)
			group.differ("it is an additional group, so new files get the primary group of the user")
		}
	}
	s = v.last("WorkingDirectory")
	path, optional := strings.CutPrefix(v.expand(s.or(directory), s), "-")
	if path == "~" {
		path = home
	}
	if _, err := os.Stat(path); optional && err != nil {
		s.differ("the folder is missing, so the program runs in %s", directory)
		path = directory
	}
	v.p.set("directory", path, s)
	v.p.copy("umask", v.last("UMask"))
}

// setEnvironment keeps the precedence of systemd, where the files override Environment. Here environment overrides
// the files, so it gets only the variables that no file has.
func (v *service) setEnvironment() {
	assignments := v.list("Environment")
	for _, s := range assignments {
		for _, word := range v.words(s) {
			if name, value, ok := strings.Cut(word, "="); ok && isVariableName(name) {
				v.p.setEnv(name, value, s)
			} else {
				s.leaveOut("%s is not NAME=VALUE, so systemd ignores it too. Put quotes around the whole "+
					"assignment", word)
			}
		}
	}
	for _, s := range v.list("EnvironmentFile") {
		pattern, optional := strings.CutPrefix(v.expand(s.value, s), "-")
		paths := []string{pattern}
		if strings.ContainsAny(pattern, "*?[") {
			paths = ini.Glob(pattern)
			s.differ("env_files takes no patterns, so it lists the files that exist now")
		}
		for _, path := range paths {
			file, err := readEnvFile(path)
			if err != nil && assignments != nil && !(optional && errors.Is(err, fs.ErrNotExist)) {
				s.differ("the file cannot be read now. Remove its variables from environment, which overrides it")
			}
			file.noteOddLine(s)
			maps.Copy(v.fromFiles, file.values)
			if optional {
				path = "-" + path
			}
			v.p.extend("env_files", path, s)
		}
	}
	for name := range v.fromFiles {
		v.p.unsetEnv(name)
	}
}

func (v *service) setLogs() {
	out, err := v.last("StandardOutput"), v.last("StandardError")
	v.setLog("stdout", out)
	if target := err.or("inherit"); target == "inherit" || target == out.or("journal") {
		v.p.set("redirect_stderr", "true", err)
	} else {
		v.setLog("stderr", err)
	}
}

func (v *service) setLog(stream string, s *setting) {
	switch kind, path, _ := strings.Cut(s.or("journal"), ":"); {
	case kind == "null":
		v.p.set(stream+"_logfile", "NONE", s)
	case among(kind, "append file truncate"):
		v.p.set(stream+"_logfile", v.expand(path, s), s)
		s.differ("the daemon appends to the file and rotates it")
	case among(kind, "journal* syslog* inherit"):
		s.differ("the output goes to the log of the program. For the journal too, add %s_syslog=true", stream)
	}
}
