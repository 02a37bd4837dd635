package e2e

import (
	"encoding/json"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/testutil/porttest"
)

// startGateway serves REST in front of a daemon and returns its address.
func startGateway(t *testing.T, url string) string {
	t.Helper()
	port := porttest.Free(t, 1)[0]
	cmd := exec.Command(os.Args[0], "rest", "-u", url, "-p", port)
	cmd.Env = append(os.Environ(), asDaemon+"=1")
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		cmd.Process.Signal(os.Interrupt)
		if err := cmd.Wait(); err != nil {
			t.Error(err)
		}
	})
	return "http://127.0.0.1:" + port
}

// ask sends a request and returns the status and the value.
func askREST(t *testing.T, verb, url string) (int, any) {
	t.Helper()
	var resp *http.Response
	deadline := time.After(patience)
	for {
		r, err := http.NewRequestWithContext(t.Context(), verb, url, nil)
		if err != nil {
			t.Fatal(err)
		}
		if resp, err = http.DefaultClient.Do(r); err == nil {
			break
		}
		select {
		case <-deadline:
			t.Fatal(err)
		case <-time.After(5 * time.Millisecond): // it is about to listen
		}
	}
	defer resp.Body.Close()
	data, err := io.ReadAll(resp.Body)
	if err != nil {
		t.Fatal(err)
	}
	var value any
	if err := json.Unmarshal(data, &value); err != nil {
		t.Fatalf("%s: %s: %v", url, data, err)
	}
	return resp.StatusCode, value
}

// The gateway shows a daemon that asks for a login; when it is gone, that is a 500.
func TestGateway(t *testing.T) {
	t.Parallel()
	p := newPlace(t)
	p.write("conf", basics+"username=u\npassword=p\n"+idle)
	d := p.start()
	at := startGateway(t, "http://u:p@127.0.0.1:"+p.port)
	if code, state := askREST(t, "GET", at+"/supervisor/getState"); code != 200 || state.(map[string]any)["statename"] != "RUNNING" {
		t.Errorf("%d %v", code, state)
	}
	if code, value := askREST(t, "POST", at+"/supervisor/stopProcess/idle"); code != 200 || value != true {
		t.Errorf("%d %v", code, value)
	}
	if code, fault := askREST(t, "POST", at+"/supervisor/stopProcess/idle"); code != 400 || fault.(map[string]any)["code"] != 70. {
		t.Errorf("%d %v", code, fault)
	}
	if code, fault := askREST(t, "GET", at+"/supvisors/supvisors_state"); code != 501 || fault.(map[string]any)["code"] != 1. {
		t.Errorf("a plain daemon about its cluster: %d %v", code, fault)
	}
	if code, names := askREST(t, "GET", at+"/system/listMethods"); code != 200 || slices.Contains(names.([]any), any("supvisors.get_supvisors_state")) {
		t.Errorf("%d %v", code, names)
	}
	d.stop()
	if code, fault := askREST(t, "GET", at+"/supervisor/getState"); code != 500 || fault.(map[string]any)["code"] != 30. {
		t.Errorf("%d %v", code, fault)
	}
}

// The gateway serves Supervisor itself.
func TestGatewayBeforeSupervisor(t *testing.T) {
	t.Parallel()
	const daemon = "/usr/bin/supervisord"
	if _, err := os.Stat(daemon); err != nil {
		t.Skip("needs Supervisor: sudo apt-get install supervisor")
	}
	p := newPlace(t)
	socket := filepath.Join(p.dir, "sock")
	p.write("conf", strings.ReplaceAll(basics, "user=root\n", "nodaemon=true\n")+"[rpcinterface:supervisor]\n"+
		"supervisor.rpcinterface_factory=supervisor.rpcinterface:make_main_rpcinterface\n[program:cat]\ncommand=/bin/cat\n")
	cmd := exec.Command(daemon, "-c", p.path("conf"))
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = cmd.Process.Signal(os.Interrupt)
		_ = cmd.Wait()
	})
	at := startGateway(t, "unix://"+socket)
	var state any
	p.until("Supervisor answers", func() bool {
		var code int
		code, state = askREST(t, "GET", at+"/supervisor/getProcessInfo/cat")
		return code == 200 && state.(map[string]any)["statename"] == "RUNNING"
	})
	if code, version := askREST(t, "GET", at+"/supervisor/getAPIVersion"); code != 200 || version != "3.0" {
		t.Errorf("%d %v", code, version)
	}
	if code, value := askREST(t, "POST", at+"/supervisor/sendProcessStdin/cat/a%2Fb%0A"); code != 200 || value != true {
		t.Errorf("%d %v", code, value)
	}
	p.until("the program has written what it was told", func() bool {
		_, text := askREST(t, "GET", at+"/supervisor/tailProcessStdoutLog/cat/0/100")
		list, ok := text.([]any)
		return ok && list[0] == "a/b\n"
	})
	if code, list := askREST(t, "POST", at+"/supervisor/stopProcessGroup/cat"); code != 200 || list.([]any)[0].(map[string]any)["status"] != 80. {
		t.Errorf("%d %v", code, list)
	}
	if code, fault := askREST(t, "GET", at+"/supvisors/supvisors_state"); code != 501 {
		t.Errorf("%d %v", code, fault)
	}
	if code, help := askREST(t, "GET", at+"/system/methodHelp/supervisor.getState"); code != 200 || !strings.Contains(help.(string), "@return") {
		t.Errorf("%d %v", code, help)
	}
}
