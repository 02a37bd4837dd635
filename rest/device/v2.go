package device

import (
	"errors"
	"fmt"
	"net/http"
	"time"

	"github.com/supvisors/supvisors/rest/internal/respond"
)

// The routes below /v2 that only look. There are neither images nor downloads: what is said of them is what a device says that has all.

// succeeded answers with a member beside the status that most of these routes tell.
func (c *call) succeeded(name string, value any) error {
	respond.Send(c.w, http.StatusOK, respond.JSON,
		fmt.Appendf(nil, `{"status":"success",%q:%s}`, name, respond.Compact(value)))
	return nil
}

// look answers with a member that is made of the state of the device.
func look(name string, show func(State) any) func(*call) error {
	return func(c *call) error {
		s, err := c.h.cfg.Device.State(c.r.Context())
		if err != nil {
			return err
		}
		return c.succeeded(name, show(s))
	}
}

func version(s State) any { return s.Version }

func deviceName(s State) any { return s.Name }

// deviceTags are those that the cloud of balena keeps.
func deviceTags(State) any { return []any{} }

// connection is that to the other nodes.
func connection(s State) any {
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

// targetState is what developers send to a device in local mode, which no node is in.
func targetState(s State) any {
	type local struct {
		Name   string   `json:"name"`
		Config struct{} `json:"config"`
		Apps   struct{} `json:"apps"`
	}
	return struct {
		Local local `json:"local"`
	}{local{Name: s.Name}}
}

// apps returns the applications that the caller may see.
func (c *call) apps() (State, []App, error) {
	s, err := c.h.cfg.Device.State(c.r.Context())
	var all []App
	for _, state := range s.Apps {
		if err == nil && c.scope.covers(state.Name, true) {
			var a App
			a, err = c.h.cfg.Device.App(c.r.Context(), state.Name, false)
			all = append(all, a)
		}
	}
	return s, all, err
}

// containerIDs answers with the container of each service, or of the one that the query names.
func containerIDs(c *call) error {
	_, apps, err := c.apps()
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
		return c.succeeded("containerId", id)
	}
	return c.succeeded("services", ids)
}

// shown returns the state of a process in the words that there are for containers.
func (s Service) shown() string {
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
	CreatedAt   *time.Time `json:"createdAt"` // null before its first start
}

type imageBody struct {
	Name        string `json:"name"`
	AppID       int    `json:"appId"`
	ServiceName string `json:"serviceName"`
	ImageID     int    `json:"imageId"`
	Status      string `json:"status"`
	Progress    *int   `json:"downloadProgress"`
}

// stateStatus answers with all services, and whether what the configuration says is applied to them.
func stateStatus(c *call) error {
	state, apps, err := c.apps()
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
				Status:      s.shown(),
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
	return c.json(http.StatusOK, body)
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

// appStates answers with the applications by name.
func appStates(c *call) error {
	state, apps, err := c.apps()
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
			one.Services[s.Name] = releaseBody{Status: s.shown(), Image: s.ImageID, Release: a.Release, Progress: nil}
		}
		body[a.Name] = one
	}
	return c.json(http.StatusOK, body)
}

// appStateOf answers with one application, its services by number.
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
		services[s.ID] = service{Status: s.shown(), Release: a.Release, Progress: nil}
	}
	return c.json(http.StatusOK, struct {
		Local  map[int]app `json:"local"`
		Commit string      `json:"commit"`
	}{Local: map[int]app{a.ID: {services}}, Commit: a.Commit})
}
