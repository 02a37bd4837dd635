package dashboard

import (
	"cmp"

	"github.com/supvisors/supvisors/internal/api/doctor"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
)

// A startNote is what the pages show of the verdict for a process that is down.
type startNote struct {
	text      string
	isPending bool
}

// startNotes has the notes of the processes whose start is pending, or is kept back by another process.
type startNotes map[process.Namespec]startNote

func listStartNotes(v *cluster.View) startNotes {
	notes := startNotes{}
	for name, verdict := range doctor.ListVerdicts(v) {
		note := startNote{
			text:      cmp.Or(doctor.DescribeRefusal(verdict), verdict.String()),
			isPending: doctor.IsStartPending(verdict),
		}
		if note.isPending || verdict.Blocker != nil {
			notes[name] = note
		}
	}
	return notes
}

// findChangedApplications returns the set of the applications in which a note differs from that in before.
func (notes startNotes) findChangedApplications(before startNotes) map[string]bool {
	changed := map[string]bool{}
	for _, side := range []startNotes{notes, before} {
		for name := range side {
			if notes[name] != before[name] {
				changed[name.Group] = true
			}
		}
	}
	return changed
}

// A noteCache holds the notes of the view that was asked for last, so that each published view costs one decision.
type noteCache struct {
	view  *cluster.View
	notes startNotes
}

func (c *noteCache) get(v *cluster.View) startNotes {
	if c.view != v {
		c.view, c.notes = v, listStartNotes(v)
	}
	return c.notes
}
