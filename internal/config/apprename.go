package config

import (
	"cmp"
	"fmt"
	"path"
	"regexp"
	"slices"
	"strings"
)

// An overlay that renames an app makes a second app, such as staging, which may run on the same hosts. This file keeps
// the second app away from the data and the traffic of the first.

// formerApps describes the apps from which a renamed app is derived.
type formerApps struct {
	names []string
	// paths and ports belong to those apps, so no inherited command may name them.
	paths, ports []string
	// webSections lists the sections that had a domain.
	webSections []string
	hasServices bool
}

// commandOptions lists the options whose values are commands or URLs. They cannot be left out or rewritten safely.
var commandOptions = []string{
	"command", "prepare", "prepare_once", "after", "pre_start", "post_start", "pre_stop", "post_stop", "stop_command",
	"ready_check", "alive_check", "takeover_check", "check", "url",
}

// belongsToOneApp reports whether two apps with the same value of an option would share data, files or traffic.
func belongsToOneApp(key, value string) bool {
	switch key {
	case "path", domainKey, redirectFromKey, "service", "environment", "env_files", "secret_env", "address":
		return true
	case "port", "serverurl":
		return !strings.EqualFold(value, "auto")
	case "state_directory", "runtime_directory":
		return !strings.Contains(value, "%(group_name)")
	case "directory", "target", "stdout_logfile", "stderr_logfile":
		return slices.ContainsFunc(splitItems(value), isHostPath)
	case "sockets":
		return slices.ContainsFunc(splitItems(value), func(socket string) bool {
			file, isUnix := strings.CutPrefix(socket, "unix://")
			return !strings.Contains(socket, "%(port)") && (!isUnix || isHostPath(file))
		})
	}
	return false
}

// isHostPath reports whether an unexpanded path may name the same file in every app.
func isHostPath(file string) bool {
	if strings.Contains(file, "%(group_name)") || slices.Contains([]string{"/dev", "/dev/fd"}, path.Dir(file)) {
		return false
	}
	file = path.Clean(strings.NewReplacer("%(here)s", ".", "%(shared)s", "../../"+AppSharedFolder).Replace(file))
	// The folder of a version is two levels below the path of its app.
	return slices.ContainsFunc([]string{"/", "~", "%(ENV_", "../../../"}, func(prefix string) bool {
		return strings.HasPrefix(file, prefix)
	})
}

// rename gives the app the name of another [app:x] section, and marks everything so far as inherited.
func (m *appMerger) rename(app *layerSection) {
	oldSection := appKind + ":" + m.name
	m.former.names = append(m.former.names, m.name)
	m.former.paths = append(m.former.paths, path.Clean(cmp.Or(m.value(oldSection, "path"), "/srv/"+m.name)))
	for _, s := range m.sections {
		s.isInherited = true
		if s.name == oldSection {
			s.name, s.pos = app.name, app.pos
		}
		for _, o := range s.options {
			o.isInherited = true
			if o.value != "" && belongsToOneApp(o.key, o.value) {
				m.former.record(s.name, o)
			}
		}
	}
}

func (f *formerApps) record(section string, o *layerOption) {
	switch o.key {
	case domainKey:
		f.webSections = append(f.webSections, section)
	case "port":
		f.ports = append(f.ports, o.value)
	case "state_directory":
		f.paths = append(f.paths, "/var/lib/"+o.value)
	case "runtime_directory":
		f.paths = append(f.paths, "/run/"+o.value)
	case "target", "env_files", "secret_env", "sockets", "service":
		f.hasServices = f.hasServices || o.key == "service"
		for _, item := range splitItems(o.value) {
			// To get the path or port, strip any name, scheme or host, and the "-" that marks an optional file.
			last := path.Clean(strings.TrimPrefix(item[strings.LastIndex(item, ":")+1:], "-"))
			if strings.Trim(last, "0123456789") == "" {
				f.ports = append(f.ports, last)
			} else if isHostPath(last) && !strings.Contains(last, "%(here)") && !strings.Contains(last, "%(shared)") {
				f.paths = append(f.paths, last)
			}
		}
	}
}

// isolate removes or adapts what the app must not inherit. It returns errors for what only the user can adapt.
func (m *appMerger) isolate() (problems []Problem) {
	m.sections = slices.DeleteFunc(m.sections, m.dropTemplate)
	for _, s := range m.sections {
		s.options = slices.DeleteFunc(s.options, func(o *layerOption) bool {
			return o.isInherited && o.value != "" && !m.inherit(s, o)
		})
	}
	for _, s := range m.sections {
		m.keepAutomaticPort(s)
		for _, o := range s.options {
			if !o.isInherited {
				continue
			}
			if owned := m.findFormerResource(o); owned != "" {
				problems = append(problems, s.problemf(o, "%s would use %s, which belongs to %s: "+
					"set this option in the file that renames the app", m.name, owned, m.former.names[0]))
			} else if shared := m.describeSharing(o); shared != "" {
				m.result.Warnings = append(m.result.Warnings, s.problemf(o, "%s shares this %s: "+
					"set this option in the file that renames the app", m.name, shared))
			}
		}
	}
	return problems
}

