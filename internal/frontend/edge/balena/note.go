package balena

// Note is an entry for the event log.
type Note struct {
	// Code is one of the event codes below.
	Code string
	// App is the affected application, or "" if the entry is about the node.
	App string
	// Err is nil if the action succeeded.
	Err error
	// Text describes the action in one line.
	Text string
}

// These are the values of Note.Code. They equal the event log's codes for the same events.
const (
	Restarting        = "restart_service"
	UpdateLocked      = "update_locked"
	UpdateStarted     = "start_service_configuration"
	UpdateComplete    = "service_configuration_complete"
	UpdateFailed      = "error_service_configuration"
	Purged            = "device_purge"
	Rebooted          = "device_reboot"
	ShutDown          = "device_shutdown"
	HostConfigChanged = "device_host_config"
	KeyRegenerated    = "api_key_regenerated"
	DryRun            = "device_dry_run"
)

// report writes a note to the daemon's log and to the event log.
func (d *Device) report(n Note) {
	if n.Err != nil {
		d.log.Error("device: "+n.Text, "error", n.Err)
	} else {
		d.log.Info("device: " + n.Text)
	}
	if d.cfg.LogEvent != nil {
		d.cfg.LogEvent(n)
	}
}
