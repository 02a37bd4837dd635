package device

import (
	"errors"
	"fmt"
	"net/http"
	"time"

	"github.com/supvisors/supvisors/rest/internal/respond"
)

// This file has the read-only routes under /v2. Nodes have no container images, so the responses describe a
// device that has finished all downloads.

// writeSuccess writes the usual /v2 response, {"status": "success"}, with one additional member.
func (c *call) writeSuccess(name string, value any) error {
	respond.Send(c.w, http.StatusOK, respond.JSON,
		fmt.Appendf(nil, `{"status":"success",%q:%s}`, name, respond.Compact(value)))
	return nil
}

// stateHandler returns a handler that responds with one member, which show derives from the device state.
func stateHandler(name string, show func(State) any) func(*call) error {
	return func(c *call) error {
		s, err := c.h.cfg.Device.State(c.r.Context())
		if err != nil {
			return err
		}
		return c.writeSuccess(name, show(s))
	}
}

func version(s State) any { return s.Version }

func deviceName(s State) any { return s.Name }

// deviceTags returns an empty list, because tags exist only in balena's cloud.
func deviceTags(State) any { return []any{} }

// vpnStatus reports the connection to the other nodes in place of balena's VPN status.
func vpnStatus(s State) any {
	return struct {
		Enabled   bool `json:"enabled"`
		Connected bool `json:"connected"`
	}{Enabled: s.Probing, Connected: s.Connected}
}

func deviceInfo(s State) any {
	return struct {
		Arch string `json:"arch"`
		Type string `json:"deviceType"`
	}{Arch: s.Arch, Type: s.Type}
}

// targetState returns an empty target state. Only balena's local mode uses target states, and nodes do not
// support it.
func targetState(s State) any {
	type local struct {
		Name   string   `json:"name"`
		Config struct{} `json:"config"`
		Apps   struct{} `json:"apps"`
	}
	return struct {
		Local local `json:"local"`
	}{Local: local{Name: s.Name}}
}

// visibleApps returns the device state and the applications that the client may see.
func (c *call) visibleApps() (State, []App, error) {
	s, err := c.h.cfg.Device.State(c.r.Context())
	var all []App
	for _, state := range s.Apps {
		if err == nil && c.scope.coversApp(state.Name, true) {
			var a App
			a, err = c.h.cfg.Device.App(c.r.Context(), state.Name, false)
			all = append(all, a)
		}
	}
	return s, all, err
}

// containerIDs responds with the container ID of every service, or of the service that the query names.
func containerIDs(c *call) error {
	_, apps, err := c.visibleApps()
	if err != nil {
		return err
	}
	ids := map[string]string{}
	for _, a := range apps {
		for _, s := range a.Services {
			ids[s.Name] = s.ContainerID
		}
	}
	query := c.r.URL.Query()
	for _, name := range []string{"serviceName", "service"} {
		if !query.Has(name) {
			continue
		}
		id, ok := ids[query.Get(name)]
		if !ok {
			return errors.New("Could not find service with that name")
		}
		return c.writeSuccess("containerId", id)
	}
	return c.writeSuccess("services", ids)
}

// containerStatus translates the Supervisor process state to balena's container status.
func (s Service) containerStatus() string {
	switch s.Status {
	case "RUNNING":
		return "Running"
	case "STARTING", "BACKOFF":
		return "Starting"
	case "STOPPING":
		return "Stopping"
	case "FATAL":
		return "Dead"
	}
	return "exited"
}

type containerBody struct {
	Status      string     `json:"status"`
	ServiceName string     `json:"serviceName"`
	AppID       int        `json:"appId"`
	ImageID     int        `json:"imageId"`
	ServiceID   int        `json:"serviceId"`
	ContainerID string     `json:"containerId"`
	CreatedAt   *time.Time `json:"createdAt"` // CreatedAt is null if the process was never started.
}

