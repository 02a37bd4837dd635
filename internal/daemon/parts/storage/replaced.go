package storage

import (
	"os"
	"time"

	"github.com/supvisors/supvisors/internal/api/doctor"
	"github.com/supvisors/supvisors/internal/state/backup"
)

// replacedStateAge is the age from which the doctor command warns about an old state folder left by a restore.
const replacedStateAge = 30 * 24 * time.Hour

// replacedStates returns a doctor check for the old copies of dir that restores have left. It lists the copies
// only once, because no restore can happen while the daemon runs.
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
				Hint:     "remove the folder if you no longer need it",
				Instance: folder.Path,
			})
		}
		return found
	}
}
