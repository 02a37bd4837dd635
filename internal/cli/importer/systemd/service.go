package systemd

import (
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/supvisors/supvisors/internal/cli/importer/draft"
	"github.com/supvisors/supvisors/internal/config/ini"
)

// service translates the section [Service] of a unit.
type service struct {
	*unit
	draft.Settings // settings of the [Service] section

	units              *Units
	p                  *draft.Program
	fromFiles          map[string]string // the variables of the environment files that can be read now
	start, beforeStart []step            // the steps of command and of pre_start
}

// translateService builds the program for a service unit, unless the service cannot run under the daemon.
func (t *Units) translateService(u *unit) {
	v := &service{unit: u, Settings: u.section("Service"), units: t, fromFiles: map[string]string{}}
	if !v.hasCommand() {
		t.leaveOutUnit(u, "the unit has no ExecStart, so no program is created. Remove it from the import")
		return
	}
	v.p = t.NewProgram(u.stem(), u.path, u.settings)
	v.p.OneShot = v.Last("Type").Or("") == "oneshot"
	// The command is set early so that it is the first option in the output. Its value needs the environment.
	v.p.Set("command", "")
	v.setAccount()
	v.setEnvironment()
	v.setCommands()
	v.p.Set("stdin", "null")
	v.setType()
	v.setAutostart()
	v.setRestart()
	v.setTimeouts()
	v.setStop()
	v.setLogs()
	v.setResources()
	v.setProtection()
	v.noteHost()
	u.service = v
	u.program = v.p
}

func (v *service) setAccount() {
	s := v.Last("User")
	dynamic := v.Last("DynamicUser")
	name := v.expand(s.Or(""), s)
	if dynamic.IsTrue() && draft.LookupUser(name) == nil {
		name = "nobody"
		draft.Settings{s, dynamic}.Judge(draft.Differs,
			"the daemon creates no users, so the program runs as the user nobody, "+
				"without the protections that DynamicUser implies. Create a user for it, and add protect=true")
		v.p.Set("user", name, dynamic)
	}
	directory, account := "/", draft.LookupUser(name)
	switch {
	case name != "":
		v.p.Set("user", name, s)
	case v.isPersonal():
		account = v.manager.Account
		v.setManagerAsUser()
	case !v.graph.usesLinks && slices.Contains(v.listedUnits("Install", "WantedBy"), "default.target"):
		v.section("Install").Named("WantedBy").Judge(draft.Differs,
			"the program runs as the user of the daemon. If this is a unit of systemctl --user, add user")
	}
	home := v.manager.Account.HomeDir
	if account != nil {
		home = account.HomeDir
		v.p.SetLogin(account)
		if fields := findPasswdEntry(passwdName, account.Username); fields != nil {
			v.p.SetEnv("SHELL", fields[passwdShell], nil)
		}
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
	umask := v.Last("UMask")
	v.p.Set("umask", umask.Or("022"), umask)
}

// setManagerAsUser makes the program of a personal unit run as the user of its service manager.
func (v *service) setManagerAsUser() {
	account := v.manager.Account
	note := v.noteDefault("user", account.Username)
	v.p.Set("user", account.Username, note)
	if v.manager.Doubt != "" {
		note.Differ("%s. Change user, directory and environment if another user ran it", v.manager.Doubt)
	}
	if !draft.IsFile(filepath.Join("/var/lib/systemd/linger", account.Username)) {
		note.Differ("the program also runs while the user is logged out. If it needs XDG_RUNTIME_DIR, call "+
			"loginctl enable-linger %s", account.Username)
	}
}

// noteDefault adds a row to the report for something that systemd does without a setting in the unit.
func (v *service) noteDefault(name, value string) *draft.Setting {
	return v.units.NoteDefault(v.p, name, value)
}

// noteHost reports the files of the host that change the unit, and that the import does not apply.
func (v *service) noteHost() {
	if used := v.graph.findFile(v.name); !v.graph.masked[v.name] && !isSameFile(used, findUnitFile(v.path)) {
		v.noteDefault("unit", v.name).Differ("systemd uses %s in place of this file. Import that one", used)
	}
	for _, s := range managerDefaults(v.graph.folders) {
		v.noteDefault(s.Name, draft.Nested).LeaveOut("%s:%d changes this default for all units. Add its option if "+
			"the unit has no such setting", s.File, s.Line)
	}
}

func (v *service) setLogs() {
	out := v.Last("StandardOutput")
	err := v.Last("StandardError")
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
