package rollout

import (
	"slices"

	"github.com/supvisors/supvisors/internal/api/ops/progress"
)

// A Note is a line of output about the work of one node, with the stage in which the Master has received it.
type Note struct {
	progress.Note
	Stage Stage `json:"stage,omitempty"`
}

// addNotes adds notes about a node. It does not modify the existing slice, because snapshots share it.
func (r *Rollout) addNotes(node string, notes ...progress.Note) {
	for _, note := range notes {
		r.Notes = append(slices.Clip(r.Notes), Note{Note: note.On(node), Stage: r.Stage})
	}
}

// NoteList is the form in which a node stores its notes, and sends them to the Master. The facts are a second list with
// the same order, which a report that an older release has stored may lack.
type NoteList struct {
	Texts []string         `json:"notes,omitempty"`
	Facts []progress.Facts `json:"note_facts,omitempty"`
}

// with returns a longer list, and does not modify l.
func (l NoteList) with(notes ...progress.Note) NoteList {
	for _, note := range notes {
		l.Texts = append(slices.Clip(l.Texts), note.Text)
		l.Facts = append(slices.Clip(l.Facts), note.Facts)
	}
	return l
}

func (l NoteList) notes() []progress.Note {
	notes := make([]progress.Note, len(l.Texts))
	for i, text := range l.Texts {
		notes[i].Text = text
		if i < len(l.Facts) {
			notes[i].Facts = l.Facts[i]
		}
	}
	return notes
}
