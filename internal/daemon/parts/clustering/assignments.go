package clustering

import (
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/daemon/setaside"
)

// storedAssignments is the content of setaside.AssignmentsFile.
type storedAssignments struct {
	Assignments []cluster.NodeAssignment `json:"assignments"`
}

func (c *NodePart) loadAssignments() []cluster.NodeAssignment {
	var stored storedAssignments
	// A missing file means that there are none. The folder itself logs a file that is damaged or unreadable.
	_ = c.deps.State.Load(setaside.AssignmentsFile, &stored)
	return stored.Assignments
}

func (c *NodePart) saveAssignments(list []cluster.NodeAssignment) {
	c.deps.State.Keep(setaside.AssignmentsFile, storedAssignments{Assignments: list})
}