type imageBody struct {
	Name        string `json:"name"`
	AppID       int    `json:"appId"`
	ServiceName string `json:"serviceName"`
	ImageID     int    `json:"imageId"`
	Status      string `json:"status"`
	Progress    *int   `json:"downloadProgress"`
}

// stateStatus responds with all services, and with whether the configuration has been applied to them.
func stateStatus(c *call) error {
	state, apps, err := c.visibleApps()
	if err != nil {
		return err
	}
	body := struct {
		Status     string          `json:"status"`
		AppState   string          `json:"appState"`
		Progress   *int            `json:"overallDownloadProgress"`
		Containers []containerBody `json:"containers"`
		Images     []imageBody     `json:"images"`
		Release    string          `json:"release"`
	}{Status: "success", AppState: "applied", Containers: []containerBody{}, Images: []imageBody{}}
	if state.Status != "Idle" {
		body.AppState = "applying"
	}
	for i, a := range apps {
		if i == 0 {
			body.Release = a.Commit
		}
		for _, s := range a.Services {
			container := containerBody{
				Status:      s.containerStatus(),
				ServiceName: s.Name,
				AppID:       a.ID,
				ImageID:     s.ID,
				ServiceID:   s.ID,
				ContainerID: s.ContainerID,
				CreatedAt:   nil,
			}
			if !s.Started.IsZero() {
				container.CreatedAt = &s.Started
			}
			body.Containers = append(body.Containers, container)
			body.Images = append(body.Images, imageBody{
				Name:        s.ImageID,
				AppID:       a.ID,
				ServiceName: s.Name,
				ImageID:     s.ID,
				Status:      "Downloaded",
				Progress:    nil,
			})
		}
	}
	return c.writeJSON(http.StatusOK, body)
}

type releaseBody struct {
	Status   string `json:"status"`
	Image    string `json:"image"`
	Release  int    `json:"releaseId"`
	Progress *int   `json:"downloadProgress"`
}

type appStateBody struct {
	ID           int                    `json:"appId"`
	UUID         string                 `json:"appUuid"`
	Commit       string                 `json:"commit"`
	UpdateStatus string                 `json:"updateStatus"`
	Services     map[string]releaseBody `json:"services"`
}

// appStates responds with the state of all visible applications, keyed by name.
func appStates(c *call) error {
	state, apps, err := c.visibleApps()
	if err != nil {
		return err
	}
	update := "done"
	if state.Status == "Installing" {
		update = "applying changes"
	}
	body := map[string]appStateBody{}
	for _, a := range apps {
		one := appStateBody{
			ID:           a.ID,
			UUID:         a.UUID,
			Commit:       a.Commit,
			UpdateStatus: update,
			Services:     map[string]releaseBody{},
		}
		for _, s := range a.Services {
			one.Services[s.Name] = releaseBody{
				Status:   s.containerStatus(),
				Image:    s.ImageID,
				Release:  a.Release,
				Progress: nil,
			}
		}
		body[a.Name] = one
	}
	return c.writeJSON(http.StatusOK, body)
}

// appStateOf responds with the state of one application, with its services keyed by ID.
func appStateOf(c *call) error {
	name, err := c.pathApp()
	if err != nil {
		return err
	}
	a, err := c.h.cfg.Device.App(c.r.Context(), name, false)
	if err != nil {
		return err
	}
	type service struct {
		Status   string `json:"status"`
		Release  int    `json:"releaseId"`
		Progress *int   `json:"download_progress"`
	}
	type app struct {
		Services map[int]service `json:"services"`
	}
	services := map[int]service{}
	for _, s := range a.Services {
		services[s.ID] = service{Status: s.containerStatus(), Release: a.Release, Progress: nil}
	}
	return c.writeJSON(http.StatusOK, struct {
		Local  map[int]app `json:"local"`
		Commit string      `json:"commit"`
	}{Local: map[int]app{a.ID: {Services: services}}, Commit: a.Commit})
}
