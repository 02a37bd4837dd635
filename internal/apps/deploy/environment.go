package deploy

import (
	"strconv"
	"strings"

	"github.com/supvisors/supvisors/internal/apps/appdir"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/process"
)

// environment returns the SUPERVISOR_RELEASE variable for a process that belongs to a release. The number comes
// from the "current" symlink, because that decides which files the process gets, even in the middle of a
// roll-out.
func (r *releases) environment(ns process.Namespec) []string {
	loaded := r.local.Supervisor.Loaded()
	if len(loaded.Releases) == 0 {
		return nil
	}
	spec := findSpec(loaded, ns)
	for _, section := range loaded.Releases {
		if !section.Restarts(spec) {
			continue
		}
		if number := currentNumber(section); number > 0 {
			return []string{process.ReleaseVariable + "=" + strconv.Itoa(number)}
		}
	}
	return nil
}

// findSpec returns the specification of a process. For a process that was removed from the configuration, the
// result has only the group and process names.
func findSpec(c *config.Config, ns process.Namespec) *process.Spec {
	for _, group := range c.Groups {
		for _, spec := range group.Specs {
			if spec.Namespec() == ns {
				return spec
			}
		}
		// Scale can add replicas beyond the configured count.
		if t := group.Template(ns.Process); t != nil && group.Name == ns.Group {
			return &process.Spec{Group: ns.Group, Name: ns.Process, Program: t.Program}
		}
	}
	return &process.Spec{Group: ns.Group, Name: ns.Process}
}

// currentNumber returns the number of the release that the "current" symlink points to, or 0 if it points to
// none.
func currentNumber(section config.Release) int {
	dir, err := appdir.Open(section, "")
	if err != nil {
		return 0
	}
	defer dir.Close()
	target, _ := dir.Current() // If the symlink is unreadable, Atoi fails below.
	number, err := strconv.Atoi(strings.TrimPrefix(target, appdir.VersionsFolder+"/"))
	if err != nil || number >= appdir.MaxNumber {
		return 0
	}
	return number
}
