package device

import "net/http"

type appBody struct {
	appState
	Commit string `json:"commit"`
	// ImageID, ContainerID and Env describe the application's first process.
	ImageID     string            `json:"imageId"`
	ContainerID string            `json:"containerId"`
	Env         map[string]string `json:"env"`

	Services map[string]serviceBody `json:"services"`
}

type serviceBody struct {
	Status      string `json:"status"`
	ContainerID string `json:"containerId"`
	PID         int    `json:"pid"`
	ImageID     string `json:"imageId"`
}

func getApp(c *call) error {
	name, err := c.pathApp()
	if err != nil {
		return err
	}
	a, err := c.h.cfg.Device.App(c.r.Context(), name, c.scope.canSeeSecrets(name))
	if err != nil {
		return err
	}
	body := appBody{
		appState: appState(a.AppState),
		Commit:   a.Commit,
		Env:      map[string]string{},
		Services: map[string]serviceBody{},
	}
	for _, s := range a.Services {
		body.Services[s.Name] = serviceBody{
			Status:      s.Status,
			ContainerID: s.ContainerID,
			PID:         s.PID,
			ImageID:     s.ImageID,
		}
	}
	if len(a.Services) > 0 {
		first := a.Services[0]
		body.ImageID = first.ImageID
		body.ContainerID = first.ContainerID
		if first.Env != nil {
			body.Env = first.Env
		}
	}
	if c.scope.Read && !c.scope.canSeeSecrets(name) {
		body.Env = maskValues(body.Env)
	}
	return c.writeJSON(http.StatusOK, body)
}

// maskValues returns a copy of env with all values masked. Read-only callers see no values, because any value
// may be a secret.
func maskValues(env map[string]string) map[string]string {
	masked := make(map[string]string, len(env))
	for name := range env {
		masked[name] = "********"
	}
	return masked
}

type containersBody struct {
	First     string            `json:"containerId"`
	IDs       map[string]string `json:"containers"`
	Elsewhere map[string]string `json:"elsewhere,omitempty"`
}

func startApp(c *call) error {
	name, err := c.pathApp()
	if err != nil {
		return err
	}
	containers, err := c.h.cfg.Device.StartApp(c.r.Context(), name)
	if err != nil {
		return err
	}
	return c.writeJSON(http.StatusOK, containersBody(containers))
}

func stopApp(c *call) error {
	name, f, err := c.readAppAndFields()
	if err != nil {
		return err
	}
	containers, err := c.h.cfg.Device.StopApp(c.r.Context(), name, f.flag("force"))
	if err != nil {
		return err
	}
	return c.writeJSON(http.StatusOK, containersBody(containers))
}
