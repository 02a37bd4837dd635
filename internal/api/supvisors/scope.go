package supvisors

import "github.com/supvisors/supvisors/internal/process"

// The method table calls these methods to filter lists for users who are restricted to some programs.

// Namespec returns the name of the process.
func (i LocalProcessInfo) Namespec() process.Namespec {
	return process.Namespec{Group: i.Group, Process: i.Name}
}

// Namespec returns the name of the process.
func (i ClusterProcessInfo) Namespec() process.Namespec {
	return process.Namespec{Group: i.Application, Process: i.Name}
}

// Namespec returns the name of the process.
func (r ProcessRules) Namespec() process.Namespec {
	return process.Namespec{Group: r.Application, Process: r.Name}
}

// Namespec returns the name of the process.
func (r ProcessReason) Namespec() process.Namespec {
	return process.Namespec{Group: r.Application, Process: r.Name}
}

// Namespec returns the name of the process.
func (p Prediction) Namespec() process.Namespec {
	return process.Namespec{Group: p.Application, Process: p.Name}
}

// Namespec returns the name of the group.
func (i ApplicationInfo) Namespec() process.Namespec { return process.Namespec{Group: i.Name} }
