package supervisor

import (
	"github.com/supvisors/supvisors/internal/supervisor/activitylog"
	"github.com/supvisors/supvisors/internal/supervisor/logfile"
)

// These aliases last until package api uses the new names.
type (
	ActivityLog = activitylog.Log
	NoFileError = logfile.NoFileError
)

// These aliases last until package api uses the new names.
const (
	LevelCritical = activitylog.LevelCritical
	LevelTrace    = activitylog.LevelTrace
	LevelBlather  = activitylog.LevelBlather
)
