package balena

import (
	"context"
	"maps"
	"slices"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/frontend/edge/host"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor"
	"github.com/supvisors/supvisors/rest/device"
)

// State implements device.Device.
func (d *Device) State(context.Context) (device.State, error) {
	addresses, hardware := host.Addresses()
	update, reach := d.update.status(), d.Reach()
	pending, parses := d.files.compare(d)
	s := device.State{
		APIPort:       d.cfg.APIPort,
		IPAddresses:   addresses,
		MACAddresses:  hardware,
		Commit:        commit(d.sup.Active()),
		Status:        "Idle",
		OSVersion:     host.OSVersion(),
		Version:       d.cfg.Version,
		UpdatePending: pending || update.willRetry,
		UpdateFailed:  update.failed,
		UUID:          d.uuid,
		DeviceID:      d.id,
		Name:          d.name(),
		Identifier:    d.identifier(),
		Arch:          architecture(),
		Type:          deviceType(),
		Probing:       reach.On,
		Connected:     slices.Contains(slices.Collect(maps.Values(reach.Targets)), true),
	}
	s.UpdateDownloaded = s.UpdatePending && parses
	s.FSMState = d.clusterState()
	if update.running {
		s.Status = "Installing"
	}
	for _, g := range d.sup.Groups() {
		app := device.AppState{ID: d.appIDs.of(g.Name), Name: g.Name, Status: applicationState(g.Processes)}
		s.Apps = append(s.Apps, app)
	}
	if all := d.processes(); anyIn(all, process.Stopping) {
		s.Status = "Stopping"
	} else if anyIn(all, process.Starting) {
		s.Status = "Starting"
	}
	return s, nil
}

// name returns the configured name of the device, or else the host name.
func (d *Device) name() string {
	if d.options.Name != "" {
		return d.options.Name
	}
	name, _ := d.system.Hostname() // On error, the name stays empty.
	return name
}

func anyIn(list []supervisor.Process, state process.State) bool {
	return slices.ContainsFunc(list, func(p supervisor.Process) bool { return p.Info.State == state })
}

// applicationState computes the state of an application from its local processes, with the rules and state
// names of Supvisors.
func applicationState(list []supervisor.Process) string {
	word := "STOPPED"
	for _, p := range list {
		switch p.Info.State {
		case process.Stopping:
			return "STOPPING"
		case process.Starting, process.Backoff:
			word = "STARTING"
		case process.Running:
			if word == "STOPPED" {
				word = "RUNNING"
			}
		}
	}
	return word
}

// App implements device.Device.
func (d *Device) App(_ context.Context, app string, secrets bool) (device.App, error) {
	g, err := d.group(app)
	if err != nil {
		return device.App{}, err
	}
	a := device.App{AppState: device.AppState{
		ID:     d.appIDs.of(g.Name),
		Name:   g.Name,
		Status: applicationState(g.Processes),
	}}
	a.Commit, a.UUID = commit([]config.Group{*g.Config}), appUUID(g.Name)
	a.Release = numericID(a.Commit)
	for _, p := range g.Processes {
		a.Services = append(a.Services, device.Service{
			Name:        p.Spec.Name,
			Status:      p.Info.State.String(),
			ContainerID: d.ContainerID(p.Info),
			ImageID:     host.Program(p.Spec),
			PID:         p.Info.PID,
			Env:         d.redactedEnvironment(p.Spec, secrets),
			ID:          numericID(g.Name + ":" + p.Spec.Name),
			Started:     p.Info.Start,
		})
	}
	return a, nil
}
