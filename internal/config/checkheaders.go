package config

import "github.com/supvisors/supvisors/internal/process"

const checkHeadersKey = "check_headers"

// warnAboutUnusedHeaders warns if no check sends the check_headers of a section. Inherited headers cause no warning,
// because they may be meant for other programs.
func (s *section) warnAboutUnusedHeaders(spec *process.Spec) {
	if spec.CheckHeaders == nil || spec.Ready.Kind == process.CheckHTTP || spec.Alive.Kind == process.CheckHTTP {
		return
	}
	if v, isOwn := s.doc.Lookup(s.name, checkHeadersKey); isOwn {
		s.warnAt(v.Pos, checkHeadersKey, "it has no effect without an http or https URL in ready_check or alive_check: "+
			"add one, or leave it out")
	}
}
