package doctor

import (
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/config"
)

// KnownNames returns the names of the processes in a node's configuration and in its view, which may be nil.
func KnownNames(cfg *config.Config, v *cluster.View) *config.KnownNames {
	known := cfg.KnownNames()
	if v == nil {
		return known
	}
	for _, app := range v.Applications {
		for _, p := range app.Processes {
			for _, at := range p.Infos {
				known.Add(p.Namespec, at.Info.Program)
			}
		}
	}
	return known
}

// UnmatchedNames reports the entries of releases and recipients that match no process of any node. It leaves the
// lists of users to "supvisors check", because every role can read these problems.
func UnmatchedNames(cfg *config.Config, v *cluster.View) (found []Problem) {
	if len(cfg.Notify) == 0 && len(cfg.Releases) == 0 {
		return nil
	}
	known := KnownNames(cfg, v)
	unmatched := cfg.UnmatchedInNotify(cfg.Document(), "", known)
	for _, r := range cfg.Releases {
		unmatched = append(unmatched, cfg.UnmatchedInRelease(r, known)...)
	}
	for _, p := range unmatched {
		found = append(found, Problem{
			Severity: Warning,
			Check:    Names,
			Problem:  p.String(),
			Hint:     "supervisorctl status shows the names of the processes",
			Instance: p.String(),
		})
	}
	return found
}
