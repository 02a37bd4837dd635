package systemd

import (
	"errors"
	"io/fs"
	"maps"
	"os"
	"strconv"
	"strings"

	"github.com/supvisors/supvisors/internal/cmd/importer/draft"
	"github.com/supvisors/supvisors/internal/config/ini"
)

// service translates the section [Service] of a unit.
type service struct {
	*unit
	draft.Settings // of the section
	p              *draft.Program
	fromFiles      map[string]string // the variables of the environment files that can be read now
}

// translateService sets the program of a unit, unless it cannot run.
func (t *Units) translateService(u *unit) {
	v := &service{unit: u, Settings: u.section("Service"), fromFiles: map[string]string{}}
	v.p = &draft.Program{Name: u.stem(), File: u.path, Settings: u.settings,
		OneShot: v.Last("Type").Or("") == "oneshot"}
	v.p.Set("command", "") // it comes first, but needs the environment
	v.setAccount()
	v.setEnvironment()
	if !v.setCommands() {
		u.settings.Judge(draft.LeftOut,
			"the unit has no ExecStart, so it becomes no program. Remove it from the import")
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
	t.Programs = append(t.Programs, v.p)
}

func (v *service) setAccount() {
	s, dynamic := v.Last("User"), v.Last("DynamicUser")
	name := v.expand(s.Or(""), s)
	if dynamic.IsTrue() && draft.LookupUser(name) == nil {
		name = "nobody"
		draft.Settings{s, dynamic}.Judge(draft.Differs,
			"the daemon creates no users, so the program has the user nobody, without "+
				"the protections that DynamicUser implies. Create a user for it, and add protect=true")
		v.p.Set("user", name, dynamic)
	}
	if name == "" && v.isPersonal() {
		name, _ = v.specifier('u')
	}
	home, _ := v.specifier('h')
	directory, account := "/", draft.LookupUser(name)
	if name != "" {
		v.p.Set("user", name, s)
	}
	if account != nil {
		v.p.SetLogin(account)
		home = account.HomeDir
	}
	if v.isPersonal() {
		directory = home
	}
	if group := v.Last("Group"); group.Or("") != "" {
		groupName := v.expand(group.Value, group)
		gid, err := ini.GID(groupName)
		if account == nil && groupName == name || account != nil && err == nil && strconv.Itoa(gid) == account.Gid {
			group.Keep("the primary group of the user")
		} else {
			v.p.Extend("groups", groupName, group)
			group.Differ("it is an additional group, so new files get the primary group of the user")
		}
	}
	s = v.Last("WorkingDirectory")
	path, optional := strings.CutPrefix(v.expand(s.Or(directory), s), "-")
	if path == "~" {
		path = home
	}
	if _, err := os.Stat(path); optional && err != nil {
		s.Differ("the folder is missing, so the program runs in %s", directory)
		path = directory
	}
	v.p.Set("directory", path, s)
	v.p.Copy("umask", v.Last("UMask"))
}

// setEnvironment keeps the precedence of systemd, where the files override Environment. Here environment overrides
// the files, so it gets only the variables that no file has.
func (v *service) setEnvironment() {
	assignments := v.List("Environment")
	for _, s := range assignments {
		for _, word := range v.words(s) {
			if name, value, ok := strings.Cut(word, "="); ok && draft.IsVariableName(name) {
				v.p.SetEnv(name, value, s)
			} else {
				s.LeaveOut("%s is not NAME=VALUE, so systemd ignores it too. Put quotes around the whole "+
					"assignment", word)
			}
		}
	}
	for _, s := range v.List("EnvironmentFile") {
		pattern, optional := strings.CutPrefix(v.expand(s.Value, s), "-")
		paths := []string{pattern}
		if strings.ContainsAny(pattern, "*?[") {
			paths = ini.Glob(pattern)
			s.Differ("env_files takes no patterns, so it lists the files that exist now")
		}
		for _, path := range paths {
			file, err := draft.ReadEnvFile(path)
			if err != nil && assignments != nil && !(optional && errors.Is(err, fs.ErrNotExist)) {
				s.Differ("the file cannot be read now. Remove its variables from environment, which overrides it")
			}
			file.NoteDifferences(s, envDialect)
			maps.Copy(v.fromFiles, file.Values)
			if optional {
				path = "-" + path
			}
			v.p.Extend("env_files", path, s)
		}
	}
	for name := range v.fromFiles {
		v.p.UnsetEnv(name)
	}
}

func (v *service) setLogs() {
	out, err := v.Last("StandardOutput"), v.Last("StandardError")
	v.setLog("stdout", out)
	if target := err.Or("inherit"); target == "inherit" || target == out.Or("journal") {
		v.p.Set("redirect_stderr", "true", err)
	} else {
		v.setLog("stderr", err)
	}
}

func (v *service) setLog(stream string, s *draft.Setting) {
	switch kind, path, _ := strings.Cut(s.Or("journal"), ":"); {
	case kind == "null":
		v.p.Set(stream+"_logfile", "NONE", s)
	case draft.Among(kind, "append file truncate"):
		v.p.Set(stream+"_logfile", v.expand(path, s), s)
		s.Differ("the daemon appends to the file and rotates it")
	case draft.Among(kind, "journal* syslog* inherit"):
		s.Differ("the output goes to the log of the program. For the journal too, add %s_syslog=true", stream)
	}
}
