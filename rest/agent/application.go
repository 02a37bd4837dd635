package agent

import (
	"runtime"
	"strings"
)

// Application describes an application on this node. The API reports the daemon's CPU architecture for every
// application.
type Application struct {
	Name         string `json:"Name"` // Name is the name of the process group.
	URL          string `json:"URL"`  // URL is the alias from the service_urls option, or "".
	Organization string `json:"Organization"`
	Version      string `json:"Version"`
	Suspended    bool   `json:"Suspended"` // Suspended is true if all its programs are disabled on this node.
}

// url returns the name by which clients know the application: its alias if it has one, and otherwise its name.
func (a *Application) url() string {
	if a.URL != "" {
		return a.URL
	}
	return a.Name
}

// matches reports whether spec refers to this application by its name, its alias, or a URL whose last segment
// is its name.
func (a *Application) matches(spec ServiceSpec) bool {
	if spec.Organization != "" && spec.Organization != a.Organization || spec.URL == "" {
		return false
	}
	return spec.URL == a.Name || spec.URL == a.URL || strings.HasSuffix(spec.URL, "/"+a.Name)
}

// Workload returns the reference to the application that agreements and events use.
func (a *Application) Workload() Workload {
	return Workload{URL: a.url(), Organization: a.Organization, Version: a.Version, Arch: runtime.GOARCH}
}

// Workload identifies an application in an agreement or an event.
type Workload struct {
	URL          string `json:"url"`
	Organization string `json:"org"`
	Version      string `json:"version"`
	Arch         string `json:"arch"`
}

// ServiceDependency identifies an application that another application depends on.
type ServiceDependency struct {
	URL          string `json:"url"`
	Organization string `json:"org"`
	VersionRange string `json:"versionRange"`
	Arch         string `json:"arch"`
}

// Dependency returns a ServiceDependency on any version of the application.
func (a *Application) Dependency() ServiceDependency {
	return ServiceDependency{URL: a.url(), Organization: a.Organization, VersionRange: anyVersion, Arch: runtime.GOARCH}
}

// archNames maps other common names of CPU architectures to Go's names.
var archNames = map[string]string{"x86_64": "amd64", "aarch64": "arm64", "armhf": "arm"}

// isLocalArch reports whether arch names this node's CPU architecture.
func isLocalArch(arch string) bool {
	if name, known := archNames[arch]; known {
		arch = name
	}
	return arch == runtime.GOARCH
}

// anyVersion is the version range that includes all versions.
const anyVersion = "[0.0.0,INFINITY)"

// isVersionRange reports whether text is a version, or a version range such as [1.0,2) or (1.2.3,INFINITY).
func isVersionRange(text string) bool {
	if isVersion(text) {
		return true
	}
	if len(text) < 2 || !strings.ContainsAny(text[:1], "[(") || !strings.ContainsAny(text[len(text)-1:], "])") {
		return false
	}
	from, to, two := strings.Cut(text[1:len(text)-1], ",")
	return two && isVersion(from) && (to == "INFINITY" || isVersion(to))
}

// isVersion reports whether text consists of one to three numbers separated by dots.
func isVersion(text string) bool {
	parts := strings.Split(text, ".")
	for _, part := range parts {
		if part == "" || strings.Trim(part, "0123456789") != "" {
			return false
		}
	}
	return len(parts) <= 3
}
