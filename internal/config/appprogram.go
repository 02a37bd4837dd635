package config

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/supvisors/supvisors/internal/config/ini"
	"github.com/supvisors/supvisors/internal/lib/secret"
	"github.com/supvisors/supvisors/internal/process"
)

const (
	restartOnDeployKey = "restart_on_deploy"
	shellKey           = "shell"
)

// AppScope holds what the programs of an app take from the app.
type AppScope struct {
	App process.App `json:"app"`
	// User runs the programs that name no user. It is empty if the daemon is not root.
	User string `json:"user,omitempty"`
	// UserOption is the unexpanded user option of the app, even if the daemon ignores it.
	UserOption string `json:"user_option,omitempty"`
	// Logs is the folder of the default logs.
	Logs     string            `json:"logs"`
	EnvFiles []process.EnvFile `json:"env_files,omitempty"`
	// Shared is the option shared, and SharedFolder is the folder to which its links lead.
	Shared       []string `json:"shared,omitempty"`
	SharedFolder string   `json:"shared_folder,omitempty"`
	// Shell is the default of the programs' shell option.
	Shell bool `json:"shell,omitempty"`
	// HasDomains is true if the domain options of the programs take effect. See domainMark.
	HasDomains bool `json:"has_domains,omitempty"`
	// HasSiteOptions is true if static, fallback and redirect_from take effect. See siteMark.
	HasSiteOptions bool `json:"has_site_options,omitempty"`
	// Programs lists the app's programs, including those of other nodes.
	Programs []string `json:"programs"`
	// Sum is a hash of the options of [app:x] that affect programs. It does not depend on the version.
	Sum string `json:"sum"`
}

// resolveShared returns the real place of an absolute path that the option shared links out of the version's folder.
// That place is the same for all versions. Other paths are returned unchanged.
func (s *AppScope) resolveShared(path string) string {
	name, isInVersion := strings.CutPrefix(filepath.Clean(path), s.App.Folder+"/")
	covers := func(shared string) bool { return strings.HasPrefix(name+"/", filepath.Clean(shared)+"/") }
	if !isInVersion || !slices.ContainsFunc(s.Shared, covers) {
		return path
	}
	return filepath.Join(s.SharedFolder, name)
}

// setUser parses the user option of a program. A program that names the user of its app counts as one that names no
// user, so that the same file works with a daemon that is not root.
func (p *programSpec) setUser(s *section, name string) (int, error) {
	if s.scope != nil && (name == "" || name == s.scope.UserOption || name == s.scope.User && s.scope.UserOption == "") {
		return -1, nil
	}
	p.User = name
	return ini.UID(name)
}

func (p *programSpec) restartOnDeployOption() option {
	return option{
		name:            restartOnDeployKey,
		value:           "true",
		text:            "in an app, false keeps the program running through a deploy that does not change its section",
		field:           funcField{read: func() any { return p.App.SectionSum == "" }},
		isReadElsewhere: true,
	}
}

// completeForApp applies the settings of the app, if the section belongs to one, to a process that has its name.
func (s *section) completeForApp(spec *process.Spec) {
	restartsOnDeploy := true
	s.readGiven([]option{newOption(restartOnDeployKey, "", "", &restartsOnDeploy, ini.Bool)})
	if s.scope == nil || spec.Replica == nil {
		spec.OptOuts = s.readOptOuts(spec)
	}
	if s.scope == nil {
		if !restartsOnDeploy {
			s.warnAt(s.optionPos(restartOnDeployKey), restartOnDeployKey, "it has an effect only in an app: remove it")
		}
		return
	}
	spec.App = s.scope.App
	if spec.Replica != nil {
		applyAppDefaults(spec, func(option string) bool {
			_, isSet := s.lookup(option)
			return isSet
		})
	}
	if !restartsOnDeploy {
		spec.App.SectionSum = s.hashSection()
	}
	if spec.Replica != nil {
		spec.Replica.Version = spec.App.Version
	}
	version := process.EnvVar{Name: process.ReleaseVariable, Value: secret.String(strconv.Itoa(spec.App.Version))}
	spec.Environment = mergeEnv(spec.Environment, []process.EnvVar{version})
	spec.EnvFiles = slices.Concat(s.scope.EnvFiles, spec.EnvFiles)
	for i, need := range spec.Dependencies {
		if slices.Contains(s.scope.Programs, need.Name) {
			spec.Dependencies[i].Name = spec.App.Name + ":" + need.Name
		}
	}
	s.resolveProgramPaths(spec)
	s.warnAboutVersionFiles(spec)
}

