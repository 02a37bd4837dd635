package systemd

import (
	"cmp"
	"maps"
	"path/filepath"
	"strings"

	"github.com/supvisors/supvisors/internal/cli/importer/draft"
	"github.com/supvisors/supvisors/internal/config/ini"
)

// systemPath is the PATH of a unit. systemd also looks there for a command without a folder, whatever PATH the unit
// sets.
const systemPath = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"

// managerVariables lists the variables that systemd sets and that have no equivalent in the daemon.
const managerVariables = `INVOCATION_ID JOURNAL_STREAM SERVICE_RESULT EXIT_CODE MANAGERPID SYSTEMD_EXEC_PID
	MONITOR_* TRIGGER_*`

// setEnvironment keeps the order of systemd: the files override Environment, which overrides the defaults.
func (v *service) setEnvironment() {
	v.p.SetEnv("PATH", systemPath, nil)
	if v.isPersonal() {
		v.p.SetEnv("XDG_RUNTIME_DIR", v.expand("%t", nil), nil)
	}
	for _, s := range v.List("EnvironmentFile") {
		v.addEnvironmentFile(s)
	}
	if v.p.Has("env_files") {
		v.p.Set("env_files_override", "true")
	}
	for _, s := range v.List("Environment") {
		for _, word := range v.words(s) {
			name, value, assigns := strings.Cut(word, "=")
			if !assigns || !draft.IsVariableName(name) {
				s.LeaveOut("%s is not NAME=VALUE, so systemd ignores it too. Put quotes around the whole "+
					"assignment", word)
				continue
			}
			v.p.SetEnv(name, value, s)
			if v.p.Has("env_files") && !draft.FitsEnvironment(name, value) {
				s.Differ("environment cannot hold the value of %s, so the command sets it and the files cannot "+
					"override it. Move it to a file", name)
			}
		}
	}
}

func (v *service) addEnvironmentFile(s *draft.Setting) {
	pattern, isOptional := strings.CutPrefix(v.expand(s.Value, s), "-")
	paths := []string{pattern}
	if strings.ContainsAny(pattern, "*?[") {
		paths = ini.Glob(pattern)
		s.Differ("env_files takes no patterns, so it lists the files that exist now")
	}
	for _, path := range paths {
		file, _ := draft.ReadEnvFile(path) // The daemon reads the file at each start, so it need not be readable now.
		file.NoteDifferences(s, envDialect)
		maps.Copy(v.fromFiles, file.Values)
		if isOptional {
			path = "-" + path
		}
		v.p.Extend("env_files", path, s)
	}
}

// fixedValue returns the value of a variable if it is the same at each start. An edit of an environment file can
// change every variable.
func (v *service) fixedValue(name string) (value string, isFixed bool) {
	value, isSet := v.p.Getenv(name)
	return value, isSet && !v.p.Has("env_files")
}

// presentValue returns the value that a variable would have if the program started now.
func (v *service) presentValue(name string) string {
	value, _ := v.p.Getenv(name)
	return cmp.Or(v.fromFiles[name], value)
}

// noteManagerVariables reports a command that uses a variable that only systemd sets.
func noteManagerVariables(s *draft.Setting) {
	for _, part := range strings.Split(s.Value, "$")[1:] {
		part = strings.TrimPrefix(part, "{")
		name := strings.TrimSuffix(part, strings.TrimLeft(part, draft.Letters+draft.Digits+"_"))
		if draft.Among(name, managerVariables) {
			s.Differ("the daemon does not set %s. Change the command so that it does not need the variable", name)
		}
	}
}

// findCommand returns the file that systemd runs for a command, or the command itself if this host has none.
func findCommand(command string) string {
	for folder := range strings.SplitSeq(systemPath, ":") {
		if path := filepath.Join(folder, command); !strings.Contains(command, "/") && draft.IsFile(path) {
			return path
		}
	}
	return command
}
