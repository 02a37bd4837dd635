package device

import (
	"context"
	"net/http"
	"strings"

	"github.com/supvisors/supvisors/rest/internal/respond"
)

// route describes the handler for one HTTP method and path.
type route struct {
	verb, path string
	access     access
	allowName  string // allowName, if set, must be listed in the allow option of [device].
	*errorStyle
	run func(*call) error // run writes the response or returns an error.
}

// fleetPath matches the paths that are forwarded to other nodes. It accepts two slashes before "ping", because
// balena's Python SDK sends them.
const fleetPath = "/supervisor/{url:/?ping|v[12]/.+}"

// routes lists all routes of the device API.
var routes = []route{
	{verb: "GET", path: "/ping", access: public, errorStyle: v1Style, run: ping},
	{verb: "GET", path: "/v1/healthy", access: public, errorStyle: v1Style, run: healthy},
	{verb: "POST", path: "/v1/blink", access: anyKey | operate, errorStyle: v1Style, run: blink},
	{verb: "POST", path: "/v1/update", access: anyKey, errorStyle: v1Style, run: update},
	{
		verb:       "POST",
		path:       "/v1/reboot",
		access:     anyKey,
		allowName:  "reboot",
		errorStyle: powerStyle,
		run:        stopHostHandler(Device.Reboot),
	},
	{
		verb:       "POST",
		path:       "/v1/shutdown",
		access:     anyKey,
		allowName:  "shutdown",
		errorStyle: powerStyle,
		run:        stopHostHandler(Device.Shutdown),
	},
	{verb: "POST", path: "/v1/purge", access: ownApp, allowName: "purge", errorStyle: purgeStyle, run: purge},
	{verb: "POST", path: "/v1/restart", access: ownApp | operate, errorStyle: restartStyle, run: restart},
	{verb: "POST", path: "/v1/tcp-ping", access: anyKey, errorStyle: v1Style, run: setProbeHandler(true)},
	{verb: "DELETE", path: "/v1/tcp-ping", access: anyKey, errorStyle: v1Style, run: setProbeHandler(false)},
	{verb: "POST", path: "/v1/regenerate-api-key", access: anyKey, errorStyle: v1Style, run: regenerateKey},
	{verb: "GET", path: "/v1/device", access: anyKey, errorStyle: v1Style, run: getDeviceState},
	{verb: "GET", path: "/v1/device/host-config", access: anyKey, errorStyle: hostStyle, run: hostConfig},
	{
		verb:       "PATCH",
		path:       "/v1/device/host-config",
		access:     anyKey,
		allowName:  "host-config",
		errorStyle: hostStyle,
		run:        setHostConfig,
	},
	{verb: "GET", path: "/v1/apps/{appId}", access: ownApp, errorStyle: restartStyle, run: getApp},
	{verb: "POST", path: "/v1/apps/{appId}/start", access: ownApp | operate, errorStyle: v1Style, run: startApp},
	{verb: "POST", path: "/v1/apps/{appId}/stop", access: ownApp | operate, errorStyle: v1Style, run: stopApp},
	{verb: "GET", path: "/v2/version", access: anyKey, errorStyle: v2Style, run: stateHandler("version", version)},
	{verb: "GET", path: "/v2/containerId", access: anyKey, errorStyle: v2Style, run: containerIDs},
	{verb: "GET", path: "/v2/state/status", access: anyKey, errorStyle: v2Style, run: stateStatus},
	{verb: "GET", path: "/v2/applications/state", access: anyKey, errorStyle: v2Style, run: appStates},
	{verb: "GET", path: "/v2/applications/{appId}/state", access: ownApp, errorStyle: appStyle, run: appStateOf},
	{
		verb:       "POST",
		path:       "/v2/applications/{appId}/restart",
		access:     ownApp | operate,
		errorStyle: v2Style,
		run:        restart,
	},
	{
		verb:       "POST",
		path:       "/v2/applications/{appId}/purge",
		access:     ownApp,
		allowName:  "purge",
		errorStyle: v2Style,
		run:        purgeApp,
	},
	{
		verb:       "POST",
		path:       "/v2/applications/{appId}/start-service",
		access:     ownApp | operate,
		errorStyle: v2Style,
		run:        serviceHandler(startService),
	},
	{
		verb:       "POST",
		path:       "/v2/applications/{appId}/stop-service",
		access:     ownApp | operate,
		errorStyle: v2Style,
		run:        serviceHandler(Services.StopService),
	},
	{
		verb:       "POST",
		path:       "/v2/applications/{appId}/restart-service",
		access:     ownApp | operate,
		errorStyle: v2Style,
		run:        serviceHandler(Services.RestartService),
	},
	{
		verb:       "GET",
		path:       "/v2/device/name",
		access:     anyKey,
		errorStyle: v2Style,
		run:        stateHandler("deviceName", deviceName),
	},
	{verb: "GET", path: "/v2/device/tags", access: anyKey, errorStyle: v2Style, run: stateHandler("tags", deviceTags)},
	{verb: "GET", path: "/v2/device/vpn", access: anyKey, errorStyle: v2Style, run: stateHandler("vpn", vpnStatus)},
	{
		verb:       "GET",
		path:       "/v2/local/device-info",
		access:     anyKey,
		errorStyle: v2Style,
		run:        stateHandler("info", deviceInfo),
	},
	{
		verb:       "GET",
		path:       "/v2/local/target-state",
		access:     anyKey,
		errorStyle: v2Style,
		run:        stateHandler("state", targetState),
	},
	{verb: "POST", path: fleetPath, access: global, allowName: "fleet", errorStyle: fleetStyle, run: serveFleet},
}

