package state

import (
	"os"
	"time"

	"github.com/supvisors/supvisors/internal/api/doctor"
	"github.com/supvisors/supvisors/internal/state/backup"
)

// replacedStateAge is how long doctor stays silent about a state folder that restore has set aside.
const replacedStateAge = 30 * 24 * time.Hour

// replacedStates returns a check for the folders in which restores have kept earlier states of dir. It lists them once,
// because no restore can happen while the daemon runs.
func replacedStates(dir string) func() []doctor.Problem {
	folders := backup.Replaced(dir)
	return func() (found []doctor.Problem) {
		for _, folder := range folders {
			if time.Since(folder.Time) < replacedStateAge {
				continue
			}
			if _, err := os.Stat(folder.Path); err != nil {
				continue
			}
			found = append(found, doctor.Problem{
				Severity: doctor.Warning,
				Check:    doctor.Disk,
				Problem:  folder.Path + " has the state and the keys from before a restore",
				Cure:     "remove the folder if you no longer need it",
			})
		}
		return found
	}
}
