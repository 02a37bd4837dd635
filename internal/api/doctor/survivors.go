package doctor

import (
	"fmt"

	"github.com/supvisors/supvisors/internal/lib/secret"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/leftover"
)

// Survivors reports orphaned processes that are still running after their program ended. They may hold the
// program's port, or keep working without supervision.
func Survivors(all []leftover.Orphan) (found []Problem) {
	for _, o := range all {
		found = append(found, Problem{
			Severity: Warning,
			Name:     process.Namespec{Group: o.Group, Process: o.Name}.String(),
			Check:    Outlived,
			Problem:  fmt.Sprintf("process %d (%s) has outlived its program", o.PID, secret.RedactCommand(o.Command)),
			Hint: "kill the leftover process; to prevent this, let the command run in the foreground, begin the " +
				"last line of a script with exec, " +
				"or set stopasgroup=true or kill_tree=true",
			App:      o.Group,
			Instance: fmt.Sprint(o.PID),
		})
	}
	return found
}
