package dashboard

import (
	"net/http"
	"os"

	"github.com/supvisors/supvisors/internal/process"
)

// ReleaseSection is what the pages need to know about a [release:x] section.
type ReleaseSection struct {
	Name       string   `json:"name"`
	Processes  []string `json:"processes"`   // the processes that a deploy restarts
	NeedsAdmin bool     `json:"needs_admin"` // set if its commands would run as root
}

// serveReleases responds with the release sections of this node that restart a process of the user.
func (d *Dashboard) serveReleases(w http.ResponseWriter, r *http.Request) {
	sections := []ReleaseSection{}
	user := accessFilterOf(r)
	for _, release := range d.cfg.Supervisor.Loaded().Releases {
		section := ReleaseSection{Name: release.Name, NeedsAdmin: release.User == "" && os.Geteuid() == 0}
		for _, app := range d.current().Applications {
			for _, p := range app.Processes {
				name := p.Namespec.String()
				spec := process.Spec{Group: app.Name, Name: p.Namespec.Process}
				if len(p.Infos) > 0 {
					spec.Program = p.Infos[0].Info.Program
				}
				if release.Restarts(&spec) && user.MayAccess(name) {
					section.Processes = append(section.Processes, name)
				}
			}
		}
		if len(section.Processes) > 0 {
			sections = append(sections, section)
		}
	}
	writeJSON(w, http.StatusOK, sections)
}
