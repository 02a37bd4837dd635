package cluster

import (
	"github.com/supvisors/supvisors/internal/cluster/settings"
)

// settingsFile is the file in the state folder that stores a settings.File. Only the daemon's user may read it.
const settingsFile = "settings.json"

func (r *resources) loadSettings() (file settings.File) {
	// A missing file means that there are no settings. The folder itself logs a file that is damaged or unreadable.
	_ = r.State.Load(settingsFile, &file)
	return file
}

// saveSettings returns an error unless the file is on disk.
func (r *resources) saveSettings(file settings.File) error { return r.State.Save(settingsFile, file) }
