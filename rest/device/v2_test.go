package device_test

import (
	"errors"
	"log/slog"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/rest/device"
)

const (
	apps      = "State; App web"
	succeeded = `{"status":"success"`
)

// TestServices calls the /v2 routes for multi-service devices as balena clients do.
func TestServices(t *testing.T) {
	s := newSite(t, nil)
	s.try([]example{
		{"POST /v2/applications/1002/restart-service{}", `{"serviceName": "p1"}`, 200, "text", "OK",
			"App web; RestartService web p1"},
		{"POST /v2/applications/1002/restart-service{}", `{"serviceName": "p1", "force": true}`, 200, "text", "OK",
			"App web; RestartService web p1 force"},
		{"POST /v2/applications/1002/stop-service{}", `serviceName=p2&force=1`, 200, "text", "OK",
			"App web; StopService web p2 force"},
		{"POST /v2/applications/1002/start-service{}", `{"appId":1002,"imageId":72}`, 200, "text", "OK",
			"App web; StartService web p2"},
		{"POST /v2/applications/1002/start-service/{}", `{"serviceName":"p1","imageId":null}`, 200, "text", "OK",
			"App web; StartService web p1"},
		{"POST /v2/applications/web/restart-service{}", `{"serviceName":"main"}`, 404, "text", "Service not found",
			"App web"},
		{"POST /v2/applications/web/restart-service{}", `{"imageId":1}`, 404, "text", "Service not found", "App web"},
		{"POST /v2/applications/web/restart-service{}", ``, 400, "text",
			"the body must name a service: serviceName or imageId", ""},
		{"POST /v2/applications/web/restart-service{}", `{"serviceName":["p1"]}`, 400, "text", "serviceName must be…",
			""},
		{"POST /v2/applications/5/restart-service{}", `{"serviceName":"p1"}`, 404, "text", "App not found", ""},
		{"POST /v2/applications/1002/restart{}", ``, 200, "text", "OK", "RestartApp web"},
		{"POST /v2/applications/1002/purge{}", `{"force":"true"}`, 200, "text", "OK", "Purge web force"},
		{"GET /v2/applications/1002/restart{}", ``, 405, "json", `{"status":"failed",…`, ""},
	})
	s.Err = &device.Locked{Text: "web"}
	if got := s.do("POST", "/v2/applications/web/restart?apikey=global", ""); got.StatusCode != 423 ||
		!strings.HasPrefix(got.Text, `{"status":"failed","message":"Updates are locked`) {
		t.Errorf("%s %s", got.Status, got.Text)
	}
}

func TestSecondVersion(t *testing.T) {
	s := newSite(t, nil)
	s.try([]example{
		{"GET /v2/version{}", "", 200, "json", succeeded + `,"version":"1.2.3"}`, "State"},
		{"GET /v2/device/name{}", "", 200, "json", succeeded + `,"deviceName":"n1"}`, "State"},
		{"GET /v2/device/tags{}", "", 200, "json", succeeded + `,"tags":[]}`, "State"},
		{"GET /v2/device/vpn{}", "", 200, "json", succeeded + `,"vpn":{"enabled":true,"connected":false}}`, "State"},
		{"GET /v2/local/device-info{}", "", 200, "json",
			succeeded + `,"info":{"arch":"aarch64","deviceType":"generic-aarch64"}}`, "State"},
		{"GET /v2/local/target-state{}", "", 200, "json",
			succeeded + `,"state":{"local":{"name":"n1","config":{},"apps":{}}}}`, "State"},
		{"GET /v2/containerId{}", "", 200, "json", succeeded + `,"services":{"p1":"id1","p2":"id2"}}`, apps},
		{"GET /v2/containerId{}&service=p2", "", 200, "json", succeeded + `,"containerId":"id2"}`, apps},
		{"GET /v2/containerId{}&serviceName=p1", "", 200, "json", succeeded + `,"containerId":"id1"}`, apps},
		{"GET /v2/containerId{}&service=main", "", 503, "json",
			`{"status":"failed","message":"Could not find service with that name"}`, apps},
		{"GET /v2/state/status{}", "", 200, "json",
			succeeded + `,"appState":"applied","overallDownloadProgress":null,"containers":[` +

				`{"status":"Running","serviceName":"p1","appId":1002,"imageId":71,"serviceId":71,"containerId":"id1","createdAt":"1970-01-01T00:00:00Z"},` +

				`{"status":"exited","serviceName":"p2","appId":1002,"imageId":72,"serviceId":72,"containerId":"id2","createdAt":null}],"images":[` +

				`{"name":"/bin/p1","appId":1002,"serviceName":"p1","imageId":71,"status":"Downloaded","downloadProgress":null},` +

				`{"name":"/bin/p2","appId":1002,"serviceName":"p2","imageId":72,"status":"Downloaded","downloadProgress":null}],"release":"c1"}`, apps},
		{"GET /v2/applications/state{}", "", 200, "json",
			`{"web":{"appId":1002,"appUuid":"a1","commit":"c1","updateStatus":"done","services":{` +

				`"p1":{"status":"Running","image":"/bin/p1","releaseId":5,"downloadProgress":null},"p2":{"status":"exited","image":"/bin/p2","releaseId":5,"downloadProgress":null}}}}`, apps},
		{"GET /v2/applications/1002/state{}", "", 200, "json",
			`{"local":{"1002":{"services":{"71":{"status":"Running","releaseId":5,"download_progress":null},` +
				`"72":{"status":"exited","releaseId":5,"download_progress":null}}}},"commit":"c1"}`, "App web"},
		{"GET /v2/applications/5/state{}", "", 409, "json", `{"status":"failed","message":"App not found"}`, ""},
		{"GET /v1/apps/web/{}", "", 200, "json", `{"appId":1002,…`, "App web"},
		// An application's key reveals nothing about other applications.
		{"GET /v2/containerId?apikey=grp", "", 200, "json", succeeded + `,"services":{}}`, "State"},
		{"POST /supervisor//ping{}", `{"appId":"web","method":"GET"}`, 404, "json", `{"Data":"",…`, ""},
	})
	s.Err = errors.New("no state")
	if got := s.do("GET", "/v2/state/status?apikey=global", ""); got.StatusCode != 503 {
		t.Errorf("%s %s", got.Status, got.Text)
	}
}

// TestWithoutServices uses a Device that does not implement Services.
func TestWithoutServices(t *testing.T) {
	h, err := device.New(device.Config{Device: struct{ device.Device }{newFake()}, Log: slog.New(slog.DiscardHandler)})
	if err != nil {
		t.Fatal(err)
	}
	w := httptest.NewRecorder()
	h.ServeHTTP(w, httptest.NewRequest("POST", "/v2/applications/web/stop-service?apikey=global",
		strings.NewReader(`{"serviceName":"p1"}`)))
	if w.Code != 501 {
		t.Errorf("%d %s", w.Code, w.Body)
	}
}
