package e2e

import (
	"context"
	"encoding/json"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/supvisors/supvisors/internal/testutil/daemontest"
	"github.com/supvisors/supvisors/internal/testutil/wait"
)

// startGateway serves REST in front of a daemon and returns its address.
func startGateway(t *testing.T, url string) string {
	t.Helper()
	h := daemontest.NewHost(t)
	gateway := h.Launch(h.Command(context.Background(), "rest", "-u", url, "-p", h.Port))
	t.Cleanup(func() {
		gateway.Signal(syscall.SIGINT)
		if code := gateway.Wait(); code != 0 {
			t.Errorf("the gateway exited with status %d, want 0", code)
		}
	})
	return h.URL()
}

// ask sends a request and returns the status and the value.
func askREST(t *testing.T, verb, url string) (int, any) {
	t.Helper()
	var resp *http.Response
	wait.UntilNoProblem(t, timeout, "the gateway listens", func() string {
		r, err := http.NewRequestWithContext(t.Context(), verb, url, nil)
		if err != nil {
			t.Fatal(err)
		}
		resp, err = http.DefaultClient.Do(r)
		if err != nil {
			return err.Error()
		}
		return ""
	})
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
	h := daemontest.NewHost(t)
	h.Write("conf", basics+"username=u\npassword=p\n"+idle)
	d := h.Start()
	at := startGateway(t, "http://u:p@127.0.0.1:"+h.Port)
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
	d.Stop()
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
	h := daemontest.NewHost(t)
	socket := filepath.Join(h.Dir, "sock")
	h.Write("conf", strings.ReplaceAll(basics, "user=root\n", "nodaemon=true\n")+"[rpcinterface:supervisor]\n"+
		"supervisor.rpcinterface_factory=supervisor.rpcinterface:make_main_rpcinterface\n[program:cat]\ncommand=/bin/cat\n")
	cmd := exec.Command(daemon, "-c", h.Path("conf"))
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = cmd.Process.Signal(os.Interrupt)
		_ = cmd.Wait()
	})
	at := startGateway(t, "unix://"+socket)
	var state any
	h.Until("Supervisor answers", func() bool {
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
	h.Until("the program has written what it was told", func() bool {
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