func (s *layerSection) problemf(o *layerOption, format string, args ...any) Problem {
	return Problem{Pos: o.pos, Section: s.name, Key: o.key, Text: fmt.Sprintf(format, args...)}
}

// dropTemplate reports whether a section is a template that would overwrite a file of the former app, and notes that.
func (m *appMerger) dropTemplate(s *layerSection) bool {
	if !s.isInherited || SectionKind(s.name) != "template" ||
		!slices.ContainsFunc(s.options, func(o *layerOption) bool { return o.key == "target" && isHostPath(o.value) }) {
		return false
	}
	text := m.name + " does not inherit this section, unless a later file gives it another target"
	m.result.Notes = append(m.result.Notes, Problem{Pos: s.pos, Section: s.name, Text: text})
	return true
}

// inherit adapts an option to the renamed app, and reports whether the app keeps it.
func (m *appMerger) inherit(s *layerSection, o *layerOption) bool {
	switch {
	case o.key == "depends_on", o.key == "restart_with", o.key == "names":
		for _, former := range m.former.names {
			pattern := `(^|[,\s])` + regexp.QuoteMeta(former) + `(:)`
			if o.key == "names" { // There, a bare name is the whole app instead of a program.
				pattern = `(^|[,\s])` + regexp.QuoteMeta(former) + `([:.,\s]|$)`
			}
			o.setValue(regexp.MustCompile(pattern).ReplaceAllString(o.value, "${1}"+m.name+"${2}"))
		}
	case !belongsToOneApp(o.key, o.value):
	case o.key == "port":
		o.setValue("auto")
		m.result.Notes = append(m.result.Notes, s.problemf(o, "%s does not inherit this port, and gets port=auto", m.name))
	default:
		m.result.Notes = append(m.result.Notes, s.problemf(o, "%s does not inherit this option", m.name))
		return false
	}
	return true
}

// keepAutomaticPort gives a program the port that it had only because of a domain.
func (m *appMerger) keepAutomaticPort(s *layerSection) {
	if slices.Contains(m.former.webSections, s.name) &&
		cmp.Or(m.value(s.name, domainKey), m.value(s.name, "port"), m.value(ProgramDefault, "port")) == "" {
		port := &layerOption{key: "port", pos: s.pos}
		port.setValue("auto")
		s.options = append(s.options, port)
	}
}

// findFormerResource returns a path or a port of a former app that a command names, or "". It ignores paths and
// ports that the user has also given to the renamed app, for example because that app runs on another cluster.
func (m *appMerger) findFormerResource(o *layerOption) string {
	if !slices.Contains(commandOptions, o.key) {
		return ""
	}
	own := formerApps{paths: []string{path.Clean(m.value(appKind+":"+m.name, "path"))}}
	for _, s := range m.sections {
		for _, option := range s.options {
			own.record(s.name, option)
		}
	}
	mentions := func(word string) bool {
		return regexp.MustCompile(`(^|[^\w.-])` + regexp.QuoteMeta(word) + `($|[^\w.-])`).MatchString(o.value)
	}
	for _, file := range m.former.paths {
		if !slices.Contains(own.paths, file) && mentions(file) {
			return file
		}
	}
	for _, port := range m.former.ports {
		if !slices.Contains(own.ports, port) && mentions(port) {
			return "port " + port
		}
	}
	return ""
}

// describeSharing says what an inherited option may share with the former app, or returns "".
func (m *appMerger) describeSharing(o *layerOption) string {
	former := m.former.names[0]
	switch {
	case o.key == "user" && o.value != "":
		return "user with " + former + ", and so can open that app's files"
	case o.key == "source" && m.former.hasServices:
		return "template with " + former + ", so the generated file may point to that app's services"
	case slices.Contains(commandOptions, o.key) && slices.ContainsFunc(strings.Fields(o.value), isFixedURL):
		return "URL with " + former + ", so both apps reach the same server"
	}
	return ""
}

// isFixedURL reports whether a word has a URL that is the same for every app.
func isFixedURL(word string) bool {
	return strings.Contains(word, "://") && !strings.Contains(word, "%(") && !strings.Contains(word, "$")
}