func ping(c *call) error { return c.writeText("OK") }

type healthBody struct {
	Healthy bool        `json:"healthy"`
	Checks  []checkBody `json:"checks"`
}

type checkBody struct {
	Name   string  `json:"name"`
	OK     bool    `json:"ok"`
	Detail string  `json:"detail"`
	Age    float64 `json:"age_s"`
}

func healthy(c *call) error {
	health := c.h.cfg.Device.Health()
	status, text := http.StatusOK, ""
	if !health.Healthy() {
		status = http.StatusInternalServerError
		text = "Unhealthy"
	}
	if !isOn(c.r.URL.Query().Get("verbose")) {
		respond.Send(c.w, status, respond.Text, []byte(text))
		return nil
	}
	body := healthBody{Healthy: status == http.StatusOK, Checks: []checkBody{}}
	for _, check := range health.Checks {
		body.Checks = append(body.Checks, checkBody{
			Name:   check.Name,
			OK:     check.OK,
			Detail: check.Detail,
			Age:    check.Age.Seconds(),
		})
	}
	return c.writeJSON(status, body)
}

func blink(c *call) error {
	c.h.cfg.Device.Blink()
	return c.writeText("")
}

func update(c *call) error {
	f, err := c.readFields()
	if err != nil {
		return err
	}
	c.h.cfg.Device.Update(f.flag("force"), f.flag("cancel"))
	return c.writeNoContent()
}

// okBody is the response body of a successful reboot, shutdown or purge.
var okBody = dataBody{Data: "OK"}

// stopHostHandler returns a handler that reboots or shuts down the host by calling end.
func stopHostHandler(end func(Device, context.Context, bool) error) func(*call) error {
	return func(c *call) error {
		f, err := c.readFields()
		if err != nil {
			return err
		}
		if err := end(c.h.cfg.Device, c.r.Context(), f.flag("force")); err != nil {
			return err
		}
		return c.writeJSON(http.StatusAccepted, okBody)
	}
}

func purge(c *call) error {
	name, f, err := c.readAppAndFields()
	if err != nil {
		return err
	}
	if err := c.h.cfg.Device.Purge(c.r.Context(), name, f.flag("force")); err != nil {
		return err
	}
	return c.writeJSON(http.StatusOK, okBody)
}

// setProbeHandler returns a handler that turns the reachability probe on or off.
func setProbeHandler(on bool) func(*call) error {
	return func(c *call) error {
		c.h.cfg.Device.SetProbe(on)
		return c.writeNoContent()
	}
}

// regenerateKey replaces the client's API key and responds with the new key. It rejects clients that are
// trusted without a key.
func regenerateKey(c *call) error {
	if c.scope.Keyless {
		return errKeyless
	}
	scope := c.scope
	// The global key is valid for the whole fleet, so one node must not replace it. A forwarded request
	// replaces an application's key instead.
	if c.forwarded && scope.Global {
		app, err := c.namedOrOnlyApp()
		if err != nil {
			return err
		}
		scope = Scope{App: app}
	}
	key, err := c.h.cfg.Device.RegenerateKey(c.r.Context(), scope)
	if err != nil {
		return err
	}
	return c.writeText(key)
}

// namedOrOnlyApp returns the application that the body names or, if it names none, the node's only application.
func (c *call) namedOrOnlyApp() (string, error) {
	f, err := c.readFields()
	if err != nil {
		return "", err
	}
	if f["appId"] == nil {
		s, err := c.h.cfg.Device.State(c.r.Context())
		if err != nil {
			return "", err
		}
		if len(s.Apps) == 1 {
			return s.Apps[0].Name, nil
		}
	}
	return c.bodyApp(f)
}

type stateBody struct {
	APIPort    int    `json:"api_port"`
	IPAddress  string `json:"ip_address"`
	MACAddress string `json:"mac_address"`
	Commit     string `json:"commit"`
	Status     string `json:"status"`
	// DownloadProgress is always null: nodes download nothing.
	DownloadProgress *int       `json:"download_progress"`
	OSVersion        string     `json:"os_version"`
	Version          string     `json:"supervisor_version"`
	UpdatePending    bool       `json:"update_pending"`
	UpdateDownloaded bool       `json:"update_downloaded"`
	UpdateFailed     bool       `json:"update_failed"`
	UUID             string     `json:"uuid"`
	DeviceID         int        `json:"deviceId"`
	Name             string     `json:"device_name"`
	Identifier       string     `json:"identifier"`
	FSMState         string     `json:"fsm_state,omitempty"`
	Apps             []appState `json:"apps"`
}

type appState struct {
	ID     int    `json:"appId"`
	Name   string `json:"appName"`
	Status string `json:"status"`
}

func getDeviceState(c *call) error {
	s, err := c.h.cfg.Device.State(c.r.Context())
	if err != nil {
		return err
	}
	body := stateBody{
		APIPort:          s.APIPort,
		IPAddress:        strings.Join(s.IPAddresses, " "),
		MACAddress:       strings.Join(s.MACAddresses, " "),
		Commit:           s.Commit,
		Status:           s.Status,
		OSVersion:        s.OSVersion,
		Version:          s.Version,
		UpdatePending:    s.UpdatePending,
		UpdateDownloaded: s.UpdateDownloaded,
		UpdateFailed:     s.UpdateFailed,
		UUID:             s.UUID,
		DeviceID:         s.DeviceID,
		Name:             s.Name,
		Identifier:       s.Identifier,
		FSMState:         s.FSMState,
		Apps:             []appState{},
	}
	for _, a := range s.Apps {
		body.Apps = append(body.Apps, appState(a))
	}
	return c.writeJSON(http.StatusOK, body)
}
