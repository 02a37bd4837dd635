package e2e

import (
	"bytes"
	"encoding/json"
	"io"
	"log/slog"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/state/history"
	"github.com/supvisors/supvisors/internal/state/history/auditchain"
	"github.com/supvisors/supvisors/internal/state/history/auditlog"
	"github.com/supvisors/supvisors/internal/testutil/daemontest"
)

// TestRewrittenPast has somebody make the whole audit trail of a node anew, with the key of the node: another one still knows how it was.
func TestRewrittenPast(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 2)
	for i, node := range c.Nodes {
		node.Write("conf", strings.Replace(node.Read("conf"), "[supervisord]\n", "[supervisord]\naudit=true\n", 1))
		c.Start(i)
	}
	c.AwaitAgreement(0, 1)
	node := c.Nodes[0]
	ask := func(path string) io.ReadCloser {
		request, err := http.NewRequest(http.MethodGet, "http://127.0.0.1:"+c.Nodes[0].Port+path, nil)
		if err != nil {
			t.Fatal(err)
		}
		request.SetBasicAuth("u", "p")
		response, err := http.DefaultClient.Do(request)
		if err != nil {
			t.Fatal(err)
		}
		return response.Body
	}
	verify := func() (found string) {
		lines := ask("/ops/audit")
		defer lines.Close()
		what := ask("/ops/audit/known")
		defer what.Close()
		var known auditchain.Known
		if err := json.NewDecoder(what).Decode(&known); err != nil {
			t.Fatal(err)
		}
		if len(known.Seals) == 0 {
			return "nothing is kept"
		}
		if err := auditchain.Verify(lines, known, func(p auditchain.Problem) { found += p.What + " " }); err != nil {
			t.Fatal(err)
		}
		return found
	}
	if err := node.Call(nil, "supervisor.signalProcess", "app:only", "CONT"); err != nil {
		t.Log(err) // it may run elsewhere, which is as good
	}
	c.Until("the other node has kept a seal", func() bool { return verify() == "" })
	export, err := io.ReadAll(ask("/ops/audit"))
	if err != nil {
		t.Fatal(err)
	}
	for name, want := range map[string]string{"node1": "", "": "changed"} { // the other node can verify it, if it knows whose lines these are
		client := "http://127.0.0.1:" + c.Nodes[1].Port + "/ops/audit/known?node=" + name
		var known auditchain.Known
		if err := json.Unmarshal([]byte(send(t, nil, http.MethodGet, client, "Authorization", "u:p").text), &known); err != nil {
			t.Fatal(err)
		}
		known.First = 0
		found := ""
		if err := auditchain.Verify(bytes.NewReader(export), known, func(p auditchain.Problem) { found = p.What }); err != nil || found != want {
			t.Errorf("verified for %q: %s, %v", name, found, err)
		}
	}
	node.Stop()

	dir := node.Path("pid.state")
	path := filepath.Join(dir, "audit.jsonl")
	before, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	key, err := auditlog.OpenKey(filepath.Join(dir, "node.key"))
	if err != nil {
		t.Fatal(err)
	}
	if err := os.Remove(path); err != nil {
		t.Fatal(err)
	}
	forged, err := auditlog.Open(auditlog.Options{Path: path, Node: "node1", Key: key, Log: slog.New(slog.DiscardHandler), OnSeal: func(auditchain.Seal, int) {}})
	if err != nil {
		t.Fatal(err)
	}
	for range strings.Count(string(before), "\n") + 3 {
		forged.Add(auditlog.New(history.Record{Kind: history.Command, Node: "node1", Text: "nothing has happened"}, nil))
	}
	if err := forged.Close(); err != nil {
		t.Fatal(err)
	}
	c.Start(0)
	c.AwaitAgreement(0, 1)
	if got := verify(); !strings.Contains(got, "changed") {
		t.Errorf("of a new past it says %q", got)
	}
	for _, node := range c.Nodes {
		node.Stop()
	}
}

// TestActsByKey looks for requests of the device API in the history: no row of the method table serves them.
func TestActsByKey(t *testing.T) {
	t.Parallel()
	n := startEdge(t, daemontest.NewHost(t), "")
	n.ask("POST", "/v1/blink", "", n.key)
	n.ask("POST", "/v1/restart", `{"appId":1}`, "wrong")
	n.ask("POST", "/v1/blink", "", "") // nobody has tried anything
	n.ask("GET", "/v1/device", "", n.key)
	var records []history.Record
	if err := n.Call(&records, "ops.history", map[string]any{"since": "1h"}); err != nil {
		t.Fatal(err)
	}
	var got []string
	for _, r := range records {
		if strings.Contains(r.Method, "/v1/") {
			got = append(got, string(r.Kind)+" "+r.Method+" "+r.API+": "+r.Result)
		}
	}
	if want := []string{"command POST /v1/blink rest: ok", "refused POST /v1/restart rest: 401 Unauthorized"}; !slices.Equal(got, want) {
		t.Errorf("the history has %q, wanted %q", got, want)
	}
	n.d.Stop()
}
