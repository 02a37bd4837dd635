package clustering

import (
	"time"

	"github.com/supvisors/supvisors/internal/cluster/settings"
	"github.com/supvisors/supvisors/internal/daemon/configfiles"
	"github.com/supvisors/supvisors/internal/daemon/setaside"
)

// settingsFile is the file in the state folder that stores a settings.File.
const settingsFile = configfiles.SettingsFile

// storedSettings is the content of settingsFile. Its secrets are encoded.
type storedSettings struct{ settings.File }

// Check makes the state folder use the second copy of the file if a secret is damaged.
func (s *storedSettings) Check() error {
	_, err := settings.DecodeSecrets(s.Records, settings.Plaintext{})
	return err
}

func (r *resources) loadSettings() settings.File {
	var stored storedSettings
	// A missing file means that there are no settings. The folder itself logs a file that is damaged or unreadable.
	_ = r.State.Load(settingsFile, &stored)
	stored.Records, _ = settings.DecodeSecrets(stored.Records, settings.Plaintext{}) // Check has passed.
	return stored.File
}

// saveSettings returns an error unless the file is on disk, and no earlier version with a removed secret is left.
func (r *resources) saveSettings(file settings.File) error {
	aside := setaside.Store{State: r.State}
	for _, d := range file.Displaced {
		if err := aside.AddSettings(d); err != nil {
			return err
		}
	}
	if err := aside.ApplyRemovals(file.Records); err != nil {
		return err
	}
	var lastRemoval int64
	for _, record := range file.Records {
		isRemovedByUser := record.IsRemoved && record.Application != settings.Certificates
		if record.Kind == settings.Reset || record.Kind == settings.Secret && isRemovedByUser {
			lastRemoval = max(lastRemoval, record.Clock)
		}
	}
	file.Records = settings.EncodeSecrets(file.Records, settings.Plaintext{})
	if err := r.State.Save(settingsFile, storedSettings{File: file}); err != nil || lastRemoval == 0 {
		return err
	}
	return r.State.RemoveDamaged(settingsFile, time.UnixMicro(lastRemoval))
}