// warnAboutVersionFiles warns about options that have an unexpected effect because they name files of the version.
func (s *section) warnAboutVersionFiles(spec *process.Spec) {
	isInVersion := func(path string) bool {
		// LoadFolder has only one folder, so there the shared folder lies inside the version's.
		return strings.HasPrefix(path, spec.App.Folder+"/") && !strings.HasPrefix(path, s.scope.SharedFolder+"/")
	}
	hasSocket := slices.ContainsFunc(spec.Sockets, func(socket process.Socket) bool { return isInVersion(socket.Address) })
	if spec.App.SectionSum != "" && (hasSocket || slices.ContainsFunc(spec.OnChange, isInVersion)) {
		s.warnAt(s.optionPos(restartOnDeployKey), restartOnDeployKey, "it has no effect, because sockets or "+
			"restart_on_change names a file in the version's folder: "+
			"move that file to a folder that is listed in the option shared")
	}
	usesVersion := strings.Contains(" "+spec.Command, " ./") || strings.Contains(spec.Command, spec.App.Folder)
	if spec.User != s.scope.User && spec.UID != spec.App.UID && (usesVersion || len(s.scope.EnvFiles) > 0) {
		s.warnAt(s.optionPos("user"), "user", "the program uses files of the app, so the app's user and its operators "+
			"can run code as "+spec.User+": remove user, or use only files that they cannot write")
	}
}

// resolveProgramPaths makes the paths of an app's process absolute, and names its default logs.
func (s *section) resolveProgramPaths(spec *process.Spec) {
	spec.Directory = s.resolveInApp(cmp.Or(spec.Directory, "."))
	for i, file := range spec.EnvFiles {
		spec.EnvFiles[i].Path = s.resolveInApp(file.Path)
	}
	for i, file := range spec.Secrets {
		spec.Secrets[i].Path = s.resolveInApp(file.Path)
	}
	for i, pattern := range spec.OnChange {
		spec.OnChange[i] = s.scope.resolveShared(s.resolveInApp(pattern))
	}
	for i, socket := range spec.Sockets {
		if path := s.scope.resolveShared(socket.Address); path != socket.Address {
			spec.Sockets[i].Address = path
			spec.Sockets[i].URL = "unix://" + path
		}
	}
	for stream, log := range map[string]*process.LogSpec{"stdout": &spec.Stdout, "stderr": &spec.Stderr} {
		resolve := func(file string) string {
			if file == autoLog {
				return filepath.Join(s.scope.Logs, filepath.Base(spec.Name)+"-"+stream+".log")
			}
			return s.resolveInApp(file)
		}
		log.File = resolve(log.File)
		for i, file := range log.Copies {
			log.Copies[i] = resolve(file)
		}
	}
}

// resolveInApp resolves a relative path in the folder of the app's version.
func (l *loader) resolveInApp(path string) string {
	if path == "" || filepath.IsAbs(path) {
		return path
	}
	return filepath.Join(l.here, path)
}

// hashSection returns a hash of the unexpanded options of an app's program. It omits the options that only place
// replicas, because those restart no process.
func (s *section) hashSection() string {
	source := s.saveReplicaSource(nil)
	for _, key := range []string{replicasKey, "max_per_node", "max_unavailable", ini.NodesKey} {
		delete(source.Options, key)
	}
	if s.scope.Shell && source.Options[shellKey] == "" {
		source.Options[shellKey] = "true"
	}
	if s.scope.HasDomains && source.Options[domainKey] != "" { // The same text has no effect without the mark.
		source.Options[domainMark] = "true"
	}
	if s.scope.HasSiteOptions && source.Options[redirectFromKey] != "" {
		source.Options[siteMark] = "true"
	}
	return hashTexts(s.scope.Sum, source.Options, source.DefaultEnvironment)
}

// hashTexts hashes strings, numbers and maps of strings.
func hashTexts(values ...any) string {
	return fmt.Sprintf("%x", sha256.Sum256(marshalForHash(values)))
}
