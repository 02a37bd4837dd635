package restapi

import (
	"bytes"
	"encoding/json"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/access/listener"
	"github.com/supvisors/supvisors/internal/apps/methods"
	"github.com/supvisors/supvisors/rpc"
)

func TestGatewayCommandLine(t *testing.T) {
	environment := map[string]string{}
	for _, tt := range []struct {
		args string
		env  string
		want gatewayOptions
		err  string
	}{
		{"-u http://h:1", "", gatewayOptions{
			client:  rpc.ClientConfig{URL: "http://h:1"},
			address: listener.Address{Host: "127.0.0.1", Port: 5000},
		}, ""},
		{"--supervisor_url=http://h:1 -h 0.0.0.0 -p 80 -d", "",
			gatewayOptions{client: rpc.ClientConfig{URL: "http://h:1"},
				address: listener.Address{Host: "0.0.0.0", Port: 80}, level: slog.LevelDebug}, ""},
		{"--host h --port 0 --debug", "http://e:2", gatewayOptions{
			client:  rpc.ClientConfig{URL: "http://e:2"},
			address: listener.Address{Host: "h"},
			level:   slog.LevelDebug,
		}, ""},
		{"--help", "", gatewayOptions{address: listener.Address{Host: "127.0.0.1", Port: 5000}, help: true}, ""},
		{"", "", gatewayOptions{}, "the daemon's address is missing: pass -u URL, or set SUPERVISOR_SERVER_URL"},
		{"-u x -p many", "", gatewayOptions{}, `-p: "many" is not a port`},
		{"-u x -p 70000", "", gatewayOptions{}, `-p: "70000" is not a port`},
		{"-u x more", "", gatewayOptions{}, `positional arguments are not supported: ["more"]`},
		{"-x", "", gatewayOptions{}, "option -x not recognized"},
	} {
		environment["SUPERVISOR_SERVER_URL"] = tt.env
		got, err := parseGateway(strings.Fields(tt.args), func(name string) string { return environment[name] })
		if tt.err != "" {
			if err == nil || err.Error() != tt.err {
				t.Errorf("%q: %v, want %s", tt.args, err, tt.err)
			}
			continue
		}
		if err != nil || got.client.URL != tt.want.client.URL || got.address != tt.want.address ||
			got.level != tt.want.level || got.help != tt.want.help {
			t.Errorf("%q: %+v, %v", tt.args, got, err)
		}
	}
	var out, failed bytes.Buffer
	if code := Main([]string{"--help"}, &out, &failed, nil); code != 0 ||
		!strings.HasPrefix(out.String(), "supvisors rest --") {
		t.Errorf("%d %q %q", code, out.String(), failed.String())
	}
	if code := Main([]string{"-u", "ftp://x"}, &out, &failed, nil); code != 2 ||
		!strings.Contains(failed.String(), "Error: server url") {
		t.Errorf("%d %q", code, failed.String())
	}
}

// TestGatewayIdentifiesItselfAsProxy checks the header by which a daemon knows that it cannot identify the client.
func TestGatewayIdentifiesItselfAsProxy(t *testing.T) {
	via := make(chan string, 1)
	daemon := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		via <- r.Header.Get("Via")
	}))
	defer daemon.Close()
	options, err := parseGateway([]string{"-u", daemon.URL, "-p", "0"}, func(string) string { return "" })
	if err != nil {
		t.Fatal(err)
	}

	log, logWriter := io.Pipe()
	go func() {
		logWriter.CloseWithError(options.serve(t.Context(), methods.Declarations(), slog.New(slog.NewJSONHandler(logWriter, nil))))
	}()
	var opened struct {
		Address net.TCPAddr `json:"address"`
	}
	if err := json.NewDecoder(log).Decode(&opened); err != nil {
		t.Fatal(err)
	}
	log.Close()

	resp, err := http.Get("http://" + opened.Address.String() + "/supervisor/getPID")
	if err != nil {
		t.Fatal(err)
	}
	resp.Body.Close()
	if got := <-via; got == "" {
		t.Error("the request to the daemon has no Via header")
	}
}
