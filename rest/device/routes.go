package device

import (
	"context"
	"net/http"
	"strings"

	"github.com/supvisors/supvisors/rest/internal/respond"
)

// route is one verb of one path.
type route struct {
	verb, path string
	access     access
	danger     string // the word that allow must have; "" for none
	*shape
	run func(*call) error // answers, or fails
}

// fleetPath are the paths that are passed on to other nodes. The SDK of balena for Python writes two slashes before ping.
const fleetPath = "/supervisor/{url:/?ping|v[12]/.+}"

// routes are all there are.
var routes = []route{
	{verb: "GET", path: "/ping", access: open, danger: "", shape: common, run: ping},
	{verb: "GET", path: "/v1/healthy", access: open, danger: "", shape: common, run: healthy},
	{verb: "POST", path: "/v1/blink", access: anyKey | operate, danger: "", shape: common, run: blink},
	{verb: "POST", path: "/v1/update", access: anyKey, danger: "", shape: common, run: update},
	{verb: "POST", path: "/v1/reboot", access: anyKey, danger: "reboot", shape: ends, run: ending(Device.Reboot)},
	{verb: "POST", path: "/v1/shutdown", access: anyKey, danger: "shutdown", shape: ends, run: ending(Device.Shutdown)},
	{verb: "POST", path: "/v1/purge", access: ownApp, danger: "purge", shape: purges, run: purge},
	{verb: "POST", path: "/v1/restart", access: ownApp | operate, danger: "", shape: restarts, run: restart},
	{verb: "POST", path: "/v1/tcp-ping", access: anyKey, danger: "", shape: common, run: probing(true)},
	{verb: "DELETE", path: "/v1/tcp-ping", access: anyKey, danger: "", shape: common, run: probing(false)},
	{verb: "POST", path: "/v1/regenerate-api-key", access: anyKey, danger: "", shape: common, run: regenerate},
	{verb: "GET", path: "/v1/device", access: anyKey, danger: "", shape: common, run: state},
	{verb: "GET", path: "/v1/device/host-config", access: anyKey, danger: "", shape: ofHost, run: hostConfig},
	{
		verb:   "PATCH",
		path:   "/v1/device/host-config",
		access: anyKey,
		danger: "host-config",
		shape:  ofHost,
		run:    setHostConfig,
	},
	{verb: "GET", path: "/v1/apps/{appId}", access: ownApp, danger: "", shape: restarts, run: app},
	{verb: "POST", path: "/v1/apps/{appId}/start", access: ownApp | operate, danger: "", shape: common, run: start},
	{verb: "POST", path: "/v1/apps/{appId}/stop", access: ownApp | operate, danger: "", shape: common, run: stop},
	{verb: "GET", path: "/v2/version", access: anyKey, danger: "", shape: second, run: look("version", version)},
	{verb: "GET", path: "/v2/containerId", access: anyKey, danger: "", shape: second, run: containerIDs},
	{verb: "GET", path: "/v2/state/status", access: anyKey, danger: "", shape: second, run: stateStatus},
	{verb: "GET", path: "/v2/applications/state", access: anyKey, danger: "", shape: second, run: appStates},
	{verb: "GET", path: "/v2/applications/{appId}/state", access: ownApp, danger: "", shape: ofApp, run: appStateOf},
	{
		verb:   "POST",
		path:   "/v2/applications/{appId}/restart",
		access: ownApp | operate,
		danger: "",
		shape:  second,
		run:    restart,
	},
	{
		verb:   "POST",
		path:   "/v2/applications/{appId}/purge",
		access: ownApp,
		danger: "purge",
		shape:  second,
		run:    purgeApp,
	},
	{
		verb:   "POST",
		path:   "/v2/applications/{appId}/start-service",
		access: ownApp | operate,
		danger: "",
		shape:  second,
		run:    onService(startService),
	},
	{
		verb:   "POST",
		path:   "/v2/applications/{appId}/stop-service",
		access: ownApp | operate,
		danger: "",
		shape:  second,
		run:    onService(Services.StopService),
	},
	{
		verb:   "POST",
		path:   "/v2/applications/{appId}/restart-service",
		access: ownApp | operate,
		danger: "",
		shape:  second,
		run:    onService(Services.RestartService),
	},
	{
		verb:   "GET",
		path:   "/v2/device/name",
		access: anyKey,
		danger: "",
		shape:  second,
		run:    look("deviceName", deviceName),
	},
	{verb: "GET", path: "/v2/device/tags", access: anyKey, danger: "", shape: second, run: look("tags", deviceTags)},
	{verb: "GET", path: "/v2/device/vpn", access: anyKey, danger: "", shape: second, run: look("vpn", connection)},
	{
		verb:   "GET",
		path:   "/v2/local/device-info",
		access: anyKey,
		danger: "",
		shape:  second,
		run:    look("info", deviceInfo),
	},
	{
		verb:   "GET",
		path:   "/v2/local/target-state",
		access: anyKey,
		danger: "",
		shape:  second,
		run:    look("state", targetState),
	},
	{verb: "POST", path: fleetPath, access: global, danger: "fleet", shape: overFleet, run: fleet},
}

func ping(c *call) error { return c.text("OK") }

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
	return c.json(status, body)
}

func blink(c *call) error {
	c.h.cfg.Device.Blink()
	return c.text("")
}

func update(c *call) error {
	f, err := c.fields()
	if err != nil {
		return err
	}
	c.h.cfg.Device.Update(f.flag("force"), f.flag("cancel"))
	return c.nothing()
}

// done is the body of what went well.
var done = dataBody{Data: "OK"}

// ending has the host end.
func ending(end func(Device, context.Context, bool) error) func(*call) error {
	return func(c *call) error {
		f, err := c.fields()
		if err != nil {
			return err
		}
		if err := end(c.h.cfg.Device, c.r.Context(), f.flag("force")); err != nil {
			return err
		}
		return c.json(http.StatusAccepted, done)
	}
}

func purge(c *call) error {
	name, f, err := c.subject()
	if err != nil {
		return err
	}
	if err := c.h.cfg.Device.Purge(c.r.Context(), name, f.flag("force")); err != nil {
		return err
	}
	return c.json(http.StatusOK, done)
}

// probing switches the reachability probe.
func probing(on bool) func(*call) error {
	return func(c *call) error {
		c.h.cfg.Device.SetProbe(on)
		return c.nothing()
	}
}

// regenerate answers with a new key. A client that is trusted for its address alone gets none.
func regenerate(c *call) error {
	if c.scope.Keyless {
		return errKeyless
	}
	scope := c.scope
	if c.forwarded && scope.Global { // the key of the operator opens the fleet: it is not for one node to replace
		app, err := c.onlyApp()
		if err != nil {
			return err
		}
		scope = Scope{App: app}
	}
	key, err := c.h.cfg.Device.RegenerateKey(c.r.Context(), scope)
	if err != nil {
		return err
	}
	return c.text(key)
}

// onlyApp returns the application that the body names, or the only one that there is.
func (c *call) onlyApp() (string, error) {
	f, err := c.fields()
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
	return c.app(f)
}

type stateBody struct {
	APIPort          int        `json:"api_port"`
	IPAddress        string     `json:"ip_address"`
	MACAddress       string     `json:"mac_address"`
	Commit           string     `json:"commit"`
	Status           string     `json:"status"`
	DownloadProgress *int       `json:"download_progress"` // nothing is ever downloaded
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

func state(c *call) error {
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
	return c.json(http.StatusOK, body)
}
